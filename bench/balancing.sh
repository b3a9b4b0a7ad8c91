#!/bin/bash
# Compares the load balancing policies in the simulator. Writes the results into bench/results/balancing.md.
#
# Variables: SKIP_BUILD.
. "$(dirname "$0")/lib.sh"

build_simulator
simulate load >"$WORK/table"
{ version; echo; cat "$WORK/table"; } | write_results balancing
