/**
 * Gives bad input to each command. Each must print a clear error with a next step, exit with the
 * right code, show no stack trace and leave no files behind. The transcripts of the topic
 * `badInput` show the messages of further cases.
 */
import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { subcommandsFor } from '../../conformance/ui/commands/subcommands.ts';
import { getJar } from '../../conformance/tla/tlc/jar.ts';
import {
  badInputProject,
  extensions,
  listProjectFiles,
  foreignTrace,
  jvmsOf,
  type FileKind,
} from './badInputProject.ts';
import { runInProcess } from './runInProcess.ts';
import { waitForExit, assertBuildIsFresh, type CliResult, type ToyProject } from './toyProject.ts';

const historyPath = 'it\'s a "dir"/history.jsonl';
const stackTracePattern = /^\s+at .*\(?.*:\d+:\d+\)?$/m;
let toy: ToyProject;
let jar = '';
beforeAll(async () => {
  assertBuildIsFresh();
  jar = (await getJar()).path;
  toy = badInputProject();
}, 300_000);
afterAll(() => toy.remove());

const run = (args: readonly string[], environment: NodeJS.ProcessEnv = {}): Promise<CliResult> =>
  runInProcess(toy, args, { TLA2TOOLS_JAR: jar, GITHUB_ACTIONS: '', ...environment });

interface ExpectedFailure {
  readonly exitCodes: readonly number[];
  readonly messagePattern?: RegExp;
}

/** Runs the command, and checks everything that must hold for any bad input. */
async function expectRefusal(
  args: readonly string[],
  { exitCodes: codes, messagePattern }: ExpectedFailure,
): Promise<CliResult> {
  const before = listProjectFiles(toy);
  const result = await run(args);
  const output = result.stdout + result.stderr;
  expect(codes, output).toContain(result.exitCode);
  // `doctor` prints a list of findings with a remedy below each, instead of a "next:" line.
  expect(output).toMatch(/^\s*next: \S+|^WRONG .*\n(?: {8,}.*\n)+/m);
  if (messagePattern !== undefined) expect(output).toMatch(messagePattern);
  expect(output).not.toMatch(stackTracePattern);
  expect(output).not.toMatch(/[\u0000-\u0008\u000b-\u001f]/);
  expect(listProjectFiles(toy)).toEqual(before);
  expect(readdirSync(toy.temporary)).toEqual([]);
  return result;
}

/** Every command-line argument that takes a file. */
const fileArguments: [string, FileKind, (path: string) => string[]][] = [
  ['check SPEC', 'spec', (path) => ['check', '--', path]],
  ['check --config', 'cfg', (path) => ['check', 'specs/Register.tla', '--config', path]],
  ['prove SPEC', 'spec', (path) => ['prove', '--invariant=TypeOK', '--', path]],
  [
    'prove --config',
    'cfg',
    (path) => ['prove', 'specs/Register.tla', '--invariant=TypeOK', '--config', path],
  ],
  ['simulate SPEC', 'spec', (path) => ['simulate', '--', path]],
  ['simulate --config', 'cfg', (path) => ['simulate', 'specs/Register.tla', '--config', path]],
  ['eval SPEC', 'spec', (path) => ['eval', '--', path, '1']],
  ['eval --trace', 'result', (path) => ['eval', 'specs/Register.tla', '1', `--trace=${path}`]],
  ['graph SPEC', 'spec', (path) => ['graph', '--', path]],
  ['graph --config', 'cfg', (path) => ['graph', 'specs/Register.tla', '--config', path]],
  ['types SPEC', 'spec', (path) => ['types', '--', path]],
  ['types --config', 'cfg', (path) => ['types', 'specs/Register.tla', '--config', path]],
  ['replay BINDING', 'code', (path) => ['replay', '--', path]],
  ['replay --trace', 'itf', (path) => ['replay', 'test/running.ts', '--trace', path]],
  ['replay --config', 'cfg', (path) => ['replay', 'test/running.ts', '--config', path]],
  ['fuzz CLUSTER', 'code', (path) => ['fuzz', '--', path]],
  ['validate BINDING', 'code', (path) => ['validate', '--', path, 'bad/empty.ndjson']],
  ['validate TRACE', 'recording', (path) => ['validate', '--', 'test/running.ts', path]],
  ['linearize FILE', 'history', (path) => ['linearize', '--', path]],
  ['linearize --model', 'code', (path) => ['linearize', historyPath, '--model', `./${path}`]],
  ['mutate BINDING', 'code', (path) => ['mutate', '--', path]],
  ['mutate --config', 'cfg', (path) => ['mutate', 'test/running.ts', '--config', path]],
  ['coverage BINDING', 'code', (path) => ['coverage', '--', path]],
  ['coverage --trace', 'recording', (path) => ['coverage', 'test/running.ts', '--trace', path]],
  ['explore SPEC', 'spec', (path) => ['explore', '--', path]],
  ['explore --config', 'cfg', (path) => ['explore', 'specs/Register.tla', '--config', path]],
  ['explore BINDING', 'code', (path) => ['explore', '--', path]],
  ['explore RESULT', 'result', (path) => ['explore', '--', path]],
  ['explain RESULT', 'result', (path) => ['explain', '--', path]],
  ['doctor --config', 'code', (path) => ['doctor', '--offline', '--config', path]],
  ['verify --config', 'code', (path) => ['verify', '--config', path]],
];

