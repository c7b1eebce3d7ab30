// Tests the supervision of a JVM process, with a Node script in the place of Java.

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { killGroup } from '../../../../conformance/tla/tlc/children.ts';
import { runJvm } from '../../../../conformance/tla/tlc/jvm.ts';

const neverExitingScript = "process.stdout.write('last word\\n'); setInterval(() => {}, 1_000);";

describe('runJvm', () => {
  it.each([
    ['is stopped as soon as its output is complete', 'last word', { end: 'exited', exitCode: 0 }],
    [
      'with incomplete output runs until the timeout',
      'more',
      { end: 'timeout', exitCode: undefined },
    ],
  ])('a program %s', async (_what, finalOutput, expected) => {
    const folder = await mkdtemp(join(tmpdir(), 'bisim-jvm-'));
    let output = '';
    const run = await runJvm({
      ...{ java: process.execPath, args: ['-e', neverExitingScript], cwd: folder, folder },
      timeoutMs: finalOutput === 'more' ? 500 : 60_000,
      onStdout: (chunk) => (output += Buffer.from(chunk).toString()),
      isDone: () => output.includes(finalOutput),
    });
    await rm(folder, { recursive: true });
    expect(run).toMatchObject(expected);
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
