#!/bin/bash
# Compares Concord's port for Redis clients with redis-server. Both answer HGETALL for the same hash, in turns, with the same
# load (redis-benchmark) on the same machine. Prints the answers per second, the medians and their ratio, and writes
# bench/results/redis.md. The servers and the load share the processors. Takes two minutes, plus the build.
#
#   bench/redis.sh
#   SECONDS_EACH=1 ROUNDS=1 bench/redis.sh     a quick look
#
# Variables: SECONDS_EACH (5), ROUNDS (5), CLIENTS (64), FIELDS (50), OUT, SKIP_BUILD, CONCORD (the program to measure, with SKIP_BUILD). Needs redis-server and
# redis-benchmark (Debian: redis-server), curl.
. "$(dirname "$0")/lib.sh"

SECONDS_EACH="${SECONDS_EACH:-5}"
ROUNDS="${ROUNDS:-5}"
CLIENTS="${CLIENTS:-64}"
FIELDS="${FIELDS:-50}"
OUT="${OUT:-$ROOT/bench/results/redis}"

redis_line() {
  printf '%s\n' redis-server --port "$2" --bind 127.0.0.1 --dir "$1" --save "" --appendonly no
}

# processor PID: prints its processor time since it started, in hundredths of a second.
processor() { awk '{print $14 + $15}' "/proc/$1/stat"; }

# load PORT PIPELINE REQUESTS: prints the last line of redis-benchmark. It has the test, the requests per second,
# and latencies in milliseconds: average, minimum, median, 95 %, 99 % and maximum.
load() { redis-benchmark -p "$1" -c "$CLIENTS" -n "$3" -P "$2" --csv HGETALL orders 2>/dev/null | tail -1 | tr -d '"'; }

# measure NAME PORT PID PIPELINE: prints one row of the table. A short run first finds out how many requests
# fill the time. It also warms up the server.
measure() {
  local before after line requests
  requests="$(load "$2" "$4" 20000 | awk -F, -v seconds="$SECONDS_EACH" '{printf "%.0f", $(NF-6) * seconds + 1}')"
  before="$(processor "$3")"
  line="$(load "$2" "$4" "$requests")"
  after="$(processor "$3")"
  echo "$line" | awk -F, '{print $(NF-6)}' >>"$WORK/$1.$4"
  echo "$line" | awk -F, -v name="$1" -v pipeline="$4" -v ticks=$((after - before)) -v requests="$requests" \
    '{printf "| %s | %s | %.0f | %s | %s | %.1f |\n", name, pipeline, $(NF-6), $(NF-3), $(NF-1), ticks * 10000 / requests}'
}

# median NAME PIPELINE: prints the median of the answers per second.
median() { sort -n "$WORK/$1.$2" | awk '{rate[NR] = $1} END {printf "%.0f", (rate[int((NR + 1) / 2)] + rate[int(NR / 2) + 1]) / 2}'; }

# summary PIPELINE
summary() {
  local redis concord
  redis="$(median redis "$1")"
  concord="$(median concord "$1")"
  awk -v pipeline="$1" -v redis="$redis" -v concord="$concord" 'BEGIN {printf "| %s | %d | %d | %.2f |\n", pipeline, redis, concord, concord / redis}'
}

build_server
mkdir -p "$(dirname "$OUT")" "$WORK/concord" "$WORK/redis"
READ="$(free_port)"
concord_redis_line() {
  concord_line "$@"
  printf '%s\n' --listen-redis-urls "redis://127.0.0.1:$READ"
}
PORT="$(free_port)"
start concord_redis "$WORK/concord" "$PORT" "$(free_port)"
CONCORD_PID="$PID"
wait_port "$READ"
REDIS="$(free_port)"
start redis "$WORK/redis" "$REDIS" 0
REDIS_PID="$PID"

say "$FIELDS settings for both"
SETTINGS=()
for i in $(seq -w 1 "$FIELDS"); do SETTINGS+=("Section:Setting$i" "value number $i of a service"); done
redis-cli -p "$REDIS" HSET orders "${SETTINGS[@]}" >/dev/null
printf '%s=%s\n' "${SETTINGS[@]}" | sed 's/^Section:/Section./' |
  curl -sSf -X PUT -H 'Content-Type: text/x-java-properties' --data-binary @- "http://127.0.0.1:$PORT/v1/apps/orders/default/configurations/application/draft" >/dev/null
curl -sSf -X POST -H 'Content-Type: application/json' -d '{"targets":[{"application":"orders","environment":"default"}],"message":"bench"}' \
  "http://127.0.0.1:$PORT/v1/releases" >/dev/null
[ "$(redis-cli -p "$READ" HGETALL orders | sort | sha256sum)" = "$(redis-cli -p "$REDIS" HGETALL orders | sort | sha256sum)" ] || { echo "the hashes differ" >&2; exit 1; }

{
  echo "- redis: $(redis-server --version | sed 's/ sha.*//')"
  echo "- $CLIENTS connections of redis-benchmark, $SECONDS_EACH seconds for each row, in turns, $ROUNDS times; both servers run all the time; server and load share the processors"
  echo
  echo "| server | commands sent together | a second | median ms | 99 % ms | server's processor µs for each |"
  echo "|---|---:|---:|---:|---:|---:|"
  for _ in $(seq "$ROUNDS"); do
    for pipeline in 1 16; do
      measure redis "$REDIS" "$REDIS_PID" "$pipeline"
      measure concord "$READ" "$CONCORD_PID" "$pipeline"
    done
  done
  echo
  echo "Medians of what is answered in a second:"
  echo
  echo "| commands sent together | redis | concord | ratio |"
  echo "|---:|---:|---:|---:|"
  summary 1
  summary 16
} | tee "$WORK/body.md"
{
  echo "# Redis clients: HGETALL of $FIELDS settings"
  echo
  machine
  cat "$WORK/body.md"
} >"$OUT.md"
say "written: $OUT.md"
