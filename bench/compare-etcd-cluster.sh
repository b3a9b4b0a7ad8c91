#!/bin/bash
# Compares clusters of three members on this machine, Concord and etcd in turns. First puts load on the leader and on a
# follower, then kills the leader again and again. Needs etcd and etcdctl in PATH (Debian: etcd-server, etcd-client).
# Each workload gets new clusters, as in compare-etcd-fresh.sh. The turns are short, so that a change in the speed of
# the machine affects all clusters.
# Writes bench/results/compare-etcd-cluster.md and .jsonl. The members and the load generator share processors and disk.
#
#   bench/compare-etcd-cluster.sh                                    about a quarter of an hour
#   WORKLOADS=put:64 KILLS=3 bench/compare-etcd-cluster.sh           a quick look
#   TLS=1 bench/compare-etcd-cluster.sh                              with TLS on all ports; writes to artifacts/bench
#   OTHER=/path/to/concord-server bench/compare-etcd-cluster.sh      also compares with another build of Concord
#
# Variables: ROUNDS (12), SECONDS_EACH (1), WARM_UP (6), KEYS (100000), WORKLOADS, KILLS (10), MEMBERS (3), TLS, OTHER,
# OUT, SKIP_BUILD. CLIENTS="64 256" is short for WORKLOADS="put:64 range:64 put:256 range:256".
. "$(dirname "$0")/lib.sh"

need etcd etcd-server
need etcdctl etcd-client
ROUNDS="${ROUNDS:-12}"
SECONDS_EACH="${SECONDS_EACH:-1}"
KEYS="${KEYS:-100000}"
for clients in ${CLIENTS:-}; do WORKLOADS+=" put:$clients range:$clients"; done
WORKLOADS="${WORKLOADS:-put:1 put:64 put:256 compare-and-swap:64 range:64 range-50:32 fan-out:10000}"
KILLS="${KILLS:-10}"
WARM_UP="${WARM_UP:-6}"
MEMBERS="${MEMBERS:-3}"
[ "${TLS:-}" = 1 ] || TLS=""
[ -z "$TLS" ] || OUT="${OUT:-$ROOT/artifacts/bench/compare-etcd-cluster-tls}"
OUT="${OUT:-$ROOT/bench/results/compare-etcd-cluster}"
RESULTS="$WORK/results.jsonl"
export ETCDCTL_API=3

PORTS=()
PEERS=()
PIDS=()
NAMES=(concord etcd ${OTHER:+other})
declare -A PORTS_OF=() PEERS_OF=() PIDS_OF=()
TLS_FLAGS=()

# use_tls: makes one certificate for all members. The members and the clients trust it.
use_tls() {
  local cert="$WORK/member.crt" key="$WORK/member.key"
  need openssl openssl
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout "$key" -out "$cert" -days 2 \
    -subj /CN=bench -addext subjectAltName=IP:127.0.0.1 2>"$WORK/openssl.log" || { cat "$WORK/openssl.log" >&2; exit 1; }
  SCHEME=https
  TLS_FLAGS=(--cert-file "$cert" --key-file "$key" --peer-cert-file "$cert" --peer-key-file "$key"
    --peer-trusted-ca-file "$cert" --peer-client-cert-auth)
  export ETCDCTL_CACERT="$cert" SSL_CERT_FILE="$cert"
}

# member NAME INDEX: starts one member; its process id is in PIDS[INDEX].
member() {
  local name="$1" i="$2" line initial=""
  for j in $(seq 0 $((MEMBERS - 1))); do initial+="${initial:+,}n$j=$SCHEME://127.0.0.1:${PEERS[$j]}"; done
  line=(--name "n$i" --data-dir "$WORK/$name/$i" --listen-client-urls "$SCHEME://127.0.0.1:${PORTS[$i]}" --advertise-client-urls "$SCHEME://127.0.0.1:${PORTS[$i]}"
    --listen-peer-urls "$SCHEME://127.0.0.1:${PEERS[$i]}" --initial-advertise-peer-urls "$SCHEME://127.0.0.1:${PEERS[$i]}" --initial-cluster "$initial"
    --quota-backend-bytes 8589934592 "${TLS_FLAGS[@]}")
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
    [[ " ${PORTS[*]} ${PEERS[*]} ${PORTS_OF[*]} ${PEERS_OF[*]} " == *" $port "* ]] || { echo "$port"; return; }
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
      status="$(etcdctl --endpoints "$SCHEME://127.0.0.1:${PORTS[$i]}" --command-timeout 1s endpoint status -w json 2>/dev/null)" || continue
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
  read -ra PIDS <<<"${PIDS_OF[$1]:-}"
}

start_members() {
  local i
  use "$1"
  for i in $(seq 0 $((MEMBERS - 1))); do member "$1" "$i"; done
  PIDS_OF[$1]="${PIDS[*]}"
}

