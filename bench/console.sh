#!/bin/bash
# Measures the web console: the time and the size of its largest pages, the memory of open pages, and a server whose console
# nobody has opened. Writes bench/results/console.md. The server and the load share the processors.
#
#   bench/console.sh
#   ONLY=comparison bench/console.sh                           prints only the comparison of environments
#   OTHER=/path/to/another/concord-server bench/console.sh     also measures another server whose console is never opened
#
# Variables: ROUNDS (20), SECONDS_EACH (5), APPLICATIONS (1000), INSTANCES (5000), PAGES (200), OUT, SKIP_BUILD, CONCORD,
# OTHER. Needs curl and jq. Takes about three minutes, plus the build.
. "$(dirname "$0")/lib.sh"

ROUNDS="${ROUNDS:-20}"
SECONDS_EACH="${SECONDS_EACH:-5}"
APPLICATIONS="${APPLICATIONS:-1000}"
INSTANCES="${INSTANCES:-5000}"
PAGES="${PAGES:-200}"
OUT="${OUT:-$ROOT/bench/results/console}"

# The limits for a page: the median time in milliseconds, and the size in KB.
PAGE_MS=300
SEARCH_MS=500
PAGE_KB=200
OPEN_PAGES_MB=50

for program in curl jq; do
  command -v "$program" >/dev/null || { echo "$program is missing" >&2; exit 1; }
done

mebibytes() { awk '/^VmRSS/ {printf "%.0f", $2 / 1024}' "/proc/$1/status"; }

# end PID: ends a process. It also works if the process has ended already.
end() { kill -0 "$1" 2>/dev/null && stop "$1" || true; }

# put APP/ENV: stores a draft from standard input.
put() {
  curl -sSf -X PUT -H 'Content-Type: application/yaml' --data-binary @- "http://127.0.0.1:$PORT/v1/apps/$1/configurations/application/draft" >/dev/null
}

# publish APP/ENV…: publishes them as one release.
publish() {
  printf '%s\n' "$@" | jq -Rc '{application: split("/")[0], environment: split("/")[1]}' | jq -sc '{targets: ., message: "measurement"}' |
    curl -sSf -X POST -H 'Content-Type: application/json' -d @- "http://127.0.0.1:$PORT/v1/releases" >/dev/null
}

