#!/usr/bin/env bash
# Runs as the first process of an isolated machine (network, processes, mounts). $1 is the page's folder.
set -eo pipefail
exec 2>&1 </dev/null
page=$1

ip link set lo up
for last in {1..5}; do ip address add "10.0.0.$last/32" dev lo; done
mount --bind "$page/hosts" /etc/hosts
mount --bind "$page/var" /var/lib

# The user's own settings must not affect the page.
for name in $(compgen -e); do
  case $name in PATH | DOTNET_ROOT) ;; *) unset "$name" ;; esac
done
export TMPDIR=$page/tmp clean_path=$PATH
. "$page/machine.sh"
. "$page/commands.sh"
