name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:
    inputs:
      long:
        description: Run the long tests too, with the upgrades from earlier versions
        type: boolean

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

defaults:
  run:
    shell: bash

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.long && 360 || 120 }}
    # .ci/install needs root on Debian 12. The image also has git, gcc, Python and the oldest Node that the client supports.
    container:
      image: node:20-bookworm
      # The system tests create network namespaces and mounts.
      options: --privileged --init
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          # The upgrade tests build earlier versions from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-dotnet@a98b56852c35b8e3190ac28c8c2271da59106c68 # v6.0.0
        with:
          # The lock files name a package of this SDK (Microsoft.NET.ILLink.Tasks), so a newer one fails the restore.
          dotnet-version: 10.0.401
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
        with:
          init-shell: none
      - name: Prepare the container
        run: |
          # The checkout belongs to the runner's user, not to root.
          git config --system --add safe.directory '*'
          apt-get update -qq
          apt-get install -y -qq --no-install-recommends python3-pip
      - run: .ci/run
        env:
          CONCORD_LONG: ${{ inputs.long && '1' || '' }}
