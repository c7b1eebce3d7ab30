// Checks the example scenarios (saved paths through triad's specs) that `npm run explore` opens.

import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { executablePath, launchChromium, watchProblems } from '../../report/chromium.ts';
import { hasJava } from '../../tlcPresent.ts';
import { startExplorer, type StartedExplorer } from './server.ts';

const cwd = fileURLToPath(new URL('../../../..', import.meta.url));
const { scripts } = JSON.parse(readFileSync(`${cwd}/package.json`, 'utf8')) as {
  scripts: { explore: string };
};
const files = scripts.explore.split(' ').filter((word) => word.endsWith('.json'));

/** For each scenario's title, the TLA+ conditions that must all hold in its last state. */
const goals = Object.entries({
  'Leader failover': [
    '~alive["a"]',
    'Serving("b")',
    'calls["put1"].status = "ok"',
    'calls["read1"].value = "put1"',
  ],
  'Healing by a log replica': [
    '"e" \\notin Storage',
    '{r \\in members["a"] : alive[r]} = {"a", "e"}',
    'lin[Len(lin)] = "put1"',
    'log["e"] = lin',
  ],
  'A burst under global admission control': [
    'spent = BucketCap',
    'spent > Rate',
    'bucket = 0',
    'ENABLED Throttle("r1", 1)',
  ],
});

describe.skipIf(!hasJava)('npm run explore', () => {
  let explorer: StartedExplorer;
  let browser: Browser | undefined;
  beforeAll(async () => {
    if (executablePath !== undefined) browser = await launchChromium();
    explorer = await startExplorer(files, { cwd });
  }, 120_000);
  afterAll(() => Promise.all([browser?.close(), explorer.close()]));

  it.each(goals)(
    '%s reaches its goal in spec and code',
    { tags: 'full', timeout: 120_000 },
    async (title, goal) => {
      const { api } = explorer;
      const index = (await api.overview({})).scenarios.findIndex(
        (scenario) => scenario.title === title,
      );
      const { steps } = await api.scenario({ index });
      const saved = JSON.parse(readFileSync(`${cwd}/${files[index]}`, 'utf8')) as {
        steps: { action?: string }[];
      };
      expect(steps.map(({ action, problem }) => ({ action, problem }))).toEqual(
        saved.steps.map(({ action }) => ({ action })),
      );

      const { node } = steps.at(-1)!;
      const { step, code } = await api.view({ node });
      expect(code).toEqual({ state: expect.any(Object) as unknown });
      // `apart` lists where the states of the code and the model differ.
      expect(step!.apart).toBeUndefined();
      const expression = goal.join(' /\\ ');
      expect(await api.evaluate({ expression, nodes: [steps[0]!.node, node] })).toEqual([
        { value: 'FALSE' },
        { value: 'TRUE' },
      ]);

      if (browser === undefined) return;
      const page = await browser.newPage();
      onTestFinished(() => page.close());
      const pageErrors = watchProblems(page);
      await page.goto(explorer.url);
      await page.getByRole('combobox', { name: 'Scenario' }).selectOption({ label: title });
      await page
        .getByRole('region', { name: 'Trace', exact: true })
        .getByText(steps.at(-1)!.action!)
        .first()
        .waitFor();
      expect(pageErrors).toEqual([]);
    },
  );
});
