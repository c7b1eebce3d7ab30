/** `verify` on a project that has only bindings without a spec. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { isOpen } from '../../../../conformance/base/verdict/conclude.ts';
import type { ConfigInput } from '../../../../conformance/config.ts';
import {
  verifyReportSchema,
  type VerifyReport,
} from '../../../../conformance/results/schemas/verifyReport.ts';
import { assertBuildIsFresh, ToyProject } from '../../toyProject.ts';

const atomicTake = 'return store.take();';
const racyTake = `const units = await store.read();
  if (units < 1) return false;
  await store.write(units - 1);
  return true;`;
const observe = 'observe: (store) => ({ units: store.units }),';

const shop = (body: string): string => `export class Store {
  units = 1;
  async read() { return this.units; }
  async write(units: number) { this.units = units; }
  async take() { return this.units > 0 && this.units-- > 0; }
}
export async function buy(store: Store) {
  ${body}
}`;

const binding = (source: string): string => `import { buy, Store } from './src/${source}.ts';
export default {
  name: 'shop',
  start: (_constants, _initial, runtime) => runtime.interleave(new Store()),
  actions: { Buy: (store) => buy(store) },
  ${observe}
  overlap: { caller: [], faults: 0 },
};`;

const good = { binding: 'good.ts', steps: 300 };
const racy = { binding: 'racy.ts', steps: 300 };
const configText = (config: ConfigInput): string =>
  `export default ${JSON.stringify({ parallel: 1, ...config })};`;

function project(config: ConfigInput) {
  const toy = new ToyProject({
    'bisim.config.ts': configText(config),
    'src/atomic.ts': shop(atomicTake),
    'src/racy.ts': shop(racyTake),
    'good.ts': binding('atomic'),
    'racy.ts': binding('racy'),
  });
  onTestFinished(() => toy.remove());
  const read = (file: string): string => readFileSync(join(toy.root, file), 'utf8');
  const write = (file: string, text: string): void => writeFileSync(join(toy.root, file), text);
  const edit = (file: string, from: string, to: string): void =>
    write(file, read(file).replace(from, to));
  // No Java is on this path. Coverage needs the built command's worker threads.
  const bisim = (...args: string[]) => toy.run(args, { PATH: toy.root, JAVA_HOME: '' });
  const verify = async (...flags: string[]) =>
    verifyReportSchema.parse(JSON.parse((await bisim('verify', '--json', ...flags)).stdout));
  return { root: toy.root, read, write, edit, bisim, verify };
}

beforeAll(assertBuildIsFresh);

describe('a binding without a spec', { timeout: 60_000 }, () => {
  it('passes in the first tier without Java, and lists what was left out', async () => {
    const races = [
      { ...good, tier: 'first' as const },
      { ...racy, tier: 'long' as const },
    ];
    const report = await project({ races, sampleMutants: true }).verify('--tier', 'first');
    expect(report).toMatchObject({
      verdict: 'ok',
      races: [{ name: 'good', binding: 'good.ts', verdict: 'ok', problems: [] }],
      omitted: [{ tier: 'long', races: 1 }],
    });
    expect(report.knownBad.rejected).toBeGreaterThan(0);
    expect(Object.keys(report.code!.files)).toContain('src/atomic.ts');
    expect(report.gaps).toContainEqual(
      expect.objectContaining({ id: 'unsampled-code', subject: 'good' }),
    );
  });

  it('reports a race with its lanes, and a command that finds it again', async () => {
    const { bisim, verify, read } = project({ races: [good, racy] });
    const files = ['--reporter', 'junit=report.xml', '--reporter', 'html=report.html'];
    const { exitCode, stdout } = await bisim('verify', '--reporter', 'text', ...files);
    expect(exitCode).toBe(1);
    expect(stdout).toMatch(/│ ┌ +Buy.* begins/);
    expect(stdout).toContain('bisim verify --only racy');
    expect(read('report.xml')).toMatch(/<testcase [^>]*name="racy"[^>]*>\s*<failure/);
    expect(read('report.html')).toContain('A check failed in racy');
    const again = await verify('--only', 'racy');
    expect(again.races).toMatchObject([{ name: 'racy', verdict: 'violation' }]);
    expect(again.problems[0]).toMatch(/^racy: .*overlapped/);
  });

  it(
    'takes its seed from --seed, which the command to repeat it keeps',
    { tags: 'full' },
    async () => {
      const { bisim, verify } = project({ races: [racy], seed: 3 });
      expect((await verify('--seed', '7')).seed).toBe(7);
      expect((await bisim('verify', '--seed', '7')).stdout).toContain('--only racy --seed 7');
      expect((await bisim('verify', '--seed', '7', '--baseline')).exitCode).toBe(2);
    },
  );

  it('runs in one shard, and is stopped by --bail', { tags: 'full' }, async () => {
    const { verify } = project({ races: [racy, good] });
    expect((await verify('--shard', '2/2')).races).toMatchObject([{ name: 'good' }]);
    expect((await verify('--bail')).bail).toMatchObject({ unfinished: [{ name: 'good' }] });
  });

  it('is advised to raise the steps of its entry in the config', async () => {
    const { gaps } = await project({ races: [{ ...good, steps: 10 }] }).verify();
    const advice = gaps!.map(({ next }) => next).join('\n');
    expect(advice).toMatch(/Set `steps: \d+` in its entry of `races` in bisim\.config\.ts/);
    expect(advice).not.toContain('models.json');
  });

  it('has a gap for a branch that never ran', async () => {
    const { verify, edit } = project({
      races: [{ ...good, code: ['src'] }],
      gaps: { strict: true },
    });
    edit('src/atomic.ts', atomicTake, `if (!store) return 'closed';\n  ${atomicTake}`);
    const { verdict, gaps } = await verify();
    expect(verdict).toBe('unknown');
    expect(gaps!.filter(isOpen)).toMatchObject([{ id: 'unrun-code', name: 'src/atomic.ts' }]);
    expect(gaps![0]!.next).toContain('add `args` or actions to the binding');
  });
});

describe('--changed', { timeout: 60_000 }, () => {
  const namesOf = ({ races = [] }: VerifyReport): string[] => races.map(({ name }) => name);

  it('skips a pass but no failure, and establishes nothing about it', async () => {
    const { bisim, verify, edit, read } = project({ races: [good, racy] });
    await verify();
    const failing = await verify('--changed');
    expect(namesOf(failing)).toEqual(['racy']);
    expect(failing.skipped).toMatchObject([{ what: 'good', cause: 'unchanged' }]);

    edit('src/racy.ts', racyTake, atomicTake);
    const repaired = await verify('--changed');
    expect(repaired.verdict).toBe('ok');
    expect(repaired.claims!.map(({ subject }) => subject)).not.toContain('good');

    const reporters = ['--reporter', 'text', '--reporter', 'html=report.html'];
    const { exitCode, stdout } = await bisim('verify', '--changed', ...reporters);
    expect(exitCode).toBe(0);
    expect(stdout).toContain('no check was run');
    expect(read('report.html')).toContain('good, racy: unchanged since the last pass');
  });

  it('reports an unrun branch unless a skipped check imports its file', async () => {
    const { verify, write, edit } = project({ races: [good, racy] });
    write('src/shared.ts', 'export function pick(n: number) {\n  if (n) return 1;\n  return 0;\n}');
    for (const [n, file] of ['src/atomic.ts', 'src/racy.ts'].entries())
      write(file, `import { pick } from './shared.ts';\n${shop(`pick(${n});\n${atomicTake}`)}`);
    await verify();
    edit('src/atomic.ts', atomicTake, `if (!store) return 'closed';\n  ${atomicTake}`);
    const report = await verify('--changed');
    const unrun = report.gaps!.filter(({ id }) => id === 'unrun-code');
    expect(namesOf(report)).toEqual(['good']);
    expect(unrun.map(({ name }) => name)).toEqual(['src/atomic.ts', 'src/shared.ts']);
    expect(unrun.filter(isOpen)).toMatchObject([{ name: 'src/atomic.ts' }]);
  });

  it('is the only way to skip code, and forgets a pass once the same files fail', async () => {
    const { verify, write } = project({ races: [good] });
    const body = `if (!existsSync('broken')) ${atomicTake}\n${racyTake}`;
    write('src/atomic.ts', `import { existsSync } from 'node:fs';\n${shop(body)}`);
    expect((await verify()).verdict).toBe('ok');
    write('broken', '');
    expect((await verify()).verdict).toBe('violation');
    expect((await verify('--changed')).verdict).toBe('violation');
  });

  it('does not skip code that was rewritten during its pass', async () => {
    const { verify, edit } = project({ races: [good] });
    const rewrite = `const fs = await import('node:fs');
      fs.writeFileSync('src/atomic.ts', fs.readFileSync('src/atomic.ts'));`;
    edit('good.ts', 'export default', `${rewrite}\nexport default`);
    expect((await verify()).verdict).toBe('ok');
    expect(namesOf(await verify('--changed'))).toEqual(['good']);
  });

  it('does not skip code that loads a source by a computed name', { tags: 'full' }, async () => {
    const { verify, write, edit } = project({ races: [good] });
    write('src/hidden.mjs', 'export const isOpen = () => true;');
    write('src/loader.cjs', "exports.loading = import(`./${'hidden'}.mjs`);");
    const load = "const { isOpen } = await (await import('./src/loader.cjs')).loading;";
    edit('good.ts', 'export default', `${load}\nexport default`);
    edit('good.ts', '=> buy(store)', '=> isOpen() && buy(store)');
    expect((await verify()).verdict).toBe('ok');
    write('src/hidden.mjs', 'export const isOpen = () => 1 > 0;');
    expect(namesOf(await verify('--changed'))).toEqual(['good']);
  });

  it('does not skip a check after an edit of a package.json, or code with createRequire', async () => {
    const { verify, write, edit } = project({ races: [good] });
    await verify();
    write('src/package.json', '{ "type": "module" }');
    expect(namesOf(await verify('--changed'))).toEqual(['good']);
    expect(namesOf(await verify('--changed'))).toEqual([]);
    edit('good.ts', 'export default', "import 'node:module';\nexport default");
    await verify();
    expect(namesOf(await verify('--changed'))).toEqual(['good']);
  });

  it('records no pass while it rewrites the baseline', { tags: 'full' }, async () => {
    const { verify } = project({ races: [good] });
    await verify('--baseline');
    expect(namesOf(await verify('--changed'))).toEqual(['good']);
  });

  it('does not skip a check that a gap of the whole run has failed', { tags: 'full' }, async () => {
    const { verify, edit } = project({ races: [good], gaps: { strict: true } });
    edit('src/atomic.ts', atomicTake, `if (!store) return 'closed';\n  ${atomicTake}`);
    await verify();
    expect((await verify('--changed')).verdict).toBe('unknown');
  });

  it('skips nothing for other settings, or to update the baseline', { tags: 'full' }, async () => {
    const { verify, write } = project({ races: [good] });
    await verify();
    expect(namesOf(await verify('--changed', '--prune-baseline'))).toEqual(['good']);
    write('bisim.config.ts', configText({ races: [good], seed: 2 }));
    expect(namesOf(await verify('--changed'))).toEqual(['good']);
  });
});

describe('the baseline', { timeout: 60_000 }, () => {
  it('carries the gaps of one entry, also in replay, until they are stale', async () => {
    const gaps = { strict: true } as const;
    const { bisim, verify, read, write, edit } = project({ races: [good], gaps });
    const replay = async (file: string) => (await bisim('replay', file, '--steps', '300')).exitCode;
    edit('good.ts', '=> buy(store)', '=> (setTimeout(() => {}, 60_000), buy(store))');
    write('other.ts', read('good.ts'));
    expect((await verify()).verdict).toBe('unknown');

    await verify('--baseline');
    const entries = [{ id: 'unfired-timers', subject: 'good' }];
    expect(JSON.parse(read('bisim.baseline.json'))).toMatchObject({ gaps: entries });
    expect(await verify()).toMatchObject({ verdict: 'ok', baseline: { carried: 1, stale: [] } });
    expect(await replay('good.ts')).toBe(0);
    expect(await replay('other.ts')).toBe(4);

    write('good.ts', binding('atomic'));
    expect(await verify()).toMatchObject({ verdict: 'ok', baseline: { stale: entries } });
  });

  it(
    'is not needed for a gap that is accepted by the name of the entry',
    { tags: 'full' },
    async () => {
      const gaps = { strict: true, accept: { 'unobserved-store:good': 'Buy reads it' } } as const;
      const { bisim, verify, edit } = project({ races: [good], gaps });
      edit('good.ts', observe, '');
      expect((await verify()).verdict).toBe('ok');
      expect((await bisim('replay', 'good.ts', '--steps', '300')).exitCode).toBe(0);
    },
  );
});

describe('a wrong config', { timeout: 60_000 }, () => {
  it.each<[ConfigInput, string[], string]>([
    [{ races: [{ binding: 'absent.ts' }] }, [], 'there is no binding'],
    [{ races: [{ ...good, steps: 0 }] }, [], 'races[0].steps'],
    [{ races: [good, good] }, [], 'a `name` of its own'],
    [
      { races: [good], clusters: [{ name: 'good', exec: 'node' }] },
      [],
      'two checks are called good',
    ],
    [{ races: [{ binding: 'bound.ts' }] }, [], 'move it to the `binding` of its entry'],
    [
      { specDirectories: [{ specs: '.', binding: 'good.ts' }] },
      [],
      "`races: [{ binding: 'good.ts' }]`",
    ],
    [{ races: [good] }, ['--only', 'bad'], 'Use part of a name: good.'],
    [{ races: [good] }, ['--tier', 'first'], 'for some entries in bisim.config.ts'],
  ])('refuses %j with the flags %j', async (config, flags, message) => {
    const { bisim, write } = project(config);
    write('bound.ts', binding('atomic').replace(observe, `${observe} spec: 'Shop.tla',`));
    write('Shop.tla', '---- MODULE Shop ----\n====');
    write('Shop.cfg', '');
    write('models.json', '{ "models": [{ "model": "Shop", "cfg": "Shop.cfg", "mode": "check" }] }');
    const { exitCode, stdout, stderr } = await bisim('verify', ...flags);
    expect(stdout + stderr).toContain(message);
    expect(exitCode).toBe(2);
  });
});