it('covers every command that takes a file', async () => {
  const withoutFiles = ['completion', 'fetch', 'init', 'schema', 'worker'];
  const coveredCommands = fileArguments.map(([, , args]) => args('x')[0] ?? '');
  const commands = Object.keys(await subcommandsFor(undefined));
  expect([...new Set([...coveredCommands, ...withoutFiles])].sort()).toEqual(commands.sort());
});

// An empty ITF trace or recording may exit with 1: checking nothing is a failure, not a usage
// error.
const exitCodesForEmptyFile = (fileKind: FileKind): number[] =>
  fileKind === 'itf' || fileKind === 'recording' ? [1, 2] : [2];

describe.each(fileArguments)('%s', (_title, fileKind, args) => {
  const extension = extensions[fileKind];
  it('refuses a missing file', { tags: 'full' }, () =>
    expectRefusal(args(`bad/missing${extension}`), { exitCodes: [2] }),
  );
  it('refuses a folder', () => expectRefusal(args(`bad/folder${extension}`), { exitCodes: [2] }));
  it('refuses an empty file', () => {
    return expectRefusal(args(`bad/empty${extension}`), {
      exitCodes: exitCodesForEmptyFile(fileKind),
    });
  });
  it('refuses random bytes', { tags: 'full', timeout: 300_000 }, () =>
    expectRefusal(args(`bad/noise${extension}`), { exitCodes: [2] }),
  );
  it('treats -x as a file name', { tags: 'full' }, () => {
    return expectRefusal(args(`-x${extension}`), { exitCodes: [2], messagePattern: /-x/ });
  });
});

// A transcript also asks for a JSON report, which --watch would refuse first.
it('check --watch refuses a missing library folder', () =>
  expectRefusal(['check', 'specs/Register.tla', '--watch', '--library', 'no/such/folder'], {
    exitCodes: [2],
  }));

it('worker refuses an invalid host name', () =>
  expectRefusal(['worker', 'no such host'], { exitCodes: [2] }));

describe('a path with spaces and quotes', () => {
  const folder = 'it\'s a "dir"';
  it('works with check', { tags: 'full' }, async () => {
    const { exitCode, stdout, stderr } = await run([
      'check',
      `${folder}/Register.tla`,
      '--no-cache',
    ]);
    expect(exitCode, stdout + stderr).toBe(0);
    expect(readdirSync(toy.temporary)).toEqual([]);
  });
  it('works with linearize', async () => {
    expect((await run(['linearize', `${folder}/history.jsonl`])).exitCode).toBe(0);
  });
});

