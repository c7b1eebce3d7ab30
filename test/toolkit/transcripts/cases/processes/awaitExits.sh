# Fails unless every process that the files list ends within 20 seconds. A zombie counts as ended,
# because a container without an init process never reaps orphans.
pids=$(cat "$@" | paste -s -d , -)
test -n "$pids" || exit 1
waits=0
while ps -o stat= -p "$pids" | grep -q '^ *[^Z ]'; do
  waits=$((waits + 1))
  test $waits -le 20 || exit 1
  sleep 1
done
