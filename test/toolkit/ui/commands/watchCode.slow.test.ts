/** Tests `replay --watch` and `verify --watch`, in real processes. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, it, onTestFinished } from 'vitest';
import { deferredIf, isLong, seedOfTier } from '../../../tier.ts';
import { hasJava } from '../../tlcPresent.ts';
import { toyFiles, toyModel, ToyProject } from '../../toyProject.ts';
import { startWatching } from './watchingProcess.ts';

const code = `import { written } from './helper.ts';\n${toyFiles['src/register.ts']}`.replace(
  'value: c }',
  'value: written(c) }',
);
/** With `useDefineForClassFields`, the field of the subclass erases the value. */
const helper = `class Box { constructor(public value: string) {} }
class Cell extends Box { value!: string; }
export const written = (c: string): string => new Cell(c).value;
`;
const tsconfig = (definesFields: boolean) =>
  JSON.stringify({ compilerOptions: { useDefineForClassFields: definesFields } });
const correct = {
  'src/register.ts': code,
  'src/helper.ts': helper,
  'specs/Register.tla': toyFiles['specs/Register.tla'],
  'tsconfig.json': tsconfig(false),
};
const broken: Record<keyof typeof correct, string> = {
  'src/register.ts': code.replace(', value: written(c) }', ' }'),
  'src/helper.ts': helper.replace('new Cell(c)', "new Cell('none')"),
  'specs/Register.tla': correct['specs/Register.tla'].replace('= "applied" /\\', '# "idle" /\\'),
  'tsconfig.json': tsconfig(true),
};
const mutant = {
  ...toyFiles['specs/mutants.json'][1],
  find: "'idle' ? call",
  replace: "'open' ? call",
};

const commands = {
  replay: ['replay', 'MCRegister', '--checker', 'engine', '--no-consequences'],
  verify: ['verify', '--checker', 'engine', '--no-consequences', '--workers', '1'],
};

function createProject(files: Record<string, string> = {}): ToyProject {
  const project = new ToyProject({
    ...correct,
    'specs/models.json': { models: [{ ...toyModel, tours: false }], mutants: 'mutants.json' },
    'specs/mutants.json': [mutant],
    ...files,
  });
  onTestFinished(() => project.remove());
  return project;
}

/** Each file is broken and later repaired, in a seeded order. */
async function seededEdits(): Promise<Record<string, string>[]> {
  const names = Object.keys(correct) as (keyof typeof correct)[];
  const shuffled = fc.shuffledSubarray(names, { minLength: names.length });
  const rounds = await fc.sample(shuffled, { seed: seedOfTier, numRuns: isLong ? 6 : 1 });
  return rounds.flat().flatMap((name, i) => {
    const remark = name.endsWith('.ts') ? `// edit ${i}\n` : '';
    return [{ [name]: broken[name] }, { [name]: correct[name] + remark }];
  });
}

describe.skipIf(!hasJava).for(['replay', 'verify'] as const)('%s --watch', (command) => {
  const args = commands[command];

  it(
    'gives the verdict of a cold run after each edit, and so does the cache',
    { timeout: 900_000, ...deferredIf(command === 'verify') },
    async () => {
      const project = createProject();
      const watcher = startWatching(project, args);
      const verdicts = [(await watcher.result()).verdict];
      const verdictOf = async (...flags: string[]) =>
        /^(\w+): .*\n$/m.exec(
          (await project.run([...args, ...flags])).stdout.split(/^/m).at(-1)!,
        )?.[1];
      for (const edit of await seededEdits()) {
        project.write(edit);
        const { verdict } = await watcher.result();
        const others = [await verdictOf(), await verdictOf('--no-cache')];
        expect(others, Object.keys(edit)[0]).toEqual([verdict, verdict]);
        verdicts.push(verdict);
      }
      expect(verdicts).toEqual(verdicts.map((_, i) => (i % 2 === 0 ? 'ok' : 'FAILED')));
    },
  );

  it(
    'survives a syntax error, a deleted file and a missing import, without an ok',
    deferredIf(command === 'verify'),
    async () => {
      const project = createProject({ 'src/helper.ts': 'export const = ;' });
      const watcher = startWatching(project, args);
      const after = async (edit: () => void) => {
        edit();
        const { verdict, stdout } = await watcher.result();
        expect(stdout).toMatch(/^\S+( and \d+ more)? changed; running again\n/);
        return verdict;
      };
      expect((await watcher.result()).verdict).toBe('ERROR');
      expect(await after(() => project.write(correct))).toBe('ok');
      for (const name of ['src/helper.ts', 'test/register.ts', 'specs/Register.tla'] as const) {
        expect(await after(() => rmSync(join(project.root, name))), name).toBe('ERROR');
        const text = { ...toyFiles, ...correct }[name];
        expect(await after(() => project.write({ [name]: text })), name).toBe('ok');
      }
      const moved = { 'src/helper.ts': "export * from '../lib/helper.ts';" };
      expect(await after(() => project.write(moved))).toBe('ERROR');
      expect(await after(() => project.write({ 'lib/helper.ts': helper }))).toBe('ok');
      watcher.child.kill('SIGINT');
      expect(await watcher.exited).toBe(130);
      expect(watcher.rest).toContain('INTERRUPTED: stopped watching');
    },
  );
});

