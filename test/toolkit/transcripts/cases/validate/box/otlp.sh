# Usage: sh otlp.sh spans|logs NAME:START[:END]...
# Prints one batch as the JavaScript SDK writes it. Times are eight digits of nanoseconds.
kind=$1
shift
records=
for each in "$@"; do
  name=${each%%:*}
  times=${each#*:}
  start=17987000000${times%:*}
  end=17987000000${times#*:}
  if [ "$kind" = spans ]; then
    fields="\"name\":\"$name\",\"startTimeUnixNano\":\"$start\",\"endTimeUnixNano\":\"$end\""
  else
    fields="\"eventName\":\"$name\",\"timeUnixNano\":\"$start\""
  fi
  records="$records${records:+,}{$fields}"
done
resource='{"attributes":[{"key":"telemetry.sdk.language","value":{"stringValue":"nodejs"}}]}'
if [ "$kind" = spans ]; then
  printf '{"resourceSpans":[{"resource":%s,"scopeSpans":[{"spans":[%s]}]}]}\n' "$resource" "$records"
else
  printf '{"resourceLogs":[{"resource":%s,"scopeLogs":[{"logRecords":[%s]}]}]}\n' "$resource" "$records"
fi
