# The functions with which the generator of a fleet runs its servers. They need NAME, SCHEME, PORT and MEMBERS.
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
