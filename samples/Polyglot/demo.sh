#!/usr/bin/env bash
# Starts a server and a fleet of .NET, Go, Java, Node, Python and nginx. All get one release, and each stops a rollout.
# The services in Go, Java, Node and Python call each other in a ring: during a rolling restart, and without the server.
# It needs nginx and curl, and leaves out a language whose tools are missing (see clients/languages).
# Python needs pydantic 2. The script fails if something ends unexpectedly.
#   PYTHON=…        the Python to use; the default is python3
#   BUILD=release   use what is built already
set -euo pipefail
sample=$(cd "$(dirname "$0")" && pwd)
repository=$sample/../..
work=$(mktemp -d)
PATH=$PATH:/usr/sbin

# The settings of your own cluster must not reach the demonstration.
unset "${!CONCORD_@}" ASPNETCORE_ENVIRONMENT DOTNET_ENVIRONMENT

finish() {
    for process in $(jobs -p | tac); do kill "$process" 2>/dev/null && wait "$process" || true; done
    rm -rf "$work"
}
trap finish EXIT

# await TEXT COMMAND…
await() {
    for _ in {1..400}; do
        if [[ $("${@:2}" 2>&1) == *"$1"* ]]; then return; fi
        sleep 0.2
    done
    echo "'${*:2}' did not show: $1" >&2
    tail ./*.log >&2
    return 1
}

# roll TITLE EXPECTED SETTING…     with the options in the array plan
plan=(--steps 100 --bake 1s)
roll() {
    printf '\n== %s\n$ concord config put shop/prod %s\n' "$1" "${*:3}"
    concord config put shop/prod "${@:3}" >/dev/null
    echo "\$ concord rollout start shop/prod ${plan[*]} --wait"
    concord rollout start shop/prod -m "$1" "${plan[@]}" --wait 2>&1 | tee rollout || true
    grep -qF "$2" rollout || { echo "Expected: $2" >&2; return 1; }
}

# By language: its service, the languages before and after it in the ring, and its current process and URL.
declare -A service=([go]=gateway [java]=billing [node]=web [python]=worker) caller callee pid url

# start LANGUAGE PORT
start() {
    local program
    case $1 in
        go) program=(./gateway-go) ;;
        java) program=(java -cp 'classes:lib/*' Billing) ;;
        node) program=(node web.mjs) ;;
        python) program=("${PYTHON:-python3}" worker.py) ;;
    esac
    rm -f "$1.log"
    CONCORD_CACHE_DIR=cache/$1 "${program[@]}" "$2" "${service[${callee[$1]}]}" >"$1.log" 2>&1 &
    pid[$1]=$!
    await 'Listening on' cat "$1.log"
    url[$1]=$(sed -n 's/.*Listening on //p' "$1.log")
}

# stop PROCESS…
stop() {
    kill "$@"
    for process; do wait "$process" || (($? == 128 + 15)); done # Java exits with the code of the signal.
}

call_around() {
    for language in $LANGUAGES; do
        local expected="${service[$language]} (express) -> ${service[${callee[$language]}]} (express)"
        await "$expected" curl -s "${url[$language]}/next"
        echo "$expected"
    done
}

# load URL     prints the status of each call, until the file 'loading' is removed
load() {
    while [ -e loading ]; do curl -s -o /dev/null -w '%{http_code}\n' --max-time 60 "$1?[1-20]" || true; done
}

for project in src/Concord.Server src/Concord.Cli samples/Canary; do
    if [ -z "${BUILD:-}" ]; then
        echo "Building $project …"
        dotnet build "$repository/$project" -c Release -v quiet --nologo >"$work/build" || { cat "$work/build"; exit 1; }
    fi
    PATH=$repository/artifacts/bin/${project#*/}/${BUILD:-release}:$PATH
done

