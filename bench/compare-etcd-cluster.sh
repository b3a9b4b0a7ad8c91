#!/bin/bash
# Compares clusters of three members on this machine, Concord and etcd in turns. First puts load on the leader and on a
# follower, then kills the leader again and again. Needs etcd and etcdctl in PATH (Debian: etcd-server, etcd-client).
# The turns are short, so that a change in the speed of the machine affects all clusters.
# Writes bench/results/compare-etcd-cluster.md and .jsonl. The members and the load generator share processors and disk.
#
#   bench/compare-etcd-cluster.sh
#   ROUNDS=1 KILLS=3 bench/compare-etcd-cluster.sh                   a quick look
#   OTHER=/path/to/concord-server bench/compare-etcd-cluster.sh      also compares with another build of Concord
#
# Variables: ROUNDS (12), SECONDS_EACH (1), CLIENTS ("64 256"), KILLS (10), WARM_UP (8 s), MEMBERS (3), OTHER, OUT, SKIP_BUILD.
. "$(dirname "$0")/lib.sh"

need etcd etcd-server
need etcdctl etcd-client
ROUNDS="${ROUNDS:-12}"
SECONDS_EACH="${SECONDS_EACH:-1}"
read -ra CLIENTS <<<"${CLIENTS:-64 256}"
KILLS="${KILLS:-10}"
WARM_UP="${WARM_UP:-8}"
MEMBERS="${MEMBERS:-3}"
OUT="${OUT:-$ROOT/bench/results/compare-etcd-cluster}"
RESULTS="$WORK/results.jsonl"
export ETCDCTL_API=3

PORTS=()
PEERS=()
PIDS=()
NAMES=(concord etcd ${OTHER:+other})
declare -A PORTS_OF PEERS_OF PIDS_OF

# member NAME INDEX: starts one member; its process id is in PIDS[INDEX].
member() {
  local name="$1" i="$2" line initial=""
  for j in $(seq 0 $((MEMBERS - 1))); do initial+="${initial:+,}n$j=http://127.0.0.1:${PEERS[$j]}"; done
  line=(--name "n$i" --data-dir "$WORK/$name-$i" --listen-client-urls "http://127.0.0.1:${PORTS[$i]}" --advertise-client-urls "http://127.0.0.1:${PORTS[$i]}"
    --listen-peer-urls "http://127.0.0.1:${PEERS[$i]}" --initial-advertise-peer-urls "http://127.0.0.1:${PEERS[$i]}" --initial-cluster "$initial"
    --quota-backend-bytes 8589934592)
  case "$name" in
    concord) "$CONCORD" "${line[@]}" --log-level warn >>"$WORK/$name-$i.log" 2>&1 & ;;
    other) "$OTHER" "${line[@]}" --log-level warn >>"$WORK/$name-$i.log" 2>&1 & ;;
    etcd) etcd "${line[@]}" --logger zap --log-level error >>"$WORK/$name-$i.log" 2>&1 & ;;
  esac
  PIDS[$i]=$!
  SERVERS+=("$!")
}

# other_port: a free port that no member uses yet, because the system may return the same port twice.
other_port() {
  local port
  while port="$(free_port)"; do
    [[ " ${PORTS[*]} ${PEERS[*]} " == *" $port "* ]] || { echo "$port"; return; }
  done
}

