/**
 * Tests loading bisim.config.ts and the manifests (models.json and mutants.json), and that invalid
 * ones are refused with a next step. A binding
 * maps a spec to code, and a mutant is a seeded bug.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { configSchema, findConfig, loadConfig } from '../../../conformance/config.ts';
import { loadProject } from '../../../conformance/project/config/bindModels.ts';
import { plan } from '../../../conformance/suites/verify/plan.ts';

let root = '';
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'bisim-config-'));
});
afterEach(() => rmSync(root, { recursive: true, force: true }));

function write(files: Record<string, unknown>): void {
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    const text = typeof content === 'string' ? content : JSON.stringify(content);
    writeFileSync(join(root, path), text);
  }
}

const configText = (specDirectories: unknown): string =>
  `export default ${JSON.stringify({ specDirectories })};\n`;
const binding = `export const lock = { name: 'lock', spec: 'specs/Lock.tla', init: () => 0, view: () => ({}), actions: {} };\n`;
const model = { model: 'MCLock', cfg: 'MCLock.cfg', mode: 'check', replay: true };

const projectFiles: Record<string, unknown> = {
  'bisim.config.ts': configText([{ specs: 'specs', binding: 'lock.ts' }]),
  'lock.ts': binding,
  'specs/Lock.tla': '---- MODULE Lock ----\n====\n',
  'specs/MCLock.tla': '---- MODULE MCLock ----\nEXTENDS Lock\n====\n',
  'specs/MCLock.cfg': 'SPECIFICATION Spec\n',
  'specs/models.json': { models: [model], mutants: 'mutants.json' },
  'specs/mutants.json': [
    {
      id: 'M1',
      title: 'no guard',
      file: 'lock.ts',
      find: '=> 0',
      replace: '=> 1',
      killedBy: 'MCLock',
      property: 'replay',
      control: 'MCLock',
    },
  ],
};

const load = async (overrides: Record<string, unknown> = {}) => {
  write({ ...projectFiles, ...overrides });
  return loadProject(await loadConfig(findConfig(root)));
};

describe('a project', () => {
  it(
    'does not treat a spec as part of a model just because a comment mentions it',
    { tags: 'slow' },
    async () => {
      const { models } = await load({
        'bisim.config.ts': configText([{ specs: 'specs', binding: ['lock.ts', 'queue.ts'] }]),
        'queue.ts': binding.replaceAll('lock', 'queue').replace('Lock', 'Queue'),
        'specs/Queue.tla': '---- MODULE Queue ----\n====\n',
        'specs/Lock.tla': '---- MODULE Lock ----\n(* Unlike Queue it is not fair. *)\n====\n',
      });
      expect(models[0]?.binding?.path).toBe(join(root, 'lock.ts'));
    },
  );

  it('links models to their bindings and mutants to their models', async () => {
    const { models, mutants } = await load();
    expect(models.map(({ name, binding: modelBinding }) => [name, modelBinding?.path])).toEqual([
      ['MCLock', join(root, 'lock.ts')],
    ]);
    expect(
      mutants.map(({ row, kind, model: killingModel }) => [row.id, kind, killingModel.name]),
    ).toEqual([['M1', 'code', 'MCLock']]);
  });

  it('is found from a subfolder', async () => {
    await load();
    expect(findConfig(join(root, 'specs'))).toBe(join(root, 'bisim.config.ts'));
  });

  it('changes the hash of a model when its cfg or a module that it extends changes', async () => {
    const hashOf = async (overrides: Record<string, unknown>): Promise<string | undefined> =>
      (await load(overrides)).models[0]?.hash;
    const before = await hashOf({});
    const spec = { 'specs/Lock.tla': '---- MODULE Lock ----\nVARIABLE x\n====\n' };
    const unrelated = { 'specs/Unrelated.tla': '---- MODULE Unrelated ----\n====\n' };
    expect(await hashOf(unrelated)).toBe(before);
    expect(await hashOf(spec)).not.toBe(before);
    expect(await hashOf({ 'specs/MCLock.cfg': 'SPECIFICATION Other\n' })).not.toBe(before);
  });

  it('changes the hash of a binding when a file that it imports changes', async () => {
    const importing = { 'lock.ts': `import './code.ts';\n${binding}` };
    const hashOf = async (code: string): Promise<string | undefined> =>
      (await load({ ...importing, 'code.ts': code })).models[0]?.binding?.version.hash;
    expect(await hashOf('export const a = 1;')).not.toBe(await hashOf('export const a = 2;'));
  });
});

const invalidProjects: [string, Record<string, unknown>, string][] = [
  ['the config is empty', { 'bisim.config.ts': 'export default {};\n' }, 'specDirectories'],
  [
    'spec directories are listed under `rooms`',
    { 'bisim.config.ts': `export default { gaps: {}, rooms: [{ specs: 'specs' }] };\n` },
    'Unrecognized key: "rooms"',
  ],
  ['a key is misspelt', { 'bisim.config.ts': configText([{ spec: 'specs' }]) }, 'spec'],
  ['the config does not parse', { 'bisim.config.ts': 'export default {{;\n' }, 'cannot be loaded'],
  ['a manifest is not valid JSON', { 'specs/models.json': '{' }, 'models.json'],
  ['a manifest has no models', { 'specs/models.json': { models: [] } }, 'models'],
  [
    'a cfg is missing',
    { 'specs/models.json': { models: [{ ...model, cfg: 'No.cfg' }] } },
    'No.cfg',
  ],
  [
    'a module is missing',
    { 'specs/models.json': { models: [{ ...model, model: 'No' }] } },
    'No.tla',
  ],
  ['two models have the same name', { 'specs/models.json': { models: [model, model] } }, 'MCLock'],
  [
    'a binding names a missing spec',
    { 'lock.ts': binding.replace('Lock.tla', 'Gone.tla') },
    'Gone.tla',
  ],
  ['a module exports no binding', { 'lock.ts': 'export const a = 1;\n' }, '0 bindings'],
  [
    'a replayed model has no binding',
    { 'bisim.config.ts': configText([{ specs: 'specs' }]) },
    'MCLock',
  ],
  [
    'a mutant names an unknown model',
    {
      'specs/mutants.json': [
        { ...(projectFiles['specs/mutants.json'] as object[])[0], killedBy: 'No' },
      ],
    },
    'M1 names No',
  ],
];

const unkillableMutants: typeof invalidProjects = [
  [
    'a mutant of code names a model that is only simulated',
    { 'specs/models.json': { models: [{ ...model, mode: 'simulate' }], mutants: 'mutants.json' } },
    'M1 cannot be killed by MCLock',
  ],
  [
    'a mutant of code names a model that runs through an adapter',
    { 'bisim.config.ts': configText([{ specs: 'specs', exec: 'python3 adapter.py' }]) },
    'M1 cannot be killed by MCLock, which runs its code through an adapter',
  ],
  [
    'a mutant of code names a model that is not replayed',
    { 'specs/models.json': { models: [{ ...model, replay: false }], mutants: 'mutants.json' } },
    'M1 cannot be killed by MCLock, which runs no code',
  ],
  [
    'a mutant of code names a model that must fail',
    {
      'specs/models.json': {
        models: [{ ...model, expect: { verdict: 'violation' } }],
        mutants: 'mutants.json',
      },
    },
    'M1 cannot be killed by MCLock, which is expected to fail',
  ],
];

it.each(unkillableMutants)(
  'only a run that selects it is refused if %s',
  async (_, overrides, message) => {
    const project = await load(overrides);
    expect(() => plan(project, { tier: 'fast', java: true })).toThrow(message);
  },
);

describe('a project is refused, with a next step, if', () => {
  for (const [title, overrides, message] of invalidProjects) {
    it(title, async () => {
      const error: unknown = await load(overrides).then(
        () => undefined,
        (thrown: unknown) => thrown,
      );
      expect(error).toMatchObject({ name: 'UsageError', next: expect.any(String) as string });
      expect((error as Error).message).toContain(message);
    });
  }

  it('there is no config', () => {
    expect(() => findConfig(root)).toThrow(/there is no bisim.config.ts/);
  });
});

it.each(['reference/config.md', 'gaps.md'])('has only valid configs in %s', (name) => {
  const page = readFileSync(new URL(`../../../docs/bisim/${name}`, import.meta.url), 'utf8');
  const examples = [...page.matchAll(/^export default (?:defineConfig)?([^]*?);\n```/gm)];
  expect(examples).toHaveLength(page.split('test=test/toolkit/project/config.test.ts').length - 1);
  expect(examples).not.toHaveLength(0);
  for (const [, text] of examples) {
    // oxlint-disable-next-line typescript/no-implied-eval -- the text is an example of our manual
    const example: unknown = new Function(`return ${text}`)();
    expect(configSchema.safeParse(example).error).toBeUndefined();
  }
});
