#!/usr/bin/env bash
# Directory.Build.props declares the version.
#   eng/version.sh          prints the version: the commit's tag (v1.2.3) if it has one, else the declared one
#   eng/version.sh copy     copies the declared version into the files whose tools cannot read it from there
set -euo pipefail
cd "$(dirname "$0")/.."
version=$(sed -n 's:.*<Version>\(.*\)</Version>.*:\1:p' Directory.Build.props)

if [ "${1:-}" != copy ]; then
    tag=$(git describe --tags --exact-match --match 'v[0-9]*' 2>/dev/null) || tag=$version
    echo "${tag#v}"
    exit
fi

number='[0-9]+\.[0-9]+\.[0-9]+'
sed -i -E "s/^version = .*/version = \"$version\"/" clients/python/pyproject.toml
sed -i -E "/\"name\": \"concord-client\"/ { n; s/$number/$version/ }" clients/node/package{,-lock}.json
sed -i -E "s/^  <version>$number/  <version>$version/" clients/java/pom.xml
sed -i -E "s/(concord-client[:-])$number/\1$version/" docs/connect/java.md
sed -i -E "s/^(version|appVersion):.*/\1: $version/" deploy/helm/concord/Chart.yaml
sed -i -E "s/(concord-server[:-]|concord_|debian\.sh )$number/\1$version/" deploy/kubernetes/*.yaml docs/start/install.md
git ls-files -z '*packages.lock.json' | xargs -0 sed -i -E "s/(\"[Cc]oncord[A-Za-z.-]*\": \"\[)$number/\1$version/"
