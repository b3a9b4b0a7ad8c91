# A real control plane on loopback, with kubelet.py instead of nodes. Tests source it.
# shellcheck shell=bash

# start_kubernetes FOLDER PORT PROXY_PORT ETCD_PORT PEER_PORT: writes FOLDER/config, and leaves background jobs.
start_kubernetes() {
  kube=$1 kube_port=$2 kube_store=http://127.0.0.1:$4
  export KUBECONFIG=$kube/config
  mkdir -p "$kube"
  openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=test -addext subjectAltName=IP:127.0.0.1 \
    -keyout "$kube/key" -out "$kube/ca.crt" 2>"$kube/openssl.log"
  openssl rand -hex 16 >"$kube/token"
  echo "$(<"$kube/token"),admin,1,system:masters" >"$kube/users"
  cat >"$KUBECONFIG" <<END
clusters: [{ name: test, cluster: { server: "https://127.0.0.1:$2", certificate-authority: ca.crt } }]
users: [{ name: test, user: { token: "$(<"$kube/token")" } }]
contexts: [{ name: test, context: { cluster: test, user: test, namespace: default } }]
current-context: test
END
  etcd --data-dir "$kube/etcd" --listen-client-urls "$kube_store" --advertise-client-urls "$kube_store" \
    --listen-peer-urls "http://127.0.0.1:$5" --initial-advertise-peer-urls "http://127.0.0.1:$5" \
    --initial-cluster "default=http://127.0.0.1:$5" >"$kube/etcd.log" 2>&1 &
  kubectl proxy --port "$3" >"$kube/proxy.log" 2>&1 &
  start_api_server
  kube-controller-manager --kubeconfig "$KUBECONFIG" --secure-port 0 --leader-elect=false --kube-api-qps 200 \
    --controllers deployment,replicaset,statefulset,daemonset,job,garbagecollector >"$kube/controllers.log" 2>&1 &
  python3 "$(dirname "${BASH_SOURCE[0]}")/kubelet.py" "http://127.0.0.1:$3" "$kube/pods" >"$kube/kubelet.log" 2>&1 &
}

start_api_server() {
  kube-apiserver --etcd-servers "$kube_store" --bind-address 127.0.0.1 --advertise-address 127.0.0.1 \
    --endpoint-reconciler-type none --secure-port "$kube_port" --tls-cert-file "$kube/ca.crt" \
    --tls-private-key-file "$kube/key" --service-account-issuer "https://127.0.0.1:$kube_port" \
    --service-account-key-file "$kube/key" --service-account-signing-key-file "$kube/key" \
    --token-auth-file "$kube/users" --authorization-mode RBAC --disable-admission-plugins ServiceAccount \
    >"$kube/api.log" 2>&1 &
  api_server=$!
  eventually kubectl get --raw /readyz
}

# Repeats a command until it succeeds. The limit only ends a run that hangs.
eventually() {
  local output end=$((SECONDS + ${PATIENCE:-240}))
  until output=$("$@" 2>&1); do
    if ((SECONDS > end)); then printf '%s\n(never succeeded: %s)\n' "$output" "$*"; return 1; fi
    sleep 0.5
  done
}
