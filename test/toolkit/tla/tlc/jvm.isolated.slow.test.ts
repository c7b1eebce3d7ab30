// Tests the supervision of a JVM process, with a Node script in the place of Java.

import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { Worker } from 'node:worker_threads';
import { execa } from 'execa';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { killGroup } from '../../../../conformance/tla/tlc/children.ts';
import { runJvm, type JvmOptions } from '../../../../conformance/tla/tlc/jvm.ts';

const neverExitingScript = "process.stdout.write('last word\\n'); setInterval(() => {}, 1_000);";
const pidScript = 'console.log(String(process.pid)); setInterval(() => {}, 1_000);';

function optionsFor(script: string) {
  const folder = mkdtempSync(join(tmpdir(), 'bisim-jvm-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return { java: process.execPath, args: ['-e', script], cwd: folder, folder, timeoutMs: 60_000 };
}

const runScript = (script: string, options: Partial<JvmOptions> = {}) =>
  runJvm({ ...optionsFor(script), onStdout: () => undefined, ...options });

async function expectEnded(pid: number): Promise<void> {
  expect(pid).toBeGreaterThan(0);
  // An orphan stays a zombie in a container whose first process reaps none.
  const state = async () => (await execa({ reject: false })`ps -o stat= -p ${pid}`).stdout.trim();
  await expect.poll(state, { timeout: 20_000 }).toMatch(/^(Z|$)/);
}

describe('runJvm', () => {
  it.each([
    ['is stopped as soon as its output is complete', 'last word', { end: 'exited', exitCode: 0 }],
    [
      'with incomplete output runs until the timeout',
      'more',
      { end: 'timeout', exitCode: undefined },
    ],
  ])('a program %s', async (_what, finalOutput, expected) => {
    let output = '';
    const run = await runScript(neverExitingScript, {
      timeoutMs: finalOutput === 'more' ? 500 : 60_000,
      onStdout: (chunk) => (output += Buffer.from(chunk).toString()),
      isDone: () => output.includes(finalOutput),
    });
    expect(run).toMatchObject(expected);
  });

  it.each([0, -5])('times out if %d ms are left', async (timeoutMs) => {
    expect(await runScript(neverExitingScript, { timeoutMs })).toMatchObject({ end: 'timeout' });
  });

  it('lets a program exit in its grace period, and still reports a timeout', async () => {
    const run = await runScript('setTimeout(() => {}, 50)', { timeoutMs: 1, graceMs: 60_000 });
    expect(run).toMatchObject({ end: 'timeout', exitCode: 0 });
  });

  it('reports the first of two reasons to end', async () => {
    const endAfter = async (order: readonly ('stop' | 'abort')[]) => {
      const controller = new AbortController();
      const onStart = (stop: () => void): void => {
        for (const step of order) (step === 'stop' ? stop : () => controller.abort())();
      };
      return (await runScript(neverExitingScript, { signal: controller.signal, onStart })).end;
    };
    expect(await endAfter(['stop', 'abort'])).toBe('stopped');
    expect(await endAfter(['abort', 'stop'])).toBe('aborted');
  });

  it('streams more output than execa would buffer, and keeps the end of the errors', async () => {
    const script = `process.stdout.write(Buffer.alloc(120e6));
      process.stderr.write('e'.repeat(1e6) + 'end');
      process.exitCode = 3;`;
    let bytes = 0;
    const run = await runScript(script, { onStdout: (chunk) => (bytes += chunk.length) });
    expect(run).toMatchObject({ end: 'exited', exitCode: 3 });
    expect(bytes).toBe(120e6);
    expect(run.stderr).toBe('end'.padStart(64 * 1024, 'e'));
  });

  it('reports the exit of a program that has not read its input', async () => {
    const input = new PassThrough();
    input.write(Buffer.alloc(4e6));
    const run = await runScript('process.exit(7)', { input });
    expect(run).toMatchObject({ end: 'exited', exitCode: 7 });
  });

  it('omits the variables that would change the flags of the JVM', async () => {
    vi.stubEnv('JAVA_TOOL_OPTIONS', '-Xmx1m');
    onTestFinished(() => void vi.unstubAllEnvs());
    const run = await runScript('console.error(String(process.env.JAVA_TOOL_OPTIONS))');
    expect(run.stderr).toBe('undefined\n');
  });

  it('says that a missing Java could not be started', async () => {
    const java = join(tmpdir(), 'absent', 'java');
    await expect(runScript('', { java })).rejects.toMatchObject({
      code: 'tlc-start',
      message: `${java} could not be started: spawn ${java} ENOENT`,
    });
  });

  it('finishes while a test environment, such as jsdom, replaces AbortController', async () => {
    class ForeignController {
      readonly signal = { aborted: false, addEventListener() {}, removeEventListener() {} };
      abort(): void {}
    }
    vi.stubGlobal('AbortController', ForeignController);
    onTestFinished(() => void vi.unstubAllGlobals());
    expect(await runScript('')).toMatchObject({ end: 'exited', exitCode: 0 });
    expect(AbortController).toBe(ForeignController);
  });

  it('finishes while a test fakes the timers', async () => {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    expect(await runScript('')).toMatchObject({ end: 'exited', exitCode: 0 });
  });
});

describe.skipIf(process.platform === 'win32')('no JVM is left', () => {
  const module = new URL('../../../../dist/conformance/tla/tlc/jvm.js', import.meta.url).href;
  /** A program that starts a JVM, and prints its pid. */
  const ownerScript = (): string => `import(${JSON.stringify(module)}).then(({ runJvm }) => runJvm({
    ...${JSON.stringify(optionsFor(pidScript))},
    onStdout: (chunk) => process.stdout.write(chunk),
  }));`;

  it('after an abort, if `java` is a script that starts it as a child', async () => {
    const controller = new AbortController();
    let pid = 0;
    const run = await runScript('', {
      java: 'sh',
      args: ['-c', '"$0" -e "$1"; true', process.execPath, pidScript],
      signal: controller.signal,
      onStdout(chunk) {
        pid = Number(Buffer.from(chunk).toString());
        controller.abort();
      },
    });
    expect(run.end).toBe('aborted');
    await expectEnded(pid);
  });

  it.each(['SIGINT', 'SIGKILL'] as const)('after a %s of its owner', async (signal) => {
    const owner = execa(process.execPath, ['-e', ownerScript()], { reject: false });
    const [pid] = (await once(owner.stdout, 'data')) as [Buffer];
    owner.kill(signal);
    expect((await owner).signal).toBe(signal);
    await expectEnded(Number(pid.toString()));
  });

  it('after its worker thread is terminated', async () => {
    const worker = new Worker(ownerScript(), { eval: true, stdout: true });
    const [pid] = (await once(worker.stdout, 'data')) as [Buffer];
    await worker.terminate();
    await expectEnded(Number(pid.toString()));
  });
});

it('treats the EPERM that macOS reports for a group of zombies as already exited', () => {
  const kill = vi.spyOn(process, 'kill').mockImplementation(() => {
    throw Object.assign(new Error('kill EPERM'), { code: 'EPERM' });
  });
  onTestFinished(() => kill.mockRestore());
  expect(() => killGroup(2 ** 30)).not.toThrow();
  expect(kill).toHaveBeenCalledOnce();
});
