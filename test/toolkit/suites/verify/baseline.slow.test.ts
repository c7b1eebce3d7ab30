/** Follows one project's baseline through edits. Each test starts from the same files and baseline. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { cacheFolder } from '../../../../conformance/base/cache/cache.ts';
import { isOpen } from '../../../../conformance/base/verdict/conclude.ts';
import { verifyReportSchema } from '../../../../conformance/results/schemas/verifyReport.ts';
import { runInProcess } from '../../runInProcess.ts';
import { hasJava } from '../../tlcPresent.ts';

const root = mkdtempSync(join(tmpdir(), 'bisim-baseline-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

const baselineFile = 'bisim.baseline.json';
const unrunBranch = '  if (inside === 7) return 0;\n';
const files: Record<string, string> = {
  'package-lock.json': '{}',
  'bisim.config.ts': `export default {
    specDirectories: [{ specs: 'specs', binding: 'binding.ts', code: ['src'] }],
    sampleMutants: 6,
    gaps: { strict: true },
  };`,
  'specs/Gate.tla': String.raw`---- MODULE Gate ----
EXTENDS Naturals
VARIABLE inside
Init == inside = 0
Enter == inside < 2 /\ inside' = inside + 1
Leave == inside > 0 /\ inside' = inside - 1
Next == Enter \/ Leave
TypeOK == inside \in 0..2
====`,
  'specs/Gate.cfg': 'INIT Init NEXT Next INVARIANT TypeOK',
  'specs/models.json':
    '{"models":[{"model":"Gate","cfg":"Gate.cfg","mode":"check","replay":true}]}',
  'binding.ts': `import { enter, leave } from './src/gate.ts';
export default {
  name: 'gate',
  spec: 'specs/Gate.tla',
  model: 'specs/Gate.cfg',
  init: () => 0,
  view: (inside) => ({ inside }),
  actions: { Enter: enter, Leave: leave },
};`,
  'src/gate.ts': `function load(inside: number) {
  return [inside + 1, inside + 2, inside + 3, inside < 4, inside < 5, inside < 6];
}
export function enter(inside: number) {
${unrunBranch}  if (inside >= 2) return undefined;
  load(inside);
  return inside + 1;
}
export function leave(inside: number) {
  if (inside <= 0) return undefined;
  return inside - 1;
}
`,
};

const read = (path: string): string => readFileSync(join(root, path), 'utf8');
const edit = (path: string, from: string | RegExp, to: string): void =>
  writeFileSync(join(root, path), read(path).replace(from, to));

function restore(): void {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  }
}

const bisim = (...args: string[]) =>
  runInProcess({ root, temporary: tmpdir(), cache: cacheFolder(process.env) }, [
    ...args,
    '--checker=engine',
  ]);

async function verify(...flags: string[]) {
  const { stdout } = await bisim('verify', '--json', '--workers=1', ...flags);
  const report = verifyReportSchema.parse(JSON.parse(stdout));
  const isUnchanged = (): boolean => read(baselineFile) === files[baselineFile];
  return { ...report, open: report.gaps?.filter(isOpen) ?? [], isUnchanged };
}

describe.skipIf(!hasJava)('a baseline', { timeout: 180_000 }, () => {
  let first: Awaited<ReturnType<typeof verify>>;

  beforeAll(async () => {
    restore();
    first = await verify('--baseline');
    files[baselineFile] = read(baselineFile);
  }, 180_000);
  beforeEach(restore);

  it(
    'carries unrun branches and survivors, and is the same when it is written again',
    { tags: 'full' },
    async () => {
      const ids = first.gaps!.filter(({ isCarried }) => isCarried).map(({ id }) => id);
      expect([first.exitCode, new Set(ids)]).toEqual([
        0,
        new Set(['unrun-code', 'surviving-mutant']),
      ]);
      expect((await verify('--baseline')).isUnchanged()).toBe(true);
      expect((await bisim('replay', 'binding.ts')).exitCode).toBe(0);
    },
  );

  it(
    'survives edits that move its lines and free places in the sample, as each reporter says',
    { tags: 'full' },
    async () => {
      edit('src/gate.ts', /^/, '// A comment.\n\n');
      edit(
        'src/gate.ts',
        /export function leave[^]*/,
        'export const leave = (n: number) => [undefined, 0, 1][n];',
      );
      const kinds = ['text', 'junit', 'html'];
      const { exitCode, baseline } = await verify(
        ...kinds.map((kind) => `--reporter=${kind}=out.${kind}`),
      );
      expect([exitCode, baseline]).toEqual([
        0,
        {
          file: baselineFile,
          entries: first.baseline!.update!.added,
          carried: first.baseline!.carried,
          known: expect.any(Array),
          stale: [],
        },
      ]);
      for (const kind of kinds)
        expect(read(`out.${kind}`)).toContain(
          'Known and unchecked (bisim.baseline.json): 1 branch and',
        );
    },
  );

  it('fails on a copy of a carried branch and on a new survivor, which pruning does not add', async () => {
    edit('src/gate.ts', unrunBranch, unrunBranch.repeat(2));
    edit('src/gate.ts', '  return inside - 1', '  load(inside);\n$&');
    const { exitCode, open, baseline } = await verify('--prune-baseline');
    expect(exitCode).toBe(4);
    expect(baseline).toMatchObject({ entries: first.baseline!.entries, update: { added: 0 } });
    expect(open).toMatchObject([
      { id: 'surviving-mutant', location: { line: 13 } },
      { id: 'unrun-code', location: { line: 6 } },
    ]);
  });

  it('reports the deletion of an unrun branch until it is pruned', async () => {
    edit('src/gate.ts', unrunBranch, '');
    const { exitCode, stdout } = await bisim('verify');
    expect(exitCode).toBe(4);
    expect(stdout).toContain(
      'changed code that no check covers, or its function (src/gate.ts, in enter)',
    );
    expect(stdout).toContain(`never ran: ${unrunBranch.trim()}`);
    expect((await verify('--prune-baseline')).exitCode).toBe(0);
    expect((await verify()).exitCode).toBe(0);
  });

  it('reports an unrun guard that moves below what it guards, until it is pruned', async () => {
    edit('src/gate.ts', unrunBranch, '');
    edit('src/gate.ts', '  load(inside);\n', `$&${unrunBranch}`);
    expect(await verify()).toMatchObject({ exitCode: 4, open: [{ id: 'changed-unchecked-code' }] });
    expect((await verify('--prune-baseline')).exitCode).toBe(0);
    expect((await verify()).exitCode).toBe(0);
  });

  it('reports a changed survivor', async () => {
    edit('src/gate.ts', /return \[.*/, '');
    expect(await verify()).toMatchObject({
      exitCode: 4,
      open: [
        {
          id: 'changed-unchecked-code',
          text: expect.stringContaining('- return [inside'),
        },
      ],
    });
  });

  it('reports a function that is no longer called', async () => {
    edit('src/gate.ts', '  load(inside);\n', '');
    const { exitCode, open } = await verify();
    expect(exitCode).toBe(4);
    expect(open).toContainEqual(
      expect.objectContaining({
        id: 'changed-unchecked-code',
        text: expect.stringContaining('load'),
      }),
    );
  });

  it('passes reformatted code, and does not judge its survivors again', async () => {
    edit('src/gate.ts', unrunBranch, '  if (\n    inside === 7\n  ) {\n    return (0);\n  }\n');
    edit('src/gate.ts', /, /g, ',\n    ');
    edit('src/gate.ts', /\n/g, '\r\n');
    const { exitCode, baseline, sampledMutants } = await verify();
    expect(exitCode).toBe(0);
    expect(baseline!.stale).toEqual([]);
    const inLoad = sampledMutants!.filter(({ inside }) => inside === 'load');
    expect(inLoad).not.toEqual([]);
    for (const row of inLoad)
      expect(row).toMatchObject({ isKnown: true, reason: expect.stringContaining('not judged') });
  });

  it(
    'judges its survivors when it is pruned, or their function changes',
    { tags: 'full' },
    async () => {
      const recalledBy = async (...flags: string[]): Promise<string[]> =>
        (await verify(...flags))
          .sampledMutants!.filter(({ reason }) => reason.includes('not judged again'))
          .map(({ inside }) => inside);
      edit('src/gate.ts', '  return [', '  const unused = inside;\n$&');
      expect(await recalledBy()).not.toContain('load');
      expect(await recalledBy('--prune-baseline')).toEqual([]);
      expect(await recalledBy()).toContain('load');
    },
  );

  it(
    'loses a stale entry only to a whole run that was asked to prune',
    { tags: 'full' },
    async () => {
      edit('src/gate.ts', unrunBranch, '');
      const partial = await verify('--baseline', '--only=Gate');
      expect(partial.baseline).not.toHaveProperty('stale');
      const whole = await verify();
      expect(whole).toMatchObject({ exitCode: 4, baseline: { stale: [{ cause: 'changed' }] } });
      expect(read(baselineFile)).toContain('unrun-code');
      await verify('--prune-baseline');
      expect(read(baselineFile)).not.toContain('unrun-code');
    },
  );

  it('is left alone by a run with a violation', { tags: 'full' }, async () => {
    edit('src/gate.ts', '>= 2', '>= 3');
    const { exitCode, baseline, isUnchanged } = await verify('--baseline');
    expect([exitCode, baseline!.stale, isUnchanged()]).toEqual([1, undefined, true]);
  });

  it.each([
    ['is empty', /[^]*/, ''],
    ['has a conflict', '\n', '\n<<<<<<< HEAD\n'],
    ['lacks its list', '"gaps"', '"gasp"'],
    ['is of a later version', 'baseline.1', 'baseline.2'],
  ])('is an error if it %s', async (_title, from, to) => {
    edit(baselineFile, from, to);
    for (const args of [['verify'], ['verify', '--baseline'], ['replay', 'binding.ts']]) {
      const { exitCode, stderr } = await bisim(...args);
      expect([exitCode, stderr]).toEqual([2, expect.stringContaining(baselineFile)]);
    }
  });
});
