#!/usr/bin/env bash
# Builds concord-server and concord from this checkout and installs them as .NET tools.
#   eng/install.sh [FOLDER]     FOLDER: the target; by default the user's global tools
set -euo pipefail
repository=$(cd "$(dirname "$0")/.." && pwd)
packages=$repository/artifacts/package/release
version=$("$repository/eng/version.sh")
place=(--global)
[ $# -eq 0 ] || place=(--tool-path "$1")

for tool in Concord.Server:concord-server Concord.Cli:concord; do
    echo "Building ${tool#*:}, which takes a minute or two …"
    dotnet pack "$repository/src/${tool%:*}" -c Release -v quiet "-p:Version=$version"
    dotnet tool uninstall "${place[@]}" "${tool#*:}" >/dev/null 2>&1 || true
    dotnet tool install "${place[@]}" "${tool#*:}" --version "$version" --source "$packages" --no-http-cache
done
