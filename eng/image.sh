#!/usr/bin/env bash
# Makes the container image as an archive for `docker load`, and prints its name. It needs no container engine.
#   eng/image.sh VERSION RUNTIME SERVER COMMAND_LINE FOLDER [PROPERTY…]
# RUNTIME is .NET's name: linux-x64. SERVER and COMMAND_LINE are executables that need no .NET on the host. The base
# image comes from the network; the property -p:ContainerBaseImage=… names another one.
# The variable NOTICES names a file from eng/notices.py, which the image then carries.
set -euo pipefail
[ $# -ge 5 ] || { sed -n '2,6s/^# *//p' "$0" >&2; exit 1; }
version=$1 runtime=$2 server=$3 command_line=$4 folder=$(mkdir -p "$5" && realpath "$5")
repository=$(cd "$(dirname "$0")/.." && pwd)
archive=$folder/concord-server-$version-$runtime.image.tar

content=$(mktemp -d)
trap 'rm -rf "$content"' EXIT
install -m 0755 "$server" "$content/concord-server"
install -m 0755 "$command_line" "$content/concord"
[ -z "${NOTICES:-}" ] || install -m 0644 "$NOTICES" "$content/THIRD-PARTY-NOTICES.txt"
# A new volume gets its owner from the image.
mkdir "$content/data"

dotnet msbuild "$repository/src/Concord.Server" -restore -t:PublishContainer -nologo -v:quiet \
    -p:Configuration=Release "-p:RuntimeIdentifier=$runtime" "-p:Version=$version" "-p:PublishDir=$content/" \
    "-p:ContainerArchiveOutputPath=$archive" -p:ContainerImageFormat=Docker "${@:6}" >&2
# The SDK has no settings for a volume and a health check.
python3 "$repository/eng/image.py" "$archive"
echo "$archive"