it('linearize refuses a fault list that is missing or malformed', async () => {
  const command = ['linearize', historyPath, '--html', 'bad/empty.jsonl', '--faults'];
  await expectRefusal([...command, 'bad/missing.jsonl'], { exitCodes: [2] });
  await expectRefusal([...command, 'bad/noise.jsonl'], { exitCodes: [2] });
});

describe('input that belongs to another spec', () => {
  const otherCfgFlags = ['--config', 'specs/Other.cfg'];
  for (const args of [
    ['check', 'specs/Register.tla'],
    ['simulate', 'specs/Register.tla'],
    ['graph', 'specs/Register.tla'],
    ['types', 'specs/Register.tla'],
    ['replay', 'test/running.ts'],
    ['mutate', 'test/running.ts'],
    ['coverage', 'test/running.ts'],
    ['validate', 'test/running.ts', foreignTrace],
  ]) {
    it(`${args[0]} refuses the cfg`, { tags: 'full' }, () =>
      expectRefusal([...args, ...otherCfgFlags], { exitCodes: [2] }),
    );
  }
  it('replay refuses the trace', () => {
    return expectRefusal(['replay', 'test/running.ts', '--trace', foreignTrace], {
      exitCodes: [1, 2],
    });
  });
  it('coverage refuses the trace', () => {
    return expectRefusal(['coverage', 'test/running.ts', '--trace', foreignTrace], {
      exitCodes: [1, 2],
    });
  });
  it('validate refuses the trace', () => {
    return expectRefusal(['validate', 'test/running.ts', foreignTrace], { exitCodes: [1, 2] });
  });
});

describe('a binding', () => {
  const replay = (path: string) => run(['replay', path, '--steps', '200']);
  const expectViolation = async (path: string, messagePattern: RegExp): Promise<void> => {
    const { exitCode, stdout, stderr } = await replay(path);
    expect(exitCode, stdout + stderr).toBe(1);
    expect(stdout).toMatch(messagePattern);
    expect(stdout + stderr).not.toMatch(stackTracePattern);
    expect(readdirSync(toy.temporary)).toEqual([]);
  };
  it('whose code under test never responds fails at the step timeout', { tags: 'full' }, () => {
    return expectViolation('test/silent.ts', /did not answer|no answer|400 ms/i);
  });
  it('whose code under test reports a step before performing it fails', { tags: 'full' }, () => {
    return expectViolation('test/outOfOrder.ts', /Apply/);
  });
  it('without a fault passes the same replay', { tags: 'full' }, async () => {
    const { exitCode, stdout, stderr } = await replay('test/running.ts');
    expect(exitCode, stdout + stderr).toBe(0);
  });
});

it('concurrent runs in one folder do not interfere', async () => {
  const args = ['check', 'specs/MCRegister.tla', '--json', '--no-cache'];
  const results = await Promise.all([toy.run(args, { TLA2TOOLS_JAR: jar }), run(args)]);
  const counts = results.map(({ stdout }) => (JSON.parse(stdout) as { distinct: number }).distinct);
  expect(results.map(({ exitCode }) => exitCode)).toEqual([0, 0]);
  expect(counts).toEqual([22, 22]);
  expect(readdirSync(toy.temporary)).toEqual([]);
});

