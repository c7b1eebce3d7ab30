/**
 * Tests `bisim verify` with bad input. Each case exits with the right code, prints a next step,
 * leaves no files behind, and shows a stack trace only with --debug. The exit codes are 1 for a
 * violation, 2 for a usage error, 3 for a problem with the machine, 4 for an inconclusive run and
 * 130 for an interrupted one.
 */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, existsSync, mkdirSync, readdirSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { getJar } from '../../../../conformance/tla/tlc/jar.ts';
import { runInProcess, verifyInProcess } from '../../runInProcess.ts';
import {
  waitForExit,
  assertBuildIsFresh,
  oneThread,
  toyFiles,
  toyModel,
  ToyProject,
} from '../../toyProject.ts';

let jar = '';
beforeAll(async () => {
  assertBuildIsFresh();
  jar = (await getJar()).path;
});

const sharedProject = new ToyProject();
const projects: ToyProject[] = [sharedProject];
const createProject = (changedFiles: Record<string, string | object> = {}): ToyProject => {
  const project = new ToyProject({ ...oneThread, ...changedFiles }, sharedProject.cache);
  projects.push(project);
  return project;
};
afterAll(() => projects.forEach((project) => project.remove()));

const noMutants = { 'specs/models.json': { models: [toyModel] } };
const noJava = { PATH: '/nonexistent', JAVA_HOME: '' };

const cfg = toyFiles['specs/MCRegister.cfg'];
const spec = toyFiles['specs/Register.tla'];
const binding = toyFiles['test/register.ts'];

/** Each case has a title, the changed files, the exit code and the expected message. */
const badInputs: [string, Record<string, string | object>, number, RegExp][] = [
  [
    'a spec that does not parse: file and line',
    { 'specs/Register.tla': spec.replace('Init ==', 'Init = =') },
    2,
    /Register\.tla:8:6: a definition needs ==/,
  ],
  [
    'a constant that the spec does not have',
    { 'specs/MCRegister.cfg': cfg.replace('Clients', 'Customers') },
    2,
    /Customers|Clients/,
  ],
  [
    'a property that the spec does not have',
    { 'specs/MCRegister.cfg': cfg.replace('WrittenInv', 'UnwrittenInv') },
    2,
    /UnwrittenInv/,
  ],
  [
    'a graph without edges',
    {
      'specs/Register.tla': spec
        .replace('call[c] = "idle" /\\', 'FALSE /\\')
        .replace('CHECK_DEADLOCK TRUE', ''),
      'specs/MCRegister.cfg': cfg.replace('CHECK_DEADLOCK TRUE', 'CHECK_DEADLOCK FALSE'),
      'specs/models.json': { models: [{ ...toyModel, expect: { verdict: 'ok' } }] },
    },
    1,
    /no transitions/,
  ],
  [
    'a model without replay whose Init is true in no state',
    {
      'specs/Register.tla': spec.replace('Init ==', 'Init == FALSE /\\'),
      'specs/models.json': {
        models: [{ ...toyModel, replay: false, tours: false, expect: { verdict: 'ok' } }],
      },
    },
    1,
    /Init is true in no state/,
  ],
  [
    'a binding that lacks an action',
    { 'test/register.ts': binding.replace(/ *Answer:.*\n/, '') },
    2,
    /lacks Answer/,
  ],
  [
    'a binding that names an action that the spec does not have',
    { 'test/register.ts': binding.replace('Answer:', 'Steal: () => undefined,\n    Answer:') },
    2,
    /names Steal/,
  ],
  [
    'a binding that does not parse',
    { 'test/register.ts': `${binding}\nexport const = 1;\n` },
    2,
    /register\.ts cannot be loaded/,
  ],
];

