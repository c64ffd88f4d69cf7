# Lint and the everyday tests, for each change. .ci/run does more, and decides whether a change can land.
name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  make:
    name: make ${{ matrix.target }}
    strategy:
      fail-fast: false
      matrix:
        target: [lint, test]
    runs-on: ubuntu-latest
    timeout-minutes: 60

    # The tests run Debian's servers, make network namespaces and load BPF programs.
    # --init reaps the daemons that they leave to process 1.
    container:
      image: debian:12
      options: --privileged --init

    steps:
      - name: Install git and make
        run: |
          apt-get update -qq
          apt-get install -y -qq --no-install-recommends ca-certificates git make zstd
          git config --global --add safe.directory "$GITHUB_WORKSPACE"

      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # tests build the earlier releases
          persist-credentials: false

      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
          check-latest: true

      - run: make ${{ matrix.target }}

      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: results-${{ matrix.target }}
          path: bin/results
          if-no-files-found: ignore