describe('an unwritable folder', () => {
  const mounts: string[] = [];
  const mountTmpfs = (name: string, options: string): string | undefined => {
    const folder = join(toy.root, name);
    mkdirSync(folder, { recursive: true });
    try {
      execFileSync('mount', ['-t', 'tmpfs', '-o', options, 'tmpfs', folder], { stdio: 'ignore' });
    } catch {
      return undefined;
    }
    mounts.push(folder);
    return folder;
  };
  afterAll(() => mounts.forEach((folder) => execFileSync('umount', [folder])));

  const commandsWritingTo = (folder: string): string[][] => [
    ['check', 'specs/MCRegister.tla', '--reporter', `html=${folder}/report.html`],
    ['types', 'specs/Register.tla', '--config', 'specs/MCRegister.cfg', '--out', `${folder}/t.ts`],
    ['graph', 'specs/MCRegister.tla', '--out', `${folder}/graph.dot`],
    ['simulate', 'specs/MCRegister.tla', '--out', `${folder}/traces`],
    ['init', `${folder}/new`],
  ];
  for (const [condition, options] of [
    ['read-only', 'ro'],
    ['full', 'size=4k,nr_inodes=1'],
  ] as const) {
    it(`is reported as an environment error: ${condition}`, { tags: 'full' }, async ({ skip }) => {
      const folder = mountTmpfs(condition, options);
      if (folder === undefined) return skip('mounting a disk requires root');
      for (const args of commandsWritingTo(folder)) {
        const { exitCode, stdout, stderr } = await run(args);
        expect(exitCode, `${args.join(' ')}\n${stdout}${stderr}`).toBe(3);
        expect(stderr).toMatch(/^next: \S+/m);
        expect(stderr).not.toMatch(stackTracePattern);
        expect(readdirSync(folder), args.join(' ')).toEqual([]);
        expect(readdirSync(toy.temporary)).toEqual([]);
      }
    });
  }

  it('is reported if it is the temporary directory', async ({ skip }) => {
    const folder = mountTmpfs('small', 'size=16k');
    if (folder === undefined) return skip('mounting a disk requires root');
    const fullTmpdir = { TMPDIR: folder };
    const { exitCode, stdout, stderr } = await run(
      ['check', 'specs/MCRegister.tla', '--no-cache'],
      fullTmpdir,
    );
    expect(exitCode, stdout + stderr).toBe(3);
    expect(stdout + stderr).toMatch(/next: .*space/i);
  });
});

describe('Ctrl-C', () => {
  const expectCleanInterrupt = async (
    args: readonly string[],
    javaEnvironment: NodeJS.ProcessEnv,
  ): Promise<void> => {
    const cache = { BISIM_CACHE: join(toy.root, 'cache/empty') };
    const child = toy.start([...args, '--json'], {
      TLA2TOOLS_JAR: jar,
      ...cache,
      ...javaEnvironment,
    });
    const result = waitForExit(child);
    await vi.waitFor(() => expect(jvmsOf(toy.temporary).length).toBeGreaterThan(0), {
      timeout: 60_000,
      interval: 250,
    });
    child.kill('SIGINT');
    const { exitCode, stdout, stderr } = await result;
    expect(exitCode, stderr).toBe(130);
    const report = JSON.parse(stdout) as { verdict: string; kind?: string };
    expect([report.verdict, report.kind]).toContain('interrupted');
    expect(stderr).not.toMatch(stackTracePattern);
    expect(jvmsOf(toy.temporary)).toEqual([]);
    expect(readdirSync(toy.temporary)).toEqual([]);
  };

  it('stops a running TLC search with exit code 130, leaving no JVM or folder behind', () => {
    return expectCleanInterrupt(['check', 'specs/Endless.tla'], {});
  });

  const spec = 'specs/Endless.tla';
  for (const args of [
    ['simulate', spec],
    ['graph', spec],
    ['types', spec],
    ['check', spec, '--distributed', '1'],
    ['worker', 'localhost'],
    ['replay', 'test/endless.ts'],
    ['coverage', 'test/endless.ts'],
    ['mutate', 'test/endless.ts'],
    ['validate', 'test/running.ts', 'bad/one.ndjson'],
  ]) {
    it(`stops ${args.join(' ')} in the same way`, { tags: 'full' }, () => {
      return expectCleanInterrupt(args, { JAVA_HOME: join(toy.root, 'endless') });
    });
  }
});
