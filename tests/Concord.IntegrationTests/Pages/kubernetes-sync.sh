# KubernetesSyncTests runs this on an isolated machine, with the functions of machine.sh.
# shellcheck shell=bash
set -E
trap '((BASH_SUBSHELL)) || { echo "line $LINENO ${BASH_LINENO[0]} failed"; tail -n 30 ./*.log "$kube/kubelet.log"; kubectl get pods -A; }' ERR

step() { echo "$SECONDS s: $*"; }
has() { local output; output=$("${@:2}" 2>&1) || true; grep -qF -- "$1" <<<"$output" || { echo "$output"; false; }; }
# holds PATH FILTER. It costs far less than kubectl.
holds() { command curl -sSf "127.0.0.1:8002/$1" | jq -e "$2" >/dev/null; }
state_is() { holds "apis/apps/v1/namespaces/$1" ".metadata.annotations[\"concord/state\"] | fromjson | $2"; }
warned() { holds api/v1/events "any(.items[]; .involvedObject.name == \"$1\" and (.message | contains(\"$2\")))"; }
start_concord() {
  concord-server --data-dir data --secrets-key-file master.key >server.log 2>&1 &
  server=$!
}
publish() { concord config put "$1" "$2" >/dev/null; concord config publish "$1" -m test "${@:3}"; }
patiently=(--wait --wait-timeout 4m)
web=shop/deployments/web db=books/statefulsets/db

# workload KIND NAMESPACE NAME REPLICAS ANNOTATIONS CONTAINER
workload() {
  cat <<END
---
apiVersion: apps/v1
kind: $1
metadata: { namespace: $2, name: $3, annotations: { $5 } }
spec:
  replicas: $4
  selector: { matchLabels: { app: $3 } }
  template:
    metadata: { labels: { app: $3 } }
    spec: { containers: [{ name: main, image: none, $6 }] }
END
}

concord secrets keygen >master.key
start_concord
kubernetes
kubectl create namespace shop
kubectl create namespace books
eventually curl 127.0.0.1:2379/readyz
concord config put web/prod Password=correct-horse --secret
publish web/prod Mode=first
publish db/prod Mode=first
kubectl get --raw /openid/v1/jwks >jwks.json
concord role add shop
concord role grant-config shop read-secrets web/prod
concord trust add shop --issuer https://127.0.0.1:6443 --jwks-file jwks.json \
  --claim sub=system:serviceaccount:shop:concord-reader --role shop
echo secret | concord auth enable --root-password -
CONCORD_TOKEN=$(concord token create sync --role root --user root:secret | grep ^concord_)
export CONCORD_TOKEN

step 'The sync runs with the command and the rights that the chart gives it.'
chart() { helm template concord deploy/helm/concord -s templates/sync.yaml --set sync.enabled=true --set "$1"; }
has 'sync.tokenSecret is missing' chart 'sync.namespaces={books=db}'
chart 'sync.namespaces={shop},tls.enabled=false' | kubectl create --dry-run=server -f -
chart 'sync.namespaces={shop,books=db/prod},sync.tokenSecret=t,sync.flags.start-time=0,sync.flags.collect-interval=2s' |
  sed 's/replicas: 2/replicas: 0/' | kubectl create -f -
# The namespace shop keeps the Role of 0.4.
kubectl get role -n shop concord-sync-workloads -o json | jq '.rules |= map(
  .resources -= ["daemonsets", "cronjobs", "jobs", "serviceaccounts"] | select(.resources != []) | .verbs -= ["update"] |
  if .resources[0] == "replicasets" then .verbs = ["list"] else . end)' | kubectl replace -f -
mapfile -t arguments < <(kubectl get deployment concord-sync -o json |
  jq -r '.spec.template.spec | select(.automountServiceAccountToken).containers[0] | .command[1:][], .args[]')
