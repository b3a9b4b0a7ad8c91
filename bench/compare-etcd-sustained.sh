#!/bin/bash
# Compares Concord and etcd under minutes of puts without a pause. The short turns of the other comparisons end before
# the snapshots are large, so they do not show the longest waits. Needs etcd in PATH, and about 10 GB of free disk.
# Writes artifacts/bench/compare-etcd-sustained.md and .jsonl.
#
#   bench/compare-etcd-sustained.sh                                 about a quarter of an hour
#   OTHER=/path/to/concord-server bench/compare-etcd-sustained.sh   also compares with another build of Concord
#
# Variables: ROUNDS (3), SECONDS_EACH (140), KEYS (100000), WORKLOAD (put:64), OTHER, OUT, SKIP_BUILD.
. "$(dirname "$0")/lib.sh"

need etcd etcd-server
ROUNDS="${ROUNDS:-3}"
SECONDS_EACH="${SECONDS_EACH:-140}"
KEYS="${KEYS:-100000}"
WORKLOAD="${WORKLOAD:-put:64}"
OUT="${OUT:-$ROOT/artifacts/bench/compare-etcd-sustained}"
RESULTS="$WORK/results.jsonl"

build
mkdir -p "$(dirname "$OUT")"
for round in $(seq "$ROUNDS"); do
  for name in concord etcd ${OTHER:+other}; do
    say "round $round of $ROUNDS: $name"
    port="$(free_port)"
    start "$name" "$WORK/data" "$port" "$(free_port)"
    "$BENCH" fill --endpoint "127.0.0.1:$port" --keys "$KEYS" >/dev/null
    run_workload "$WORKLOAD" "$port" "$PID" --label "$name" --seconds "$SECONDS_EACH" --out "$RESULTS"
    stop "$PID"
    rm -rf "$WORK/data"
    sync -f "$WORK"
  done
done

{
  echo "# Concord and etcd under a long load"
  echo
  machine
  echo "- etcd: $(etcd --version | head -1)"
  [ -z "${OTHER:-}" ] || echo "- other: Concord $("$OTHER" --version)"
  echo "- $ROUNDS turns of $SECONDS_EACH s each; each turn has a new server with $KEYS keys"
  echo "- values of 256 bytes; every write flushed; the server and the load generator share the processors"
  echo "- the memory includes an index of the history, so a server that takes more writes needs more of it"
  echo
  "$BENCH" report "$RESULTS" --subject concord --baseline etcd
} >"$OUT.md"
cp "$RESULTS" "$OUT.jsonl"
say "written: $OUT.md"