LANGUAGES=$("$repository/clients/languages")
export LANGUAGES
has() { [[ " $LANGUAGES " == *" $1 "* ]]; }
count=$(($(wc -w <<<"$LANGUAGES") + 2))
previous=${LANGUAGES##* }
for language in $LANGUAGES; do
    caller[$language]=$previous callee[$previous]=$language previous=$language
done

echo "Installing the clients, and starting a server and $count services …"
"$repository/clients/install" "$work" "$sample"/{gateway.go,Billing.java,web.mjs,worker.py,nginx.template}
cd "$work"
concord-server --data-dir data --listen-client-urls http://127.0.0.1:0 >server.log 2>&1 &
server=$!
await 'Serving clients on' cat server.log
CONCORD_ENDPOINTS=$(grep 'Serving clients on' server.log | grep -o 'http://127.0.0.1:[0-9]*' | sed -n 1p)
export CONCORD_ENDPOINTS
page=$CONCORD_ENDPOINTS/console/apps/shop/prod/instances
concord config put shop/prod Pool:Size=10 retries=1 timeout=10s theme=light batch=50 upload=1m spool=. >/dev/null
concord config publish shop/prod -m 'First settings' >/dev/null
concord flag on shop/prod express >/dev/null

await shop curl -s "$CONCORD_ENDPOINTS/v1/apps"

Canary --name dotnet --urls http://127.0.0.1:0 --Concord:Cache:Directory "$work/dotnet" >dotnet.log 2>&1 &
for language in $LANGUAGES; do start "$language" 0; done
render=(concord render shop/prod --template nginx.template --to nginx.conf --cache-dir render)
"${render[@]}" --once >render.log 2>&1
nginx -p . -e stderr -c "$work/nginx.conf" -g 'daemon off;' >nginx.log 2>&1 &
await 'up to 1m' curl -s --unix-socket nginx.sock localhost
# shellcheck disable=SC2016 # the check expands it
"${render[@]}" --check 'nginx -p . -e stderr -t -c "$CONCORD_FILE"' --reload "kill -HUP $!" >render.log 2>&1 &
await "all $count instances up to date" curl -s "$page"
echo "Watch it live at $page"

roll 'One release reaches all' 'is completed' Pool:Size=20 retries=3 timeout=20s theme=dark batch=100 upload=8m
if has go; then await 'get 3 retries' cat go.log; fi
if has java; then await 'take 20 s' cat java.log; fi
if has node; then await 'is dark' cat node.log; fi
if has python; then await 'of 100' cat python.log; fi
await 'up to 8m' curl -s --unix-socket nginx.sock localhost

roll '.NET rejects a release' 'must be from 1 to 500' Pool:Size=0
if has go; then roll 'Go rejects a release' 'retries: must be from 0 to 5' retries=99; fi
if has java; then roll 'Java rejects a release' 'timeout must be at most a minute' timeout=5m; fi
if has node; then roll 'Node rejects a release' 'theme: Invalid option' theme=pink; fi
if has python; then roll 'Python rejects a release' 'batch: Input should be' batch=0; fi
roll 'nginx rejects a release' 'client_max_body_size' upload=huge

# These settings are valid, so only the health callback can stop them.
for language in $LANGUAGES; do
    plan=(--steps "instance:$language" --bake 1m --service "${service[$language]}")
    roll "A sick canary in $language stops a rollout" 'became unhealthy' spool=missing
done

printf '\n== The services call each other, and evaluate a flag\n'
call_around

printf '\n== A rolling restart under load\n'
for language in $LANGUAGES; do
    if [ "${caller[$language]}" = "$language" ]; then echo 'skipped: it needs a second language' && break; fi
    old=${pid[$language]}
    touch loading
    load "${url[${caller[$language]}]}/next" >calls &
    loader=$!
    start "$language" 0
    stop "$old"
    sleep 0.5 # A caller that still knew the old instance would fail now.
    rm loading
    wait "$loader"
    calls=$(wc -l <calls) lost=$(grep -cv 200 calls || true)
    echo "${service[$language]}: $lost of $calls calls were lost"
    ((calls > 0 && lost == 0))
done

printf '\n== All have the good release\n'
await "all $count instances up to date" curl -s "$page"
concord config get shop/prod
concord config instances shop/prod
if [ -t 0 ]; then read -rp "The fleet is at $page. Press Enter to stop the server. "; fi

printf '\n== The server is down, and the services restart from their cache directories\n'
stop "$server"
stop "${pid[@]}"
for language in $LANGUAGES; do start "$language" "${url[$language]##*:}"; done
call_around
stop "${pid[@]}"
