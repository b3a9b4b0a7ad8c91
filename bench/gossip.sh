#!/bin/bash
# Simulates crashes in gossip groups of four sizes. Writes the results into bench/results/gossip.md. The largest group
# needs about 4 GB of memory.
#
# Variables: SKIP_BUILD.
. "$(dirname "$0")/lib.sh"

# row MEMBERS RUNS CRASHES LOSS
row() {
  simulate gossip --members "$1" --runs "$2" --crashes "$3" --loss "$4" | awk -v settings="$1 | $2 | $3 | $4 %" '
    function times() { return sprintf("%.1f s (%.1f)", $(NF - 6), $(NF - 1)) }
    /^calm, per member/ { traffic = $6 " | " $8 }
    /^  first suspicion/ { suspicion = times() }
    /^  first death/ { first = times() }
    /^  death at all members/ { all = times() }
    END { printf "| %s | %s | %s | %s | %s |\n", settings, suspicion, first, all, traffic }'
}

build_simulator
{
  echo '| Members | Runs | Crashes in each | Packet loss | First suspicion | First declared dead | Known to all | Packets | Bytes |'
  echo '|---:|---:|---:|---:|---|---|---|---:|---:|'
  row 10 50 1 0
  row 100 20 3 0
  row 1000 3 10 0
  row 10000 1 10 1
} >"$WORK/table"
{ version; echo; cat "$WORK/table"; } | write_results gossip
