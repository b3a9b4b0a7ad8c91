#!/usr/bin/env bash
# Measures what a newcomer waits for: from a new checkout and an empty package cache to a server that serves.
#   eng/first-start.sh [COMMIT]     COMMIT is HEAD if not set
#   PLAIN=1 eng/first-start.sh      with `dotnet run` instead of eng/start.sh
set -euo pipefail
repository=$(cd "$(dirname "$0")/.." && pwd)
commit=$(git -C "$repository" rev-parse --short "${1:-HEAD}")
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
git clone --quiet --shared --no-checkout "$repository" "$folder/checkout"
cd "$folder/checkout"
git checkout --quiet "$commit"

start=(eng/start.sh)
[ -z "${PLAIN:-}" ] && [ -f eng/start.sh ] || start=(dotnet run --project src/Concord.Server --)

# A compiler that still runs from another build would be warm. This name gives the build a compiler of its own.
export SharedCompilationId=first-start-$$
export NUGET_PACKAGES=$folder/packages NUGET_HTTP_CACHE_PATH=$folder/downloads MSBUILDDISABLENODEREUSE=1
set -m
SECONDS=0
"${start[@]}" --dev --listen-client-urls http://127.0.0.1:0 >"$folder/log" 2>&1 &
run=$!
trap 'kill -- "-$run" 2>/dev/null && wait; rm -rf "$folder"' EXIT
until grep -q 'Serving clients on' "$folder/log"; do
    kill -0 "$run" 2>/dev/null || { cat "$folder/log" >&2; exit 1; }
    sleep 0.2
done
echo "$commit: the server serves after $SECONDS s, with $(du -sm "$NUGET_PACKAGES" | cut -f1) MiB of packages"
