// Tests that a saved trace opens alone, with the steps and the verdict of the path that was saved.

import { existsSync, globSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { ExplorerApi, ExplorerPath } from '../../../../conformance/ui/explore/api.ts';
import type { OpenOptions } from '../../../../conformance/ui/explore/results/openTargets.ts';
import { deferredIf, isLong, seedOfTier } from '../../../tier.ts';
import { hasJava } from '../../tlcPresent.ts';
import type { ToyProject } from '../../toyProject.ts';
import { acceptsOldMessagesBug, mailCode, mailProject } from './mailProject.ts';
import { startExplorer } from './server.ts';

const repository = resolve(import.meta.dirname, '../../../..');

async function open(files: string[], options: OpenOptions): Promise<ExplorerApi> {
  const { api, close } = await startExplorer(files, options);
  onTestFinished(close);
  return api;
}

/** All that the page shows of a path. */
async function shown(api: ExplorerApi, { steps, lasso }: ExplorerPath): Promise<object> {
  const { step: last } = await api.view({ node: steps.at(-1)!.node });
  return { lasso, last, steps: steps.map(({ node: _, ...step }) => step) };
}

/** Follows the scenario for `length` steps, and then takes one enabled step for each choice. */
async function randomPath(
  api: ExplorerApi,
  scenario: ExplorerPath,
  { length, choices }: { length: number; choices: number[] },
): Promise<ExplorerPath> {
  const steps = scenario.steps.slice(0, length);
  for (const choice of choices) {
    const { node: from } = steps.at(-1)!;
    const { actions } = await api.view({ node: from, limit: 5 });
    const options = actions.flatMap(({ firstPage }) => firstPage?.items ?? []);
    const { key } = options[choice % options.length]!;
    steps.push(...(await api.follow({ from, keys: [key] })).steps);
  }
  return { steps };
}

/** Saves each path, and expects the same from the files. `code` is a binding that no config lists. */
async function expectToReopen(
  api: ExplorerApi,
  paths: readonly ExplorerPath[],
  { cwd, folder, code = [] }: { cwd: string; folder: string; code?: string[] },
): Promise<string[]> {
  const files = paths.map((_, index) => join(folder, `${index}.itf.json`));
  for (const [index, { steps }] of paths.entries())
    await api.save({ node: steps.at(-1)!.node, format: 'itf', file: files[index]! });
  const reopened = await open([...code, ...files], { cwd });
  for (const [index, path] of paths.entries())
    expect(await shown(reopened, await reopened.scenario({ index })), files[index]).toEqual(
      await shown(api, path),
    );
  return files;
}

describe('a path of a shipped scenario', { skip: !hasJava, timeout: 300_000 }, () => {
  const scenarios = globSync('specs/*/*.scenario.json', { cwd: repository }).sort();

  it('has scenarios to draw from', () => {
    expect(scenarios).toHaveLength(3);
  });

  for (const [position, file] of scenarios.entries())
    it(`reopens alone from ${file}`, deferredIf(position > 0), async () => {
      mkdirSync(join(repository, 'reports'), { recursive: true });
      const folder = mkdtempSync(join(repository, 'reports/saved-'));
      onTestFinished(() => rmSync(folder, { recursive: true }));
      const api = await open([file], { cwd: repository });
      const scenario = await api.scenario({ index: 0 });
      const plans = fc.record({
        length: fc.integer({ min: 1, max: scenario.steps.length }),
        choices: fc.array(fc.nat(), { maxLength: 5 }),
      });
      const paths = [scenario];
      for (const plan of await fc.sample(plans, { seed: seedOfTier, numRuns: isLong ? 50 : 4 }))
        paths.push(await randomPath(api, scenario, plan));
      const [whole] = await expectToReopen(api, paths, { cwd: repository, folder });
      expect(readFileSync(whole!, 'utf8')).not.toMatch(/bindings|\.ts"/);
    });
});

describe('a failure', { skip: !hasJava, timeout: 180_000 }, () => {
  const send = (n: number): object => ({ action: 'Send', args: { n: String(n) } });
  const receive = (last: number): object => ({
    action: 'Receive',
    changes: { last: String(last) },
  });
  const model = { spec: 'Mail.tla', cfg: 'Mail.cfg' };

  function projectWith(scenario: object): ToyProject {
    const project = mailProject(acceptsOldMessagesBug);
    onTestFinished(() => project.remove());
    const header = { schema: 'bisim.scenario.1', title: 'A failure', description: '', model };
    project.write({ 'failure.json': { ...header, ...scenario } });
    return project;
  }

  it('keeps the steps of the code after a forbidden one, and is replayed only up to that call', async () => {
    const stutter = { action: 'Wait', state: { sent: '{1}', last: '0' } };
    const end = { ...send(3), problem: 'Saved failure: a stale read.' };
    const steps = [{}, send(1), stutter, send(2), receive(2), receive(1), end];
    const project = projectWith({ steps });
    const { root: cwd } = project;
    const api = await open(['pure.mjs', 'failure.json'], { cwd });
    const history = await api.scenario({ index: 0 });
    expect(history.steps.map(({ problem }) => problem !== undefined).indexOf(true)).toBe(5);
    const [file] = await expectToReopen(api, [history], { cwd, folder: '.', code: ['pure.mjs'] });

    const replay = ['replay', 'pure.mjs', '--trace', file!];
    expect((await project.run(replay)).stdout).toMatch(/^forbidden: .*Receive/);
    project.write({ 'mail.mjs': mailCode() });
    expect(await project.run(replay)).toMatchObject({ exitCode: 0 });
  });

  it.each([2, 'stuttering'])('keeps its loop (%s) and the flags of its model', async (lasso) => {
    const flags = { invariants: ['sent # {1, 2}'] };
    const steps = [{}, send(1), { ...send(2), problem: 'Saved failure: Live is violated.' }];
    const { root: cwd } = projectWith({ model: { ...model, flags }, steps, lasso });
    const api = await open(['failure.json'], { cwd });
    const path = await api.scenario({ index: 0 });
    expect(path.lasso).toBe(lasso);
    expect(path.steps.at(-1)!.problem).toMatch(/is violated/);
    await expectToReopen(api, [path], { cwd, folder: '.' });
  });

  it('of a replay shows its forbidden call, and is not saved with less than it has', async () => {
    const project = projectWith({ steps: [{}] });
    const replay = await project.run([
      'replay',
      'pure.mjs',
      '--invariant',
      'last < 9',
      '--save',
      'failures',
    ]);
    expect(replay.stdout + replay.stderr).toContain('saved to');
    const { root: cwd } = project;
    const api = await open(globSync('failures/*.json', { cwd }).slice(0, 1), { cwd });
    const { steps } = await api.scenario({ index: 0 });
    expect(steps.findIndex(({ problem }) => problem !== undefined)).toBe(steps.length - 1);
    expect(steps.at(-1)!.falseGuards).not.toHaveLength(0);
    const saving = api.save({ node: steps.at(-1)!.node, format: 'itf', file: 'again.itf.json' });
    await expect(saving).rejects.toThrow('Copy that file');
  });

  it('is not saved as a trace if only its schedule reproduces it', async () => {
    const schedule = { seed: 1, decisions: [], lanes: [], events: [] };
    const { root: cwd } = projectWith({ steps: [{}, send(1), send(2)], schedule });
    const api = await open(['failure.json'], { cwd });
    const { node } = (await api.scenario({ index: 0 })).steps.at(-1)!;
    await expect(api.save({ node, format: 'itf', file: 'race.itf.json' })).rejects.toThrow(
      'A trace cannot hold the schedule',
    );
    expect(existsSync(join(cwd, 'race.itf.json'))).toBe(false);
  });
});
