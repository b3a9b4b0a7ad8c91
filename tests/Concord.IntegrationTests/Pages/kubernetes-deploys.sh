# KubernetesSyncTests runs this on an isolated machine, with the functions of machine.sh.
# Each tool has its own namespace and application, and all run at the same time.
# shellcheck shell=bash
set -E
trap 'echo "${space:-}: line $LINENO ${BASH_LINENO[0]} failed"' ERR

api() { command curl -sSf "127.0.0.1:8002/$1"; }
web() { api "apis/apps/v1/namespaces/$space/deployments/web"; }
revision() { web | jq -r '.metadata.annotations["deployment.kubernetes.io/revision"]'; }
# settled FILTER: it holds for the state, and Kubernetes has replaced all pods.
settled() {
  web | jq -e ".status.observedGeneration == .metadata.generation and .status.replicas == 1 and .status.readyReplicas == 1
    and .status.updatedReplicas == 1 and (.metadata.annotations[\"concord/state\"] | fromjson | .isApplied and $1)"
}
# started FILTER: it holds for the list of all pods that have started in the namespace, with their variables.
started() { jq -se "map(select(.namespace == \"$space\")) | $1" "$kube/pods/started" >/dev/null; }
runs() {
  api "api/v1/namespaces/$space/pods" | jq -r '[.items[].metadata.name | select(startswith("web-"))] | join(" ")' |
    { read -r name && started "any(.name == \"$name\" and ($1))"; }
}
count() { api "$1/namespaces/$space/$2" | jq -e "[.items[] | select($3)] | length == $4"; }
publish() { concord config publish "$space/prod" -m test; }
# one_revision COMMAND…: the sync adds none. The pause lets it take several steps.
one_revision() {
  local before
  before=$(revision)
  "$@"
  eventually settled true
  sleep 3
  [ "$(revision)" = $((before + 1)) ]
}
first_release() {
  concord config put "$space/prod" Password=one --secret
  concord config put "$space/prod" Mode=stable Old=present Own=setting
  publish
}

with_helm() {
  space=$1
  local helm=("$2" --namespace "$space") chart=$space/web mark
  mkdir "$space"
  "$2" create "$chart"
  sed -i -e "0,/^metadata:/s||&\n  annotations: { concord/config: $space/prod, concord/secret: web-settings }|" \
    -e 's|^      containers:|      volumes:\n&|' \
    -e 's|^          imagePullPolicy:|          env:\n          volumeMounts:\n&|' \
    -e 's|^          env:|          envFrom: [{ configMapRef: { name: base-{{ .Values.image.tag }} } }, { secretRef: { name: web-settings } }]\n&|' \
    "$chart/templates/deployment.yaml"
  cat >"$chart/templates/more.yaml" <<END
apiVersion: v1
kind: ConfigMap
metadata: { name: base-{{ .Values.image.tag }} }
data: { Base: {{ .Values.image.tag }} }
---
apiVersion: batch/v1
kind: Job
metadata:
  name: migrate
  annotations:
    { helm.sh/hook: pre-install, helm.sh/hook-delete-policy: hook-succeeded,
      concord/config: $space/prod, concord/secret: web-settings }
spec:
  template:
    spec:
      restartPolicy: Never
      containers: [{ name: main, image: none, command: ["true"], envFrom: [{ secretRef: { name: web-settings } }] }]
END
  first_release
  "${helm[@]}" install web "$chart" --set image.tag=a
  eventually settled .good
  started '.[0].name | startswith("migrate")'

  concord config put "$space/prod" Mode=aborted New=aborted
  concord rollout start "$space/prod" -m test --steps 100 --bake 1h --gate-timeout 9m
  eventually settled .wanted.isStaged
  "${helm[@]}" upgrade web "$chart" --set image.tag=b
  eventually runs '.image == "nginx:b" and .variables.Base == "b" and .variables.Mode == "aborted"'
  concord rollout abort "$space/prod"
  eventually settled '(.wanted.isStaged | not) and .withdrawn == null'
  mark=$(jq -s "map(select(.namespace == \"$space\")) | length" "$kube/pods/started")

  one_revision "${helm[@]}" rollback web 1
  runs '.image == "nginx:a" and .variables.Base == "a"'
  one_revision "${helm[@]}" upgrade web "$chart" --set image.tag=b

  concord config put "$space/prod" Password=two --secret
  concord config unset "$space/prod" Old
  publish
  eventually runs '.variables | .Password == "two" and .Old == null'
  eventually settled '.good == .wanted.reference'

  "${helm[@]}" uninstall web
  eventually count api/v1 secrets true 0
  started "all(.variables | .Mode and ((.Password == \"one\" and .Old) or (.Password == \"two\" and .Old == null)))
    and (.[$mark:] | all(.variables | .Mode == \"stable\" and .New == null))"
}

# manifest IMAGE ANNOTATIONS SOURCES
manifest() {
  cat <<END
apiVersion: apps/v1
kind: Deployment
metadata: { namespace: $space, name: web, annotations: { concord/config: $space/prod, $2 } }
spec:
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      volumes: []
      containers: [{ name: main, image: $1, env: [${own-"{ name: Own, value: manifest }"}], envFrom: [$3] }]
END
}

with_kubectl() {
  space=$1
  local flags=("$2")
  apply() { manifest "$1" 'concord/secret: web-settings' '{ secretRef: { name: web-settings } }' | kubectl apply "${flags[@]}" -f -; }
  apply a
  first_release
  eventually settled .good
  [ "$(revision)" = 1 ]

  concord config put "$space/prod" Mode=aborted
  concord config unset "$space/prod" Old
  concord rollout start "$space/prod" -m test --steps 100 --bake 1h --gate-timeout 9m
  eventually settled .wanted.isStaged
  one_revision apply b
  runs '.image == "b" and .variables.Mode == "aborted"'
  concord rollout abort "$space/prod"
  eventually settled '(.wanted.isStaged | not) and .withdrawn == null'
  eventually count apis/apps/v1 replicasets '.spec.template.spec.containers[0].image == "b"' 1

  # The previous revision has the old image, and the aborted release.
  kubectl rollout undo -n "$space" deployment web
  eventually runs '.image == "a"'
  eventually settled '(.wanted.isStaged | not)'
  started '(map(.image == "b") | rindex(true)) as $last | .[$last:] | all(.variables.Mode == "stable")'
  started 'all(.variables | .Own == "manifest" and .Password == "one" and (.Old == null) == (.Mode == "aborted"))'

  # An undo makes kubectl the owner of the image, with or without the sync.
  if [ "$2" = --server-side=true ]; then flags+=(--force-conflicts); fi
  own='' apply c
  flags=("$2")
  eventually count apis/apps/v1 deployments '.spec.template.spec.containers[0].env | any(.name == "Own" and .valueFrom)' 1
  eventually settled true
  runs '.variables.Own == "setting"'
  own='' one_revision apply d
  # The manifest takes the name of a setting with a release reference, as the reference says.
  kubectl set env -n "$space" deployment/web Own=manifest --field-manager concord-sync
  apply e
  eventually runs '.image == "e" and .variables.Own == "manifest"'
  eventually settled true
  own='' apply f
  eventually runs '.image == "f" and .variables.Own == "setting"'
  api "api/v1/namespaces/$space/events" | jq -e 'any(.items[]; .message == "Own env entries hide these settings: Own.")'
}

# A Deployment as 0.4 leaves it: the sync owns the list that it shares with the manifest.
from_0_4() {
  space=former
  local secret=web-concord-0123456789ab
  apply() { manifest "$1" '' "{ configMapRef: { name: base-$1, optional: true } }" | kubectl apply --server-side -f -; }
  kubectl create secret generic -n former $secret --from-literal Password=one
  kubectl label secret -n former $secret app.kubernetes.io/managed-by=concord-sync
  manifest a '' '{ configMapRef: { name: base-a, optional: true } }' | sed 's/^spec:/&\n  paused: true/' |
    kubectl apply --server-side -f -
  kubectl patch -n former deployment web --field-manager concord-sync --type json -p "$(jq -n --arg name $secret '
    { secret: $name } as $reference | [
    { op: "add", path: "/spec/template/spec/containers/0/envFrom/-", value: { secretRef: { name: $name } } },
    { op: "remove", path: "/spec/paused" },
    { op: "add", path: "/metadata/annotations/concord~1state",
      value: { wanted: { reference: $reference, release: 1 }, isApplied: true, good: $reference, format: 1 } | tojson }]')"
  first_release
  eventually runs '.variables.Mode == "stable"'
  eventually settled '.good == .wanted.reference'
  one_revision apply b
  started 'all(.variables.Password == "one")'
}

# Flux' applies, of a manifest whose reads of the fixed Secret no release reference could stand for.
with_flux() {
  space=flux
  local renamed='{ name: Renamed, valueFrom: { secretKeyRef: { name: web-settings, key: Mode } } }'
  apply() {
    own="$renamed, $1" manifest a 'concord/secret: web-settings' '{ secretRef: { name: web-settings } }, { configMapRef: { name: last } }' |
      kubectl apply --server-side --force-conflicts --field-manager kustomize-controller -f -
  }
  kubectl create configmap -n flux last --from-literal Own=map
  apply ''
  first_release
  eventually settled .good
  [ "$(revision)" = 1 ]

  concord config put flux/prod Mode=aborted
  concord rollout start flux/prod -m test --steps 100 --bake 1h --gate-timeout 9m
  eventually settled .wanted.isStaged
  runs '.variables.Renamed == "aborted"'
  one_revision apply '{ name: Old, value: manifest }'
  concord rollout abort flux/prod
  eventually settled '(.wanted.isStaged | not) and .withdrawn == null'
  runs '.variables | .Renamed == "stable" and .Old == "manifest"'
  started 'all(.variables.Own == "map")'
}

other_kinds() {
  space=kinds
  first_release
  local pod='containers: [{ name: main, image: none }], tolerations: [{ operator: Exists }]'
  kubectl create -f - <<END
apiVersion: v1
kind: Node
metadata: { name: one }
---
apiVersion: apps/v1
kind: DaemonSet
metadata: { namespace: kinds, name: agent, annotations: { concord/config: kinds/prod } }
spec: { selector: { matchLabels: { app: agent } }, template: { metadata: { labels: { app: agent } }, spec: { $pod } } }
---
apiVersion: batch/v1
kind: CronJob
metadata: { namespace: kinds, name: report, annotations: { concord/config: kinds/prod } }
spec: { schedule: '@yearly', suspend: true, jobTemplate: { spec: { template: { spec: { restartPolicy: Never, $pod } } } } }
---
apiVersion: v1
kind: ServiceAccount
metadata:
  { namespace: kinds, name: other, annotations: { concord/config: kinds/prod, concord/secret: other, concord/file: /etc/app.json } }
---
apiVersion: v1
kind: Pod
metadata: { namespace: kinds, name: other }
spec:
  volumes: [{ name: settings, secret: { secretName: other } }]
  containers: [{ name: main, image: none, command: [grep, -q, stable, etc/app.json], volumeMounts: [{ name: settings, mountPath: /etc }] }]
  restartPolicy: Never
END
  eventually count api/v1 pods '.metadata.name == "other" and .status.phase == "Succeeded"' 1
  twice() { [ "$(grep -c "$1" sync.log)" = 2 ]; }
  eventually grep 'kinds/cronjobs/report: The pods get release' sync.log
  eventually grep 'kinds/daemonsets/agent: Release .* is applied' sync.log
  concord config put kinds/prod Mode=second
  publish
  eventually twice 'kinds/cronjobs/report: The pods get release'
  kubectl create job -n kinds now --from cronjob/report
  eventually started '[.[] | select(.variables.Mode == "second").name | split("-")[0]] | unique == ["agent", "now"]'
  eventually twice 'The Secret other has release'
}

concord secrets keygen >master.key
concord-server --data-dir data --secrets-key-file master.key >server.log 2>&1 &
kubernetes
spaces=(helm3 helm4 client server former flux kinds) mapped=()
for name in "${spaces[@]}"; do mapped+=("$name=$name"); done
printf '{ "apiVersion": "v1", "kind": "Namespace", "metadata": { "name": "%s" } }' "${spaces[@]}" | kubectl create -f -
helm template concord deploy/helm/concord -s templates/sync.yaml --set sync.enabled=true,sync.tokenSecret=t \
  --set "sync.namespaces={$(IFS=,; echo "${mapped[*]}")}" | sed 's/replicas: 2/replicas: 0/' | kubectl create -f - >/dev/null
mkdir account
cp "$kube/ca.crt" account
kubectl create token concord-sync >account/token
eventually curl 127.0.0.1:2379/readyz
concord sync kubernetes --api-server https://127.0.0.1:6443 --service-account-dir account --start-time 0 \
  --lease default/concord-sync "${mapped[@]/#/--namespace=}" >sync.log 2>&1 &

journeys=()
for journey in 'with_helm helm3 helm3' 'with_helm helm4 helm' 'with_kubectl client --server-side=false' \
  'with_kubectl server --server-side=true' from_0_4 with_flux other_kinds; do
  $journey >"journey-${#journeys[@]}.log" 2>&1 &
  journeys+=($!)
done
failed=0
for at in "${!journeys[@]}"; do wait "${journeys[at]}" || { failed=1; tail -n 12 "journey-$at.log"; }; done
cat sync.log
if ((failed)); then cat "$kube/pods/started"; fi
((!failed))
