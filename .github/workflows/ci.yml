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

# A job should end within ten minutes. If one takes longer, refresh .ci/costs.json or add a shard.
jobs:
  tests:
    strategy:
      fail-fast: false
      matrix:
        stage:
          - lint
          - test
          - package
          - walks
          - toolkit:1/8
          - toolkit:2/8
          - toolkit:3/8
          - toolkit:4/8
          - toolkit:5/8
          - toolkit:6/8
          - toolkit:7/8
          - toolkit:8/8
          - store:1/7
          - store:2/7
          - store:3/7
          - store:4/7
          - store:5/7
          - store:6/7
          - store:7/7
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v6
        with:
          # The mixed-version test builds the last release from the history.
          fetch-depth: 0
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          cache: npm
          cache-dependency-path: |
            package-lock.json
            test/tools/package-lock.json
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      # `.ci/run` can install these only as root, and would otherwise skip the tests that need them.
      - run: sudo apt-get update && sudo apt-get install -y --no-install-recommends strace prometheus postgresql
      - run: .ci/run ${{ matrix.stage }}
      - if: always()
        uses: actions/upload-artifact@v6
        with:
          # The name of an artifact cannot contain a colon or a slash.
          name: tests-${{ strategy.job-index }}
          path: reports/
          if-no-files-found: ignore
          overwrite: true

  models:
    strategy:
      fail-fast: false
      matrix:
        stage:
          - verify
          - models:1/6
          - models:2/6
          - models:3/6
          - models:4/6
          - models:5/6
          - models:6/6
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          cache: npm
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - run: .ci/run ${{ matrix.stage }}
      - if: always()
        uses: actions/upload-artifact@v6
        with:
          name: models-${{ strategy.job-index }}
          path: reports/
          # A job that is run again replaces the report of its failure.
          overwrite: true

  code:
    needs: models
    # GitHub counts a skipped job as passed, so this one runs, and fails, if a shard has failed.
    if: ${{ !cancelled() }}
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          cache: npm
      - uses: actions/download-artifact@v6
        with:
          pattern: models-*
          merge-multiple: true
          path: reports/
      - run: .ci/run code

  first-tiers:
    strategy:
      fail-fast: false
      matrix:
        script: [verify, test]
        os: [macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    # Some tests use POSIX signals, file modes and symbolic links. `verify` must pass on Windows too.
    continue-on-error: ${{ matrix.os == 'windows-latest' && matrix.script == 'test' }}
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          cache: npm
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - run: npm ci
      - run: npm run ${{ matrix.script }}
