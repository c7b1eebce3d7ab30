// Runs commands on a machine without Java. A local server offers a real JRE, made by `jlink`.

import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { runInProcess, verifyInProcess } from '../../runInProcess.ts';
import { serveJre, tarGz } from '../../tla/tlc/jreMirror.ts';
import { hasJava, testJar } from '../../tlcPresent.ts';
import { hasToolchain } from '../../toolchains.ts';
import { oneThread, toyFiles, toyModel, ToyProject, waitForExit } from '../../toyProject.ts';

let toy: ToyProject;
let jar: NodeJS.ProcessEnv;

const jresInCache = (): string[] => readdirSync(toy.cache).filter((name) => name.startsWith('jre'));

describe.skipIf(!hasJava)('a machine with only Node', () => {
  beforeEach(async () => {
    toy = new ToyProject({
      ...oneThread,
      // A recording fits a binding only if both name the same module.
      'test/register.ts': toyFiles['test/register.ts'].replace('/Register.tla', '/MCRegister.tla'),
      'specs/models.json': { models: [toyModel] },
    });
    jar = { TLA2TOOLS_JAR: (await testJar()).path };
  });
  afterEach(() => toy.remove());

  it.skipIf(!hasToolchain('java'))(
    'runs TLC in two processes after one download',
    { tags: 'full' },
    async () => {
      const modules =
        'java.logging,java.management,java.naming,java.rmi,java.xml,jdk.jfr,jdk.unsupported';
      execFileSync('jlink', ['--add-modules', modules, '--output', 'jre'], { cwd: toy.root });
      const { environment, requests } = await serveJre(tarGz(toy.root, 'jre'));
      const [verify, doctor] = await Promise.all([
        waitForExit(toy.start(['verify', '--json'], { ...jar, ...environment })),
        waitForExit(toy.start(['doctor'], { ...jar, ...environment })),
      ]);
      expect([verify, doctor]).toMatchObject([{ exitCode: 0 }, { exitCode: 0 }]);
      expect(JSON.parse(verify.stdout)).toMatchObject({ models: [{ source: 'tlc' }] });
      expect(verify.stderr + doctor.stderr).toContain('Temurin');
      expect(requests).toHaveLength(1);
    },
  );

  it.each([
    ['check specs/MCRegister.tla', 3],
    ['types specs/MCRegister.tla', 3],
    ['replay test/register.ts', 3],
    ['replay test/register.ts --mode guided', 3],
    ['replay test/register.ts --mode simulate', 2],
    ['verify', 3],
    ['doctor', 3],
  ])('gives the reason and advice if the download fails in `%s`', async (command, exitCode) => {
    const { environment, requests } = await serveJre(Buffer.of(), (_, response) =>
      response.end('x'),
    );
    const run = await runInProcess(toy, command.split(' '), { ...jar, ...environment });
    expect(run.stderr + run.stdout).toMatch(/wrong checksum.*Install Java 25/s);
    expect(run.exitCode).toBe(exitCode);
    expect(requests).toHaveLength(1);
    expect(jresInCache()).toEqual([]);
  });

  it('downloads nothing for commands that run without Java', { tags: 'full' }, async () => {
    await runInProcess(toy, ['verify', '--record'], jar);
    const { environment, requests } = await serveJre(Buffer.of());
    // An empty cache has no parsed spec that could hide a need for Java.
    const withoutJava = { ...jar, ...environment, BISIM_CACHE: `${toy.cache}-empty` };
    const exitCodeOf = async (...args: string[]): Promise<number | null> =>
      (await runInProcess(toy, args, withoutJava)).exitCode;
    const { report } = await verifyInProcess(toy, [], withoutJava);
    expect(report).toMatchObject({ verdict: 'ok', environment: { java: null } });
    expect(await exitCodeOf('replay', 'test/register.ts')).toBe(0);
    expect(await exitCodeOf('fetch')).toBe(0);
    expect(await exitCodeOf('doctor', '--offline')).toBe(3);
    // With Java, this failure would quote the spec.
    const invokeAlways = toyFiles['src/register.ts'].replace("s.call[c] === 'idle'", 'true');
    toy.write({ 'src/register.ts': invokeAlways });
    expect(await exitCodeOf('replay', 'test/register.ts')).toBe(1);
    expect(requests).toEqual([]);
  });

  it('leaves nothing in the cache after Ctrl-C', { tags: 'full' }, async () => {
    const { environment, server } = await serveJre(Buffer.of(), (_, response) =>
      response.write('x'),
    );
    const child = toy.start(['check', 'specs/MCRegister.tla'], { ...jar, ...environment });
    const exited = waitForExit(child);
    await once(server, 'request');
    child.kill('SIGINT');
    expect(await exited).toMatchObject({ exitCode: 130 });
    expect(jresInCache()).toEqual([]);
  });
});

it('refuses a Node that is too old', async () => {
  const project = new ToyProject({
    'old.cjs': "Object.defineProperty(process.versions, 'node', { value: '24.13.0' });",
  });
  onTestFinished(() => project.remove());
  const { exitCode, stderr } = await project.run(['verify'], { NODE_OPTIONS: '-r ./old.cjs' });
  expect(stderr).toContain('Node 24.13.0 is too old');
  expect(exitCode).toBe(3);
});
