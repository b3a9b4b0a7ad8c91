# Copy this to .github/workflows/ in the repository with your config/ directory. See docs/configure/git.md.
# The runner must reach the servers, and have concord and gh on its PATH.
name: Configuration
on:
  pull_request:
    paths: ["config/**"]
  push:
    branches: [main]
    paths: ["config/**"]
  schedule:
    - cron: "0 5 * * *"
  workflow_dispatch:

permissions:
  contents: read

env:
  CONCORD_ENDPOINTS: ${{ vars.CONCORD_ENDPOINTS }}

jobs:
  plan:
    if: github.event_name == 'pull_request'
    runs-on: self-hosted
    permissions:
      contents: read
      pull-requests: write
    steps:
      - uses: actions/checkout@v4
      - run: concord validate config
      - run: concord plan config --prune -o markdown > plan.md
        env:
          CONCORD_TOKEN: ${{ secrets.CONCORD_READ_TOKEN }}
      - run: gh pr comment "$PULL_REQUEST" --body-file plan.md
        env:
          GH_TOKEN: ${{ github.token }}
          PULL_REQUEST: ${{ github.event.number }}

  apply:
    if: github.event_name == 'push'
    runs-on: self-hosted
    # Keep the token in this environment, and limit it to the main branch.
    environment: concord
    concurrency: concord-apply
    steps:
      # The newest commit, so that a repeated job cannot apply old files.
      - uses: actions/checkout@v4
        with:
          ref: main
      # Exit code 3: all is applied but the documents with drift. Run "concord pull config", and commit the result.
      - run: concord apply config --prune --message="$(git log -1 --format=%s)"
        env:
          CONCORD_TOKEN: ${{ secrets.CONCORD_APPLY_TOKEN }}
          CONCORD_AUTHOR: ${{ github.actor }}

  drift:
    if: github.event_name == 'schedule'
    runs-on: self-hosted
    steps:
      - uses: actions/checkout@v4
      - run: concord plan config --prune --exit-code
        env:
          CONCORD_TOKEN: ${{ secrets.CONCORD_READ_TOKEN }}

  # Copy this step into a service's workflow, before its deployment. It fails if the environment lacks a key that the
  # new code needs. docs/configure/schemas.md shows how the build exports schema.json.
  schema:
    if: github.event_name == 'workflow_dispatch'
    runs-on: self-hosted
    steps:
      - uses: actions/checkout@v4
      - run: concord schema check orders/prod --file schema.json
        env:
          CONCORD_TOKEN: ${{ secrets.CONCORD_READ_TOKEN }}
