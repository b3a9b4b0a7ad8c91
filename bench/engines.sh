#!/bin/bash
# Compares Concord on an external store (--engine) with that store alone, and with Concord on its own disk: puts and
# reads per second of 64 clients, memory, and the time from an empty disk to the first answer with many keys. Everything
# is flushed. Writes bench/results/engines.md and .jsonl. Takes about 2 minutes per store and round, plus the build.
#
#   bench/engines.sh
#   ROUNDS=1 SECONDS_EACH=2 STORES=redis bench/engines.sh     a quick look
#
# Variables: ROUNDS (3), SECONDS_EACH (5), CLIENTS (64), KEYS (100000), STORES ("redis etcd zookeeper"), OUT, SKIP_BUILD.
# Needs the stores (Debian: redis-server, etcd-server, zookeeper).
. "$(dirname "$0")/lib.sh"

ROUNDS="${ROUNDS:-3}"
SECONDS_EACH="${SECONDS_EACH:-5}"
CLIENTS="${CLIENTS:-64}"
KEYS="${KEYS:-100000}"
read -ra STORES <<<"${STORES:-redis etcd zookeeper}"
OUT="${OUT:-$ROOT/bench/results/engines}"
RESULTS="$WORK/results.jsonl"

# alone STORE PORT: measures the store without Concord.
alone() {
  local kind name
  case "$1" in
    redis)
      for kind in SET GET; do
        [ "$kind" = SET ] && name=put || name=range
        redis-benchmark -p "$2" -c "$CLIENTS" -n $((SECONDS_EACH * 10000)) -r 6400 -d 256 -t "${kind,,}" --csv 2>/dev/null | tail -1 | tr -d '"' |
          awk -F, -v name="$name" -v clients="$CLIENTS" \
            '{printf "{\"label\":\"redis\",\"workload\":\"%s\",\"clients\":%d,\"perSecond\":%s,\"p50\":%s,\"p99\":%s,\"max\":%s}\n", name, clients, $2, $5, $7, $8}' >>"$RESULTS"
      done
      ;;
    etcd)
      "$BENCH" load --endpoint "127.0.0.1:$2" --label etcd --out "$RESULTS" --seconds "$SECONDS_EACH" --clients "$CLIENTS" --workload put range
      ;;
    zookeeper)
      "$BENCH" zookeeper --endpoint "127.0.0.1:$2" --label zookeeper --out "$RESULTS" --seconds "$SECONDS_EACH" --clients "$CLIENTS"
      ;;
  esac
}

# memory LABEL PID
memory() {
  "$BENCH" idle --server-pid "$2" --label "$1" --out "$RESULTS" --name "the store after its load" --seconds 0.5
}

# concord NAME [ENGINE]: Concord with all workloads; then a server with an empty disk, if there is an engine.
concord() {
  local name="$1" engine="${2:-}" dir="$WORK/concord" port peer line common pid
  port="$(free_port)"
  peer="$(free_port)"
  common=(--endpoint "127.0.0.1:$port" --label "$name" --out "$RESULTS")
  engine_line() {
    concord_line "$@"
    [ -z "$engine" ] || printf '%s\n' --engine "$engine"
  }
  start engine "$dir" "$port" "$peer"
  pid="$PID"
  say "$name: load"
  "$BENCH" load "${common[@]}" --server-pid "$pid" --seconds "$SECONDS_EACH" --clients "$CLIENTS" --workload put range range-serializable
  "$BENCH" fill "${common[@]}" --server-pid "$pid" --keys "$KEYS" --clients 4
  stop "$pid"
  mapfile -t line < <(engine_line "$dir" "$port" "$peer")
  if [ -n "$engine" ]; then
    rm -rf "$dir"
    "$BENCH" start "${common[@]}" --name "start with an empty disk" --times 1 -- "${line[@]}"
  fi
  "$BENCH" start "${common[@]}" --name "start with its disk" --times 1 -- "${line[@]}"
  rm -rf "$dir"
}

build
mkdir -p "$(dirname "$OUT")"
for round in $(seq "$ROUNDS"); do
  say "round $round of $ROUNDS"
  concord "concord on its own disk"
  for store in "${STORES[@]}"; do
    port="$(free_port)"
    mkdir -p "$WORK/$store"
    start "$store" "$WORK/$store" "$port" "$(free_port)"
    store_pid="$PID"
    say "$store alone"
    alone "$store" "$port"
    memory "$store" "$store_pid"
    concord "concord on $store" "$store://127.0.0.1:$port"
    memory "$store below concord" "$store_pid"
    stop "$store_pid"
    rm -rf "${WORK:?}/$store"
  done
done

{
  echo "# Concord on a store of the fleet"
  echo
  machine
  echo "- redis: $(redis-server --version | sed 's/ sha.*//'); etcd: $(etcd --version | head -1)"
  echo "- rounds: $ROUNDS, in turns; $SECONDS_EACH s for each measurement; values of 256 bytes; one server of each; every write flushed"
  echo "- all share the processors; the load of Redis alone comes from redis-benchmark"
  echo "- each server is only seconds old, so .NET is still optimising its code during the puts"
  echo
  "$BENCH" report "$RESULTS"
} >"$OUT.md"
cp "$RESULTS" "$OUT.jsonl"
say "written: $OUT.md"