# The replicas share this host.
arguments=("${arguments[@]/=:8081/=127.0.0.1:0}")
mkdir account
cp "$kube/ca.crt" account
kubectl create token concord-sync >account/token
replica() {
  KUBERNETES_SERVICE_HOST=127.0.0.1 KUBERNETES_SERVICE_PORT=6443 \
    concord "${arguments[@]}" --service-account-dir account >"sync-$1.log" 2>&1 &
  replicas[$1]=$!
  eventually grep "$2" "sync-$1.log"
}
probe='readinessProbe: { exec: { command: [test, -e, ready] } }'
{
  workload Deployment shop web 1 'concord/config: web/prod, concord/upper: "true"' "$probe, command: [sh, -c,
      'while [ -e $PWD/hold ]; do sleep 0.2; done; [ \$PASSWORD = correct-horse -a \$MODE != bad ] && touch ready && exec sleep 1h']"
  workload StatefulSet books db 2 'concord/config: db/prod, concord/file: /etc/db.json' "$probe, command: [sh, -c,
      'cp etc/db.json $PWD && ! grep bad etc/db.json && touch ready && exec sleep 1h']"
  workload Deployment shop idle 0 'concord/config: web/prod'
  workload Deployment shop foreign 0 'concord/config: db/prod'
  workload Deployment books unmapped 0 'concord/config: web/prod'
} | kubectl create -f -
replica 1 Serving
replica 2 Waiting
eventually state_is $web .isApplied
eventually state_is $db .isApplied

step 'A namespace gets no settings of another team, although the sync itself may read all.'
eventually warned foreign 'jwt:shop'
eventually warned unmapped 'may not read web/prod'
holds api/v1/secrets '[.items[] | select(.immutable).metadata.ownerReferences[0].name] == ["db", "idle", "web"]'

step 'A StatefulSet rejects a release, and gets its broken pod replaced.'
has 'The pod db-1 crashes' publish db/prod Mode=bad "${patiently[@]}"
eventually holds apis/apps/v1/namespaces/$db '.status | .readyReplicas == 2 and .currentRevision == .updateRevision'

step 'A retry gives it one more attempt.'
concord config retry db/prod
eventually state_is $db '.wanted.retry > 0 and .rejection and .withdrawn == null'
[ "$(grep -c 'statefulsets/db: The pods get their earlier settings' sync-1.log)" = 2 ]
eventually holds apis/apps/v1/namespaces/$db '.status | .readyReplicas == 2 and .currentRevision == .updateRevision'
pods_of_db() { kubectl get pods -n books -o jsonpath='{.items[*].metadata.uid}'; }
repaired=$(pods_of_db)

step 'A canary stays one when the other replica takes over. A workload without pods is none.'
touch hold
concord config put web/prod Mode=second
concord rollout start web/prod -m test --steps 100 --bake 1s --gate-timeout 4m
eventually state_is $web .wanted.isStaged
state_is shop/deployments/idle '.wanted.isStaged | not'
concord rollout pause web/prod
kill -STOP "${replicas[1]}"
eventually grep Serving sync-2.log
rm hold
eventually state_is $web '.isApplied and .wanted.isStaged'
kill -CONT "${replicas[1]}"
eventually grep 'lost the lease' sync-1.log
concord rollout resume web/prod
eventually state_is $web '.good == .wanted.reference and .wanted.release == 4'
[ "$(pods_of_db)" = "$repaired" ]

step 'While Concord is down, a successor takes a failing release back.'
touch hold
publish web/prod Mode=bad
eventually state_is $web '.isApplied | not'
kill -KILL "$server"
kill "${replicas[2]}"
wait "${replicas[2]}"
rm hold
eventually state_is $web .rejection
eventually holds apis/apps/v1/namespaces/$web '.status | .replicas == 1 and .updatedReplicas == 1 and .readyReplicas == 1'
start_concord
eventually has 'crashes' concord config instances web/prod

step 'The file of a canary has both its release and one that passes the rollout.'
eventually has 'crashes' concord config instances db/prod
concord config put db/prod Mode=third
concord rollout start db/prod -m test --strategy restart --steps 100 --bake 1h --gate-timeout 4m
eventually state_is $db .wanted.isStaged
publish db/prod Fast=true
eventually has '{"Fast":"true","Mode":"third"}' jq -c . db.json

step 'Secrets stay for the history of a workload, and go with it. That of a rejected release is gone.'
secrets_of() { holds api/v1/secrets "[.items[] | select(.metadata.ownerReferences[0].name == \"$1\")] | length == $2"; }
secrets_of web 2
kubectl patch -n shop deployment idle -p '{"spec": {"revisionHistoryLimit": 0}}'
eventually secrets_of idle 1
secrets_of web 2
kubectl delete -n shop deployment idle
eventually secrets_of idle 0

step 'The watches continue after a restart of the API server.'
kill -KILL "$api_server"
wait "$api_server" || true
start_api_server
kubectl annotate -n books deployment unmapped --overwrite concord/config=db/prod
eventually secrets_of unmapped 1

step 'The password is only in Secrets.'
kubectl get events,deployments,pods -A -o json | jq 'del(.. | .command?)' >objects
if grep correct-horse objects sync-*.log; then false; fi
cat sync-*.log
