name: Set up the toolchain
description: Installs Node and Go, and restores the caches for npm, Go and the etcd binaries.

inputs:
  cache-builds:
    description: >-
      Whether to cache Go builds and etcd binaries. Set it to "false" in a job that builds neither. A cache entry
      cannot be replaced, so that job would save a nearly empty entry for the other jobs.
    default: "true"

runs:
  using: composite
  steps:
    # This Node only has to run `npm ci`, which installs the project's own pinned Node into node_modules/.bin.
    - uses: actions/setup-node@48b55a011bda9f5d6aeb4c2d9c7362e8dae4041e # v6.4.0
      with:
        node-version: 24.24.0
        cache: npm
    - uses: actions/setup-go@4a3601121dd01d1626a1e23e37211e3254c1c06c # v6.4.0
      with:
        go-version: 1.26.12
        cache: ${{ inputs.cache-builds }}
        cache-dependency-path: |
          node-image/etcd-build/*/go.sum
          terraform/go.sum
          test/e2e/clients/*/go.sum
    # The key includes the workflow, because workflows may need different sets of etcd versions.
    - if: inputs.cache-builds == 'true'
      uses: actions/cache@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        path: .cache/etcd
        key: etcd-${{ runner.os }}-${{ runner.arch }}-${{ hashFiles('contracts/etcd/etcd-versions.json', 'node-image/etcd-build/*/go.sum') }}-${{ github.workflow }}
