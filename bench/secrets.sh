#!/bin/bash
# Measures what secrets add to a read. Two applications have the same 1,000 values, one as secrets. Each round publishes
# a release of both, and reads each twice: the first read resolves and decrypts the view, the second finds it cached.
#
# Variables: ROUNDS (31), SKIP_BUILD, CONCORD. Needs curl. Takes ten seconds, plus the build.
. "$(dirname "$0")/lib.sh"

GOAL_MS=20
need curl curl
build_server
PORT=$(free_port)
CONCORD_SECRETS_KEY=$(head -c 32 /dev/urandom | base64) start concord "$WORK/data" "$PORT" "$(free_port)"

call() { curl -sSf -o /dev/null "http://127.0.0.1:$PORT/v1/$1" "${@:2}"; }
median_ms() { sort -n "$WORK/$1" | awk '{ all[NR] = $1 } END { printf "%.1f", 1000 * all[int((NR + 1) / 2)] }'; }

DRAFT=prod/configurations/application/draft
head -c 24000 /dev/urandom | base64 -w 32 | awk '{ print "tenants.t" NR "=" $0 }' >"$WORK/values"
call "apps/plain/$DRAFT?format=properties" -X PUT --data-binary "@$WORK/values"
call "apps/secret/$DRAFT?format=properties&secret=tenants" -X PUT --data-binary "@$WORK/values"

for round in $(seq "${ROUNDS:-31}"); do
  for app in plain secret; do
    call "apps/$app/$DRAFT" -X PATCH -d "{\"set\": {\"round\": \"$round\"}}"
    call releases -d "{\"targets\": [{\"application\": \"$app\", \"environment\": \"prod\"}]}" -w '%{time_total}\n' >>"$WORK/$app-publish"
    call "apps/$app/prod/effective" -w '%{time_total}\n' >>"$WORK/$app-first-read"
    call "apps/$app/prod/effective" -w '%{time_total}\n' >>"$WORK/$app-cached-read"
  done
done

printf '| Median in ms | 1,000 plain values | 1,000 secrets |\n|---|---:|---:|\n'
for step in publish first-read cached-read; do
  echo "| ${step/-/ } | $(median_ms "plain-$step") | $(median_ms "secret-$step") |"
done
awk "BEGIN { added = $(median_ms secret-first-read) - $(median_ms plain-first-read)
  printf \"\nSecrets add %.1f ms to the first read; the goal is below $GOAL_MS ms.\n\", added; exit added >= $GOAL_MS }"
