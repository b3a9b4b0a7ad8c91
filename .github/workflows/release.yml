name: Release

on:
  push:
    tags: ["v[0-9]*"]

permissions: {}

defaults:
  run:
    shell: bash

jobs:
  # The build runs code of many packages, so it gets no token that can write.
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    permissions:
      contents: read
    # The native command line needs at least the C library that it was linked with. Debian 12's is older than the runner's.
    container: node:20-bookworm
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-dotnet@a98b56852c35b8e3190ac28c8c2271da59106c68 # v6.0.0
        with:
          dotnet-version: 10.0.401
      - name: Prepare the container
        run: |
          # The checkout belongs to the runner's user, not to root.
          git config --system --add safe.directory '*'
          apt-get update -qq
          apt-get install -y -qq --no-install-recommends clang gcc-aarch64-linux-gnu libc6-dev-arm64-cross \
            python3-pip python3-setuptools python3-wheel default-jdk-headless libjackson2-databind-java
      - run: eng/release.sh
      - name: Put all files into one folder, because a release has no folders
        working-directory: artifacts/release
        run: |
          mv packages/* .
          rmdir packages
          sed -i 's:  packages/:  :' SHA256SUMS
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: release
          path: artifacts/release
          if-no-files-found: error
          retention-days: 7

  attach:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: release
      - run: sha256sum --check --quiet SHA256SUMS
      - name: Attach the files to a draft of the release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          gh release create "$GITHUB_REF_NAME" ./* --verify-tag --draft --title "Concord ${GITHUB_REF_NAME#v}" \
            --notes "[What is new]($GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/CHANGELOG.md)"

  # `go get` finds the Go client by this tag. Go's proxies never forget a version, so it comes after a whole build.
  tag-go:
    needs: attach
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - run: |
          git config user.name 'github-actions[bot]'
          git config user.email '41898282+github-actions[bot]@users.noreply.github.com'
          tag=$(eng/go-tag.sh "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" "$GITHUB_REF_NAME")
          git push origin "refs/tags/$tag"
