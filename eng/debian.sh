#!/usr/bin/env bash
# Makes the Debian package of the server and the command line, and prints its name.
#   eng/debian.sh VERSION ARCHITECTURE SERVER COMMAND_LINE FOLDER
# ARCHITECTURE is Debian's name: amd64 or arm64. SERVER and COMMAND_LINE are executables that need no .NET on the host.
# The variable NOTICES names a file from eng/notices.py, which the package then carries.
set -euo pipefail
[ $# -eq 5 ] || { sed -n '2,5s/^# *//p' "$0" >&2; exit 1; }
version=$1 architecture=$2 server=$3 command_line=$4 folder=$5
repository=$(cd "$(dirname "$0")/.." && pwd)

root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT
chmod 0755 "$root"
install -D -m 0755 "$server" "$root/usr/bin/concord-server"
install -D -m 0755 "$command_line" "$root/usr/bin/concord"
install -D -m 0644 "$repository/deploy/debian/concord-server.service" "$root/lib/systemd/system/concord-server.service"
install -D -m 0644 "$repository/deploy/debian/server.yaml" "$root/etc/concord/server.yaml"
install -D -m 0644 "$repository/LICENSE" "$root/usr/share/doc/concord/copyright"
[ -z "${NOTICES:-}" ] || install -m 0644 "$NOTICES" "$root/usr/share/doc/concord/THIRD-PARTY-NOTICES.txt"
install -d -m 0755 "$root/DEBIAN"
install -m 0755 "$repository"/deploy/debian/{postinst,prerm,postrm} "$root/DEBIAN/"
echo /etc/concord/server.yaml > "$root/DEBIAN/conffiles"
# A native program needs the C library of the machine that linked it. .NET itself needs 2.27.
libc=$(echo GLIBC_2.27 | grep -aoh 'GLIBC_2\.[0-9][0-9]*' - "$server" "$command_line" | sort -V | tail -n 1)
# .NET loads OpenSSL when it first needs it, even for a hash, so the programs do not list it as a dependency.
# Debian sorts 1.0.0-rc.1 after 1.0.0, but 1.0.0~rc.1 before it.
cat > "$root/DEBIAN/control" <<CONTROL
Package: concord
Version: ${version/-/\~}
Architecture: $architecture
Maintainer: The Concord authors <maintainers@concord.invalid>
Installed-Size: $(du -sk --exclude=DEBIAN "$root" | cut -f1)
Depends: adduser, libc6 (>= ${libc#GLIBC_}), libgcc-s1, libstdc++6, libssl3 | libssl1.1
Recommends: ca-certificates
Section: admin
Priority: optional
Description: Configuration centre, service registry and coordination for microservices
 One server that keeps its own data and needs no database. Services get their
 settings live, find each other, and share locks and elections. It speaks the
 etcd v3 API.
CONTROL

mkdir -p "$folder"
package="$folder/concord_${version}_$architecture.deb"
dpkg-deb --root-owner-group -Zxz --build "$root" "$package" >&2
echo "$package"