describe.skipIf(!hasJava)('a watcher of code', () => {
  it(
    'runs the next version of a JavaScript module, which Node would keep',
    { tags: 'full' },
    async () => {
      const version = (value: string) => ({
        'src/kept.js': `export const written = (c) => ${value};`,
      });
      const project = createProject({
        'src/helper.ts': "export * from './kept.js';",
        ...version('c'),
      });
      const watcher = startWatching(project, commands.replay);
      const verdicts = [(await watcher.result()).verdict];
      for (const value of ["'none'", '(', '`${c}`']) {
        project.write(version(value));
        verdicts.push((await watcher.result()).verdict);
      }
      expect(verdicts).toEqual(['ok', 'FAILED', 'ERROR', 'ok']);
      watcher.child.kill('SIGTERM');
      expect(await watcher.exited).toBe(130);
    },
  );

  it(
    'gives a run nothing of the globals, environment and packages of an earlier one',
    { tags: 'full' },
    async () => {
      const use = `import { memory } from 'memory';
      const kept = [globalThis, process.env, memory];
      export const written = (c: string) => (kept.some((each) => each.isSet) ? c : 'none');`;
      const project = createProject({
        'node_modules/memory/package.json': '{"type":"module","main":"index.js"}',
        'node_modules/memory/index.js': 'export const memory = {};',
        'src/helper.ts': `${use}\nfor (const each of kept) each.isSet = 'yes';`,
      });
      const watcher = startWatching(project, commands.replay);
      expect((await watcher.result()).verdict).toBe('ok');
      project.write({ 'src/helper.ts': use });
      expect((await watcher.result()).verdict).toBe('FAILED');
    },
  );

  it(
    'runs the next version of a preloaded module, and of one with a computed name',
    { tags: 'full' },
    async () => {
      const project = createProject({
        'specs/mutants.json': '[]',
        'setup/preload.cjs': "process.env.SUFFIX ??= '';",
        'lazy/prefix.cjs': "module.exports = '';",
        'src/helper.ts': `export const written = (c: string) =>
        require(['..', 'lazy', 'prefix.cjs'].join('/')) + c + process.env.SUFFIX;`,
      });
      const environment = { NODE_OPTIONS: '--require ./setup/preload.cjs' };
      const watcher = startWatching(project, commands.verify, environment);
      const verdicts = [(await watcher.result()).verdict];
      for (const edit of [
        { 'setup/preload.cjs': "process.env.SUFFIX ??= '!';" },
        { 'setup/preload.cjs': "process.env.SUFFIX ??= '';" },
        { 'lazy/prefix.cjs': "module.exports = '!';" },
      ]) {
        project.write(edit);
        verdicts.push((await watcher.result()).verdict);
      }
      expect(verdicts).toEqual(['ok', 'FAILED', 'ok', 'FAILED']);
    },
  );

  const prefixed = (expression: string) => `import * as fs from 'node:fs';
    const prefix = ${expression};
    export const written = (c: string) => prefix + c;`;

  it.for([
    {
      kind: 'an installed ES module',
      command: 'replay',
      file: 'node_modules/prefix/value.js',
      text: (value: string) => `export default '${value}';`,
      others: {
        'node_modules/prefix/package.json': '{"type":"module","main":"index.js"}',
        'node_modules/prefix/index.js': "export { default } from './value.js';",
        'src/helper.ts': prefixed("(await import('prefix')).default"),
      },
    },
    {
      kind: 'a data file',
      command: 'verify',
      file: 'data/prefix.txt',
      text: (value: string) => value,
      others: { 'src/helper.ts': prefixed("fs.readFileSync('data/prefix.txt', 'utf8')") },
    },
    {
      kind: 'data that a thread reads',
      command: 'replay',
      file: 'data/prefix.txt',
      text: (value: string) => value,
      others: {
        'src/helper.ts': prefixed(`await new Promise(async (resolve) => {
          const { Worker } = await import('node:worker_threads');
          const code = "require('worker_threads').parentPort.postMessage(require('fs').readFileSync('data/prefix.txt', 'utf8'))";
          new Worker(code, { eval: true, env: { ...process.env } }).on('message', resolve);
        })`),
      },
    },
    {
      kind: 'a folder that the code copies',
      command: 'replay',
      file: 'fixtures/a/prefix.txt',
      text: (value: string) => value,
      others: {
        'src/helper.ts': prefixed(`(() => {
          const copy = fs.mkdtempSync('.copy');
          fs.cpSync('fixtures', copy, { recursive: true });
          const text = fs.readFileSync(copy + '/a/prefix.txt', 'utf8');
          fs.rmSync(copy, { recursive: true });
          return text;
        })()`),
      },
    },
    {
      kind: 'a script that a package runs',
      command: 'verify',
      file: 'scripts/prefix.cjs',
      text: (value: string) => `process.stdout.write('${value}');`,
      others: {
        'node_modules/run/package.json': '{}',
        'node_modules/run/index.js': `module.exports = (file) => require('child_process').execFileSync(process.execPath, [file]);`,
        'src/helper.ts': prefixed("(await import('run')).default('scripts/prefix.cjs')"),
      },
    },
  ] as const)(
    'runs again after an edit of $kind',
    { tags: 'full' },
    async ({ command, file, text, others }) => {
      const project = createProject({ ...others, [file]: text(''), 'specs/mutants.json': '[]' });
      const watcher = startWatching(project, commands[command]);
      expect((await watcher.result()).verdict).toBe('ok');
      project.write({ [file]: text('!') });
      expect((await watcher.result()).verdict).toBe('FAILED');
    },
  );

  it('runs again when a file appears that the code has looked for', { tags: 'full' }, async () => {
    const project = createProject({
      'src/helper.ts': prefixed("fs.existsSync('.local') ? '!' : ''"),
    });
    const watcher = startWatching(project, commands.replay);
    expect((await watcher.result()).verdict).toBe('ok');
    project.write({ '.local': '' });
    expect((await watcher.result()).verdict).toBe('FAILED');
  });

  it('follows a computed import from its syntax error to its removal in mid-run', async () => {
    const file = 'node_modules/lazy/prefix.mjs';
    const project = createProject({
      [file]: 'export default (',
      'src/helper.ts': prefixed("(await import(['lazy', 'prefix.mjs'].join('/'))).default"),
    });
    const watcher = startWatching(project, commands.replay);
    expect((await watcher.result()).verdict).toBe('ERROR');
    project.write({ [file]: "export default ''; console.error('loaded');" });
    await watcher.progress('loaded');
    rmSync(join(project.root, file));
    expect((await watcher.result()).verdict).toBe('ERROR');
  });

  it('has a result for code that rewrites what it reads', { tags: 'full' }, async () => {
    const rewrite = "fs.writeFileSync('runs.txt', `${fs.readFileSync('runs.txt')}.`) ?? ''";
    const project = createProject({ 'runs.txt': '', 'src/helper.ts': prefixed(rewrite) });
    const { verdict, stdout } = await startWatching(project, commands.replay).result();
    expect(verdict).toBe('ok');
    expect(stdout).not.toContain('running again');
  });

  it('cancels a run that an edit has outdated', async () => {
    const project = createProject({
      'src/helper.ts':
        "console.error('loaded');\nexport const written = (): string => { for (;;); };",
    });
    const watcher = startWatching(project, commands.replay);
    await watcher.progress('loaded\nloaded');
    project.write(correct);
    expect((await watcher.result()).verdict).toBe('ok');
  });

  it('reports its checks before its mutants', { tags: 'full' }, async () => {
    const watcher = startWatching(createProject(), commands.verify);
    expect((await watcher.result()).stderr).toMatch(/So far: every check has passed[^]*killed/);
  });

  it('leaves out an unchanged check only with --changed', { tags: 'full' }, async () => {
    const project = createProject({ 'scripts/other.js': '' });
    const watchers = [[], ['--changed']].map((flags) =>
      startWatching(project, [...commands.verify, ...flags]),
    );
    await Promise.all(watchers.map((each) => each.result()));
    project.write({ 'scripts/other.js': '// edited' });
    expect((await watchers[0]!.result()).stdout).not.toContain('unchanged');
    expect((await watchers[1]!.result()).stdout).toContain('unchanged');
  });

  it(
    'sees the reads of a preloaded module, and leaves NODE_OPTIONS alone',
    { tags: 'full' },
    async () => {
      const options = '--require ./preload.cjs';
      const project = createProject({
        'preload.cjs': "globalThis.read = require('node:fs').readFileSync;",
        'prefix.txt': '',
        'src/helper.ts': prefixed(
          `globalThis.read('prefix.txt') + process.env.NODE_OPTIONS.replace('${options}', '')`,
        ),
      });
      const watcher = startWatching(project, commands.replay, { NODE_OPTIONS: options });
      expect((await watcher.result()).verdict).toBe('ok');
      project.write({ 'prefix.txt': '!' });
      expect((await watcher.result()).verdict).toBe('FAILED');
    },
  );

  it(
    'has a result, with a note, if a child rewrites what the code reads',
    { tags: 'full' },
    async () => {
      const append = `child.execFileSync(process.execPath, ['-e', "fs.appendFileSync('runs.txt', '.')"])`;
      const project = createProject({
        'runs.txt': '',
        'src/helper.ts': `import * as child from 'node:child_process';
        ${prefixed(`(fs.readFileSync('runs.txt'), ${append})`)}`,
      });
      const { verdict, stdout } = await startWatching(project, commands.replay).result();
      expect(verdict).toBe('ok');
      expect(stdout).toContain('note: runs.txt changed after this run had read it');
    },
  );

  it.for([
    [['verify', '--baseline'], 'cannot be combined'],
    [['verify', '--json'], 'text only'],
    [['replay', 'nothing.ts'], 'nothing.ts'],
  ] as const)('refuses %j', async ([args, message]) => {
    const watcher = startWatching(createProject(), args);
    expect([await watcher.exited, watcher.rest]).toEqual([2, expect.stringContaining(message)]);
  });
});
