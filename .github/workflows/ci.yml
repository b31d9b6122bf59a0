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
  # .ci/run defines the jobs.
  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      jobs: ${{ steps.list.outputs.jobs }}
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          persist-credentials: false
      - id: list
        run: |
          jobs=$(.ci/run --jobs)
          echo "jobs=$jobs" >>"$GITHUB_OUTPUT"

  run:
    name: ${{ matrix.job }}
    needs: list
    runs-on: ubuntu-24.04
    timeout-minutes: 50
    strategy:
      fail-fast: false
      matrix:
        job: ${{ fromJSON(needs.list.outputs.jobs) }}
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          # The rotation counts the commits, and some of its suites take earlier releases from the history.
          fetch-depth: ${{ matrix.job == 'rotation' && '0' || '1' }}
          persist-credentials: false
      - uses: ./.github/actions/toolchain
        with:
          cache-builds: ${{ startsWith(matrix.job, 'e2e-') }}
      # Patroni runs as the user postgres from a virtual environment in the checkout.
      - if: matrix.job == 'rotation'
        run: chmod o+x "$HOME"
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
        timeout-minutes: 40
        env:
          JOB: ${{ matrix.job }}
        run: sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" .ci/run "$JOB"
      - name: Make root's files readable for the cache and upload steps
        if: ${{ !cancelled() }}
        run: .github/reclaim-files
      - name: Upload test results
        if: failure()
        uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: test-results-${{ matrix.job }}-${{ github.run_attempt }}
          path: |
            .cache/test-results
            .cache/e2e-logs
            .cache/simulation.log
          include-hidden-files: true
          retention-days: 14

  # One status for branch protection. It also runs after a failure, because a skipped job would count as passed.
  test:
    if: always()
    needs: run
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - env:
          RESULT: ${{ needs.run.result }}
        run: test "$RESULT" = success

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
