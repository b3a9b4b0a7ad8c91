#!/bin/bash
# Migrates a Spring repository of 1,000 applications, each with 40 keys and three profiles with a secret. It then
# publishes them, and migrates again. The goal is a minute.
#
# The last step compares 5,005 names with --compare-with: five profiles of each application and of 'application'. The
# server's own Spring port stands in for the Config Server. The goal is a minute too.
#
# Writes the results into bench/results/migrate.md.
#
# Variables: APPLICATIONS (1000), SKIP_BUILD, CONCORD, CLI.
. "$(dirname "$0")/lib.sh"
build_server
CLI="${CLI:-$ROOT/artifacts/bin/Concord.Cli/release/concord}"
[ -n "${SKIP_BUILD:-}" ] || dotnet build "$ROOT/src/Concord.Cli" -c Release -v q >&2
PORT="$(free_port)"
OLD="http://127.0.0.1:$(free_port)"
export CONCORD_LISTEN_SPRING_URLS="$OLD"
CONCORD_SECRETS_KEY="$("$CLI" secrets keygen)" start concord "$WORK/data" "$PORT" "$(free_port)"
export CONCORD_ENDPOINTS="http://127.0.0.1:$PORT"

mkdir "$WORK/repository"
printf 'common.key%s: shared\n' {1..20} >"$WORK/repository/application.yml"
echo 'own.key1: from-shared-prod' >"$WORK/repository/application-prod.yml"
for i in $(seq "${APPLICATIONS:-1000}"); do
  printf "own.key%s: value-$i\n" {1..40} >"$WORK/repository/service$i.yml"
  for profile in dev test prod; do
    printf 'db:\n  host: %s\n  password: %s\n' "$profile" "$profile-$i" >"$WORK/repository/service$i-$profile.yml"
  done
done

measure() {
  local TIMEFORMAT="| $1 | %1R |"
  { time "$CLI" "${@:2}" >/dev/null; } 2>&1
}

{
  echo '| Step | Seconds |'
  echo '|---|---:|'
  measure migrate migrate --from spring "$WORK/repository"
  measure publish config publish --all -m 'Migrate'
  measure 'migrate again' migrate --from spring "$WORK/repository"
  measure compare migrate --from spring "$WORK/repository" --dry-run --compare-with "$OLD" \
    --profile stage
} >"$WORK/table"
[ "$("$CLI" config get service1/prod own:key1 -o value)" = from-shared-prod ]
{ machine; echo; cat "$WORK/table"; } | write_results migrate
