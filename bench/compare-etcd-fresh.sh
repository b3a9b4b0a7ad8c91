#!/bin/bash
# Compares Concord and etcd with a small, new store, as a new installation has it. etcd is fastest then: it gets slower
# with the history that it keeps. Each workload gets new servers, which take short turns, so that a change in the speed
# of the machine affects all of them. Needs etcd and etcdctl in PATH.
# Writes bench/results/compare-etcd-fresh.md and .jsonl.
#
#   bench/compare-etcd-fresh.sh                                 about a quarter of an hour
#   OTHER=/path/to/concord-server bench/compare-etcd-fresh.sh   also compares with another build of Concord
#
# Variables: ROUNDS (12), SECONDS_EACH (1), WARM_UP (6), KEYS (100000), WORKLOADS, OTHER, OUT, SKIP_BUILD.
. "$(dirname "$0")/lib.sh"

need etcd etcd-server
need etcdctl etcd-client
ROUNDS="${ROUNDS:-12}"
SECONDS_EACH="${SECONDS_EACH:-1}"
WARM_UP="${WARM_UP:-6}"
KEYS="${KEYS:-100000}"
WORKLOADS="${WORKLOADS:-put:1 put:64 put:256 compare-and-swap:64 range:64 range-50:32 fan-out:10000 streams:10000
  lock:1 lock:64 long-put:1 put-as-user:64 range-as-user:64 fan-out-as-user:10000}"
OUT="${OUT:-$ROOT/bench/results/compare-etcd-fresh}"
RESULTS="$WORK/results.jsonl"
NAMES=(concord etcd ${OTHER:+other})
declare -A PORTS PEERS PIDS

# add_user PORT: switches access control on. The user "bench" may read and write the keys of the workloads.
add_user() {
  local command
  for command in "user add root:root" "user grant-role root root" "user add bench:bench" "role add bench" \
    "role grant-permission bench --prefix readwrite bench/" "user grant-role bench bench" "auth enable"; do
    etcdctl --endpoints "127.0.0.1:$1" $command >/dev/null
  done
}

# measure NAME WORKLOAD:CLIENTS SECONDS [OPTION…]
measure() {
  local user=()
  [[ "$2" != *-as-user:* ]] || user=(--user bench:bench)
  run_workload "${2/-as-user/}" "${PORTS[$1]}" "${PIDS[$1]}" --label "$1" --seconds "$3" "${user[@]}" "${@:4}"
}

build
# The process that stores the keys is not measured: etcd reads many times slower after a bulk load, until it restarts.
for name in "${NAMES[@]}"; do
  PORTS[$name]="$(free_port)" PEERS[$name]="$(free_port)"
  start "$name" "$WORK/$name-filled" "${PORTS[$name]}" "${PEERS[$name]}"
  "$BENCH" fill --endpoint "127.0.0.1:${PORTS[$name]}" --keys "$KEYS" >/dev/null
  stop "$PID"
done

for workload in $WORKLOADS; do
  say "$workload"
  for name in "${NAMES[@]}"; do
    cp -a "$WORK/$name-filled" "$WORK/$name"
    sync -f "$WORK"
    start "$name" "$WORK/$name" "${PORTS[$name]}" "${PEERS[$name]}"
    PIDS[$name]=$PID
    [[ "$workload" != *-as-user:* ]] || add_user "${PORTS[$name]}"
    measure "$name" "$workload" "$WARM_UP"
  done
  for _ in $(seq "$ROUNDS"); do
    for name in "${NAMES[@]}"; do measure "$name" "$workload" "$SECONDS_EACH" --out "$RESULTS"; done
  done
  for name in "${NAMES[@]}"; do
    stop "${PIDS[$name]}"
    rm -rf "${WORK:?}/$name"
  done
done

say "start and rest"
for name in "${NAMES[@]}"; do
  mapfile -t line < <("${name}_line" "$WORK/$name" "${PORTS[$name]}" "$(free_port)")
  "$BENCH" start --endpoint "127.0.0.1:${PORTS[$name]}" --label "$name" --out "$RESULTS" --name start \
    --times "$ROUNDS" -- "${line[@]}" >/dev/null
  start "$name" "$WORK/$name" "${PORTS[$name]}" "$(free_port)"
  # .NET compiles the startup code a second time.
  sleep 5
  # The system counts processor time in steps of 10 ms. In five seconds, one step would be 0.2 % of a core.
  "$BENCH" idle --seconds 30 --server-pid "$PID" --label "$name" --out "$RESULTS" --name idle >/dev/null
  "$BENCH" fill --endpoint "127.0.0.1:${PORTS[$name]}" --keys 1 >/dev/null
  sleep 5
  "$BENCH" idle --seconds 30 --server-pid "$PID" --label "$name" --out "$RESULTS" --name idle-after-a-write >/dev/null
  stop "$PID"
done

{
  echo "# Concord and etcd side by side, with a new store"
  echo
  machine
  echo "- etcd: $(etcd --version | head -1)"
  [ -z "${OTHER:-}" ] || echo "- other: Concord $("$OTHER" --version)"
  echo "- new servers with $KEYS keys for each workload; $WARM_UP s to warm up, then $ROUNDS turns of $SECONDS_EACH s each"
  echo "- values of 256 bytes unless a row names a size; every write flushed; the servers and the load generator share the processors"
  echo "- fan-out-N: N watches of one key; \"clients\" is the number of their streams"
  echo "- lock: a new lease, the transaction of etcd's Go client, and the end of the lease; each client has its own lock"
  echo "- each lock has a new key and nothing is compacted, so etcd gets slower from turn to turn"
  echo "- as-user: access control is on, and each call has the headers of a Go service, with a token and a deadline"
  echo "- idle: the server has had no call since its start; the first call loads more code"
  echo "- both servers keep history in files; resident memory includes the pages that etcd has mapped, but not the system's cache of Concord's file"
  echo
  "$BENCH" report "$RESULTS" --subject concord --baseline etcd
} | write_page
cp "$RESULTS" "$OUT.jsonl"
say "written: $OUT.md"
