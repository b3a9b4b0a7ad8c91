#!/bin/bash
# Shows what the server's processor time is used for in each stage of bench/fleet.sh: start, idle time and changes.
# Prints the table in about two minutes. Needs what that script needs, Python 3, perf (Debian: linux-perf) and the
# permission to sample the kernel.
#
# Variables: SYSTEM_NAME (nacos), KEEP (a file for the stacks), and INSTANCES, LIMIT and SKIP_BUILD of bench/fleet.sh.
. "$(dirname "$0")/lib.sh"

need perf linux-perf
build
# perf finds the names of compiled methods only in memory that is mapped once.
DOTNET_PerfMapEnabled=3 DOTNET_EnableWriteXorExecute=0 SKIP_BUILD=1 MODES=plain \
  SYSTEMS="${SYSTEM_NAME:-nacos}" OUT="$WORK/page" \
  perf record --quiet --event cpu-clock --freq 499 -g --clockid CLOCK_MONOTONIC --output "$WORK/perf.data" -- \
  "$ROOT/bench/fleet.sh" 2>&1 | tee "$WORK/stages" >&2
# Only the first server counts, because the last stage restarts it.
pid="$(perf script --input "$WORK/perf.data" --fields comm,pid --hide-call-graph |
  awk '/^ *concord-server/ && !pid { pid = $NF } END { print pid }')"
perf script --input "$WORK/perf.data" --pid "$pid" --fields comm,time,ip,sym,dso >"$WORK/stacks"
perf script --input "$WORK/perf.data" --fields pid --hide-call-graph | sort -u |
  while read -r one; do rm -f "/tmp/perf-$one.map" "/tmp/perfinfo-$one.map"; done
[ -z "${KEEP:-}" ] || cat "$WORK/stages" "$WORK/stacks" >"$KEEP"
python3 "$ROOT/bench/profile-fleet.py" "$WORK"
