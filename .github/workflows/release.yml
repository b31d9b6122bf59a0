# A tag builds the package and the provider, attests them, and attaches them to a draft release. A manual run only builds them.
# The procedure: docs/development/release.md
name: Release

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: release-${{ github.ref }}
  cancel-in-progress: false

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    outputs:
      archives: ${{ steps.list.outputs.archives }}
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          persist-credentials: false
      - uses: ./.github/actions/toolchain
        with:
          cache-builds: "false"
      - name: Check that the tag is the version in package.json
        if: github.ref_type == 'tag'
        run: |
          version=$(node -p 'require("./package.json").version')
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "The tag is $GITHUB_REF_NAME, but package.json has the version $version." >&2
            exit 1
          fi
      - run: npm ci
      - name: Check that the release has the newest etcd patches
        # A new minor version also gives exit code 1, but does not hold up a release.
        run: |
          report=$(npm run -s etcd -- --outdated --json) || [ $? = 1 ]
          echo "$report"
          [ "$(jq '.patches == []' <<<"$report")" = true ]
      - run: .ci/release
      - id: list
        working-directory: dist/release
        run: |
          archives=$(node -p 'JSON.stringify(process.argv.slice(1))' -- *.tgz *.tar.gz)
          echo "archives=$archives" >>"$GITHUB_OUTPUT"
      - uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: release
          path: dist/release
          if-no-files-found: error
          overwrite: true
          retention-days: 14

  # Jobs of their own, so that no dependency's code runs with permission to sign or to write to the repository.
  attest-sbom:
    if: github.event_name == 'push'
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    strategy:
      matrix:
        archive: ${{ fromJSON(needs.build.outputs.archives) }}
    permissions:
      actions: read
      attestations: write
      contents: read
      id-token: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
    steps:
      - run: gh run download "$GITHUB_RUN_ID" --name release
      - run: sha256sum --check SHA256SUMS
      - uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        with:
          subject-path: ${{ matrix.archive }}
          sbom-path: ${{ matrix.archive }}.cdx.json

  draft:
    if: github.event_name == 'push'
    needs: attest-sbom
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      actions: read
      attestations: write
      contents: write
      id-token: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
    steps:
      - run: gh run download "$GITHUB_RUN_ID" --name release
      - run: sha256sum --check SHA256SUMS
      - uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        with:
          subject-path: "*"
      - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --title "etcd-nanny ${GITHUB_REF_NAME#v}" --generate-notes ./*