describe('bad input', () => {
  it.each([
    ['--checker engine --record', '--record needs TLC'],
    ['--checker both --no-second-opinion', 'contradicts --checker both'],
  ])('refuses %s', async (flags, message) => {
    const { exitCode, stderr } = await runInProcess(sharedProject, ['verify', ...flags.split(' ')]);
    expect([exitCode, stderr]).toEqual([2, expect.stringContaining(message)]);
  });

  for (const [title, changedFiles, code, pattern] of badInputs) {
    it(`exits with ${code}: ${title}`, async () => {
      // All cases use the same paths, so that unchanged files are transpiled only once.
      sharedProject.write({ ...toyFiles, ...oneThread, ...noMutants, ...changedFiles });
      const { exitCode, stdout, stderr } = await runInProcess(sharedProject, ['verify'], {
        TLA2TOOLS_JAR: jar,
      });
      expect(stdout + stderr).toMatch(pattern);
      expect(exitCode).toBe(code);
      expect(stdout + stderr).toMatch(/^\s*next: \S+/m);
      expect(stdout + stderr).not.toMatch(/^\s+at .*\(?.*:\d+:\d+\)?$/m);
      expect(readdirSync(sharedProject.temporary)).toEqual([]);
    });
  }

  it('shows the stack trace of an error with --debug', async () => {
    const project = createProject({ 'test/register.ts': 'throw new Error("on loading");\n' });
    const { exitCode, stderr } = await project.run(['verify', '--debug'], { TLA2TOOLS_JAR: jar });
    expect(exitCode).toBe(2);
    expect(stderr).toMatch(/at .*register\.ts/);
  });

  it('prints one JSON object with --json even if nothing could be run', async () => {
    const { report, exitCode } = await createProject({
      'bisim.config.ts': 'export default 1;',
    }).verify();
    expect([exitCode, report.verdict, report.problems.length]).toEqual([2, 'error', 1]);
  });
});

