// Tests how failing commands save their failures, and how `bisim explore` opens saved results. A
// scenario is a saved path through a model. Result files are untrusted, so opening one must not run
// code that the user has not named.

import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, describe, expect, it } from 'vitest';
import {
  storedFailuresMax,
  storeFailure,
  withExploreCommands,
} from '../../../../conformance/ui/explore/results/exploreCommands.ts';
import { outcomeText } from '../../../../conformance/report/text/outcomeText.ts';
import { openTargets } from '../../../../conformance/ui/explore/results/openTargets.ts';
import { packSteps, unpackSteps } from '../../../../conformance/ui/explore/results/savedSteps.ts';
import type { FailureOrigin } from '../../../../conformance/results/failureOrigin.ts';
import type { Outcome } from '../../../../conformance/report/outcomes/outcome.ts';
import { ToyProject, toyFiles } from '../../toyProject.ts';

const throwsOnLoad = "throw new Error('this file was loaded');";
const project = new ToyProject({
  'unlisted.ts': throwsOnLoad,
  'other/bisim.config.ts': throwsOnLoad,
  'other/Register.tla': toyFiles['specs/Register.tla'],
});
afterAll(() => project.remove());

const cwd = project.root;
const model = { spec: 'specs/MCRegister.tla', cfg: 'specs/MCRegister.cfg' };
const scenario = { title: 'A title', description: '', model, steps: [{}] };
const scenarioFile = { schema: 'bisim.scenario.1', ...scenario };
const scenarioFileWithModel = (overrides: object): object => ({
  ...scenarioFile,
  model: { ...model, ...overrides },
});

/** Writes `content` to a result file, and opens it as `bisim explore` does. */
function openResult(
  content: string | object,
  ...otherPaths: string[]
): ReturnType<typeof openTargets> {
  project.write({ 'result.json': content });
  return openTargets([...otherPaths, 'result.json'], { cwd });
}

/** The outcome of a check that found `count` counterexamples, with their explore commands added. */
function failedOutcome(
  overrides: Partial<FailureOrigin>,
  cache = project.cache,
  count = 1,
): Outcome {
  const origin = { spec: join(cwd, model.spec), cfg: join(cwd, model.cfg), ...overrides };
  const steps = [{ args: [], state: { x: '1' }, changed: [] }];
  const counterexamples = Array.from({ length: count }, (_, i) => ({
    title: `Inv${i}`,
    reason: '',
    steps,
    origin,
  }));
  const verdict = 'violation';
  const page = { title: '', verdict, facts: [], counterexamples } as const;
  const report = { schema: 'bisim.check.1', verdict } as const;
  const outcome = withExploreCommands(
    { exitCode: 1, report, text: '', ending: { summary: '' }, cases: [], page },
    { cwd, environment: { BISIM_CACHE: cache } },
  );
  return { ...outcome, text: outcomeText(outcome) };
}

describe('saving failures', () => {
  it('quotes the command for a shell, and does not save the --exec command in the file', async () => {
    const exec = `node "it's here.js" $HOME`;
    const { text } = failedOutcome({ spec: join(cwd, '-a b/M.tla'), exec });
    const script = `printf '%s\\n' ${/^explore: (.*)/m.exec(text)![1]}`;
    const words = execFileSync('sh', ['-c', script], { encoding: 'utf8' }).trimEnd().split('\n');
    expect(words).toEqual(['bisim', 'explore', './-a b/M.tla', expect.any(String), '--exec', exec]);
    expect((await openTargets([words[3]!], { cwd })).target.exec).toBeUndefined();
  });

  it('keeps the verdict and a usable report if the cache is unwritable', async () => {
    const { exitCode, text, report } = failedOutcome({}, join(cwd, 'package.json'));
    expect(exitCode).toBe(1);
    expect(text).toContain('without a writable cache');
    const { scenarios } = await openResult(report);
    expect(scenarios).toMatchObject([
      { steps: [{ state: { x: '1' }, problem: 'Saved failure: Inv0.' }] },
    ]);
  });

  it('prints at most ten explore commands, but lists all failures in the report', async () => {
    const { text, report } = failedOutcome({}, project.cache, 60);
    expect(text.match(/explore: /g)).toHaveLength(10);
    expect(text).toContain('50 more');
    expect((await openResult(report)).scenarios).toHaveLength(60);
  });

  it('evicts old failures, and no other files', () => {
    project.write({ 'store/notes.json': '' });
    const folder = join(cwd, 'store');
    for (let i = 0; i < storedFailuresMax + 5; i++)
      expect(existsSync(storeFailure(folder, { ...scenario, title: `${i}` }, cwd))).toBe(true);
    expect(readdirSync(folder)).toHaveLength(storedFailuresMax + 1);
    expect(readdirSync(folder)).toContain('notes.json');
  });

  it('restores whole, partial and omitted states', async () => {
    const state = fc.dictionary(fc.constantFrom('x', 'y'), fc.constantFrom('1', '2'));
    const property = fc.property(fc.array(fc.option(state, { nil: undefined })), (states) => {
      const steps = states.map((values) => ({ args: [], state: values }));
      expect(unpackSteps(packSteps(steps))).toEqual(steps);
    });
    await fc.assert(property, { seed: 1 });
  });
});

