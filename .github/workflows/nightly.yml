name: Long tier

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  verify:
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4, 5, 6, 7, 8]
    runs-on: ubuntu-latest
    timeout-minutes: 360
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
      - run: npm run long -- --shard ${{ matrix.shard }}/8 --reporter html=reports/long.html
      - if: always()
        uses: actions/upload-artifact@v6
        with:
          name: long-${{ matrix.shard }}
          path: reports/

  tests:
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4, 5, 6, 7, 8]
    runs-on: ubuntu-latest
    timeout-minutes: 360
    env:
      BISIM_LONG: 1
      # At full size, single files take longer than a job may run.
      BISIM_SCALE: 0.05
    steps:
      # The tests of upgrades build earlier versions from the history.
      - uses: actions/checkout@v6
        with:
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
      - run: sudo apt-get update && sudo apt-get install -y --no-install-recommends strace prometheus postgresql podman
      - run: npm ci
      - run: npm run test:all -- --shard ${{ matrix.shard }}/8
      - if: always()
        uses: actions/upload-artifact@v6
        with:
          name: tests-${{ matrix.shard }}
          path: reports/

  case-studies:
    runs-on: ubuntu-latest
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v6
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
      - run: npm ci
      - run: npm run case-studies
