#!/bin/bash
# Concord's main job beside etcd and Consul: a fleet starts at once, follows a change, and survives a restart.
# Writes bench/results/fleet.md in about twenty minutes. Needs etcd, etcdctl, openssl, curl and Consul (conda-forge).
#
# Variables: SYSTEMS ("concord nacos etcd consul"; nacos is Concord with Nacos clients, only plain),
# INSTANCES ("1000 10000"), MODES ("plain secure"), LIMIT (60 seconds for
# each step), SIGNAL (TERM or KILL), MEMBERS (1; more are restarted one by one, not for Consul), OUT, SKIP_BUILD.
. "$(dirname "$0")/lib.sh"

build
SYSTEMS="${SYSTEMS:-concord nacos etcd consul}"
OUT="${OUT:-$ROOT/bench/results/fleet}"
export MEMBERS="${MEMBERS:-1}" PASSWORD=5b0e7c1a-8d43-4f69-9c27-0a1f3e6d8b54 CHECKPOINT_DISABLE=1 CONCORD WORK
export SSL_CERT_FILE="$WORK/cert.pem" ETCDCTL_CACERT="$WORK/cert.pem" CURL_CA_BUNDLE="$WORK/cert.pem"
# .NET would load all authorities of the system for each handshake.
mkdir "$WORK/authorities" && export SSL_CERT_DIR="$WORK/authorities"
# OpenSSL's own defaults. Some systems prefer P-384, whose key exchange costs forty times as much as X25519.
export OPENSSL_CONF=/dev/null
need etcdctl etcd-client
need openssl openssl
ulimit -n "$(ulimit -Hn)"

url() { echo "$SCHEME://127.0.0.1:$((PORT + $1))"; }
peer() { echo "http://127.0.0.1:$((PORT + 10 + $1))"; }

# serve INDEX: becomes that member.
serve() {
  exec >>"$WORK/run/$1.log" 2>&1
  [ "$NAME" != consul ] || serve_consul
  local line=("$CONCORD")
  # With its defaults, etcd would hash passwords for ten minutes, and forget its tokens in a restart.
  [ "$NAME" != etcd ] || line=(etcd --logger zap --bcrypt-cost 4 --auth-token "jwt,priv-key=$WORK/key.pem,sign-method=HS256,ttl=1h")
  [ "$NAME" != nacos ] || line+=(--listen-nacos-urls "$(url $(($1 + 20)))")
  [ "$SCHEME" = http ] || line+=(--cert-file "$WORK/cert.pem" --key-file "$WORK/key.pem")
  exec "${line[@]}" --name "m$1" --data-dir "$WORK/run/$1" --log-level error \
    --listen-client-urls "$(url "$1")" --advertise-client-urls "$(url "$1")" \
    --listen-peer-urls "$(peer "$1")" --initial-advertise-peer-urls "$(peer "$1")" \
    --initial-cluster "$(for ((i = 0; i < MEMBERS; i++)); do echo "m$i=$(peer $i)"; done | paste -sd,)"
}

serve_consul() {
  local settings=(-hcl "ports { http = $PORT }")
  [ "$SCHEME" = http ] || settings=(-hcl "ports { http = -1, https = $PORT }"
    -hcl "cert_file = \"$WORK/cert.pem\"" -hcl "key_file = \"$WORK/key.pem\""
    -hcl "acl { enabled = true, default_policy = \"deny\", tokens { master = \"$PASSWORD\" } }")
  exec consul agent -server -bootstrap -node m0 -bind 127.0.0.1 -client 127.0.0.1 -data-dir "$WORK/run/0" -log-level err \
    -hcl 'disable_update_check = true' -hcl 'performance { raft_multiplier = 1 }' \
    -hcl 'limits { http_max_conns_per_client = 15000, https_handshake_timeout = "60s" }' "${settings[@]}" \
    -hcl "ports { server = $((PORT + 10)), serf_lan = $((PORT + 11)), serf_wan = -1, dns = -1, grpc = -1 }"
}

