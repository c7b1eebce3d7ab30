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
  stage:
    strategy:
      fail-fast: false
      matrix:
        # `code` reads the reports of `verify` and `models`, so they share a job.
        stage: [lint, test, package, toolkit, store, verify models code]
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
        with:
          # The mixed-version test builds the last release from the history.
          fetch-depth: 0
      # The oldest supported version. `.ci/run` installs Node 24 itself.
      - uses: actions/setup-node@v6
        with:
          node-version: 20
          cache: npm
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 21
      # `.ci/run` can install these only as root, and would otherwise skip the tests that need them.
      - run: sudo apt-get update && sudo apt-get install -y --no-install-recommends strace prometheus postgresql
      - run: .ci/run ${{ matrix.stage }}
      - if: always()
        uses: actions/upload-artifact@v6
        with:
          name: reports-${{ matrix.stage }}
          path: reports/
          if-no-files-found: ignore

  first-tiers:
    strategy:
      fail-fast: false
      matrix:
        include:
          - { os: ubuntu-latest, node: 22 }
          - { os: ubuntu-latest, node: 24 }
          - { os: macos-latest, node: 24 }
          - { os: windows-latest, node: 24 }
    runs-on: ${{ matrix.os }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: ${{ matrix.node }}
          cache: npm
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 21
      - run: npm ci
      - run: npm run verify
      - if: ${{ !cancelled() }}
        run: npm test
