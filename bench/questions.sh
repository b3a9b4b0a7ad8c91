#!/bin/bash
# Runs bench/questions.py on the published server. Writes the results into bench/results/questions.md.
#
# Variables: SKIP_BUILD, CONCORD, and those of questions.py. Needs Python 3.
. "$(dirname "$0")/lib.sh"

build_server
python3 "$ROOT/bench/questions.py" "$CONCORD" >"$WORK/table"
{ machine; echo; cat "$WORK/table"; } | write_results questions
