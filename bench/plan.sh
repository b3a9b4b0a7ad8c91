#!/bin/bash
# Measures the commands for a directory of 1,000 applications. Each has a schema, an import, 40 defaults and three
# environments of 10 keys. The goal for a plan is 5 s.
#
# Variables: APPLICATIONS (1000), SKIP_BUILD, CONCORD, CLI. Takes under a minute, plus the build.
. "$(dirname "$0")/lib.sh"
build_server
[ -n "${SKIP_BUILD:-}" ] || dotnet build "$ROOT/src/Concord.Cli" -c Release -v q >&2
CLI="${CLI:-$ROOT/artifacts/bin/Concord.Cli/release/concord}"
PORT="$(free_port)"
start concord "$WORK/data" "$PORT" "$(free_port)"
export CONCORD_ENDPOINTS="http://127.0.0.1:$PORT"

cpu_ticks() { awk '{print $14 + $15}' "/proc/$PID/stat"; }

# measure NAME ARGUMENT…
measure() {
  local began="$EPOCHREALTIME" before
  before="$(cpu_ticks)"
  "$CLI" "${@:2}" >"$WORK/output"
  awk "BEGIN {printf \"| $1 | %.2f | %.2f |\n\", $EPOCHREALTIME - $began, ($(cpu_ticks) - $before) / $(getconf CLK_TCK)}"
}

mkdir -p "$WORK/config/shared/default"
cd "$WORK/config"
echo 'Region: eu' >shared/default/application.yaml
for i in $(seq "${APPLICATIONS:-1000}"); do echo "app$i/"{default,dev,test,prod}; done | xargs mkdir -p
for app in app*; do
  echo '{"properties": {"Port": {"type": "integer"}}}' >"$app/schema.json"
  echo shared >"$app/default/imports.txt"
  printf "Key%s: $app.example\n" {1..40} >"$app/default/application.yaml"
  for name in dev test prod; do printf "Key%s: $name.$app.example\n" {1..10} >"$app/$name/application.yaml"; done
done

echo '| Command | Seconds | Server CPU, seconds |'
echo '|---|---:|---:|'
measure 'validate' validate .
measure 'plan, all new' plan .
measure 'apply, all new' apply . -m first
measure 'plan, no change' plan . --exit-code
for app in app*; do echo 'Port: 80' >>"$app/prod/application.yaml"; done
measure 'plan, one change in each' plan .
measure 'apply as a review' apply . -m port --review
measure 'publish the review' review publish 1 --timeout 2m
measure 'export' config export --all --to "$WORK/export"
measure 'plan of the export' plan "$WORK/export" --exit-code
