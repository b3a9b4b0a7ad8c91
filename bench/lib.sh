# Shared by the scripts here: builds, free ports, starting and stopping servers. Sourced, not run.
set -euo pipefail

ROOT="$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)"
SYSTEM="linux-$(uname -m | sed 's/x86_64/x64/; s/aarch64/arm64/')"
CONCORD="${CONCORD:-$ROOT/artifacts/publish/Concord.Server/release_$SYSTEM/concord-server}"
BENCH="${BENCH:-$ROOT/artifacts/publish/Concord.Benchmarks/release_$SYSTEM/concord-bench}"
WORK="$(mktemp -d "${TMPDIR:-/tmp}/concord-bench.XXXXXX")"
SERVERS=()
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

build_simulator() {
  [ -n "${SKIP_BUILD:-}" ] || dotnet build "$ROOT/tests/Concord.Simulator" -c Release -v q >&2
}

simulate() { "$ROOT/artifacts/bin/Concord.Simulator/release/Concord.Simulator" "$@"; }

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

# concord_line DIR PORT PEER_PORT: the command line of a server with default settings, one word a line.
concord_line() {
  printf '%s\n' "$CONCORD" --data-dir "$1" --listen-client-urls "http://127.0.0.1:$2" --listen-peer-urls "http://127.0.0.1:$3" --log-level warn
}

other_line() { CONCORD="$OTHER" concord_line "$@"; }

# start NAME DIR PORT PEER_PORT: runs the command of NAME_line in the background, and waits for its port. Sets PID.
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

# The host of a virtual machine can give its processors to others. Such a run is much slower.
stolen_percent() {
  { echo "$TICKS_BEFORE"; head -1 /proc/stat; } | awk '
    { sign = NR == 1 ? -1 : 1; stolen += sign * $9; for (i = 2; i <= 9; i++) all += sign * $i }
    END { printf "%.1f", all ? 100 * stolen / all : 0 }'
}

# write_results PAGE: replaces what follows the heading "Results" in bench/results/PAGE.md with the input.
write_results() {
  local page="$ROOT/bench/results/$1.md" method results
  method="$(sed '/^## Results$/q' "$page")"
  results="$(cat)"
  printf '%s\n\n%s\n' "$method" "$results" >"$page"
  say "written: $page"
}

# Simulated results depend only on the source, so their pages name no machine.
version() { echo "- concord: commit $(git -C "$ROOT" rev-parse --short HEAD)"; }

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
