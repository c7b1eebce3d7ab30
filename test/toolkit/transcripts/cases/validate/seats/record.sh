# Usage: sh record.sh PROCESS HEADER_FIELDS EVENT...
# Writes a recording to the file PROCESS. Each event is the fields of a JSON object.
process=$1
printf '{"bisim":"trace","version":1,"process":"%s"%s}\n' "$process" "${2:+,$2}" >"$process"
shift 2
for event in "$@"; do printf '{%s}\n' "$event" >>"$process"; done