# ready INDEX: waits until that member has a leader.
ready() {
  local request=("$(url "$1")/health")
  [ "$NAME" != consul ] || request=(-X PUT -H "X-Consul-Token: $PASSWORD" "$(url 0)/v1/kv/ready")
  until curl --fail --silent --noproxy '*' --max-time 2 "${request[@]}"; do
    ((SECONDS < 60)) || { tail "$WORK/run/$1.log"; return 1; }
    sleep 0.2
  done
}

set_up() {
  for ((i = 0; i < MEMBERS; i++)); do ready $i; done
  [ "$SCHEME" = https ] && [ "$NAME" != consul ] || return 0
  export ETCDCTL_ENDPOINTS="$(url 0)" ETCDCTL_COMMAND_TIMEOUT=30s ETCDCTL_DIAL_TIMEOUT=30s
  etcdctl role add service
  for prefix in fleet/ /concord/config/heads/; do etcdctl role grant-permission service read $prefix --prefix; done
  for prefix in instances/ /concord/registry/instances/; do etcdctl role grant-permission service readwrite $prefix --prefix; done
  for user in service root; do etcdctl user add "$user:$PASSWORD" && etcdctl user grant-role $user $user; done
  etcdctl auth enable
}
export -f url peer serve serve_consul ready set_up

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout "$WORK/key.pem" -out "$WORK/cert.pem" \
  -days 2 -subj /CN=bench -addext subjectAltName=IP:127.0.0.1 2>/dev/null
status=0
for instances in ${INSTANCES:-1000 10000}; do for mode in ${MODES:-plain secure}; do for NAME in $SYSTEMS; do
  [ "$NAME $mode" != "nacos secure" ] || continue
  say "$NAME, $instances instances, $mode"
  rm -rf "$WORK/run" && mkdir "$WORK/run"
  export NAME PORT="$(free_port)" SCHEME=http
  options=(--instances "$instances" --limit "${LIMIT:-60}" --signal "${SIGNAL:-TERM}")
  [ "$mode" = plain ] || SCHEME=https options+=(--password "$PASSWORD")
  endpoints="$(for ((i = 0; i < MEMBERS; i++)); do url $i; done | paste -sd,)"
  # A step that another system does not finish is a result.
  cells="$("$BENCH" fleet --system "$NAME" --endpoints "$endpoints" "${options[@]}")" || [ "$NAME" != concord ] || status=1
  echo "| $instances | $mode | $NAME |$cells" | tee -a "$WORK/rows" >&2
done; done; done

{
  printf '# A fleet starts, follows a change and survives a restart\n\n'
  machine
  [[ $SYSTEMS != *etcd* ]] || echo "- $(etcd --version | sed -n 1p)"
  [[ $SYSTEMS != *consul* ]] || echo "- $(consul version | sed -n 1p)"
  cat <<TEXT

\`bench/fleet.sh\`, one run with $MEMBERS member(s). The generator shares the processors, and all instances have one address.
Each instance has its own connection, reads and follows 500 keys, and stays registered with a time to live of 10 s.
*Secure* adds TLS and a sign-in for each instance; the handshakes on both sides then limit start and restart.
A row ends at the first step that took over ${LIMIT:-60} s.

Only Concord's instances have timeouts and report each change as applied. Consul's instances do not register and share one
token, so its idle cost is not comparable. *nacos* is Concord with the calls of Nacos' Java client, without registration. etcd hashes passwords at its lowest cost, and this version is slow with TLS.

*Idle* is the share of one processor, from 5 s after the start. *Memory* is the growth of the resident size for each
instance. *Change* lasts until the last instance has one new value (median of up to five). *Restart* lasts from
SIG${SIGNAL:-TERM} until all are back. *Removed* counts the live instances that lost their registration.

| Instances | Mode | System | Cold start | Idle | Memory | Change | Restart | Removed |
|---:|---|---|---:|---:|---:|---:|---:|---:|
TEXT
  cat "$WORK/rows"
} | write_page
say "written: $OUT.md"
exit $status
