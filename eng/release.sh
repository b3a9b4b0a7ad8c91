#!/usr/bin/env bash
# Makes what a release consists of, in artifacts/release/: the packages, manifests, Helm chart and checksums, and for
# each kind of machine an archive with the server and the command line, a Debian package, container images and lists of
# what is inside (CycloneDX). The archive, the Debian package and the images carry third-party notices.
#   eng/release.sh [PROPERTY…]     PROPERTIES are those of the image: eng/image.sh
# RUNTIME names the kinds of machines. The default is "linux-x64 linux-arm64".
set -euo pipefail
cd "$(dirname "$0")/.."
# Paths of this machine stay out of the programs.
export CI=true
version=$(eng/version.sh)
runtimes=${RUNTIME:-linux-x64 linux-arm64}
folder=$PWD/artifacts/release

say() { printf '%(%H:%M:%S)T %s\n' -1 "$*"; }
fail() { echo "$*" >&2; exit 1; }
need() { command -v "$1" >/dev/null || fail "The release needs $1. On Debian: apt install $2"; }

# What is missing is reported now, not after ten minutes.
need dpkg-deb dpkg
need python3 python3
need npm npm
need javac "default-jdk-headless libjackson2-databind-java"
export LANGUAGES="go java node python"
clients/languages pack >/dev/null
for runtime in $runtimes; do
    case $runtime in
        linux-x64) machine=x86_64 ;;
        linux-arm64) machine=aarch64 ;;
        *) fail "RUNTIME has '$runtime'. It may have linux-x64, linux-arm64, or both with a space between them." ;;
    esac
    if [ "$machine" = "$(uname -m)" ]; then
        need gcc gcc
    else
        need clang clang
        need "$machine-linux-gnu-gcc" "gcc-${machine/_/-}-linux-gnu"
    fi
done

rm -rf "$folder"
mkdir -p "$folder"
dotnet tool restore -v quiet
dotnet=$(dotnet msbuild src/Concord.Server -getProperty:BundledNETCoreAppPackageVersion)

# contents PROJECT PROGRAM PART_OF_DOTNET…
contents() {
    local list=$2-$version-$runtime.cdx.json
    dotnet CycloneDX "src/$1/$1.csproj" --disable-package-restore --output-format Json \
        --exclude-filter Microsoft.NET.ILLink.Tasks,Microsoft.DotNet.ILCompiler \
        --set-name "$2" --set-version "$version" --output "$folder" --filename "$list" >/dev/null
    python3 eng/contents.py "$folder/$list" "$dotnet" "${@:3}"
}

# notices FOLDER PROJECT…: prints the name of the file. Publishing the server has restored the two parts of .NET.
notices() {
    local file=$PWD/$1/THIRD-PARTY-NOTICES.txt
    python3 eng/notices.py "$file" "${@:2}" --runtime Microsoft.{NETCore,AspNetCore}.App.Runtime."$runtime/$dotnet" &&
        echo "$file"
}

say "Concord $version: packages and manifests"
dotnet pack Concord.slnx -c Release -v quiet "-p:Version=$version" -o "$folder/packages"
# These replace the libraries that are only for .NET 10.
eng/libraries.sh "$folder/packages"
clients/pack "$folder/packages" >/dev/null
cp deploy/kubernetes/*.yaml "$folder"
sed -i "s/image: concord-server:.*/image: concord-server:$version/" "$folder"/*.yaml
cp -r deploy/helm/concord "$folder"
sed -i -E "s/^(version|appVersion):.*/\1: $version/" "$folder/concord/Chart.yaml"
tar -czf "$folder/concord-$version.tgz" --owner=0 --group=0 --remove-files -C "$folder" concord

for runtime in $runtimes; do
    say "$runtime: the server"
    dotnet publish src/Concord.Server -c Release -r "$runtime" -v quiet "-p:Version=$version"
    contents Concord.Server concord-server Microsoft.{NETCore,AspNetCore}.App.Runtime."$runtime"
    server=artifacts/publish/Concord.Server/release_$runtime/concord-server

    say "$runtime: the command line"
    dotnet publish src/Concord.Cli -c Release -r "$runtime" -v quiet "-p:Version=$version"
    contents Concord.Cli concord "Microsoft.NETCore.App.Runtime.NativeAOT.$runtime"
    command_line=artifacts/publish/Concord.Cli/release_$runtime/concord

    say "$runtime: the archive, the Debian package and the container image"
    NOTICES=$(notices "artifacts/notices/$runtime" Concord.Server Concord.Cli)
    export NOTICES
    tar -czf "$folder/concord-$version-$runtime.tar.gz" --owner=0 --group=0 --transform='s:.*/::' \
        "$server" "$command_line" LICENSE "${NOTICES#"$PWD/"}"
    architecture=${runtime#linux-}
    eng/debian.sh "$version" "${architecture/x64/amd64}" "$server" "$command_line" "$folder" >/dev/null
    eng/image.sh "$version" "$runtime" "$server" "$command_line" "$folder" "$@" >/dev/null

    say "$runtime: the container images of the gateway and the agent"
    for program in Gateway Agent; do
        name=concord-${program,}
        # The image gets the whole folder of the published program.
        notices "artifacts/publish/Concord.$program/release_$runtime" "Concord.$program" >/dev/null
        dotnet publish "src/Concord.$program" -c Release -r "$runtime" --self-contained -v quiet -t:PublishContainer \
            "-p:Version=$version" "-p:ContainerRepository=$name" "-p:ContainerImageTag=$version" \
            -p:ContainerFamily=noble-chiseled-extra -p:ContainerUser=1654 -p:ContainerImageFormat=Docker \
            "-p:ContainerArchiveOutputPath=$folder/$name-$version-$runtime.image.tar" "$@"
    done
done

(cd "$folder" && find . -type f ! -name SHA256SUMS -printf '%P\n' | sort | xargs sha256sum > SHA256SUMS)
say "done"
(cd "$folder" && du -ah --max-depth=1 | sort -k2)
