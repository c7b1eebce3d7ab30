# Leaves nothing but bisim on this shell's path.
PATH=$(dirname "$(command -v bisim)")
export JAVA_HOME=
