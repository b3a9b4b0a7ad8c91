# KubernetesSyncTests runs this on an isolated machine, with the functions of machine.sh.
# shellcheck shell=bash
set -E
trap '((BASH_SUBSHELL)) || { echo "line $LINENO ${BASH_LINENO[0]} failed"; tail -n 30 ./*.log; }' ERR

has() { local output; output=$("${@:2}" 2>&1) || true; grep -qF -- "$1" <<<"$output" || { echo "$output"; false; }; }
get() { command curl -sS "127.0.0.1:808$1"; }
proxies_are() { [ "$(grep -las -- "--unix-socke[t]=$PWD" /proc/[0-9]*/cmdline | wc -l)" = "$1" ]; }
replica() {
  TMPDIR=$PWD/private concord sync kubernetes --namespace default=shop/prod --listen-metrics "127.0.0.1:808$1" >"sync-$1.log" 2>&1 &
  replicas[$1]=$!
  eventually grep "$2" "sync-$1.log"
}

has 'kubectl cannot be started' env PATH=/nowhere "$(command -v concord)" sync kubernetes --namespace default
has 'no usable context' env KUBECONFIG=/dev/null concord sync kubernetes --namespace default

# Concord does not run, which must not fail a probe.
kubernetes
mkdir private
replica 1 'Serving the namespaces'
replica 2 'Waiting for the lease'
has "context $(kubectl config current-context), with the cluster" cat sync-1.log
[ "$(stat -c %a private/concord-* | sort -u)" = 700 ]
has 'concord_sync_leader 1' get 1/metrics
has 'concord_sync_leader 0' get 2/metrics
has ok get 2/readyz

# The watches pass through kubectl.
kubectl create deployment web --image none
kubectl annotate deployment web concord/config=other/prod
eventually grep 'may not read other/prod' sync-1.log

# kubectl ends with the sync, however that ends.
kill -TERM "${replicas[1]}"
wait "${replicas[1]}"
if grep 'not released' sync-1.log; then false; fi
eventually has 'concord_sync_leader 1' get 2/metrics

kill -KILL "$api_server"
eventually has 'out of reach' get 2/readyz
has 'concord_sync_kubernetes_up 0' get 2/metrics
has ok get 2/livez

if proxies_are 0; then false; fi
kill -KILL "${replicas[2]}"
eventually proxies_are 0
eventually has 'No such file' sh -c 'ls private/concord-*'
cat sync-*.log
