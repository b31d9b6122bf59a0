# Dependabot cannot update contracts/etcd/etcd-versions.json. This workflow fails when etcd has a newer release.
# To update: docs/development/etcd-binaries.md#adding-a-version
name: etcd versions

on:
  schedule:
    - cron: "43 5 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: etcd-versions-${{ github.ref }}
  cancel-in-progress: true

jobs:
  outdated:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          persist-credentials: false
      - uses: ./.github/actions/toolchain
        with:
          cache-builds: "false"
      - run: npm ci
      - run: npm run --silent etcd -- --outdated
