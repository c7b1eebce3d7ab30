import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { afterAll, describe, expect, it } from 'vitest';
import {
  storedFailuresMax,
  storeFailure,
  withExploreCommands,
} from '../../../conformance/explore/results/exploreCommands.ts';
import { openTargets } from '../../../conformance/explore/results/openTargets.ts';
import { packSteps, unpackSteps } from '../../../conformance/explore/results/savedSteps.ts';
import type { FailureOrigin } from '../../../conformance/report/failureOrigin.ts';
import type { Outcome } from '../../../conformance/report/outcome.ts';
import { ToyProject, toyFiles } from '../toyProject.ts';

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
const file = { schema: 'bisim.scenario.1', ...scenario };
const withModel = (overrides: object): object => ({ ...file, model: { ...model, ...overrides } });

function open(content: string | object, ...others: string[]): ReturnType<typeof openTargets> {
  project.write({ 'result.json': content });
  return openTargets([...others, 'result.json'], { cwd });
}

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
  return withExploreCommands(
    { exitCode: 1, report: { schema: 'bisim.check.1', verdict }, text: '', cases: [], page },
    { cwd, environment: { BISIM_CACHE: cache } },
  );
}

describe('saving failures', () => {
  it('quotes the command for a shell, and keeps the adapter out of the file', async () => {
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
    const { scenarios } = await open(report);
    expect(scenarios).toMatchObject([
      { steps: [{ state: { x: '1' }, problem: 'Saved failure: Inv0.' }] },
    ]);
  });

  it('prints ten commands, and reports all failures', async () => {
    const { text, report } = failedOutcome({}, project.cache, 60);
    expect(text.match(/explore: /g)).toHaveLength(10);
    expect(text).toContain('50 more');
    expect((await open(report)).scenarios).toHaveLength(60);
  });

  it('evicts old failures, and no other files', () => {
    project.write({ 'store/notes.json': '' });
    const folder = join(cwd, 'store');
    for (let i = 0; i < storedFailuresMax + 5; i++)
      expect(existsSync(storeFailure(folder, { ...scenario, title: `${i}` }, cwd))).toBe(true);
    expect(readdirSync(folder)).toHaveLength(storedFailuresMax + 1);
    expect(readdirSync(folder)).toContain('notes.json');
  });

  it('restores whole, partial and omitted states', () => {
    const state = fc.dictionary(fc.constantFrom('x', 'y'), fc.constantFrom('1', '2'));
    const property = fc.property(fc.array(fc.option(state, { nil: undefined })), (states) => {
      const steps = states.map((values) => ({ args: [], state: values }));
      expect(unpackSteps(packSteps(steps))).toEqual(steps);
    });
    fc.assert(property, { seed: 1 });
  });
});

describe('opening a result', () => {
  it('uses a binding only if the config or the command line names it', async () => {
    const listed = await open(withModel({ binding: 'test/register.ts' }));
    expect(listed.target.path).toBe(join(cwd, 'test/register.ts'));
    const unlisted = withModel({ binding: 'unlisted.ts', path: 'unlisted.ts', exec: 'true' });
    const { target, scenarios } = await open(unlisted);
    expect(target).toMatchObject({ path: join(cwd, model.spec), exec: undefined });
    expect(scenarios[0]!.description).toContain('add unlisted.ts to the command');
    expect((await open(unlisted, 'unlisted.ts')).target.path).toBe(join(cwd, 'unlisted.ts'));
  });

  it.each<[string, string, string | object]>([
    ['truncated JSON', 'not a JSON object', '{"schema":'],
    ['an object that is not a result', 'not a bisim result', {}],
    [
      'a scenario with an unknown schema version',
      'invalid at "schema"',
      { ...file, schema: 'bisim.scenario.2' },
    ],
    ['a scenario without steps', 'invalid at "steps"', { ...file, steps: [] }],
    [
      'a scenario that loops back to a step that it does not have',
      'loops back to step 2 of 1',
      { ...file, lasso: 2 },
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
      withModel({ spec: 'unlisted.ts' }),
    ],
    [
      'a constant whose value contains cfg keywords',
      'invalid value for N',
      withModel({ constants: { N: '1 INIT Other' } }),
    ],
    [
      'a spec from another project',
      'refers to another project',
      withModel({ spec: 'other/Register.tla' }),
    ],
    [
      'a scenario that would run a binding with the cfg of another project',
      'would run',
      withModel({ binding: 'test/register.ts', cfg: 'other/Register.cfg' }),
    ],
  ])('rejects %s', async (_title, message, content) => {
    await expect(open(content)).rejects.toThrow(message);
  });

  it('reads the model values and the loop of an ITF trace', async () => {
    project.write({ 'specs/Register.cfg': 'SPECIFICATION Spec CONSTANT Clients = {c1}' });
    const trace = { vars: ['value'], states: [{ value: 'none' }, { value: 'c1' }], loop: 0 };
    const { scenarios } = await open(trace, 'specs/Register');
    const steps = [{ state: { value: '"none"' } }, { state: { value: 'c1' } }];
    expect(scenarios).toMatchObject([{ steps, lasso: 1 }]);
  });
});
