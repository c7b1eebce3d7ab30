/**
 * Tests that every entry point can stop code that never returns, by the time limit or by Ctrl-C.
 * Exit code 4 means inconclusive, and 130 means interrupted.
 */
import { spawn } from 'node:child_process';
import { existsSync, mkdirSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { blockForever } from '../../blockForever.ts';
import { verifyInProcess } from '../../runInProcess.ts';
import { hasJava, testJar } from '../../tlcPresent.ts';
import {
  waitForExit,
  externalToolkit,
  assertBuildIsFresh,
  toyFiles,
  toyModel,
} from '../../toyProject.ts';
import { ToyProject } from '../../toyProject.ts';

const repository = fileURLToPath(new URL('../../../..', import.meta.url));
const originalBinding = toyFiles['test/register.ts'];

/**
 * Source code of an endless loop. It first creates the file `blocked`, so that a test can tell that
 * the loop has started.
 */
const blockSource = `import { writeFileSync } from 'node:fs';
const block = (): never => { writeFileSync('blocked', ''); ${blockForever} };\n`;

const blockingBindings = {
  action: blockSource + originalBinding.replace('apply(s, c)', 'block()'),
  view: blockSource + originalBinding.replace('({ value: s.value, call: s.call })', 'block()'),
  history:
    blockSource + originalBinding.replace("if (action === 'Invoke')", 'block(); if (!action)'),
  load: `${blockSource}block();\n${originalBinding}`,
};

const config = (timeoutMs: number): string =>
  `export default { timeoutMs: ${timeoutMs}, parallel: 1, specDirectories: [{ specs: 'specs', binding: 'test/register.ts' }] };`;

describe.skipIf(!hasJava)('code that blocks its thread', () => {
  let project: ToyProject;
  const cfg = ['--config', 'specs/MCRegister.cfg'];

  beforeAll(async () => {
    assertBuildIsFresh();
    project = new ToyProject({
      'bisim.config.ts': config(600_000),
      'specs/models.json': { models: [toyModel] },
    });
    // Without this, the separate cache would download the TLC jar again.
    vi.stubEnv('TLA2TOOLS_JAR', (await testJar()).path);
    // Caches the graph, so that a short time limit does not apply to TLC.
    expect((await verifyInProcess(project)).exitCode).toBe(0);
  });

  afterAll(() => {
    vi.unstubAllEnvs();
    project.remove();
  });

  it(
    'makes verify name the blocked function, whether it is a pure action or the history callback',
    { tags: 'full' },
    async () => {
      for (const [binding, name] of [
        [blockingBindings.action, 'Apply'],
        [blockingBindings.history, 'history'],
      ] as const) {
        project.write({ 'test/register.ts': binding, 'bisim.config.ts': config(8_000) });
        const { exitCode, report } = await verifyInProcess(project);
        expect([exitCode, report.problems.join()]).toEqual([
          4,
          expect.stringContaining(`(last started: ${name})`),
        ]);
      }
    },
  );

  it('is stopped while its module is loaded', { tags: 'full' }, async () => {
    project.write({ 'test/register.ts': blockingBindings.load });
    const { exitCode, stderr } = await project.run([
      'replay',
      'test/register.ts',
      '--timeout',
      '1',
    ]);
    expect(exitCode).toBe(4);
    expect(stderr).toMatch(/time limit .* while .*register\.ts was loaded/);
  });

  it.each([
    ['verify', 'action', []],
    ['verify', 'load', []],
    ['mutate', 'view', ['test/register.ts', ...cfg, '--spec', '--max', '1']],
  ] as const)(
    'does not prevent Ctrl-C from stopping %s while it is blocked in %s',
    async (command, blockedPart, args) => {
      const marker = join(project.root, 'blocked');
      rmSync(marker, { force: true });
      project.write({
        'test/register.ts': blockingBindings[blockedPart],
        'bisim.config.ts': config(600_000),
      });
      const child = project.start([command, ...args]);
      const result = waitForExit(child);
      try {
        await vi.waitUntil(() => existsSync(marker) || child.exitCode !== null, 150_000);
      } finally {
        child.kill('SIGINT');
      }
      const { exitCode } = await result;
      expect(exitCode ?? child.signalCode).toBe(blockedPart === 'load' ? 'SIGINT' : 130);
    },
  );

  it('fails its Vitest suite, and lets the next suite run', { tags: 'full' }, async () => {
    mkdirSync(join(project.root, 'node_modules'));
    symlinkSync(repository, join(project.root, 'node_modules/bisim'));
    symlinkSync(join(repository, 'node_modules/vitest'), join(project.root, 'node_modules/vitest'));
    project.write({
      'vitest.config.js': `export default { ${externalToolkit} };`,
      'bisim.config.ts': config(600_000),
      'test/register.ts': originalBinding,
      'test/blocked.test.ts': `import { conformanceSuite } from 'bisim/vitest';
        import { register } from './register.ts';
        const model = '../specs/MCRegister.cfg';
        const block = () => { ${blockForever} };
        const actions = { ...register.actions, Apply: block };
        conformanceSuite({ ...register, name: 'pure', actions }, { model, timeoutMs: 1000 });
        const late = async () => { await new Promise((resolve) => setTimeout(resolve)); block(); };
        conformanceSuite({
          name: 'running', spec: register.spec, start: register.init, observe: register.view,
          actions: { Invoke: late, Apply: () => false, Answer: () => false },
        }, { model, timeoutMs: 1000 });
        conformanceSuite(register, { model });`,
    });
    const args = ['node_modules/vitest/vitest.mjs', 'run', '--reporter=verbose'];
    const env = { ...process.env, NO_COLOR: '1', BISIM_CACHE: project.cache };
    const { stdout, exitCode } = await waitForExit(
      spawn(process.execPath, args, { cwd: project.root, env }),
    );
    expect(stdout).toMatch(/× .*pure conforms .*\n.*\(last started: Apply\)/);
    expect(stdout).not.toMatch(/✓ .*pure conforms .* transitions/);
    expect(stdout).toMatch(/× .*running conforms .*\n.*\(last started: Invoke\)/);
    expect(stdout).toMatch(/✓ .*register conforms .* no gap makes the replay/);
    expect(exitCode).toBe(1);
  });
});