# page NAME PLACE MS: the time of the first request, then the median and the maximum of the others.
page() {
  local i first size times=()
  read -r first size < <(curl -sSf -o /dev/null -w '%{time_total} %{size_download}\n' "http://127.0.0.1:$PORT/console/$2")
  for i in $(seq "$ROUNDS"); do times+=("$(curl -sSf -o /dev/null -w '%{time_total}' "http://127.0.0.1:$PORT/console/$2")"); done
  printf '%s\n' "${times[@]}" | sort -n | awk -v name="$1" -v first="$first" -v size="$size" -v ms="$3" -v kb="$PAGE_KB" '
    {t[NR] = $1 * 1000}
    END {
      median = t[int((NR + 1) / 2)]
      printf "| %s | %.0f | %.0f | %.0f | %.0f | %s |\n", name, first * 1000, median, t[NR], size / 1024, median < ms && size / 1024 < kb ? "yes" : "**no**"
    }'
}

# unopened NAME PROGRAM: measures the time to the first answer, idle memory, and requests per second.
unopened() {
  local port start rate times=() i file="$WORK/rate.jsonl"
  for i in 1 2 3 4 5; do
    port="$(free_port)" start="$(date +%s%N)"
    "$2" --data-dir "$WORK/$1-$i" --listen-client-urls "http://127.0.0.1:$port" --log-level warn >"$WORK/unopened.log" 2>&1 &
    PID=$!
    SERVERS+=("$PID")
    until curl -sf -o /dev/null "http://127.0.0.1:$port/health"; do
      kill -0 "$PID" 2>/dev/null || { cat "$WORK/unopened.log" >&2; exit 1; }
      sleep 0.01
    done
    times+=("$((($(date +%s%N) - start) / 1000000))")
    [ "$i" = 5 ] || stop "$PID"
  done
  sleep 5
  local rest
  rest="$(mebibytes "$PID")"
  rm -f "$file"
  "$BENCH" load --endpoint "127.0.0.1:$port" --seconds "$SECONDS_EACH" --clients 64 --workload range-serializable --out "$file" >/dev/null
  rate="$(jq -r '.perSecond | floor' "$file")"
  printf '| %s | %s | %s | %s |\n' "$1" "$(printf '%s\n' "${times[@]}" | sort -n | sed -n 3p)" "$rest" "$rate"
  stop "$PID"
}

build
mkdir -p "$(dirname "$OUT")"
PORT="$(free_port)"
start concord "$WORK/data" "$PORT" "$(free_port)"
SERVER="$PID"

say "one configuration with 10,000 keys, and 20 releases of it"
for release in $(seq 20); do
  seq 10000 | awk -v release="$release" '{if ($1 % 100 == 1) printf "Section%03d:\n", $1 / 100; printf "  Setting%05d: value %d\n", $1, $1 % 500 == release ? $1 + release : $1}' | put large/prod
  publish large/prod
done

for environment in dev test; do
  seq 10000 | awk -v own="$environment" '{if ($1 % 100 == 1) printf "Section%03d:\n", $1 / 100; printf "  Setting%05d: value %s\n", $1, $1 % 10 ? $1 : own}' | put "large/$environment"
done
publish large/dev large/test

comparison() {
  echo "| page | first ms | median ms | max ms | KB | within limits |"
  echo "|---|---:|---:|---:|---:|---|"
  page "three environments with 10,000 keys, compared" apps/large "$PAGE_MS"
  page "the same, only differences" "apps/large?only=different" "$PAGE_MS"
}
if [ "${ONLY:-}" = comparison ]; then
  comparison
  exit
fi

say "$APPLICATIONS applications with 100 values each"
for from in $(seq 0 50 $((APPLICATIONS - 1))); do
  NAMES=()
  for i in $(seq "$from" $((from + 49))); do
    NAMES+=("app-$i/prod")
    seq 100 | awk -v app="$i" '{printf "Setting%d: value %d of %d\n", $1, $1, app}' | put "app-$i/prod"
  done
  publish "${NAMES[@]}"
done

say "$INSTANCES instances that follow a configuration, and $INSTANCES of a service"
"$BENCH" config-push --endpoint "127.0.0.1:$PORT" --watchers "$INSTANCES" --publishes 1 --hold 1800 >/dev/null 2>"$WORK/push.log" &
SERVERS+=("$!")
"$BENCH" registry-hold --endpoint "127.0.0.1:$PORT" --instances "$INSTANCES" --services 1 --streams 100 --seconds 1800 >/dev/null 2>"$WORK/hold.log" &
SERVERS+=("$!")
for i in $(seq 600); do
  SERVICE="$(curl -sf "http://127.0.0.1:$PORT/v1/services" | jq -r --argjson wanted "$INSTANCES" '[.services[] | select(.total == $wanted)][0].name // ""' || true)"
  FOLLOWING="$(curl -sf "http://127.0.0.1:$PORT/v1/apps/bench/prod/instances" | jq '.instances | length' || true)"
  [ -n "$SERVICE" ] && [ "${FOLLOWING:-0}" = "$INSTANCES" ] && break
  sleep 0.2
done
[ -n "$SERVICE" ] && [ "${FOLLOWING:-0}" = "$INSTANCES" ] || {
  echo "not all instances have arrived: service '$SERVICE', $FOLLOWING follow" >&2
  cat "$WORK/push.log" "$WORK/hold.log" >&2
  exit 1
}

say "pages"
{
  echo "- pages as a browser gets them, without compression; server and load share the processors"
  echo "- limits: $PAGE_MS ms in the median ($SEARCH_MS ms for a search) and $PAGE_KB KB"
  echo
  comparison
  page "home, with all of the following" "" "$PAGE_MS"
  page "application with 10,000 keys" apps/large/prod "$PAGE_MS"
  page "the same, filtered" "apps/large/prod?q=Setting09999" "$PAGE_MS"
  page "$APPLICATIONS applications" apps "$PAGE_MS"
  page "$INSTANCES instances that follow a configuration" apps/bench/prod/instances "$PAGE_MS"
  page "$INSTANCES instances of a service" "services/$SERVICE" "$PAGE_MS"
  page "search over $((APPLICATIONS * 100)) values, found" "search?q=value+99+of+$((APPLICATIONS - 1))" "$SEARCH_MS"
  page "search over $((APPLICATIONS * 100)) values, not found" "search?q=nothing-has-this" "$SEARCH_MS"
  echo
} >"$WORK/pages.md"
{
  echo "# The web console"
  echo
  machine
  cat "$WORK/pages.md"
} >"$OUT.md"

say "$PAGES open pages"
BEFORE="$(mebibytes "$SERVER")"
READERS=()
for i in $(seq "$PAGES"); do
  curl -sN "http://127.0.0.1:$PORT/console/live" >/dev/null &
  READERS+=("$!")
done
sleep 10
TAKEN=$(($(mebibytes "$SERVER") - BEFORE))
kill "${READERS[@]}" 2>/dev/null || true
wait "${READERS[@]}" 2>/dev/null || true
{
  echo "$PAGES open pages take $TAKEN MB more memory ($BEFORE MB before; the limit is $OPEN_PAGES_MB MB)."
  echo
  echo "A server whose console was never opened:"
  echo
  echo "| server | start ms | MB at rest | reads a second, 64 clients |"
  echo "|---|---:|---:|---:|"
} >>"$OUT.md"

say "servers whose console was never opened"
for pid in "${SERVERS[@]}"; do end "$pid"; done
unopened "this one" "$CONCORD" >>"$OUT.md"
[ -z "${OTHER:-}" ] || unopened other "$OTHER" >>"$OUT.md"
cat "$OUT.md"
say "written: $OUT.md"
