# A week of two teams on a cluster from 'concord init', with approvals, canaries and settings in git.
# Ann works on stock, Bob on orders, and Lea approves. The only emergency is the hotfix, and nothing is forced.
# shellcheck shell=bash disable=SC2154

day() { printf '\n== %s\n' "$*"; }
as() { CONCORD_USER=$1:$1 concord "${@:2}"; }

# expect WHAT FOUND WANTED
expect() { [ "$2" = "$3" ] || { echo "$1 is '$2' instead of '$3'"; return 1; }; }

# has APP/ENV KEY VALUE
has() { expect "$2 of $1" "$(as lea config get "$1" "$2" -o json | jq -r . || echo "exit code $?")" "$3"; }

# merge AUTHOR MESSAGE [EXIT CODE]: commits the files, and runs the pipeline in a fresh clone.
merge() {
  git -C team add -A && git -C team -c user.name="$1" -c user.email="$1@example.test" commit -qm "$2"
  rm -rf runner && git clone -q team runner
  local code=0
  CONCORD_TOKEN=$pipeline CONCORD_AUTHOR=$1 concord apply runner --prune -m "$2" -o json >applied.json || code=$?
  expect "the exit code of '$2'" $code "${3:-0}" || { cat applied.json; return 1; }
}

# review_of APP/ENV: the review that the last merge has requested.
review_of() { jq -er --arg scope "$1/" '.parts[] | select(.paths | any(startswith($scope))) | .review' applied.json; }

ship() { as lea review approve "$1" && as lea review publish "$1" "${@:2}"; }

# start NAME: an instance of stock in production.
declare -A process
start() {
  CONCORD_TOKEN=$service Concord__Application=stock Concord__Environment=prod Concord__Workload=$1 \
    Concord__StartupBudget=60s Concord__Labels__name=$1 Concord__Registration__Service=stock \
    Concord__Registration__DrainTime=00:00:01 artifacts/bin/Echo/release/Echo --urls "http://127.0.0.1:808$1" >"stock-$1.log" 2>&1 &
  process[$1]=$!
  shows 'Registered as' "stock-$1.log" $!
}

# canary GREETING INSTANCE…: prints the instance that has the greeting.
canary() {
  for name in "${@:2}"; do
    if [ "$(curl "http://127.0.0.1:808$name/greeting")" = "$1" ]; then echo "canary $name"; fi
  done
}

day 'Day 0: the cluster, its people and its policy'
concord init cluster --members 10.0.0.1,10.0.0.2,10.0.0.3 >/dev/null
for n in 1 2 3; do concord-server --config-file cluster/n$n/concord.yaml >n$n.log 2>&1 & done
export CONCORD_ENDPOINTS=10.0.0.1,10.0.0.2,10.0.0.3 CONCORD_CACERT=$PWD/cluster/admin/ca.crt
root() { CONCORD_USER=root:$(<cluster/admin/root-password) concord "$@"; }
until_shown root root whoami
root policy set '*/prod' --approvals 1 --strategy canary --steps 50,100 --bake 1s
root role add stock --template developer --on stock
root role add approvers --template approver --on '*'
root role add on-call --template on-call --on '*'
root role add stock-prod --template service --on stock/prod
root role add pipeline
root role grant-config pipeline edit '*'
root role grant-config pipeline publish '*'
root user add ann:ann --role stock --role approvers
root user add lea:lea --role approvers
root user add otto:otto --role on-call
pipeline=$(root token create pipeline --role pipeline)
service=$(root token create stock-prod --role stock-prod)
git init -q team

day 'Monday: both teams onboard a service. Dev waits only for its new defaults, and nobody approves their own merge'
mkdir -p team/{stock,orders}/{dev,prod} team/stock/default
printf 'Pool: 4\n' >team/stock/default/application.yaml
for file in team/{stock,orders}/{dev,prod}/application.yaml; do printf '# Shown to customers.\nGreeting: hello\n' >"$file"; done
merge ann 'First settings'
has orders/dev Greeting hello
has stock/dev Greeting 'exit code 4'
if as ann review approve "$(review_of stock/prod)"; then exit 1; fi
as lea review show "$(review_of stock/prod)" 2>&1 | grep 'completes at once'
for review in $(jq '.parts[].review // empty' applied.json | sort -u); do ship "$review" --wait; done
has stock/dev Pool 4
has stock/prod Pool 4
start 1
start 2

day 'Tuesday: a flag that no instance follows'
as ann flag on stock/prod fast --draft
ship "$(as ann review request stock/prod -m 'Fast picking' -o json | jq .review.number)" --wait
as lea flag list stock/prod | grep 'fast.* on'

day 'Wednesday: a deployment replaces the canary of a rollout, and the other team merges meanwhile'
sed -i 's/hello/welcome/' team/stock/prod/application.yaml
merge ann 'Welcome'
stock=$(review_of stock/prod)
as lea review approve "$stock"
sed -i 's/hello/hi/' team/orders/{dev,prod}/application.yaml
merge bob 'Hi'
has orders/dev Greeting hi
orders=$(review_of orders/prod)
as lea review publish "$stock" --bake 1s,manual
until_shown canary canary welcome 1 2
old=$(canary welcome 1 2 | cut -d' ' -f2)
start 3
kill "${process[$old]}" && wait "${process[$old]}"
until_shown canary canary welcome $((3 - old)) 3
sed -i 's/hi/hey/' team/orders/dev/application.yaml
merge bob 'Hey'
expect 'the review of orders' "$(review_of orders/prod)" "$orders"
until_shown waiting as lea rollout status stock/prod
as lea rollout continue stock/prod
as lea rollout status stock/prod --wait
has stock/prod Greeting welcome
root audit list --action rollout.replace | grep stock/prod

day 'Thursday: a hotfix blocks only its own document, until it is pulled'
as otto config put stock/prod Greeting=sorry
as otto config publish stock/prod -m 'Outage notice' --emergency 'The warehouse is down' --wait
sed -i 's/hey/moin/' team/orders/dev/application.yaml
merge bob 'Moin' 3
has orders/dev Greeting moin
has stock/prod Greeting sorry
as ann pull team --app stock
expect 'the pulled file' "$(<team/stock/prod/application.yaml)" $'# Shown to customers.\nGreeting: sorry'
merge ann 'Keep the notice'

day 'Thursday: a secret that git never sees'
echo hunter2 | as ann config put stock/prod Db:Password=- --secret
ship "$(as ann review request stock/prod -m 'The database' -o json | jq .review.number)" --wait

day 'Friday: an abort in production leaves dev and the other team alone'
echo 'Batch: 500' | tee -a team/stock/dev/application.yaml >>team/stock/prod/application.yaml
merge ann 'Larger batches'
ship "$(review_of stock/prod)" --bake 1s,manual
until_shown waiting as lea rollout status stock/prod
as lea rollout abort stock/prod
has stock/dev Batch 500
has stock/prod Batch 'exit code 4'
sed -i 's/moin/servus/' team/orders/dev/application.yaml
merge bob 'Servus' 3
has orders/dev Greeting servus
as ann pull team --app stock
merge ann 'Take the batches back'
as lea review approve "$orders"

day 'The end: the password is there, only the review of orders is open, and there was one emergency'
CONCORD_TOKEN=$service concord run stock/prod -- printenv Db__Password | grep -x hunter2
if git -C team log -p | grep hunter2; then exit 1; fi
CONCORD_TOKEN=$pipeline concord plan runner --prune --app stock --exit-code
expect 'the emergencies' "$(root audit list --action release.emergency -o json | jq '.entries | length')" 1
