/** Tests the sample of mutants in `verify`, and the parts of `mutate` that it shares. */
import { mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeEach, describe, expect, it } from 'vitest';
import { mutateReportSchema } from '../../../../conformance/results/schemas/mutateReport.ts';
import { runInProcess, verifyInProcess } from '../../runInProcess.ts';
import { hasJava, testJar } from '../../tlcPresent.ts';
import { ToyProject } from '../../toyProject.ts';

const spec = `---- MODULE Jar ----
EXTENDS Naturals
CONSTANTS Sizes, Max
VARIABLE n
Init == n = 0
Add(k) == /\\ n + k <= Max
          /\\ k # 2
          /\\ n' = n + k
Empty == n' = 0
Next == Empty \\/ \\E k \\in Sizes : Add(k)
Gapless == n \\in Nat
====`;
const code = (comment = ''): string => `export function add(n: number, k: number) {
  ${comment}
  if (n + k > 3 || k === 2) return undefined;
  return n + k;
}
export function unused(n: number) {
  if (n > 0) return 1;
}`;
const binding = (call: string): string => `import { defineBinding } from 'bisim';
import { add } from '../src/jar.ts';
export const jar = defineBinding({
  name: 'jar', spec: 'jar/Jar.tla', model: 'jar/Small.cfg', init: () => 0, view: (n) => ({ n }),
  actions: { Add: (n, { k }) => ${call}, Empty: () => 0 },
});`;
const repeatedGuard = binding('(k === 2 ? undefined : add(n, k))');
const cfg = (sizes: string): string =>
  `INIT Init NEXT Next INVARIANT Gapless CONSTANTS Max = 3 Sizes = {${sizes}}`;
const row = { model: 'Jar', mode: 'check', replay: true, expect: { verdict: 'ok' } };
const models = (large = {}): object => ({
  models: [
    { ...row, cfg: 'Small.cfg' },
    { ...row, cfg: 'Large.cfg', ...large },
  ],
});

const project = new ToyProject({
  'bisim.config.ts': `export default { specDirectories: [{ specs: 'jar', binding: 'test/jar.ts' }],
    parallel: 1, sampleMutants: 4, gaps: { strict: true } };`,
  'package-lock.json': {},
  'jar/Jar.tla': spec,
  'jar/Small.cfg': cfg('1'),
});
mkdirSync(join(project.root, 'node_modules'), { recursive: true });
symlinkSync(
  fileURLToPath(new URL('../../../..', import.meta.url)),
  join(project.root, 'node_modules/bisim'),
);
afterAll(() => project.remove());
beforeEach(() =>
  project.write({
    'src/jar.ts': code(),
    'test/jar.ts': binding('add(n, k)'),
    'jar/Large.cfg': cfg('1, 2'),
    'jar/models.json': models(),
  }),
);

async function verify(...flags: string[]) {
  const { report } = await verifyInProcess(project, [
    '--checker',
    'engine',
    '--jar',
    (await testJar()).path,
    ...flags,
  ]);
  expect(report.problems).toEqual([]);
  expect(report.sampledMutants, JSON.stringify(report.gaps)).toHaveLength(4);
  return { ...report, survivors: report.gaps!.filter(({ id }) => id === 'surviving-mutant') };
}

async function mutate(...flags: string[]) {
  const args = ['mutate', 'test/jar.ts', '--json', '--jar', (await testJar()).path, ...flags];
  return mutateReportSchema.parse(JSON.parse((await runInProcess(project, args)).stdout));
}

describe.skipIf(!hasJava)('generated mutants', { timeout: 240_000 }, () => {
  const name = 'drop-clause@src/jar.ts:3#2';

  it(
    'are killed by any model of the binding, and cached until a model changes',
    { tags: 'full' },
    async () => {
      expect(await verify()).toMatchObject({ exitCode: 0, gaps: [] });
      expect((await verify()).sampledMutants).toContainEqual(
        expect.objectContaining({ cached: true }),
      );
      project.write({ 'jar/Large.cfg': cfg('1') });
      expect(await verify()).toMatchObject({ exitCode: 4, survivors: [{ name }] });
    },
  );

  it(
    'are killed by guided walks, or left to a model that the run omits',
    { tags: 'full' },
    async () => {
      project.write({
        'jar/models.json': models({ mode: 'guided', replay: false, guided: { steps: 100 } }),
      });
      expect((await verify()).survivors).toEqual([]);
      expect((await verify('--only', 'Small')).survivors).toMatchObject([
        { name, accepted: expect.stringContaining('Large') },
      ]);
    },
  );

  it(
    'expose a guard that the binding repeats, until a comment accepts the survivor',
    { tags: 'full' },
    async () => {
      project.write({ 'test/jar.ts': repeatedGuard });
      const text = expect.stringContaining('\n+ if (n + k > 3 || false)');
      expect(await verify('--reporter', 'html=report.html')).toMatchObject({
        exitCode: 4,
        gaps: [{ name, text }],
      });
      expect(readFileSync(join(project.root, 'report.html'), 'utf8')).toContain('3 || false)');
      project.write({ 'src/jar.ts': code('// bisim-accept-mutant: callers check it') });
      expect(await verify()).toMatchObject({
        exitCode: 0,
        survivors: [{ name, accepted: 'callers check it' }],
      });
    },
  );

  it('of a workspace package fail a strict project too', { tags: 'full' }, async () => {
    project.write({
      'notes/package.json': { exports: './index.ts' },
      'notes/index.ts':
        'export function add(n: number) { String(n); Number(n); Boolean(n); Object(n); }',
      'src/jar.ts': `export * from 'notes';`,
      'test/jar.ts': binding('add(n) ?? (n + k > 3 || k === 2 ? undefined : n + k)'),
    });
    symlinkSync(join(project.root, 'notes'), join(project.root, 'node_modules/notes'));
    expect(await verify()).toMatchObject({
      exitCode: 4,
      survivors: Array(4).fill({ id: 'surviving-mutant' }),
    });
  });

  it('leave an open gap if there are none', { tags: 'full' }, async () => {
    project.write({
      'src/jar.ts': 'export function add() {}',
      'test/jar.ts': binding('add() ?? (n + k > 3 || k === 2 ? undefined : n + k)'),
    });
    const flags = ['--checker', 'engine', '--jar', (await testJar()).path];
    const { report } = await verifyInProcess(project, flags);
    expect(report.gaps).toContainEqual(expect.objectContaining({ id: 'unsampled-code' }));
  });

  it(
    'are holes in mutate if the binding swallows exceptions, and can be accepted there',
    { tags: 'full' },
    async () => {
      project.write({
        'src/jar.ts': `export const add = (n) => n - 1; // bisim-accept-mutant: only logged`,
        'test/jar.ts': binding('{ try { add(n); } catch {} return n < 3 ? n + k : undefined; }'),
      });
      const report = await mutate('--code', '--only', 'arithmetic');
      expect(report).toMatchObject({
        holes: 0,
        claims: [],
        mutants: [{ verdict: 'hole', accepted: 'only logged' }],
      });
    },
  );

  it('of a spec end at a bound on their states', async () => {
    const { mutants, gaps } = await mutate(
      '--spec',
      '--only',
      'drop-conjunct@jar/Jar.tla:6',
      '--timeout',
      '3600',
    );
    expect(mutants).toMatchObject([{ verdict: 'killed', by: 'limit' }]);
    expect(gaps!.find(({ id }) => id === 'mutant-reached-limit')?.accepted).toContain(
      'more than 5400',
    );
  });
});
