/** The GitHub Actions workflow that `bisim init` writes. */
import type { PackageManager } from './packageManager.ts';

export const workflowPath = '.github/workflows/conformance.yml';

export const workflow = (manager: PackageManager): string => `name: conformance
on: [push, pull_request]
jobs:
  verify:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4${manager.setup}
      - uses: actions/setup-node@v4
        with:
          node-version: 22
          cache: ${manager.name}
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: 21
      - uses: actions/cache@v4
        with:
          path: .bisim-cache
          key: bisim-\${{ github.sha }}
          restore-keys: bisim-
      - run: ${manager.cleanInstall}
      - run: ${manager.name} test
        env:
          BISIM_CACHE: .bisim-cache
      # On GitHub Actions, bisim also writes annotations and a job summary.
      - run: ${manager.exec} bisim verify --reporter text --reporter html=reports/bisim.html
        env:
          BISIM_CACHE: .bisim-cache
      - if: always()
        uses: actions/upload-artifact@v4
        with:
          name: conformance
          path: reports/
          if-no-files-found: ignore
`;
