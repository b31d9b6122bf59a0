name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

# A new push cancels the previous run of a pull request. Each commit on main has its own group and runs to the end.
concurrency:
  group: ci-${{ github.event.pull_request.number || github.sha }}
  cancel-in-progress: true

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 70
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          # .ci/run finds the change in the history, and some suites take the previous release from it.
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/toolchain
      # What has passed, and when. A cache entry cannot be replaced, so each run saves its own and reads the newest.
      - uses: actions/cache@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
        with:
          path: ~/.cache/etcd-nanny/ci-passes.json
          key: ci-passes-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: ci-passes-
      # Patroni runs as the user postgres from a virtual environment in the checkout.
      - run: chmod o+x "$HOME"
      # The e2e suites install kube-apiserver and OpenTofu with micromamba, and .ci/setup requires it.
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
        with:
          micromamba-version: 2.9.0-0
          init-shell: none
          generate-run-shell: false
          post-cleanup: none
      # The tests need root for nftables, mounts and cgroups. sudo replaces PATH even with --preserve-env (secure_path
      # in sudoers(5)), so `env` restores it. HOME is preserved, so npm and Go use the restored caches.
      - name: Run .ci/run
        # Shorter than the job's timeout, so that a hung run still uploads its results.
        timeout-minutes: 60
        run: sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" .ci/run
      - name: Make root's files readable for the cache and upload steps
        if: ${{ !cancelled() }}
        run: .github/reclaim-files
      - name: Upload test results
        if: failure()
        uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: test-results-${{ github.run_attempt }}
          path: |
            .cache/test-results
            .cache/e2e-logs
          include-hidden-files: true
          retention-days: 14

  actionlint:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          persist-credentials: false
      - uses: actions/setup-go@4a3601121dd01d1626a1e23e37211e3254c1c06c # v6.4.0
        with:
          go-version: 1.26.12
          cache: false
      - run: go run github.com/rhysd/actionlint/cmd/actionlint@v1.7.12 -color
