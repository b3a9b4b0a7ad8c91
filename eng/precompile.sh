#!/usr/bin/env bash
# Records the methods that servers run in usual work, in src/Concord.Server/precompiled.mibc. The published server has
# only these compiled ahead of time. docs/design/0031-what-is-published.md.
#   eng/precompile.sh
source "$(dirname "$0")/../bench/lib.sh"
for tool in curl etcdctl redis-cli; do
  command -v "$tool" >/dev/null || { say "$tool is missing. On Debian: apt install curl etcd-client redis-tools"; exit 1; }
done

BIN=$ROOT/artifacts/bin
RECORDER=$BIN/Concord.Precompile/release/Concord.Precompile
if [ -z "${SKIP_BUILD:-}" ]; then
  say "building"
  for project in eng/Concord.Precompile src/Concord.Server src/Concord.Cli bench/Concord.Benchmarks; do
    dotnet build "$ROOT/$project" -c Release -v quiet -clp:NoSummary >&2
  done
fi

cd "$WORK"
exec 4>&1 >/dev/null
# The caller's variables could name a real cluster.
unset "${!CONCORD_@}" "${!ETCD@}"
declare -A PORT PEER GOSSIP PIDS
for name in one a b c; do PORT[$name]=$(free_port) PEER[$name]=$(free_port) GOSSIP[$name]=$(free_port); done

# Without compiled code, .NET compiles each method that runs, and writes it into its map.
# Without optimisation, no method is hidden inside its caller.
cat >recorded <<END
#!/bin/sh
export DOTNET_ReadyToRun=0 DOTNET_JITMinOpts=1 DOTNET_PerfMapEnabled=3 DOTNET_PerfMapJitDumpPath="$WORK"
DOTNET_STARTUP_HOOKS="$RECORDER.dll" exec "$BIN/Concord.Server/release/concord-server" "\$@"
END
chmod +x recorded

# serve NAME FLAG…
serve() {
  URL=$SCHEME://127.0.0.1:${PORT[$1]}
  ./recorded --name "$1" --data-dir "$1" --listen-client-urls "$URL" \
    --listen-peer-urls "$SCHEME://127.0.0.1:${PEER[$1]}" --snapshot-count 200 --snapshot-catchup-entries 10 \
    --check-private-targets 127.0.0.1/32 "${@:2}" >"$1.log" 2>&1 &
  PIDS[$1]=$!
  SERVERS+=($!)
  wait_port "${PORT[$1]}" || { cat "$1.log" >&2; exit 1; }
}

# finish NAME: a server writes its recording when it stops.
finish() {
  stop "${PIDS[$1]}"
  [ -s "${PIDS[$1]}.jsonl" ] || { cat "$1.log" >&2; say "The server $1 has recorded nothing."; exit 1; }
}

# retry COMMAND…: a cluster refuses calls while it has no leader.
retry() {
  for _ in $(seq 30); do "$@" 2>/dev/null && return; sleep 1; done
  "$@"
}

concord() { "$BIN/Concord.Cli/release/concord" --endpoints "$URL" --timeout 60 ${TLS:+"$TLS"} "$@"; }
etcd_call() { etcdctl --endpoints "$URL" --dial-timeout 30s --command-timeout 60s ${TLS:+"$TLS" --insecure-transport=false} "$@"; }
get() { curl --fail --silent --show-error --insecure "$URL$1" "${@:2}"; }
load() { "$BIN/Concord.Benchmarks/release/concord-bench" "$@" --endpoint "${URL#*//}" 2>load.log || { cat load.log >&2; exit 1; }; }

usual_calls() {
  retry etcd_call put greeting hello
  etcd_call get g --prefix
  etcd_call del greeting
  etcd_call lock report true
  etcd_call lease grant 1
  etcd_call member list
  concord status
  concord config put orders/prod "limit=$RANDOM" 'text=${limit}'
  concord config publish orders/prod -m "A new limit"
  concord config get orders/prod
  concord service register orders --id o1 --address "$URL" --zone z1 --check "tcp://${URL#*//}" --check-interval 1s
  concord service show orders
  for path in /health /livez /readyz /metrics /version /v1/apps/orders/prod/effective /v1/services/orders/instances; do
    retry get "$path"
  done
}

say "a server at rest"
SCHEME=http TLS=''
serve one --log-level warn
retry etcd_call get greeting
finish one

