#!/bin/bash
# Compares Concord and etcd with many workloads, on one pair of servers whose history grows. They take short turns, so
# that a change in the speed of the machine affects both. Then it fills and restarts new servers. Needs etcd in PATH
# (Debian: etcd-server). Writes artifacts/bench/compare-etcd.md and .jsonl.
#
#   bench/compare-etcd.sh                       about ten minutes
#   ROUNDS=1 KEYS=50000 bench/compare-etcd.sh   a quick look
#
# Variables: ROUNDS (3), SECONDS_EACH (1), WARM_UP (3), CLIENTS ("1 64 256"), WATCHERS ("100 1000 10000"),
# KEYS (1000000), OUT, SKIP_BUILD.
. "$(dirname "$0")/lib.sh"

need etcd etcd-server
ROUNDS="${ROUNDS:-3}"
SECONDS_EACH="${SECONDS_EACH:-1}"
WARM_UP="${WARM_UP:-3}"
read -ra CLIENTS <<<"${CLIENTS:-1 64 256}"
read -ra WATCHERS <<<"${WATCHERS:-100 1000 10000}"
KEYS="${KEYS:-1000000}"
OUT="${OUT:-$ROOT/artifacts/bench/compare-etcd}"
RESULTS="$WORK/results.jsonl"
NAMES=(concord etcd)
declare -A PORTS PEERS PIDS

# measure NAME COMMAND [OPTION…]
measure() {
  "$BENCH" "${@:2}" --endpoint "127.0.0.1:${PORTS[$1]}" --server-pid "${PIDS[$1]}" --label "$1" >/dev/null
}

# in_turns COMMAND [OPTION…]: warms both servers up, and then measures them.
in_turns() {
  local name
  for name in "${NAMES[@]}"; do measure "$name" "$@" --warm-up 0 --seconds "$WARM_UP"; done
  for _ in $(seq "$ROUNDS"); do
    for name in "${NAMES[@]}"; do measure "$name" "$@" --warm-up 0.5 --seconds "$SECONDS_EACH" --out "$RESULTS"; done
  done
}

# time_starts TITLE: starts each server on its present data, in turns.
time_starts() {
  local name line
  for _ in $(seq "$ROUNDS"); do
    for name in "${NAMES[@]}"; do
      mapfile -t line < <("${name}_line" "$WORK/$name" "${PORTS[$name]}" "${PEERS[$name]}")
      "$BENCH" start --endpoint "127.0.0.1:${PORTS[$name]}" --label "$name" --out "$RESULTS" --name "$1" --times 1 \
        -- "${line[@]}" >/dev/null
    done
  done
}

start_new() {
  rm -rf "${WORK:?}/$1"
  start "$1" "$WORK/$1" "${PORTS[$1]}" "${PEERS[$1]}"
  PIDS[$1]=$PID
}

build
mkdir -p "$(dirname "$OUT")"
for name in "${NAMES[@]}"; do
  PORTS[$name]="$(free_port)" PEERS[$name]="$(free_port)"
  start_new "$name"
done

for workload in put range range-serializable range-50 range-100 compare-and-swap mixed-90-10 lease-grant keep-alive; do
  for clients in "${CLIENTS[@]}"; do in_turns load --workload "$workload" --clients "$clients"; done
done
for workload in put range; do in_turns load --workload "$workload" --clients 1000; done
for watchers in "${WATCHERS[@]}"; do in_turns fan-out --watchers "$watchers"; done

say "$KEYS keys"
for _ in $(seq "$ROUNDS"); do
  for name in "${NAMES[@]}"; do
    stop "${PIDS[$name]}"
    start_new "$name"
    measure "$name" fill --keys "$KEYS" --out "$RESULTS"
  done
done
in_turns load --workload range-10000 --clients 8
for name in "${NAMES[@]}"; do stop "${PIDS[$name]}"; done
time_starts "restart-$KEYS-keys"

{
  echo "# Concord and etcd side by side, with a long history"
  echo
  machine
  echo "- etcd: $(etcd --version | head -1)"
  echo "- $WARM_UP s to warm up, then $ROUNDS turns of $SECONDS_EACH s each; values of 256 bytes; one node each; every write flushed"
  echo "- the memory includes an index of the history of all earlier rows, so a server that takes more writes needs more of it"
  echo "- clients, server and both ends of every connection share the processors; the load generator is the same program"
  echo
  "$BENCH" report "$RESULTS" --subject concord --baseline etcd
} >"$OUT.md"
cp "$RESULTS" "$OUT.jsonl"
say "written: $OUT.md"
