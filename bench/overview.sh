#!/bin/bash
# Measures the pages that answer on-call's questions, in a large installation. Writes bench/results/overview.md.
#
#   bench/overview.sh
#
# Variables: ROUNDS (20), APPLICATIONS (5000), RELEASES (20000), INSTANCES (10000), OUT, SKIP_BUILD, CONCORD.
# Needs curl and jq. Takes about three minutes, plus the build.
. "$(dirname "$0")/lib.sh"

ROUNDS="${ROUNDS:-20}"
APPLICATIONS="${APPLICATIONS:-5000}"
RELEASES="${RELEASES:-20000}"
INSTANCES="${INSTANCES:-10000}"
OUT="${OUT:-$ROOT/bench/results/overview}"

# Reads lines of METHOD and JSON, and sends them in order over one connection.
calls() {
  awk -v url="http://127.0.0.1:$PORT/v1/rpc/" '{
    method = $1; sub(/^[^ ]+ /, ""); gsub(/"/, "\\\"")
    printf "%surl=%s%s\njson=\"%s\"\noutput=/dev/null\nfail\n", (NR > 1 ? "next\n" : ""), url, method, $0
  }' | curl -sS --fail-early --config -
}

draft() { printf 'Configs/EditDraft {"id":{"application":"%s","environment":"%s"},"set":{%s}}\n' "$1" "$2" "$3"; }
imports() {
  printf 'Configs/PutDraft {"id":{"application":"%s","environment":"default","name":"imports"},' "$1"
  echo '"document":{"format":"FORMAT_YAML","content":"- platform"}}'
}

# publish APP ENV…
publish() {
  local targets
  printf -v targets "{\"application\":\"$1\",\"environment\":\"%s\"}," "${@:2}"
  echo "Configs/Publish {\"message\":\"measurement\",\"targets\":[${targets%,}]}"
}

page() {
  local i first size times=()
  read -r first size < <(curl -sSf -o /dev/null -w '%{time_total} %{size_download}\n' "http://127.0.0.1:$PORT/console/$2")
  for i in $(seq "$ROUNDS"); do times+=("$(curl -sSf -o /dev/null -w '%{time_total}' "http://127.0.0.1:$PORT/console/$2")"); done
  printf '%s\n' "${times[@]}" | sort -n | awk -v name="$1" -v first="$first" -v size="$size" '{t[NR] = $1 * 1000}
    END { printf "| %s | %.0f | %.0f | %.0f | %.0f |\n", name, first * 1000, t[int((NR + 1) / 2)], t[NR], size / 1024 }'
}

build
PORT="$(free_port)"
start concord "$WORK/data" "$PORT" "$(free_port)"

say "$APPLICATIONS applications, and $RELEASES releases"
{ draft platform default '"Retries":"0"' && publish platform default; } | calls
SETTINGS="$(seq 20 | sed 's/.*/"Setting&":"value &"/' | paste -sd,)"
JOBS=()
for part in 0 1 2 3; do
  for ((i = part; i < RELEASES; i += 4)); do
    app="app-$((i % APPLICATIONS))"
    if ((i < APPLICATIONS)); then
      imports "$app"
      for environment in dev staging prod; do draft "$app" "$environment" "$SETTINGS"; done
      publish "$app" default dev staging prod
    else
      draft "$app" prod "\"Setting1\":\"$i\""
      publish "$app" prod
    fi
  done | calls &
  JOBS+=("$!")
done
for job in "${JOBS[@]}"; do wait "$job"; done

say "$INSTANCES instances that follow settings, and $INSTANCES in the registry"
"$BENCH" config-push --endpoint "127.0.0.1:$PORT" --watchers "$INSTANCES" --publishes 1 --hold 1800 >/dev/null 2>"$WORK/load.log" &
SERVERS+=("$!")
"$BENCH" registry-hold --endpoint "127.0.0.1:$PORT" --instances "$INSTANCES" --services 1000 --streams 100 --seconds 1800 >/dev/null 2>>"$WORK/load.log" &
SERVERS+=("$!")
arrived() {
  [ "$(curl -sf "http://127.0.0.1:$PORT/v1/rpc/Overview/ListFleet" --json '{"limit":1,"withRegistry":true}' | jq .found)" = $((2 * INSTANCES)) ]
}
for _ in $(seq 240); do arrived && break || sleep 0.5; done
arrived || { cat "$WORK/load.log" >&2; exit 1; }

# The worst case for the feed: each of its newest releases reaches all instances.
say "releases of shared settings"
{
  imports bench && publish bench default
  for i in $(seq 10); do draft platform default "\"Retries\":\"$i\"" && publish platform default; done
} | calls

say "pages"
{
  echo "# Pages for an incident"
  echo
  machine
  echo "- $APPLICATIONS applications with three environments each, which import one shared application; $RELEASES releases"
  echo "- $INSTANCES subscribers of one view, and $INSTANCES registered instances; one member, without access control"
  echo "- the ten newest releases are shared, so each of them counts all subscribers"
  echo "- the goal for the first three pages is 200 ms in the median of $ROUNDS requests; server and load share the processors"
  echo
  echo "| page | first ms | median ms | max ms | KB |"
  echo "|---|---:|---:|---:|---:|"
  page "home" ""
  page "matrix of applications" apps
  page "feed" changes
  page "matrix, filtered by one application" "apps?q=app-$((APPLICATIONS - 1))"
  page "feed, filtered by one application" "changes?app=app-7"
  page "feed, filtered by a key that nobody has changed" "changes?key=nothing"
  page "all instances" instances
  page "shared settings, used by" apps/platform/default/uses
  page "palette, without a result" "search?q=nothing&in=palette"
} >"$OUT.md"
cat "$OUT.md"
