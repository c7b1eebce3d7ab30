// A failing bisim command prints a `bisim explore` command. Each case here runs a failing command
// on a water tank project, runs the printed command, and checks the page that it opens in Chromium.

import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { runInProcess } from '../../runInProcess.ts';
import { executablePath, launchChromium, watchProblems } from '../../report/chromium.ts';
import { hasJava, testJar } from '../../tlcPresent.ts';
import { ToyProject } from '../../toyProject.ts';
import { failingFiles } from './failingProject.ts';
import { startExplorer } from './server.ts';

interface FailureCase {
  readonly command: string;
  /** The model's `level` along the path. */
  readonly levels: readonly number[];
  /** The text that each panel shows when the page opens. */
  readonly panelTexts: Readonly<Record<string, string>>;
  /** The code's `level` after the last step, if the page shows one. */
  readonly codeLevel?: string;
  /** What the HTML report of the command contains. */
  readonly report?: RegExp;
}

const lowInvariantViolation = { levels: [0, 1, 2], panelTexts: { Invariants: 'Low is FALSE' } };
const partialDrainFailure = {
  levels: [0, 1, 2, 0],
  codeLevel: '1',
  panelTexts: { State: 'Drain reaches a state' },
  report: /<pre class="cause"[^<]*Tank\.tla:8:[^<]*Drain ==/,
};

const cases: readonly FailureCase[] = [
  { command: 'check specs/Tank.tla --config Alias', ...lowInvariantViolation },
  {
    command: 'check specs/Tank.tla --config Live',
    levels: [0, 1, 0],
    panelTexts: { Trace: 'back to step 2' },
  },
  { command: 'simulate specs/Tank.tla --config Low --depth 3 --num 50', ...lowInvariantViolation },
  { command: 'replay pure.ts', ...partialDrainFailure },
  {
    command: 'replay running.ts',
    levels: [0, 1, 2, 0],
    panelTexts: { State: 'the valve is stuck' },
  },
  {
    command: `replay specs/Tank.tla --exec "node 'the adapter.js'"`,
    levels: [0, 1, 2, 2],
    codeLevel: '3',
    panelTexts: { State: 'the code can do Fill' },
    report: /<pre class="cause"[^<]*Tank\.tla:7:[^<]*level \+ n/,
  },
  {
    command: 'validate recorded.mjs run.ndjson',
    levels: [0, 1, 2, 3, 4],
    panelTexts: { State: 'level + n <= Max' },
    report:
      /<h1>bisim validate tank \(Tank\)<.*class="cause"[^<]*level \+ n.*"number">3<.*"number">4</s,
  },
  {
    command: 'prove specs/Tank.tla --invariant Inv',
    levels: [0, 1, 2, 3, 4, 5],
    panelTexts: { Invariants: 'Small is FALSE' },
  },
  { command: 'verify', ...partialDrainFailure },
];

/** Splits a command line into arguments as a shell does. */
const shellWords = (line: string): string[] =>
  execFileSync('sh', ['-c', `printf '%s\\n' ${line}`], { encoding: 'utf8' })
    .trimEnd()
    .split('\n');

describe.skipIf(!hasJava || executablePath === undefined)(
  'the explore command that a failing command prints opens that failure',
  { timeout: 120_000 },
  () => {
    let project: ToyProject;
    let browser: Browser;
    beforeAll(async () => {
      project = new ToyProject(failingFiles);
      browser = await launchChromium();
    }, 60_000);
    afterAll(async () => {
      await browser.close();
      project.remove();
    });

    /** Runs a failing command, and returns the arguments of the `bisim explore` that it prints. */
    async function printedExploreArgs(command: string): Promise<string[]> {
      const args = shellWords(`${command} --reporter json=out.json --reporter html=out.html`);
      const jar = { TLA2TOOLS_JAR: (await testJar()).path };
      const { exitCode, stdout, stderr } = await runInProcess(project, args, jar);
      expect(exitCode, stdout + stderr).toBe(1);
      expect(stdout).toContain('explore: bisim explore ');
      const printed = /explore: (.*)/.exec(stdout)![1]!;
      const words = shellWords(printed).slice(2);
      const read = (file: string): string => readFileSync(join(project.root, file), 'utf8');
      expect(JSON.parse(read('out.json'))).toMatchObject({ explore: [{ command: printed }] });
      expect(read('out.html')).toContain(words[1]);
      return words;
    }

    it.each(cases)(
      '$command',
      { tags: 'full' },
      async ({ command, levels, panelTexts, codeLevel, report }) => {
        const { positionals, values } = parseArgs({
          args: await printedExploreArgs(command),
          options: { exec: { type: 'string' } },
          allowPositionals: true,
        });
        if (report) expect(readFileSync(join(project.root, 'out.html'), 'utf8')).toMatch(report);
        const { url, api, close } = await startExplorer(positionals, {
          ...values,
          cwd: project.root,
        });
        const page = await browser.newPage();
        onTestFinished(() => page.close().then(close));
        const problems = watchProblems(page);
        await page.goto(url);
        for (const [name, text] of Object.entries(panelTexts))
          expect(await page.getByRole('region', { name, exact: true }).innerText()).toContain(text);
        if (codeLevel !== undefined) {
          const text = await page.locator('body').innerText();
          expect(text.split(panelTexts['State']!).length - 1, text).toBe(1);
        }
        expect(problems).toEqual([]);

        const { steps } = await api.scenario({ index: 0 });
        const views = await Promise.all(steps.map(({ node }) => api.view({ node })));
        expect(views.map(({ step }) => Number(step!.state['level']))).toEqual(levels);
        expect(steps.findIndex(({ problem }) => problem)).toBe(levels.length - 1);
        expect(views.at(-1)!.code?.state?.['level']).toBe(codeLevel);
      },
    );

    it('keeps the end of a long recording, including the silent (unrecorded) steps', async () => {
      const fill = (level: number): string => `{"action":"Fill","changed":{"level":${level}}}\n`;
      const header = '{"bisim":"trace","version":1,"process":"pump"}\n';
      project.write({ 'long.ndjson': header + fill(1).repeat(11_000) + fill(7) });
      await printedExploreArgs('validate specs/Tank.tla long.ndjson --silent Drain');
      const { api, close } = await startExplorer('out.json', { cwd: project.root });
      onTestFinished(close);
      const { steps } = await api.scenario({ index: 0 });
      // The 1,000 steps before the rejected one are kept. Fill and Drain alternate in them.
      expect(steps.findIndex(({ problem }) => problem)).toBe(1_000);
      expect(steps.filter(({ action }) => action === 'Drain').length).toBeGreaterThan(490);
    });
  },
);
