#!/bin/bash
# Runs bench/impact.py on the published server. Writes the results into bench/results/impact.md.
#
# Variables: SKIP_BUILD, CONCORD, and those of impact.py. Needs Python 3.
. "$(dirname "$0")/lib.sh"

build_server
python3 "$ROOT/bench/impact.py" "$CONCORD" >"$WORK/table"
{ machine; echo; cat "$WORK/table"; } | write_results impact