describe('verify on a machine', () => {
  it('without Java replays recorded graphs, reports what it skipped, and passes', async () => {
    const project = createProject();
    const recorded = await verifyInProcess(project, ['--record'], { TLA2TOOLS_JAR: jar });
    expect(recorded.exitCode).toBe(0);
    expect(existsSync(join(project.root, 'specs/recorded/MCRegister.graph'))).toBe(true);
    const { report, exitCode } = await project.verify([], noJava);
    expect([exitCode, report.environment.java]).toEqual([0, null]);
    expect(report.models[0]).toMatchObject({
      source: 'recording',
      modelChecked: false,
      distinct: 22,
    });
    expect([report.edges, report.histories]).toEqual([
      recorded.report.edges,
      recorded.report.histories,
    ]);
    expect(report.mutants.killed).toBe(1);
    expect(report.skipped.map(({ what }) => what)).toEqual([
      '1 spec mutants',
      "TLC's check of MCRegister",
    ]);
    const textRun = await project.run(['verify'], noJava);
    expect(textRun.stdout).toMatch(/replayed, not checked \(recorded graph/);
    project.write({ 'specs/models.json': { models: [{ ...toyModel, tier: 'first' }] } });
    const firstTier = await project.verify(['--tier', 'first'], noJava);
    expect([firstTier.exitCode, firstTier.report.edges]).toEqual([3, 0]);
    expect(firstTier.stderr).toContain('The first tier runs TLC');
  });

  it('without Java refuses a recorded graph of an older spec', async () => {
    const project = createProject(noMutants);
    await verifyInProcess(project, ['--record'], { TLA2TOOLS_JAR: jar });
    project.write({ 'specs/Register.tla': spec.replace('VARIABLES', 'Changed == 1\nVARIABLES') });
    const { report, exitCode } = await project.verify([], noJava);
    expect([exitCode, report.verdict, report.edges]).toEqual([3, 'error', 0]);
    expect(report.skipped[0]?.reason).toMatch(/older spec or cfg/);
  });

  it('without Java or recorded graphs verifies nothing and exits with 3', async () => {
    const { report, exitCode } = await createProject(noMutants).verify([], noJava);
    expect([exitCode, report.verdict]).toEqual([3, 'error']);
    expect(report.problems.join()).toMatch(/nothing was verified[^]*next: Install Java/);
  });

  it('with a Java that is too old exits with 3', async () => {
    const project = createProject(noMutants);
    project.write({ 'old/java': '#!/bin/sh\necho \'openjdk version "1.8.0_392"\' >&2\n' });
    chmodSync(join(project.root, 'old/java'), 0o755);
    const oldJavaEnvironment = { PATH: `${join(project.root, 'old')}`, JAVA_HOME: '' };
    const { exitCode, stderr } = await project.run(['verify'], oldJavaEnvironment);
    expect(stderr).toMatch(/1\.8\.0_392[^]*next: Install Java/);
    expect(exitCode).toBe(3);
  });

  it('with a jar that has the wrong hash exits with 3 and reports both hashes', async () => {
    const project = createProject({ ...noMutants, 'other.jar': 'no jar' });
    const { exitCode, stderr } = await project.run(['verify', '--jar', 'other.jar']);
    expect(stderr).toMatch(/[0-9a-f]{64}[^]*[0-9a-f]{64}[^]*next: /);
    expect(exitCode).toBe(3);
  });

  it('with a full disk exits with 3', async ({ skip }) => {
    const project = createProject(noMutants);
    const disk = join(project.root, 'disk');
    mkdirSync(disk);
    try {
      execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=16k', 'tmpfs', disk], { stdio: 'ignore' });
    } catch {
      skip('mounting a 16 kB disk requires root');
    }
    try {
      const fullDiskEnvironment = { TLA2TOOLS_JAR: jar, TMPDIR: disk };
      const { exitCode, stdout, stderr } = await project.run(
        ['verify', '--no-cache'],
        fullDiskEnvironment,
      );
      expect(stdout + stderr).toMatch(/next: Free space/);
      expect(exitCode, stdout + stderr).toBe(3);
    } finally {
      execFileSync('umount', [disk]);
    }
  });
});

/** A model with infinitely many states, so that checking it never finishes. */
const endlessModelFiles = {
  ...noMutants,
  'specs/Register.tla': spec
    .replace('call\nvars', 'call, count\nvars')
    .replace('<<value, call>>', '<<value, call, count>>')
    .replace('"idle"]\nInvoke', '"idle"] /\\ count = 0\nInvoke')
    .replaceAll('UNCHANGED value', "UNCHANGED value /\\ count' = count + 1")
    .replace("value' = c\n", "value' = c /\\ count' = count + 1\n"),
  'test/register.ts': binding,
};

describe('a run that is stopped', () => {
  it('by its time limit is inconclusive and exits with 4', async () => {
    const config = toyFiles['bisim.config.ts'].replace('libraries', 'timeoutMs: 1000, libraries');
    const project = createProject({ ...endlessModelFiles, 'bisim.config.ts': config });
    const { report, exitCode } = await verifyInProcess(project, [], { TLA2TOOLS_JAR: jar });
    expect([exitCode, report.verdict]).toEqual([4, 'unknown']);
    expect(report.problems.join('\n')).toMatch(/timeout[^]*next: Make the model smaller/);
    expect(readdirSync(project.temporary)).toEqual([]);
  });

  it('by Ctrl-C kills its JVMs, removes its folders, and exits with 130', async () => {
    const project = createProject(endlessModelFiles);
    // Otherwise the engine would search for seconds before the first JVM starts.
    const child = project.start(['verify', '--json', '--checker', 'tlc'], { TLA2TOOLS_JAR: jar });
    const result = waitForExit(child);
    const tlcFolders = (): string[] =>
      readdirSync(project.temporary).filter((name) => name.startsWith('bisim-tlc-'));
    await vi.waitFor(() => expect(tlcFolders().length).toBeGreaterThan(0), {
      timeout: 60_000,
      interval: 20,
    });
    child.kill('SIGINT');
    const { exitCode, stdout } = await result;
    expect(exitCode).toBe(130);
    expect(JSON.parse(stdout)).toMatchObject({ verdict: 'interrupted' });
    expect(readdirSync(project.temporary)).toEqual([]);
    expect(jvmsOf(project.temporary)).toEqual([]);
  });
});

describe('Ctrl-C during the first download of TLC', () => {
  const model = ['--config', 'specs/MCRegister.cfg'];

  it.each([
    ['verify', []],
    ['replay', ['test/register.ts', ...model]],
    ['types', ['specs/Register.tla', ...model]],
  ])('stops %s', async (command, args) => {
    const project = new ToyProject();
    projects.push(project);
    const unresponsiveServer = createServer().listen(0, '127.0.0.1');
    await once(unresponsiveServer, 'listening');
    const { port } = unresponsiveServer.address() as AddressInfo;
    const child = project.start([command, ...args], {
      TLA2TOOLS_JAR: '',
      BISIM_TLC_RELEASES: `http://127.0.0.1:${port}`,
    });
    const result = waitForExit(child);
    try {
      await Promise.race([once(unresponsiveServer, 'request'), result]);
      child.kill('SIGINT');
      expect(await result).toMatchObject({ exitCode: 130 });
      expect(readdirSync(join(project.cache, 'jar'))).toEqual([]);
    } finally {
      child.kill('SIGKILL');
      unresponsiveServer.close().closeAllConnections();
    }
  });
});

/** Returns the Java processes whose command line contains the folder. */
function jvmsOf(folder: string): string[] {
  const processList = execFileSync('ps', ['-eo', 'args'], { encoding: 'utf8' });
  return processList.split('\n').filter((line) => line.includes(folder) && line.includes('java'));
}