stop_members() {
  local pid
  use "$1"
  for pid in "${PIDS[@]}"; do stop "$pid"; done
}

# found NAME: makes a cluster with the keys, and keeps its data. The processes that store the keys are not measured,
# because etcd reads many times slower after a bulk load, until it restarts.
found() {
  local l
  PORTS=() PEERS=()
  for _ in $(seq "$MEMBERS"); do
    PORTS+=("$(other_port)")
    PEERS+=("$(other_port)")
  done
  PORTS_OF[$1]="${PORTS[*]}" PEERS_OF[$1]="${PEERS[*]}"
  mkdir "$WORK/$1"
  start_members "$1"
  l="$(leader)" || exit 1
  "$BENCH" fill --endpoint "$SCHEME://127.0.0.1:${PORTS[$l]}" --keys "$KEYS" >/dev/null
  stop_members "$1"
  mv "$WORK/$1" "$WORK/$1-filled"
}

# begin NAME: starts the cluster with the data that it had after it was founded.
begin() {
  rm -rf "${WORK:?}/$1"
  cp -a "$WORK/$1-filled" "$WORK/$1"
  sync -f "$WORK"
  start_members "$1"
}

# turn NAME leader|follower WORKLOAD:CLIENTS SECONDS FILE
turn() {
  local i suffix=""
  use "$1"
  i="$(leader)" || exit 1
  [ "$2" = leader ] || i=$(((i + 1) % MEMBERS)) suffix="-at-follower"
  run_workload "$3" "${PORTS[$i]}" "${PIDS[$i]}" --label "$1" --seconds "$4" --out "$WORK/turn.jsonl"
  sed -E "s/(\"workload\":\"[^\"]+)/\1$suffix/" "$WORK/turn.jsonl" >>"$5"
  rm "$WORK/turn.jsonl"
}

kill_leaders() {
  local name="$1" i l survivors
  begin "$name"
  turn "$name" leader put:64 "$WARM_UP" /dev/null
  for _ in $(seq 1 "$KILLS"); do
    l="$(leader)" || exit 1
    survivors=()
    for i in $(seq 0 $((MEMBERS - 1))); do [ "$i" = "$l" ] || survivors+=("$SCHEME://127.0.0.1:${PORTS[$i]}"); done
    "$BENCH" outage --endpoints "${survivors[@]}" --kill "${PIDS[$l]}" --label "$name" --out "$RESULTS"
    wait "${PIDS[$l]}" 2>/dev/null || true
    member "$name" "$l"
  done
  for i in $(seq 0 $((MEMBERS - 1))); do stop "${PIDS[$i]}"; done
}

build
[ -z "$TLS" ] || use_tls
mkdir -p "$(dirname "$OUT")"
for name in "${NAMES[@]}"; do found "$name"; done
for workload in $WORKLOADS; do
  say "$workload"
  for name in "${NAMES[@]}"; do
    begin "$name"
    # A server that runs for months has compiled its code long ago.
    for place in leader follower; do turn "$name" "$place" "$workload" "$WARM_UP" /dev/null; done
  done
  for _ in $(seq "$ROUNDS"); do
    for place in leader follower; do
      for name in "${NAMES[@]}"; do turn "$name" "$place" "$workload" "$SECONDS_EACH" "$RESULTS"; done
    done
  done
  for name in "${NAMES[@]}"; do stop_members "$name"; done
done

for name in "${NAMES[@]}"; do kill_leaders "$name"; done

{
  echo "# Clusters of $MEMBERS members, Concord and etcd side by side${TLS:+, with TLS}"
  echo
  machine
  echo "- etcd: $(etcd --version | head -1)"
  [ -z "${OTHER:-}" ] || echo "- other: Concord $("$OTHER" --version)"
  echo "- new clusters with $KEYS keys for each workload; $WARM_UP s to warm up the leader, and the same for a follower"
  echo "- then $ROUNDS turns of $SECONDS_EACH s each at both; values of 256 bytes; every write flushed on a majority"
  echo "- processor time and memory are those of the member that gets the calls"
  echo "- fan-out-N: N watches of one key; \"clients\" is the number of their streams"
  [ -z "$TLS" ] || echo "- TLS on all ports; members show certificates to each other; access control is off"
  [ -z "$TLS" ] || echo "- with TLS, etcd 3.4.23 serves gRPC through its slower HTTP server; later versions can avoid that with --listen-client-http-urls"
  echo "- clients and all members share the processors and the disk; the load generator is the same program"
  echo
  "$BENCH" report "$RESULTS" --subject concord --baseline etcd
} | write_page
cp "$RESULTS" "$OUT.jsonl"
say "written: $OUT.md"
