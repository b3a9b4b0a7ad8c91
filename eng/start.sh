#!/usr/bin/env bash
# Builds the server from this checkout and starts it. The first build is faster than with `dotnet run`.
#   eng/start.sh [OPTION…]     the options of concord-server, such as --dev
set -euo pipefail
repository=$(cd "$(dirname "$0")/.." && pwd)
server=$repository/artifacts/bin/Concord.Server/debug/concord-server.dll

if [ -f "$server" ]; then
    echo "Building what has changed …" >&2
else
    echo "Downloading packages and building the server. This takes about a minute the first time …" >&2
fi

# The compiler is a .NET program, and its defaults suit a process that runs for hours. In a build of one minute, a third
# of its time goes into optimising itself. A project file cannot set these variables. The server does not get them.
DOTNET_TieredPGO=0 DOTNET_TC_CallCountThreshold=200 DOTNET_gcServer=0 DOTNET_gcConcurrent=0 DOTNET_GCgen0size=8000000 \
    dotnet build "$repository/src/Concord.Server" -p:SkipNullChecks=true --nologo >&2

exec dotnet "$server" "$@"
