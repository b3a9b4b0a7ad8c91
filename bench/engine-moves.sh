#!/bin/bash
# Measures the pause of 'concord engine move': the longest time that a put has taken while the cluster moved. The first row
# has no move, for comparison. Fails if a put fails. Writes bench/results/engine-moves.md. Takes about two minutes, plus the
# build.
#
#   bench/engine-moves.sh
#
# Variables: ROUTE ("redis etcd zookeeper servers"), KEYS (100000), CLIENTS (4), SECONDS_EACH (15), OUT, SKIP_BUILD.
# Needs the stores (Debian: redis-server, etcd-server, zookeeper).
. "$(dirname "$0")/lib.sh"

read -ra ROUTE <<<"${ROUTE:-redis etcd zookeeper servers}"
KEYS="${KEYS:-100000}"
CLIENTS="${CLIENTS:-4}"
SECONDS_EACH="${SECONDS_EACH:-15}"
OUT="${OUT:-$ROOT/bench/results/engine-moves}"
RESULTS="$WORK/results.jsonl"
CLI="$ROOT/artifacts/bin/Concord.Cli/release/concord"
declare -A TARGET=([servers]=servers)

# load LABEL: puts in the background; the process id is in PID.
load() {
  "$BENCH" load --endpoint "127.0.0.1:$PORT" --label "$1" --out "$RESULTS" --warm-up 1 --seconds "$SECONDS_EACH" \
    --clients "$CLIENTS" --workload put &
  PID=$!
  SERVERS+=("$PID")
}

await_load() {
  wait "$PID"
  unset 'SERVERS[-1]'
}

build
[ -n "${SKIP_BUILD:-}" ] || dotnet build "$ROOT/src/Concord.Cli" -c Release -v q -p:RunAnalyzers=false >&2

for place in "${ROUTE[@]}"; do
  [ -z "${TARGET[$place]:-}" ] || continue
  port="$(free_port)"
  mkdir "$WORK/$place"
  start "$place" "$WORK/$place" "$port" "$(free_port)"
  TARGET[$place]="$place://127.0.0.1:$port"
done

PORT="$(free_port)"
start concord "$WORK/concord" "$PORT" "$(free_port)"
"$BENCH" fill --endpoint "127.0.0.1:$PORT" --keys "$KEYS" --clients 4
load "no move"
await_load

from=servers
for place in "${ROUTE[@]}"; do
  say "$from to $place"
  load "$from to $place"
  sleep 3
  timeout "$((SECONDS_EACH - 2))" "$CLI" engine move "${TARGET[$place]}" --endpoints "http://127.0.0.1:$PORT" >&2 || {
    echo "the move has not ended while the clients wrote; raise SECONDS_EACH" >&2
    exit 1
  }
  await_load
  from="$place"
done

{
  echo "# The pause of a move"
  echo
  machine
  echo "- one server with $KEYS keys of 256 bytes; $SECONDS_EACH s of puts for each row; \"max ms\" is the pause"
  echo
  "$BENCH" report "$RESULTS"
} >"$OUT.md"
say "written: $OUT.md"
