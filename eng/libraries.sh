#!/usr/bin/env bash
# Packs the client libraries for .NET 8 and .NET 10. It needs only the .NET 10 SDK.
#   eng/libraries.sh [FOLDER]     FOLDER: the target; by default artifacts/package/release
set -euo pipefail
eng=$(cd "$(dirname "$0")" && pwd)
folder=${1:-$eng/../artifacts/package/release}
# NuGet would take a newer package for .NET 10 alone as up to date, so it packs into an empty folder.
packed=$(mktemp -d)
trap 'rm -rf "$packed"' EXIT
dotnet pack "$eng/libraries.slnf" -c Release -v quiet -p:WithNet8=true "-p:Version=$("$eng/version.sh")" -o "$packed"
mkdir -p "$folder"
cp "$packed"/* "$folder"
