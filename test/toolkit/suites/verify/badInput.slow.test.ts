/**
 * Tests `bisim verify` where a transcript cannot: with a stack trace, a full disk, a time limit or a
 * signal. The transcripts of the topic `verify` have its other bad inputs.
 */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readdirSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { getJar } from '../../../../conformance/tla/tlc/jar.ts';
import { verifyInProcess } from '../../runInProcess.ts';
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

const spec = toyFiles['specs/Register.tla'];
const binding = toyFiles['test/register.ts'];

describe('bad input', () => {
  it('shows the stack trace of an error with --debug', async () => {
    const project = createProject({ 'test/register.ts': 'throw new Error("on loading");\n' });
    const { exitCode, stderr } = await project.run(['verify', '--debug'], { TLA2TOOLS_JAR: jar });
    expect(exitCode).toBe(2);
    expect(stderr).toMatch(/at .*register\.ts/);
  });

  it(
    'prints one JSON object with --json even if nothing could be run',
    { tags: 'full' },
    async () => {
      const { report, exitCode } = await createProject({
        'bisim.config.ts': 'export default 1;',
      }).verify();
      expect([exitCode, report.verdict, report.problems.length]).toEqual([2, 'error', 1]);
    },
  );
});

describe('verify on a machine', () => {
  it('with a full disk exits with 3', { tags: 'full' }, async ({ skip }) => {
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
  it('by its time limit is inconclusive and exits with 4', { tags: 'full' }, async () => {
    const config = toyFiles['bisim.config.ts'].replace('libraries', 'timeoutMs: 1000, libraries');
    const project = createProject({ ...endlessModelFiles, 'bisim.config.ts': config });
    const { report, exitCode } = await verifyInProcess(project, [], { TLA2TOOLS_JAR: jar });
    expect([exitCode, report.verdict]).toEqual([4, 'unknown']);
    expect(report.problems.join('\n')).toMatch(/timeout[^]*next: Make the model smaller/);
    expect(readdirSync(project.temporary)).toEqual([]);
  });

  it(
    'by Ctrl-C kills its JVMs, removes its folders, and exits with 130',
    { tags: 'full' },
    async () => {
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
    },
  );
});

describe('Ctrl-C during the first download of TLC', () => {
  const model = ['--config', 'specs/MCRegister.cfg'];

  it.each([
    ['verify', []],
    ['replay', ['test/register.ts', ...model]],
    ['types', ['specs/Register.tla', ...model]],
  ])('stops %s', { tags: 'full' }, async (command, args) => {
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