describe('opening a result', () => {
  it('uses a binding only if the config or the command line names it', async () => {
    const configured = await openResult(scenarioFileWithModel({ binding: 'test/register.ts' }));
    expect(configured.target.path).toBe(join(cwd, 'test/register.ts'));
    const unlisted = scenarioFileWithModel({
      binding: 'unlisted.ts',
      path: 'unlisted.ts',
      exec: 'true',
    });
    const { target, scenarios } = await openResult(unlisted);
    expect(target).toMatchObject({ path: join(cwd, model.spec), exec: undefined });
    expect(scenarios[0]!.description).toContain('add unlisted.ts to the command');
    expect((await openResult(unlisted, 'unlisted.ts')).target.path).toBe(join(cwd, 'unlisted.ts'));
  });

  it.each<[string, string, string | object]>([
    ['truncated JSON', 'not a JSON object', '{"schema":'],
    ['an object that is not a result', 'not a bisim result', {}],
    [
      'a scenario with an unknown schema version',
      'invalid at "schema"',
      { ...scenarioFile, schema: 'bisim.scenario.2' },
    ],
    ['a scenario without steps', 'invalid at "steps"', { ...scenarioFile, steps: [] }],
    [
      'a scenario that loops back to a step that it does not have',
      'loops back to step 2 of 1',
      { ...scenarioFile, lasso: 2 },
    ],
    [
      'a result without a failure',
      'contains no failure',
      { schema: 'bisim.check.1', verdict: 'ok' },
    ],
    ['a trace without a spec or binding', 'needs a spec or binding', { vars: [], states: [] }],
    [
      'a scenario whose spec is not a .tla file',
      'not a .tla file',
      scenarioFileWithModel({ spec: 'unlisted.ts' }),
    ],
    [
      'a constant whose value contains cfg keywords',
      'invalid value for N',
      scenarioFileWithModel({ constants: { N: '1 INIT Other' } }),
    ],
    [
      'a spec from another project',
      'refers to another project',
      scenarioFileWithModel({ spec: 'other/Register.tla' }),
    ],
    [
      'a scenario that would run a binding with the cfg of another project',
      'would run',
      scenarioFileWithModel({ binding: 'test/register.ts', cfg: 'other/Register.cfg' }),
    ],
  ])('rejects %s', async (_title, message, content) => {
    await expect(openResult(content)).rejects.toThrow(message);
  });

  it('reads the model values and the loop of an ITF trace', async () => {
    project.write({ 'specs/Register.cfg': 'SPECIFICATION Spec CONSTANT Clients = {c1}' });
    const trace = { vars: ['value'], states: [{ value: 'none' }, { value: 'c1' }], loop: 0 };
    const { scenarios } = await openResult(trace, 'specs/Register');
    const steps = [{ state: { value: '"none"' } }, { state: { value: 'c1' } }];
    expect(scenarios).toMatchObject([{ steps, lasso: 1 }]);
  });
});
