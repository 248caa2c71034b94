name: Release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]

permissions:
  contents: read

jobs:
  build:
    uses: ./.github/workflows/run.yml
    with:
      command: .ci/run release "${GITHUB_REF_NAME#v}"
      keep: target/release

  upload:
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          name: result
          path: release
      - run: sha256sum --check SHA256SUMS
        working-directory: release
      - name: Upload, with the changelog's first section as notes
        run: |
          awk '/^## /{section++} section == 1' CHANGELOG.md >notes.md
          gh release create "$GITHUB_REF_NAME" --verify-tag --notes-file notes.md release/*
        env:
          GH_TOKEN: ${{ github.token }}
