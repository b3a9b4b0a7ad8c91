#!/bin/bash
# Measures what it costs to judge changes by their effective values:
#   a publish that reaches 1,000 applications, in turns with another build if OTHER names its server
#   the history of one environment among 20,000 releases (goal: 100 ms)
#
# Variables: APPLICATIONS (1000), RELEASES (20000), ROUNDS (30), OTHER, SKIP_BUILD, CONCORD. Needs curl and jq. Takes
# about five minutes, plus the build.
. "$(dirname "$0")/lib.sh"
need curl curl
need jq jq
build_server
ROUNDS="${ROUNDS:-30}"

# These three print requests for 'send'.
request() { printf 'next\nurl = "http://127.0.0.1:%s/v1/%s"\nrequest = %s\njson = %s\nfail\noutput = /dev/null\n' "$PORT" "$2" "$1" "$3"; }
edit() { request PATCH "apps/$1/configurations/application/draft" "{\"set\":{$2}}"; }
publish() { request POST releases "{\"targets\":[{\"application\":\"${1%/*}\",\"environment\":\"${1#*/}\"}]}"; }

# Sends the requests of standard input over one connection.
send() { tail -n +2 | curl -sS --fail-early --config -; }

keys() { seq -f "\"$1%g\":\"value\"" -s , "$2"; }

# application NAME IMPORT: 40 defaults, 10 keys in prod.
application() {
  request PUT "apps/$1/default/configurations/imports/draft" "[\"$2\"]"
  edit "$1/default" "$(keys Default 40)"
  edit "$1/prod" "$(keys Own 10)"
  publish "$1/default"
  publish "$1/prod"
}

# seconds ROUTE [CURL ARGUMENT…]
seconds() { curl -sSf -o "$WORK/answer" -w '%{time_total}\n' "http://127.0.0.1:$PORT/v1/$1" "${@:2}"; }
median() { sort -n | awk '{t[NR] = $1 * 1000} END {printf "%.1f", t[int((NR + 1) / 2)]}'; }

declare -A PORTS
for server in concord ${OTHER:+other}; do
  say "$server: ${APPLICATIONS:-1000} applications"
  PORT="$(free_port)" PORTS[$server]="$PORT"
  start "$server" "$WORK/$server" "$PORT" "$(free_port)"
  {
    edit platform/prod "$(keys Shared 200)"
    publish platform/prod
    for i in $(seq "${APPLICATIONS:-1000}"); do application "app$i" platform; done
  } | send
done

# The first half of the rounds warms up.
for round in $(seq $((2 * ROUNDS))); do
  for server in "${!PORTS[@]}"; do
    PORT="${PORTS[$server]}"
    edit platform/prod "\"Shared1\":\"$round\"" | send
    seconds releases --json '{"targets":[{"application":"platform","environment":"prod"}]}' >>"$WORK/$server.times"
  done
done

echo '| Request | Median, ms |'
echo '|---|---:|'
for server in concord ${OTHER:+other}; do
  echo "| publish that reaches all applications, $server | $(tail -n "$ROUNDS" "$WORK/$server.times" | median) |"
done

# A quarter of the releases are shared settings. 'shop' overrides the key of every second one, and 'quiet' all of them.
say "${RELEASES:-20000} releases"
PORT="${PORTS[concord]}"
{
  edit base/prod "$(keys Shared 200)"
  publish base/prod
  application shop base
  application quiet base
  edit shop/prod '"Shared1":"own"'
  edit quiet/prod '"Shared1":"own","Shared2":"own"'
  publish shop/prod
  publish quiet/prod
  for i in $(seq "${RELEASES:-20000}"); do
    case $((i % 8)) in
      0) target=base/prod key=Shared1 ;;
      4) target=base/prod key=Shared2 ;;
      1) target=shop/prod key=Own1 ;;
      *) target="app$((i % ${APPLICATIONS:-1000} + 1))/prod" key=Own1 ;;
    esac
    edit "$target" "\"$key\":\"$i\""
    publish "$target"
  done
} | send

# history APPLICATION ROUNDS
history() { for _ in $(seq "$2"); do seconds "releases?app=$1&env=prod&inherited=true&limit=20"; done | median; }
echo "| 20 releases of an environment | $(history shop "$ROUNDS") |"
jq -e '[.releases[] | select(.source == "base/prod")] | length == 10' "$WORK/answer" >/dev/null
echo "| the same if it overrides all that the shared releases change | $(history quiet 3) |"
