#!/bin/bash
# Compares the memory of Concord and etcd after the same writes, and after a compaction. The other comparisons give both
# servers the same time, so the faster one holds more history there. Needs etcd and etcdctl in PATH.
# Writes bench/results/compare-etcd-memory.md.
#
#   bench/compare-etcd-memory.sh                                 about seven minutes
#   OTHER=/path/to/concord-server bench/compare-etcd-memory.sh   also compares with another build of Concord
#
# Variables: KEYS (100000), REST (150 s), OTHER, OUT, SKIP_BUILD.
. "$(dirname "$0")/lib.sh"

need etcd etcd-server
need etcdctl etcd-client
KEYS="${KEYS:-100000}"
REST="${REST:-150}"
OUT="${OUT:-$ROOT/bench/results/compare-etcd-memory}"
NAMES=(concord etcd ${OTHER:+other})
declare -A PORTS PIDS

# row TEXT: adds the resident memory of each server to the table.
row() {
  local name sizes=()
  for name in "${NAMES[@]}"; do sizes+=("$(awk '/^VmRSS:/ {print $2}' "/proc/${PIDS[$name]}/status")"); done
  awk -v text="$1" '{
    printf "| %s |", text
    for (i = 1; i <= NF; i++) printf " %.0f |", $i / 1024
    printf " %.2f |\n", $1 / $2
  }' <<<"${sizes[*]}" | tee -a "$WORK/rows" >&2
}

build
for name in "${NAMES[@]}"; do
  PORTS[$name]="$(free_port)"
  start "$name" "$WORK/$name" "${PORTS[$name]}" "$(free_port)"
  PIDS[$name]=$PID
done

sleep 5
row "no keys"
for round in $(seq 8); do
  for name in "${NAMES[@]}"; do
    "$BENCH" fill --endpoint "127.0.0.1:${PORTS[$name]}" --keys "$KEYS" --per-transaction 1 --clients 64 \
      >/dev/null 2>"$WORK/fill.log" || { cat "$WORK/fill.log" >&2; exit 1; }
  done
  case "$round" in
    1) row "1 version of each key" ;;
    2 | 4 | 8) row "$round versions of each key" ;;
  esac
done

for name in "${NAMES[@]}"; do
  etcdctl --endpoints "127.0.0.1:${PORTS[$name]}" compact "$((8 * KEYS + 1))" >/dev/null
done
say "resting for $REST s"
sleep "$REST"
row "$REST s after a compaction of all history"

{
  echo "# The memory of Concord and etcd after the same writes"
  echo
  machine
  echo "- etcd: $(etcd --version | head -1)"
  [ -z "${OTHER:-}" ] || echo "- other: Concord $("$OTHER" --version)"
  echo "- one run; $KEYS keys with random values of 256 bytes; 64 clients write one key in each transaction"
  echo "- resident memory in MiB, including the pages of the program; both servers also have history in a file"
  echo
  echo "| stored |$(printf ' %s |' "${NAMES[@]}") concord ÷ etcd |"
  echo "|---|$(printf -- '---:|%.0s' "${NAMES[@]}")---:|"
  cat "$WORK/rows"
} >"$OUT.md"
say "written: $OUT.md"
