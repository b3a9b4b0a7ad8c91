#!/usr/bin/env bash
# Makes the Go client's tag for `go get`, such as clients/go/v1.2.0. It prints the tag, and pushes nothing.
#   eng/go-tag.sh URL RELEASE     such as https://github.com/OWNER/concord v1.2.0
# Go wants a module to be named after its URL, which differs for each fork and mirror. So the tag gets a commit of its
# own, on top of the release, in which the module has that name. No branch and no file of the checkout changes.
set -euo pipefail
repository=${1:?Name the git URL of the repository.}
release=${2:?Name the tag of the release.}
[[ $release =~ ^v([0-9]+)\.[0-9]+\.[0-9]+(-[0-9A-Za-z.-]+)?$ ]] ||
    { echo "'$release' is no tag such as v1.2.0." >&2; exit 1; }

module=${repository#*://}
module=${module%/}
# For GitHub, Go refuses the suffix. For a host that it does not know, it needs the suffix.
if [[ $module == github.com/* ]]; then module=${module%.git}; fi
module+=/clients/go
if ((BASH_REMATCH[1] > 1)); then module+=/v${BASH_REMATCH[1]}; fi

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
export GIT_INDEX_FILE=$work/index
git read-tree "$release"
for file in clients/go/{go.mod,example_test.go}; do
    blob=$(git show "$release:$file" |
        sed -e "s|^module concord$|module $module|" -e "s|^\t\"concord\"$|\tconcord \"$module\"|" |
        git hash-object -w --stdin)
    git update-index --cacheinfo "100644,$blob,$file"
done
commit=$(git commit-tree "$(git write-tree)" -p "$release^{commit}" -m "Name the Go module $module")
git tag "clients/go/$release" "$commit"
echo "clients/go/$release"
