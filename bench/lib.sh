# Shared by the scripts here: builds, free ports, starting and stopping servers. Sourced, not run.
set -euo pipefail

ROOT="$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)"
SYSTEM="linux-$(uname -m | sed 's/x86_64/x64/; s/aarch64/arm64/')"
CONCORD="${CONCORD:-$ROOT/artifacts/publish/Concord.Server/release_$SYSTEM/concord-server}"
BENCH="${BENCH:-$ROOT/artifacts/publish/Concord.Benchmarks/release_$SYSTEM/concord-bench}"
WORK="$(mktemp -d "${TMPDIR:-/tmp}/concord-bench.XXXXXX")"
SERVERS=()
SCHEME=http
LOAD_BEFORE="$(cut -d' ' -f1-3 /proc/loadavg)"
TICKS_BEFORE="$(head -1 /proc/stat)"

cleanup() {
  local pid
  for pid in "${SERVERS[@]}"; do
    kill "$pid" 2>/dev/null && wait "$pid" 2>/dev/null || true
  done
  rm -rf "$WORK"
}
trap cleanup EXIT

say() { echo "== $*" >&2; }

# need PROGRAM PACKAGE
need() {
  command -v "$1" >/dev/null || { echo "$1 is not in PATH. Install Debian's package $2." >&2; exit 1; }
}

# What users run: one file, compiled ahead of time.
build_server() {
  [ -n "${SKIP_BUILD:-}" ] && return
  say "building"
  dotnet publish "$ROOT/src/Concord.Server" -c Release -r "$SYSTEM" -v q -p:RunAnalyzers=false >&2
  TICKS_BEFORE="$(head -1 /proc/stat)"
}

build() {
  [ -n "${SKIP_BUILD:-}" ] && return
  build_server
  dotnet publish "$ROOT/bench/Concord.Benchmarks" -c Release -r "$SYSTEM" -v q -p:RunAnalyzers=false >&2
  TICKS_BEFORE="$(head -1 /proc/stat)"
}

# Prints a port on which nothing listens at the moment. Linux gives ports from 32768 on to outgoing connections.
free_port() {
  local port
  while :; do
    port=$((20000 + RANDOM % 12000))
    (exec 3<>"/dev/tcp/127.0.0.1/$port") 2>/dev/null || { echo "$port"; return; }
  done
}

wait_port() {
  local i
  for i in $(seq 1 600); do
    (exec 3<>"/dev/tcp/127.0.0.1/$1") 2>/dev/null && return
    sleep 0.05
  done
  echo "nothing listens on port $1 after 30 s" >&2
  return 1
}

# concord_line DIR PORT PEER_PORT, etcd_line DIR PORT PEER_PORT: the command line, one word a line, defaults but for
# places. Both flush before they answer.
concord_line() {
  printf '%s\n' "$CONCORD" --data-dir "$1" --listen-client-urls "http://127.0.0.1:$2" --listen-peer-urls "http://127.0.0.1:$3" --log-level warn
}

other_line() { CONCORD="$OTHER" concord_line "$@"; }

etcd_line() {
  printf '%s\n' etcd --data-dir "$1" --listen-client-urls "http://127.0.0.1:$2" --advertise-client-urls "http://127.0.0.1:$2" \
    --listen-peer-urls "http://127.0.0.1:$3" --initial-advertise-peer-urls "http://127.0.0.1:$3" \
    --initial-cluster "default=http://127.0.0.1:$3" --quota-backend-bytes 8589934592 --logger zap --log-level error
}

redis_line() {
  printf '%s\n' redis-server --port "$2" --bind 127.0.0.1 --dir "$1" --save "" --appendonly yes --appendfsync always
}

zookeeper_line() {
  printf '%s\n' "dataDir=$1" "clientPort=$2" clientPortAddress=127.0.0.1 admin.enableServer=false >"$1/zoo.cfg"
  printf '%s\n' java -Xmx1g -cp /usr/share/java/zookeeper.jar org.apache.zookeeper.server.quorum.QuorumPeerMain "$1/zoo.cfg"
}

# start NAME DIR PORT PEER_PORT: starts it in the background and waits; its process id is in PID.
start() {
  local line
  mapfile -t line < <("${1}_line" "$2" "$3" "$4")
  "${line[@]}" >"$WORK/$1.log" 2>&1 &
  PID=$!
  SERVERS+=("$PID")
  wait_port "$3" || { cat "$WORK/$1.log" >&2; return 1; }
}

# stop PID
stop() {
  kill "$1"
  wait "$1" 2>/dev/null || true
  local left=() pid
  for pid in "${SERVERS[@]}"; do
    [ "$pid" = "$1" ] || left+=("$pid")
  done
  SERVERS=("${left[@]}")
}

# run_workload WORKLOAD:CLIENTS PORT SERVER_PID [OPTION…]
run_workload() {
  local what clients="${1#*:}"
  case "${1%:*}" in
    fan-out) what=(fan-out --watchers "$clients" --warm-up 0.5) ;;
    # Each watch has a stream of its own, as in a fleet. Each turn opens them again, and the garbage collector needs
    # seconds until it has moved their objects.
    streams) what=(fan-out --watchers "$clients" --streams 0 --warm-up 3) ;;
    long-put) what=(load --workload put --value-bytes 65536 --clients "$clients" --warm-up 0.5) ;;
    *) what=(load --workload "${1%:*}" --clients "$clients" --warm-up 0.5) ;;
  esac
  "$BENCH" "${what[@]}" --endpoint "$SCHEME://127.0.0.1:$2" --server-pid "$3" "${@:4}" >/dev/null
}

# The host of a virtual machine can give its processors to others. Such a run is much slower.
stolen_percent() {
  { echo "$TICKS_BEFORE"; head -1 /proc/stat; } | awk '
    { sign = NR == 1 ? -1 : 1; stolen += sign * $9; for (i = 2; i <= 9; i++) all += sign * $i }
    END { printf "%.1f", all ? 100 * stolen / all : 0 }'
}

# write_page: replaces the top of $OUT.md with the input. The sections from the first "## " on are not generated, and stay.
write_page() {
  local top sections=""
  top="$(cat)"
  [ ! -e "$OUT.md" ] || sections="$(sed -n '/^## /,$p' "$OUT.md")"
  printf '%s\n' "$top" ${sections:+"" "$sections"} >"$OUT.md"
}

machine() {
  echo "- date: $(date -u +%Y-%m-%dT%H:%MZ)"
  echo "- processors: $(nproc) × $(sed -n 's/^model name[^:]*: //p' /proc/cpuinfo | head -1)"
  echo "- memory: $(awk '/MemTotal/ {printf "%.0f GiB", $2 / 1048576}' /proc/meminfo)"
  echo "- system: $(uname -sr), $(stat -f -c %T "$WORK") file system"
  echo "- load before the run: $LOAD_BEFORE"
  echo "- processor time that the host has withheld (steal): $(stolen_percent) %"
  echo "- .NET runtime: $(dotnet --list-runtimes | awk '/Microsoft.AspNetCore.App 10/ {v=$2} END {print v}')"
  echo "- concord: $("$CONCORD" --version) ($(git -C "$ROOT" rev-parse --short HEAD 2>/dev/null || echo 'no commit'))"
}
