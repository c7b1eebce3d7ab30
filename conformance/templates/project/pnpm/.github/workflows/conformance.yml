name: conformance
on: [push, pull_request]
jobs:
  verify:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v6
      - run: npm install --global pnpm@latest
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          cache: pnpm
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - uses: actions/cache@v5
        with:
          path: .bisim-cache
          key: bisim-${{ github.sha }}
          restore-keys: bisim-
      - run: pnpm install --frozen-lockfile
      - run: pnpm test
        env:
          BISIM_CACHE: .bisim-cache
      # On GitHub Actions, bisim also writes annotations and a job summary.
      - run: pnpm exec bisim verify --reporter text --reporter html=reports/bisim.html
        env:
          BISIM_CACHE: .bisim-cache
      - if: always()
        uses: actions/upload-artifact@v6
        with:
          name: conformance
          path: reports/
          if-no-files-found: ignore
