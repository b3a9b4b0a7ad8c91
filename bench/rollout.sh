#!/usr/bin/env bash
# What a rollout over 10,000 instances costs between its steps, and how fast a rejection aborts it. About a minute.
#   bench/rollout.sh [--instances N] [--seconds S]     S should be a multiple of 15, the interval of heartbeats
#   MEMBERS=1 bench/rollout.sh                         one server instead of three
. "$(dirname "$0")/lib.sh"
build

peers=() cluster='' arguments=()
for i in $(seq "${MEMBERS:-3}"); do
  peers[i]=$(free_port)
  cluster+="${cluster:+,}n$i=http://127.0.0.1:${peers[i]}"
done

member_line() {
  concord_line "$@"
  printf '%s\n' --name "${1##*/}" --initial-advertise-peer-urls "http://127.0.0.1:$3" --initial-cluster "$cluster"
}

for i in "${!peers[@]}"; do
  port=$(free_port)
  start member "$WORK/n$i" "$port" "${peers[i]}"
  arguments+=(--endpoint "http://127.0.0.1:$port" --server-pid "$PID")
done

curl -fsS --retry 20 --retry-all-errors --retry-delay 1 "http://127.0.0.1:$port/health" >/dev/null
"$BENCH" rollout "${arguments[@]}" "$@"
echo
machine
