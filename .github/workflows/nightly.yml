name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: nightly-${{ github.ref }}
  cancel-in-progress: false

jobs:
  e2e:
    name: e2e (shard ${{ matrix.shard }})
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4, 5, 6]
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          # The takeover suite takes the previous release from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/toolchain
      # The e2e suites install kube-apiserver, OpenTofu and MinIO with micromamba.
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
        with:
          micromamba-version: 2.9.0-0
          init-shell: none
          generate-run-shell: false
          post-cleanup: none
      - run: npm ci
      # See ci.yml for the sudo options.
      - name: Install system packages
        run: sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" .ci/setup
      # Patroni runs as the user postgres from a virtual environment in the checkout.
      - run: chmod o+x "$HOME"
      - name: Run the test suites
        # Shorter than the job's timeout, so that a hung run still uploads its results.
        timeout-minutes: 100
        env:
          SHARD: ${{ matrix.shard }}/${{ strategy.job-total }}
        run: sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" npm run e2e -- --all --shard "$SHARD"
      - name: Replay the suites' IAM decisions in an independent simulator
        if: ${{ !cancelled() }}
        run: sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" npm run iam:replay
      - name: Make root's files readable for the cache and upload steps
        if: ${{ !cancelled() }}
        run: .github/reclaim-files
      - name: Upload test results
        if: failure()
        uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: test-results-shard-${{ matrix.shard }}-${{ github.run_attempt }}
          path: |
            .cache/test-results
            .cache/e2e-logs
          include-hidden-files: true
          retention-days: 14

  # CI runs only the first of the fixed seeds. --explore takes its first seed from the clock, so each night tries other
  # histories.
  simulation:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          persist-credentials: false
      - uses: ./.github/actions/toolchain
        with:
          cache-builds: "false"
      - run: npm ci
      - name: Run all fixed seeds
        timeout-minutes: 30
        shell: bash
        run: npm run sim -- --ci --until-seconds 1200 2>&1 | tee simulation.log
      - name: Try new seeds
        # Shorter than the job's timeout, so that a hung run still uploads its log.
        timeout-minutes: 50
        # Naming the shell turns on pipefail.
        shell: bash
        run: npm run sim -- --explore --until-seconds 1800 2>&1 | tee -a simulation.log
      - name: Upload the failed seeds and their histories
        if: failure()
        uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: simulation-${{ github.run_attempt }}
          path: simulation.log
          retention-days: 14
