# The environment for the commands of a page. Every terminal that PageTests opens reads it. $page is the page's folder.
# shellcheck shell=bash

cd "$page/checkout" || exit
export HOME=$page/home XDG_CONFIG_HOME=$page/home/.config XDG_DATA_HOME=$page/home/.local/share AWS_EC2_METADATA_DISABLED=true

# The programs were built before the tests. This "dotnet run" starts them as the real one does,
# with the project's folder and launch settings.
dotnet() {
  case "$1 $2" in
    'build -c' | 'build src/Concord.Cli' | 'tool install') ;;
    'run --project')
      local project=$3 program
      shift 3
      if [ "$1" = -- ]; then shift; fi
      case $project in
        src/Concord.Server) program=Concord.Server/release/concord-server ;;
        src/Concord.Cli) program=Concord.Cli/release/concord ;;
        src/Concord.Agent) program=Concord.Agent/release/concord-agent ;;
        src/Concord.Gateway) program=Concord.Gateway/release/concord-gateway ;;
        samples/*) program=${project#samples/}/release/${project#samples/} ;;
        *) echo "the tests did not build $project" >&2; return 1 ;;
      esac
      (
        program=$PWD/artifacts/bin/$program
        settings=$project/Properties/launchSettings.json
        if [ -e "$settings" ]; then
          export "$(jq -r '.profiles | first(.[]) | .environmentVariables | to_entries[] | "\(.key)=\(.value)"' "$settings")"
        fi
        if [ -d "$project" ]; then cd "$project" || exit; fi
        exec "$program" "$@"
      )
      ;;
    *) command dotnet "$@" ;;
  esac
}

# An error answer fails the page. On a busy computer some things take longer than the page says.
curl() { command curl -sS --fail --retry 9 --retry-all-errors --retry-delay 1 "$@"; }
redis-cli() { command redis-cli -e "$@"; }

# The pages name Debian's packages. Another Python, which does not have them, may come first.
python3() { if [ -x /usr/bin/python3 ]; then /usr/bin/python3 "$@"; else command python3 "$@"; fi; }

# Opens a new terminal for a program that keeps running. Returns when the program has written the text.
terminals=()
terminal() {
  local text=$1 block=$2
  set -m
  env -i PATH="$clean_path" TMPDIR="$page/tmp" ${DOTNET_ROOT:+DOTNET_ROOT="$DOTNET_ROOT"} page="$page" clean_path="$clean_path" \
    bash -eo pipefail -c '. "$page/machine.sh"; . "$0"' "$block" >"$block.log" 2>&1 </dev/null &
  set +m
  terminals+=($!)
  shows "$text" "$block.log" $!
}

# Runs commands in the reader's terminal. The last one keeps running, and gets Ctrl-C when it has written the text.
stays() {
  eval "$(grep '^export ' "$2")"
  set -m
  (. "$2") >"$2.log" 2>&1 </dev/null &
  set +m
  shows "$1" "$2.log" $!
  # Sends Ctrl-C again, in case the first one ended only the previous command.
  for _ in {1..50}; do
    if ! kill -INT -- "-$!" 2>/dev/null; then break; fi
    sleep 0.2
  done
  wait $! || true
  if [ -n "$meanwhile" ]; then kill "$meanwhile"; meanwhile=; fi
  cat "$2.log"
}

shows() {
  local text=$1 log=$2 process=$3
  for _ in {1..600}; do
    if grep -qsF -- "$text" "$log"; then return; fi
    if ! kill -0 "$process" 2>/dev/null; then break; fi
    sleep 0.1
  done
  cat "$log"
  echo "(the terminal did not show '$text')"
  return 1
}

# Presses Ctrl-C in the n-th terminal that was opened.
ctrl_c() {
  kill -INT -- "-${terminals[$1 - 1]}"
  wait "${terminals[$1 - 1]}" || true
}

# Runs commands. The last one must fail with this text.
refused() {
  local text=$1 block=$2 output
  if output=$(. "$block" 2>&1); then
    printf '%s\n(was not refused)\n' "$output"
    return 1
  fi
  printf '%s\n' "$output"
  if ! grep -qF -- "$text" <<<"$output"; then
    echo "(does not say '$text')"
    return 1
  fi
}

# Comments in the pages call the following functions, to do what the reader would do.

# Starts a server in a new terminal, where the page says that one runs.
serve() {
  local text='Serving clients on'
  if [[ " $* " == *' --dev '* ]]; then text='Stop with Ctrl+C'; fi
  printf '%q ' artifacts/bin/Concord.Server/release/concord-server "$@" >"$page/serve-${#terminals[@]}"
  terminal "$text" "$page/serve-${#terminals[@]}"
}

# Starts Kubernetes, and a "database" that accepts connections at 10.0.0.1:5432.
kubernetes() {
  . "$page/kubernetes.sh"
  python3 -m http.server --bind 10.0.0.1 5432 >"$page/database.log" 2>&1 &
  start_kubernetes "$HOME/.kube" 6443 8002 12379 12380
}

# Starts a member of a cluster on its own host, such as n2 on 10.0.0.2, with further flags.
member() {
  local name=$1 host=http://10.0.0.${1#n}
  printf '%q ' concord-server --name "$name" --data-dir "/var/lib/concord-$name" --allow-anonymous \
    --listen-client-urls "$host:2379" --advertise-client-urls "$host:2379" \
    --listen-peer-urls "$host:2380" --initial-advertise-peer-urls "$host:2380" "${@:2}" >"$page/$name"
  # It serves when there is a majority.
  terminal 'API of etcd' "$page/$name"
}
three=n1=http://10.0.0.1:2380,n2=http://10.0.0.2:2380,n3=http://10.0.0.3:2380

# Starts a member that was added to the cluster, and waits until its status shows the text.
joins() {
  local members
  members=$(concord cluster members -o json | jq -r --arg new "$1" '[.members[] | "\(.name // $new)=\(.peerUrls[0])"] | join(",")')
  member "$1" --initial-cluster "$members" --initial-cluster-state existing
  until_shown "$2" concord cluster status
}

# Runs a command again and again while the block runs, for a block that shows changes.
meanwhile() {
  (while sleep 0.5; do "$@"; done) >/dev/null 2>&1 &
  meanwhile=$!
}

# Writes a value, or a command that prints it, in place of a word in capitals.
fill() {
  if [ -z "$2" ]; then echo "there is no value for $1"; return 1; fi
  local text
  text=$(<"$block")
  printf '%s\n' "${text//"$1"/"$2"}" >"$block"
}

# Repeats a command until it shows the text, where something takes a moment.
until_shown() {
  local text=$1 output
  shift
  for _ in {1..200}; do
    output=$("$@" 2>&1) || true
    if grep -qF -- "$text" <<<"$output"; then return; fi
    sleep 0.5
  done
  printf '%s\n(did not show %s)\n' "$output" "$text"
  return 1
}

# Starts an etcd with some data: twenty keys, a lease, and a compacted history.
etcd_to_move() {
  echo 'etcd --name e --data-dir etcd --initial-cluster e=http://10.0.0.1:2380 \
    --listen-client-urls http://127.0.0.1:2379,http://10.0.0.1:2379 --advertise-client-urls http://10.0.0.1:2379 \
    --listen-peer-urls http://10.0.0.1:2380 --initial-advertise-peer-urls http://10.0.0.1:2380' >"$page/etcd"
  terminal 'ready to serve client requests' "$page/etcd"
  local n lease
  lease=$(etcdctl lease grant 600 | cut -d' ' -f2)
  for n in {1..20}; do etcdctl put "users/$n" "$n" --lease "$lease"; done
  etcdctl compact 10
}

# Restores the other hosts of a cluster with the same backup and token as the first one. Then starts all three.
other_hosts() {
  local copy=$1 token=$2 n host data
  for n in 1 2 3; do
    host=http://10.0.0.$n
    data=/var/lib/concord${n#1}
    local founding=(--name "n$n" --data-dir "$data" --initial-advertise-peer-urls "$host:2380" --initial-cluster-token "$token"
      --initial-cluster n1=http://10.0.0.1:2380,n2=http://10.0.0.2:2380,n3=http://10.0.0.3:2380)
    if [ "$n" != 1 ]; then concord snapshot restore "$copy" "${founding[@]}"; fi
    printf '%q ' concord-server "${founding[@]}" --allow-anonymous --listen-peer-urls "$host:2380" --listen-client-urls "$host:2379" --advertise-client-urls "$host:2379" >"$page/n$n"
    # It serves when there is another one.
    terminal 'API of etcd' "$page/n$n"
  done
}

# Waits for a scheduled backup that has all writes so far. The next one may have begun already, so it waits for two.
next_backup() {
  local newest
  for _ in 1 2; do
    newest=$(concord snapshot list "$1" -o json | jq -r '.backups[-1].file')
    until_shown true has_backup_after "$1" "$newest"
  done
}
has_backup_after() { concord snapshot list "$1" -o json | jq --arg old "$2" '(.backups[-1].file // $old) != $old'; }
