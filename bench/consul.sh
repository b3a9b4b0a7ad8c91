#!/bin/bash
# The processor time for one change that ends 1,000 blocking queries, in Consul and in Concord's Consul API.
# Writes bench/results/consul.md in about five minutes. Needs curl and Consul (conda-forge).
#
# Variables: SETTINGS ("500 10"), QUERIES (1000), CHANGES (30), WARM_UP (30 seconds), OUT, SKIP_BUILD.
. "$(dirname "$0")/lib.sh"

OUT="${OUT:-$ROOT/bench/results/consul}"
export CHECKPOINT_DISABLE=1
ulimit -n "$(ulimit -Hn)"

consul_line() {
  printf '%s\n' consul agent -server -bootstrap -node bench -bind 127.0.0.1 -client 127.0.0.1 -data-dir "$1" -log-level err \
    -hcl 'disable_update_check = true' -hcl 'performance { raft_multiplier = 1 }' -hcl 'limits { http_max_conns_per_client = 15000 }' \
    -hcl "ports { http = $2, server = $3, serf_lan = $(free_port), serf_wan = -1, dns = -1, grpc = -1 }"
}

adapter_line() {
  concord_line "$1" "$CLIENT_PORT" "$3"
  printf '%s\n' --listen-consul-urls "http://127.0.0.1:$2"
}

# measure NAME SETTINGS [OPTION…]: the result is in MILLISECONDS.
measure() {
  local port limit=$((SECONDS + 30))
  port="$(free_port)"
  say "$1, $2 settings"
  start "$1" "$WORK/$1-$2" "$port" "$(free_port)"
  until [[ "$(curl --silent --noproxy '*' "http://127.0.0.1:$port/v1/status/leader")" = *:* ]]; do
    ((SECONDS < limit)) || { tail "$WORK/$1.log" >&2; exit 1; }
    sleep 0.1
  done
  MILLISECONDS="$("$BENCH" blocking-queries --endpoint "http://127.0.0.1:$port" --server-pid "$PID" \
    --settings "$2" --queries "${QUERIES:-1000}" --changes "${CHANGES:-30}" --warm-up "${WARM_UP:-30}" "${@:3}")"
  stop "$PID"
}

build
for settings in ${SETTINGS:-500 10}; do
  measure consul "$settings"
  theirs=$MILLISECONDS CLIENT_PORT="$(free_port)"
  measure adapter "$settings" --concord "http://127.0.0.1:$CLIENT_PORT"
  echo "| $settings | $theirs ms | $MILLISECONDS ms | $((100 * MILLISECONDS / theirs)) % |" | tee -a "$WORK/rows" >&2
done

{
  printf '# One change ends %s blocking queries\n\n' "${QUERIES:-1000}"
  machine
  cat <<TEXT
- $(consul version | sed -n 1p)

\`bench/consul.sh\`, one server. Each client has its own connection, and follows all settings of one application with
\`?recurse\`. The figures are the server's processor time for a change, its answers and the next queries: the mean of
${CHANGES:-30} changes after ${WARM_UP:-30} s of others. Concord's change is an edit and a release.
Concord's first changes cost more, until .NET has optimised the code.
The goal is a third of Consul's time. Concord encodes each answer once, so its lead grows with the answer.

| Settings | Consul | Concord | Share |
|---:|---:|---:|---:|
TEXT
  cat "$WORK/rows"
} >"$OUT.md"
say "written: $OUT.md"
