# Makes the program that replaces this shell receive SIGINT while it waits for Java.
mkdir -p interrupting/bin interrupting/cache
cat > interrupting/bin/java <<END
#!/bin/sh
case "\$*" in *-version*) exec echo 'openjdk version "25.0.1"' >&2 ;; esac
kill -INT $$
exec sleep 600
END
chmod +x interrupting/bin/java
# With a cached result, it would need no Java.
ln -s "$BISIM_CACHE/jar" interrupting/cache/jar
export JAVA_HOME="$PWD/interrupting" BISIM_CACHE="$PWD/interrupting/cache"
