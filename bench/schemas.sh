#!/bin/bash
# Measures a publish over REST that changes 21 views of 500 keys: an environment and its 20 overlays. It runs without a
# schema, with one, and with one that has a condition at its root. The goal is 50 ms.
#
# Variables: ROUNDS (60), WARMUP (60), SKIP_BUILD, CONCORD. Needs curl and jq. Takes half a minute, plus the build.
. "$(dirname "$0")/lib.sh"
need curl curl
need jq jq
build_server
PORT="$(free_port)"
start concord "$WORK/data" "$PORT" "$(free_port)"
DRAFT=apps/orders/prod/configurations/application/draft

# send METHOD ROUTE: sends standard input, and prints the seconds that the request took.
send() {
  curl -sSf -o /dev/null -w '%{time_total}\n' -X "$1" -H 'Content-Type: application/json' --data-binary @- "http://127.0.0.1:$PORT/v1/$2"
}

publish() {
  send PATCH "$DRAFT" <<<"{\"set\": {\"Section0:Key0\": \"$1\"}}" >/dev/null
  send POST releases <<<'{"targets": [{"application": "orders", "environment": "prod"}]}'
}

cpu_ticks() { awk '{print $14 + $15}' "/proc/$PID/stat"; }

measure() {
  local i before
  for i in $(seq "${WARMUP:-60}"); do publish "100$i"; done >/dev/null
  before="$(cpu_ticks)"
  for i in $(seq "${ROUNDS:-60}"); do publish "$i"; done | sort -n >"$WORK/times"
  awk -v name="$1" -v cpu="$((($(cpu_ticks) - before) * 1000 / $(getconf CLK_TCK)))" '{t[NR] = $1 * 1000}
    END {printf "| %s | %.1f | %.1f | %.1f |\n", name, t[int((NR + 1) / 2)], t[int(NR * 0.95)], cpu / NR}' "$WORK/times"
}

# schema KEYWORDS: every key is required, and has a type and a rule.
schema() {
  jq --argjson more "$1" 'def rules:
      if type == "object" then {type: type, properties: map_values(rules), required: keys, additionalProperties: false}
      elif type == "number" then {type: "integer", minimum: 0, maximum: 100000000}
      else {type: type, pattern: "^[a-z0-9.-]+$"} end;
    rules + $more' "$WORK/settings.json" | send PUT schemas/orders >/dev/null
  if publish -1 >/dev/null 2>&1; then echo "the schema has accepted an invalid value" >&2; exit 1; fi
}

jq -n '[range(25) | {"Section\(.)": ([range(20) | {"Key\(.)": (if . % 2 == 0 then . else "host-\(.).example" end)}] | add)}] | add' |
  tee "$WORK/settings.json" | send PUT "$DRAFT" >/dev/null
for zone in $(seq 20); do
  send PUT "$DRAFT?selector=zone=z$zone" <<<"{\"Section$zone\": {\"Key1\": \"z$zone\", \"Key2\": $zone}}" >/dev/null
done

echo '| Publish | Median, ms | 95th percentile, ms | Server CPU for edit and publish, ms |'
echo '|---|---:|---:|---:|'
measure 'without a schema'
schema '{}'
measure 'with a schema'
schema '{"if": {"required": ["Section1"]}, "then": {"required": ["Section2"]}}'
measure 'with a condition at its root'
