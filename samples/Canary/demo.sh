#!/usr/bin/env bash
# Starts a server and ten instances of this sample, and shows a refused publish and three rollouts.
# It fails if one of them ends unexpectedly.
#   SKIP_BUILD=1   use what is built already
set -euo pipefail
repository=$(cd "$(dirname "$0")/../.." && pwd)
bin=$repository/artifacts/bin
work=$(mktemp -d)
server='' instances=''

# The settings of your own cluster must not reach the demonstration.
unset "${!CONCORD_@}" ASPNETCORE_ENVIRONMENT DOTNET_ENVIRONMENT

# shellcheck disable=SC2086 # lists of process ids
finish() {
    for group in "$instances" "$server"; do
        if [ -n "$group" ]; then kill $group 2>/dev/null || true; wait $group || true; fi
    done
    rm -rf "$work"
}
trap finish EXIT

concord() { dotnet "$bin/Concord.Cli/release/concord.dll" "$@"; }

# await TEXT LOG
await() {
    for _ in {1..600}; do
        if grep -qs "$1" "$2"; then return; fi
        sleep 0.2
    done
    cat "$2" >&2
    return 1
}

# supervise NAME: starts an instance again whenever it ends, as systemd or a kubelet would.
supervise() {
    trap 'kill $! 2>/dev/null; wait; exit' TERM
    ulimit -c 0
    set +e
    for _ in {1..20}; do
        dotnet "$bin/Canary/release/Canary.dll" --name "$1" --urls http://127.0.0.1:0 --contentRoot "$bin/Canary/release" \
            --Concord:Cache:Directory "$work/cache-$1" &
        wait $!
    done
}

# roll TITLE KEY=VALUE EXPECTED [OPTION…]
roll() {
    printf '\n== %s\n$ concord config put shop/prod %s\n' "$1" "$2"
    concord config put shop/prod "$2" >/dev/null
    echo "\$ concord rollout start shop/prod -m 'Try $2'" "${@:4}" --steps 10,50,100 --bake 4s --wait
    concord rollout start shop/prod -m "Try $2" "${@:4}" --steps 10,50,100 --bake 4s --wait || echo "(exit code $?)"
    [[ $(concord rollout status shop/prod) == *"$3"* ]] || { echo "Expected: $3" >&2; return 1; }
}

# refuse TITLE KEY=VALUE
refuse() {
    printf '\n== %s\n$ concord config put shop/prod %s\n' "$1" "$2"
    concord config put shop/prod "$2" >/dev/null
    echo "\$ concord config publish shop/prod -m 'Try $2'"
    { concord config publish shop/prod -m "Try $2" 2>&1 || echo "(exit code $?)"; } | tee "$work/refusal"
    grep -q 'would reject this change' "$work/refusal" || { echo "Expected a refusal" >&2; return 1; }
}

if [ -z "${SKIP_BUILD:-}" ]; then
    for project in src/Concord.Server src/Concord.Cli samples/Canary; do
        echo "Building $project …"
        dotnet build "$repository/$project" -c Release -v quiet --nologo >"$work/build" || { cat "$work/build"; exit 1; }
    done
fi

echo "Starting a server and ten instances …"
dotnet "$bin/Concord.Server/release/concord-server.dll" --data-dir "$work/data" \
    --listen-client-urls http://127.0.0.1:0 >"$work/server" 2>&1 &
server=$!
await 'Serving clients on' "$work/server"
CONCORD_ENDPOINTS=$(grep 'Serving clients on' "$work/server" | grep -o 'http://127.0.0.1:[0-9]*' | sed -n 1p)
export CONCORD_ENDPOINTS

# The server's own port stands for the database.
concord config put shop/prod Pool:Size=10 Db:Host=127.0.0.1 "Db:Port=${CONCORD_ENDPOINTS##*:}" >/dev/null
concord config publish shop/prod -m 'First settings' >/dev/null
for i in {1..10}; do
    supervise "shop-$i" >"$work/shop-$i" 2>&1 &
    instances+=" $!"
done
for i in {1..10}; do await '[Rr]egistered' "$work/shop-$i"; done
echo "Watch it live at $CONCORD_ENDPOINTS/console/rollouts"

roll 'A good value reaches all instances' Pool:Size=20 'is completed'
refuse 'An invalid value is not published, because an instance would reject it' Pool:Size=0
roll 'A valid value makes the first instance unhealthy, and is rolled back' Pool:Size=400 '1 of 1 canary became unhealthy'
roll 'An unreachable database, read only at start, stops at the first instance' Db:Host=127.0.0.2 'failed to start' --strategy restart
for _ in {1..120}; do
    if [ "$(concord config instances shop/prod | grep -c applied)" = 10 ]; then break; fi
    sleep 0.5
done

printf '\n== All instances have the good values\n'
concord config get shop/prod
concord config usage shop/prod
concord config instances shop/prod
if [ -t 0 ]; then
    read -rp "The rollouts are at $CONCORD_ENDPOINTS/console/rollouts. Press Enter to stop everything. "
fi
