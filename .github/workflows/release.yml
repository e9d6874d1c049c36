# Publishes the files of ./dev release when a tag such as v0.1.0 is pushed (docs/releases.md).
name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    container: debian:12
    timeout-minutes: 180
    steps:
      - name: Install git
        run: |
          apt-get update && apt-get install --yes --no-install-recommends bzip2 ca-certificates git
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # The packages' version contains the number of commits.
          persist-credentials: false
      - name: Compare the tag with the version in CMakeLists.txt
        run: grep -F "project(warren VERSION ${GITHUB_REF_NAME#v} " CMakeLists.txt
      - uses: mamba-org/setup-micromamba@v2
        with: { init-shell: none }
      - run: ./dev setup toolchain
      - run: ./dev release
      - uses: actions/upload-artifact@v4
        with: { name: release, path: build/download, if-no-files-found: error }

  # A job of its own, so that the packages which the build runs cannot write to the repository.
  publish:
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with: { name: release }
      - run: gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --notes "See CHANGELOG.md." ./*
        env:
          GH_TOKEN: ${{ github.token }}
