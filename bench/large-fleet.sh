#!/bin/bash
# 100,000 instances on three members: a start, a rollout, and the death of the leader during it. It fails if a live
# instance is removed or gets wrong settings. Writes bench/results/large-fleet.md in about five minutes. Needs 12 GiB.
#
# Variables: INSTANCES (100000), PER_HOST (20), LIMIT (240 seconds for each step), OUT, SKIP_BUILD.
. "$(dirname "$0")/lib.sh"
. "$ROOT/bench/fleet-servers.sh"

build
: "${OUT:=$ROOT/bench/results/large-fleet}" "${INSTANCES:=100000}" "${PER_HOST:=20}"
export NAME=concord SCHEME=http MEMBERS=3 PORT="$(free_port)" CONCORD WORK
ulimit -n "$(ulimit -Hn)"
mkdir "$WORK/run"
"$BENCH" fleet --system concord --endpoints "$(url 0),$(url 1),$(url 2)" --instances "$INSTANCES" --per-host "$PER_HOST" \
  --limit "${LIMIT:-240}" | tee "$WORK/rows" >&2

{
  printf '# A large fleet loses its leader during a rollout\n\n'
  machine
  cat <<TEXT

\`bench/large-fleet.sh\`, one run with $INSTANCES instances and three members with default settings, without TLS.
The members and the generator share the processors. Each instance follows and checks 500 keys, and is registered with a time to live of
30 s. $PER_HOST instances share a connection, as behind an agent; no real agent ran. 5,000 start at a time, and they have no timeouts.
The rollout has the strategy \`quick\`. Its health gate watches 10,000 of the instances.

| Step | Time | Processors, all members | Largest member |
|---|---:|---:|---:|
TEXT
  cat "$WORK/rows"
} | write_page
say "written: $OUT.md"