say "one server"
redis=$(free_port)
serve one --listen-redis-urls "redis://127.0.0.1:$redis"
usual_calls
printf 'pool:\n  size: 5\n  hosts: [a, b]\n' >pool.yaml
concord config put orders/prod/pool --file pool.yaml
concord config diff orders/prod
concord config publish orders/prod -m "A pool" --dry-run
concord config publish orders/prod -m "A pool"
concord config rollback orders/prod --to 1 -m "No pool"
concord config search orders limit
concord flag on orders/prod checkout --percent 10 -m "A flag"
get /v1/apps/orders/prod/ofrep/v1/evaluate/flags --data '{"context":{"targetingKey":"a"}}'
redis-cli -p "$redis" hgetall orders/prod
get /v3/kv/range --data '{"key":"YQ=="}'
for page in '' apps apps/orders/prod releases services services/orders keys cluster; do get "/console/$page"; done
load load --workload put compare-and-swap lock keep-alive heartbeat --clients 16 --seconds 1 --warm-up 0
load load --workload put --clients 64 --seconds 6 --warm-up 0
load fan-out --watchers 50 --seconds 1
load config-push --watchers 5
load registry-push --watchers 5
etcd_call compact 100
etcd_call snapshot save backup 2>&1
finish one

say "long polls, and Consul's API"
consul=http://127.0.0.1:$(free_port)
serve one --listen-consul-urls "$consul"
"$BIN/Concord.Benchmarks/release/concord-bench" blocking-queries --endpoint "$consul" --concord "$URL" \
  --server-pid "${PIDS[one]}" --queries 20 --changes 1 --warm-up 0
finish one

say "imports, a schema, a secret and a rollout"
export CONCORD_SECRETS_KEY=$(concord secrets keygen)
serve one
echo '- orders' | concord config put shop/prod/imports --file - --format yaml
echo '{"required": ["limit"], "properties": {"limit": {"type": "integer", "minimum": 0}}}' >schema.json
concord schema put shop --file schema.json
concord config put shop/prod password=1 --secret
concord config publish shop/prod -m "An import"
concord config get shop/prod --reveal
concord config put orders/prod limit=1
concord rollout start orders/prod -m "A canary"
concord rollout abort orders/prod
concord audit list
finish one

say "a restart, and access control"
serve one
etcd_call user add root:secret
etcd_call user grant-role root root
etcd_call auth enable
etcd_call --user root:secret put greeting hello
concord --user root:secret config get orders/prod
load load --user root:secret --workload put range --clients 4 --seconds 1 --warm-up 0
finish one

say "a cluster with TLS and gossip"
SCHEME=https TLS=--insecure-skip-tls-verify
member() {
  serve "$1" --auto-tls --peer-auto-tls --initial-advertise-peer-urls "https://127.0.0.1:${PEER[$1]}" \
    --gossip-listen "127.0.0.1:${GOSSIP[$1]}" \
    --initial-cluster "a=https://127.0.0.1:${PEER[a]},b=https://127.0.0.1:${PEER[b]},c=https://127.0.0.1:${PEER[c]}"
}
for name in a b c; do member "$name"; done
usual_calls

# One of them is the leader, so the others elect a new one. The member that returns needs a snapshot.
for pair in a:b b:c c:a; do
  say "the member ${pair%:*} fails and returns"
  kill -STOP "${PIDS[${pair%:*}]}"
  URL=https://127.0.0.1:${PORT[${pair#*:}]}
  sleep 5
  kill -CONT "${PIDS[${pair%:*}]}"
  finish "${pair%:*}"
  retry get '/v3/kv/put?[1-300]' --data '{"key":"YQ=="}'
  member "${pair%:*}"
  retry etcd_call get a
done
for name in a b c; do finish "$name"; done

say "a fleet in a rolling restart"
export CONCORD=$WORK/recorded BENCH=$BIN/Concord.Benchmarks/release/concord-bench SKIP_BUILD=1 OUT=$WORK/fleet
SYSTEMS=concord INSTANCES=60 MODES=secure MEMBERS=3 "$ROOT/bench/fleet.sh"

say "fleets that have to queue"
SYSTEMS='concord polls nacos' INSTANCES=500 MODES=plain "$ROOT/bench/fleet.sh"

"$RECORDER" "$WORK" "$ROOT/src/Concord.Server/precompiled.mibc" >&4
