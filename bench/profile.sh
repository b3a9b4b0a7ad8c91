#!/bin/bash
# Shows what the processor time of a put is used for. Linux's perf samples the server under load, and profile.py gives
# each sample to one part, so the parts add up to the whole. Prints the table in about two minutes.
# Needs Python 3, perf (Debian: linux-perf) and the permission to sample the kernel.
#
# Variables: WORKLOAD (put), CLIENTS ("1 64 256"), SECONDS_EACH (10), SKIP_BUILD.
. "$(dirname "$0")/lib.sh"

need perf linux-perf
WORKLOAD="${WORKLOAD:-put}"
CLIENTS="${CLIENTS:-1 64 256}"
SECONDS_EACH="${SECONDS_EACH:-10}"

build
# Each column has a new server, because it would otherwise pay for a snapshot of the load before it.
for clients in $CLIENTS; do
  port="$(free_port)"
  # perf finds the names of compiled methods only in memory that is mapped once.
  DOTNET_PerfMapEnabled=3 DOTNET_EnableWriteXorExecute=0 start concord "$WORK/data-$clients" "$port" "$(free_port)"
  load=("$BENCH" load --endpoint "127.0.0.1:$port" --server-pid "$PID" --workload "$WORKLOAD" --clients "$clients")
  "${load[@]}" --seconds 15 >/dev/null
  perf record --quiet --event cpu-clock --freq 997 -g --pid "$PID" --output "$WORK/perf.data" -- \
    "${load[@]}" --seconds "$SECONDS_EACH" --warm-up 0.5 --out "$WORK/results.jsonl" >/dev/null
  perf script --input "$WORK/perf.data" --fields comm,ip,sym,dso >"$WORK/$clients.stacks"
  stop "$PID"
  rm -f "/tmp/perf-$PID.map" "/tmp/perfinfo-$PID.map"
done

echo "# The processor time of a $WORKLOAD"
echo
machine
echo "- \`bench/profile.sh\`: 997 samples a second for $SECONDS_EACH s; values of 256 bytes; every write flushed"
echo "- microseconds for each call: the share of the samples, times the processor time that the system has counted"
echo
python3 "$ROOT/bench/profile.py" "$WORK"