# leader: waits until all members agree on a leader, and prints its index.
leader() {
  local try i status id lead
  for try in $(seq 1 200); do
    for i in $(seq 0 $((MEMBERS - 1))); do
      kill -0 "${PIDS[$i]}" 2>/dev/null || { echo "a member has ended:" >&2; tail -n 5 "$WORK"/*-"$i".log >&2; return 1; }
    done
    local -A ids=() leads=()
    for i in $(seq 0 $((MEMBERS - 1))); do
      status="$(etcdctl --endpoints "127.0.0.1:${PORTS[$i]}" --command-timeout 1s endpoint status -w json 2>/dev/null)" || continue
      id="$(grep -o '"member_id":[0-9]*' <<<"$status" | cut -d: -f2)"
      lead="$(grep -o '"leader":[0-9]*' <<<"$status" | cut -d: -f2)"
      [ -n "$lead" ] && ids[$id]="$i" && leads[$lead]=1
    done
    if [ "${#ids[@]}" = "$MEMBERS" ] && [ "${#leads[@]}" = 1 ] && [ -n "${ids[${!leads[*]}]:-}" ]; then
      echo "${ids[${!leads[*]}]}"
      return
    fi
    sleep 0.1
  done
  echo "no leader" >&2
  return 1
}

# use NAME: makes PORTS, PEERS and PIDS those of a running cluster.
use() {
  read -ra PORTS <<<"${PORTS_OF[$1]}"
  read -ra PEERS <<<"${PEERS_OF[$1]}"
  read -ra PIDS <<<"${PIDS_OF[$1]}"
}

found() {
  local name="$1" i l
  PORTS=() PEERS=() PIDS=()
  for i in $(seq 0 $((MEMBERS - 1))); do
    PORTS+=("$(other_port)")
    PEERS+=("$(other_port)")
  done
  for i in $(seq 0 $((MEMBERS - 1))); do member "$name" "$i"; done
  PORTS_OF[$name]="${PORTS[*]}" PEERS_OF[$name]="${PEERS[*]}" PIDS_OF[$name]="${PIDS[*]}"
  l="$(leader)" || exit 1
  # Warm up first: a server that runs for months has compiled its code long ago.
  "$BENCH" load --endpoint "127.0.0.1:${PORTS[$l]}" --label "$name" --seconds "$WARM_UP" --clients 64 --workload put range >/dev/null
}

# turn NAME leader|follower WORKLOAD CLIENTS
turn() {
  local l load=("$BENCH" load --label "$1" --workload "$3" --clients "$4" --warm-up 0.5 --seconds "$SECONDS_EACH")
  use "$1"
  l="$(leader)" || exit 1
  if [ "$2" = leader ]; then
    "${load[@]}" --endpoint "127.0.0.1:${PORTS[$l]}" --server-pid "${PIDS[$l]}" --out "$RESULTS" >/dev/null
  else
    "${load[@]}" --endpoint "127.0.0.1:${PORTS[$(((l + 1) % MEMBERS))]}" --out "$WORK/follower.jsonl" >/dev/null
    sed -E 's/"workload":"([a-z]+)"/"workload":"\1-at-follower"/' "$WORK/follower.jsonl" >>"$RESULTS"
    rm -f "$WORK/follower.jsonl"
  fi
}

kill_leaders() {
  local name="$1" i l survivors
  use "$name"
  for _ in $(seq 1 "$KILLS"); do
    l="$(leader)" || exit 1
    survivors=()
    for i in $(seq 0 $((MEMBERS - 1))); do [ "$i" = "$l" ] || survivors+=("127.0.0.1:${PORTS[$i]}"); done
    "$BENCH" outage --endpoints "${survivors[@]}" --kill "${PIDS[$l]}" --label "$name" --out "$RESULTS"
    wait "${PIDS[$l]}" 2>/dev/null || true
    member "$name" "$l"
  done
  for i in $(seq 0 $((MEMBERS - 1))); do stop "${PIDS[$i]}"; done
}

build
mkdir -p "$(dirname "$OUT")"
for name in "${NAMES[@]}"; do found "$name"; done
for place in leader follower; do
  for workload in put range; do
    for clients in "${CLIENTS[@]}"; do
      say "$workload with $clients clients at the $place"
      for _ in $(seq "$ROUNDS"); do
        for name in "${NAMES[@]}"; do turn "$name" "$place" "$workload" "$clients"; done
      done
    done
  done
done
for name in "${NAMES[@]}"; do kill_leaders "$name"; done

{
  echo "# Clusters of $MEMBERS members, Concord and etcd side by side"
  echo
  machine
  echo "- etcd: $(etcd --version | head -1)"
  [ -z "${OTHER:-}" ] || echo "- other: Concord $("$OTHER" --version)"
  echo "- rounds: $ROUNDS, in turns; $SECONDS_EACH s for each measurement; values of 256 bytes; every write flushed on a majority"
  echo "- clients and all members share the processors and the disk; the load generator is the same program"
  echo
  "$BENCH" report "$RESULTS" --subject concord --baseline etcd
} >"$OUT.md"
cp "$RESULTS" "$OUT.jsonl"
say "written: $OUT.md"
