#!/bin/bash
# Measures values that three regions share (docs/operate/regions.md), and one etcd cluster that spans the same regions.
# Traffic between regions takes DELAY milliseconds in each direction. Each region asks its own server. In the last
# round, one region is lost. Writes bench/results/regions.md. Takes about two minutes, plus the build.
#
#   bench/regions.sh
#
# Variables: DELAY (20), SECONDS_EACH (5), OUT, SKIP_BUILD. Needs etcd (Debian: etcd-server).
. "$(dirname "$0")/lib.sh"

DELAY="${DELAY:-20}"
SECONDS_EACH="${SECONDS_EACH:-5}"
OUT="${OUT:-$ROOT/bench/results/regions}"
RESULTS="$WORK/results.jsonl"
CLI="$ROOT/artifacts/bin/Concord.Cli/release/concord"
REGIONS=(us eu asia)
declare -A PORT PEER FAR PID_OF

background() {
  "$@" >>"$WORK/log" 2>&1 &
  PID=$!
  SERVERS+=("$PID")
}

# far REGION PORT: the address at which the other regions reach this port.
far() {
  FAR[$1]="$(free_port)"
  background "$BENCH" delay --listen "${FAR[$1]}" --endpoint "127.0.0.1:$2" --milliseconds "$DELAY"
  wait_port "${FAR[$1]}"
}

# measure LABEL REGION WORKLOAD...
measure() {
  local label="$1" region="$2"
  shift 2
  "$BENCH" load --endpoint "127.0.0.1:${PORT[$region]}" --label "$label, $region" --out "$RESULTS" --seconds "$SECONDS_EACH" --clients 1 --workload "$@"
}

end_all() {
  local region
  for region in "${REGIONS[@]}"; do
    [ -z "${PID_OF[$region]:-}" ] || stop "${PID_OF[$region]}"
  done
}

build
[ -n "${SKIP_BUILD:-}" ] || dotnet build "$ROOT/src/Concord.Cli" -c Release -v q -p:RunAnalyzers=false >&2

say "three clusters of Concord"
for region in "${REGIONS[@]}"; do
  PORT[$region]="$(free_port)"
  start concord "$WORK/$region" "${PORT[$region]}" "$(free_port)"
  PID_OF[$region]="$PID"
  far "$region" "${PORT[$region]}"
done
HERE=(--endpoints "http://127.0.0.1:${PORT[us]}")
"$CLI" region add eu "http://127.0.0.1:${FAR[eu]}" --here us --here-url "http://127.0.0.1:${FAR[us]}" "${HERE[@]}" >&2
"$CLI" region add asia "http://127.0.0.1:${FAR[asia]}" "${HERE[@]}" >&2
for region in us asia; do measure "concord" "$region" global-set global-get; done
stop "${PID_OF[eu]}"
PID_OF[eu]=""
measure "concord without eu" asia global-set global-get
end_all

say "one etcd over three regions"
CLUSTER=""
for region in "${REGIONS[@]}"; do
  PORT[$region]="$(free_port)"
  PEER[$region]="$(free_port)"
  far "$region" "${PEER[$region]}"
  CLUSTER+="${CLUSTER:+,}$region=http://127.0.0.1:${FAR[$region]}"
done
for region in "${REGIONS[@]}"; do
  background etcd --name "$region" --data-dir "$WORK/etcd-$region" --logger zap --log-level error \
    --listen-client-urls "http://127.0.0.1:${PORT[$region]}" --advertise-client-urls "http://127.0.0.1:${PORT[$region]}" \
    --listen-peer-urls "http://127.0.0.1:${PEER[$region]}" --initial-advertise-peer-urls "http://127.0.0.1:${FAR[$region]}" \
    --initial-cluster "$CLUSTER" --heartbeat-interval "$((DELAY * 2 + 50))" --election-timeout "$((DELAY * 20 + 1000))"
  PID_OF[$region]="$PID"
done
for region in "${REGIONS[@]}"; do wait_port "${PORT[$region]}"; done
sleep 3
for region in "${REGIONS[@]}"; do measure "etcd" "$region" put range; done
stop "${PID_OF[eu]}"
PID_OF[eu]=""
# Waits for an election.
sleep 3
for region in us asia; do measure "etcd without eu" "$region" put range; done
end_all

{
  echo "# Values that regions share"
  echo
  machine
  echo "- etcd: $(etcd --version | head -1); one of its regions has the leader"
  echo "- three regions on one machine, $((DELAY * 2)) ms for a round trip between any two of them; one client, $SECONDS_EACH s for each row"
  echo
  "$BENCH" report "$RESULTS"
} >"$OUT.md"
say "written: $OUT.md"
