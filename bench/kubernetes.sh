#!/usr/bin/env bash
# The memory and processor time of 'concord sync kubernetes' for many Deployments. A few minutes.
#   bench/kubernetes.sh [WORKLOADS]     it needs the programs of .ci/install in PATH; CLI names another command line
. "$(dirname "$0")/lib.sh"
. "$ROOT/tests/Concord.IntegrationTests/Pages/kubernetes.sh"
count=${1:-500} PATIENCE=900
CLI=${CLI:-$ROOT/artifacts/publish/Concord.Cli/release_$SYSTEM/concord}
build_server
[ -n "${SKIP_BUILD:-}" ] || dotnet publish "$ROOT/src/Concord.Cli" -c Release -r "$SYSTEM" -v q >&2
trap 'mapfile -t SERVERS < <(jobs -p | tac); cleanup' EXIT

port=$(free_port)
start concord "$WORK/concord" "$port" "$(free_port)"
export CONCORD_ENDPOINTS=http://127.0.0.1:$port
start_kubernetes "$WORK/kube" "$(free_port)" "$(free_port)" "$(free_port)" "$(free_port)"

for team in {0..9}; do kubectl create namespace "team-$team"; done >/dev/null
jq -n --argjson count "$count" 'range($count) | "w\(.)" as $name | {
  apiVersion: "apps/v1", kind: "Deployment",
  metadata: { name: $name, namespace: "team-\(. % 10)", annotations: { "concord/config": "shop/prod", "concord/secret": $name } },
  spec: { selector: { matchLabels: { app: $name } },
    template: { metadata: { labels: { app: $name } },
      spec: { containers: [{ name: "main", image: "none", envFrom: [{ secretRef: { name: $name } }] }] } } }
}' | kubectl create --validate=false -f - >/dev/null

replica() {
  "$CLI" sync kubernetes --api-server "https://127.0.0.1:$kube_port" --service-account-dir "$kube" \
    --namespace=team-{0..9}=shop --collect-interval 30s 2>"$WORK/$1.log" &
  sync=$!
}
replica sync

all_applied() { [ "$(grep -c "Release $1 is applied" "$WORK/sync.log")" -ge "$count" ]; }
release() {
  "$CLI" config put shop/prod Section:Key{1..100}="$(printf 'v%039d' "$1")" >/dev/null
  "$CLI" config publish shop/prod -m "Release $1" >/dev/null 2>"$WORK/publish.log"
  eventually all_applied "$1"
}
all_back() {
  grep -q Serving "$WORK/standby.log" &&
    [ "$("$CLI" config instances shop/prod | grep -v lost | grep -c 'team-.*applied')" = "$count" ]
}
ticks() { awk '{ print $14 + $15 }' "/proc/$sync/stat"; }
row() {
  local began=$SECONDS before
  before=$(ticks)
  "${@:2}"
  awk -v phase="$1" -v seconds=$((SECONDS - began)) -v ticks=$(($(ticks) - before)) \
    '/VmHWM/ { printf "| %s | %d s | %.1f s | %d MiB |\n", phase, seconds, ticks / 100, $2 / 1024 }' "/proc/$sync/status"
}

printf '%s\n' "| $count workloads | Time | Processor time of the sync | Its peak resident memory |" '|---|---:|---:|---:|'
row 'First release' release 1
row 'Second release' release 2
row 'Idle' sleep 60
row 'Still idle' sleep 120
leader=$sync
replica standby
eventually grep Waiting "$WORK/standby.log"
disown "$leader"
kill -KILL "$leader"
row 'From a crash until the standby has reported all' eventually all_back
echo
machine
