/** Tests `bisim init --from`, from the skeleton to a binding that passes. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';
import { hasJava } from '../../tlcPresent.ts';
import { cacheFolder } from '../../../../conformance/base/cache/cache.ts';
import { isLong } from '../../../tier.ts';
import { runInProcess } from '../../runInProcess.ts';

const repository = fileURLToPath(new URL('../../../..', import.meta.url));
const root = mkdtempSync(join(tmpdir(), 'bisim-init-from-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

function write(path: string, text: string): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), text);
}

const read = (path: string): string => readFileSync(join(root, path), 'utf8');

function compile(project: string) {
  const tsc = join(repository, 'node_modules/typescript7/bin/tsc');
  const { status, stdout, stderr } = spawnSync(process.execPath, [tsc, '-p', join(root, project)], {
    encoding: 'utf8',
  });
  return { status, output: stdout + stderr };
}

async function bisim(name: string, ...args: string[]) {
  const project = { root: join(root, name), temporary: tmpdir(), cache: cacheFolder(process.env) };
  const environment = { NO_COLOR: '1', npm_config_user_agent: '' };
  const { exitCode, stdout, stderr } = await runInProcess(project, args, environment);
  return { status: exitCode, output: stdout + stderr };
}

/** A project that has bisim installed, so that init need not pack it. */
function createProject(name: string): void {
  const manifest = { type: 'module', devDependencies: { bisim: 'file:vendor/bisim.tgz' } };
  write(`${name}/package.json`, JSON.stringify(manifest));
  mkdirSync(join(root, name, 'node_modules'));
  symlinkSync(repository, join(root, name, 'node_modules/bisim'));
  symlinkSync(join(repository, 'node_modules/vitest'), join(root, name, 'node_modules/vitest'));
}

const counter = String.raw`---- MODULE Counter ----
EXTENDS Steps
CONSTANT Limit
VARIABLE count
Init == count = 0
Add(new) == count + new <= Limit /\ count' = count + new
Reset == count = Limit /\ count' = 0
Next == Reset \/ \E step \in Sizes : Add(step)
====
`;
write('elsewhere/Counter.tla', counter);
write('elsewhere/Steps.tla', '---- MODULE Steps ----\nEXTENDS Naturals\nSizes == 1..2\n====\n');
write('elsewhere/Counter.cfg', 'INIT Init NEXT Next CONSTANT Limit = 3\n');

describe.skipIf(!hasJava)('init --from', { timeout: 180_000 }, () => {
  it(
    'writes a skeleton that compiles and fails, and passes once it is filled in',
    { tags: 'full' },
    async () => {
      createProject('fresh');
      write(
        'fresh/src/counter.ts',
        'export const add = (count: number, step: number) => count + step;',
      );
      expect(await bisim('fresh', 'init', '--from', '../elsewhere/Counter.tla')).toEqual({
        status: 0,
        output: expect.stringContaining('run init again with --async'),
      });
      expect(read('fresh/specs/Counter.tla')).toBe(counter);
      expect((await bisim('fresh', 'types', 'specs/Counter.tla', '--check')).status).toBe(0);
      expect(compile('fresh')).toEqual({
        status: 0,
        output: '',
      });
      const unfinished = await bisim('fresh', 'replay', 'test/counterBinding.ts');
      expect(unfinished.status).not.toBe(0);
      expect(unfinished.output).toContain('init is not connected to the code yet');
      const filled = read('fresh/test/counterBinding.ts')
        .replace("todo('init')", '{ count: 0 }')
        .replace("todo('Reset')", '(code.count === 3 ? { count: 0 } : undefined)')
        .replace(
          "todo('Add')",
          '(code.count + args.new > 3 ? undefined : { count: add(code.count, args.new) })',
        );
      write('fresh/test/counterBinding.ts', `import { add } from '../src/counter.ts';\n${filled}`);
      expect(read('fresh/bisim.config.ts')).toMatch(/code: \['src'\][^]*sampleMutants: true/);
      expect(await bisim('fresh', 'verify')).toMatchObject({ status: 0 });
    },
  );

  it('with --async, writes such a skeleton of a running binding, with an action that only calls a helper', async () => {
    createProject('running');
    const resetting = "Become(n) == count' = n\nClear == Become(0)\n";
    write(
      'running/specs/Counter.tla',
      counter.replace(/Reset == .*\n/, resetting).replace('Next == Reset', 'Next == Clear'),
    );
    for (const name of ['Steps.tla', 'Counter.cfg'])
      write(`running/specs/${name}`, read(`elsewhere/${name}`));
    const created = await bisim('running', 'init', '--from', 'specs/Counter.tla', '--async');
    expect(created.status, created.output).toBe(0);
    expect(compile('running')).toEqual({ status: 0, output: '' });
    const skeleton = read('running/test/counterBinding.ts');
    write('running/test/counterBinding.ts', skeleton.replaceAll('Clear', 'Become'));
    expect(compile('running'), 'a binding with the name of the helper').toMatchObject({
      status: 0,
    });
    write('running/test/counterBinding.ts', skeleton.replace(/^ +Clear\b.*\n/m, ''));
    expect(compile('running').output, 'a binding with neither name').toMatch(/Clear|Become/);
    write('running/test/counterBinding.ts', skeleton);
    const unfinished = await bisim('running', 'replay', 'test/counterBinding.ts');
    expect(unfinished.status).not.toBe(0);
    expect(unfinished.output).toContain('start is not connected to the code yet');
    const filled = read('running/test/counterBinding.ts')
      .replace('faults: 1', 'faults: 0')
      .replace("todo('start')", '{ runtime, count: 0 }')
      .replace("todo('Clear')", 'void (subject.count = 0)')
      .replace("todo('Add')", 'subject.count + args.new <= 3 && void (subject.count += args.new)')
      .replace("todo('observe')", '{ count: subject.count }');
    write('running/test/counterBinding.ts', filled);
    const budget = isLong ? [] : ['--steps', '1000'];
    const replayed = await bisim('running', 'replay', 'test/counterBinding.ts', ...budget);
    expect(replayed.status, replayed.output).toBe(0);
  });
});
