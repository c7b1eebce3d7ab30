/** Tests how Ctrl-C affects a process that runs until it is asked to stop. */
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { expect, it } from 'vitest';
import { roleVariable } from '../../../src/services/local/roleVariable.ts';

const command = new URL('../../../dist/src/main/command.js', import.meta.url);

/**
 * A process that never finishes shutting down. When asked to stop, it sends itself a second SIGINT,
 * as npx would.
 */
const script = `
  import { waitForShutdown } from '${command.href}';
  waitForShutdown().then(() => {
    process.kill(process.pid, 'SIGINT');
    setImmediate(() => console.log('asked'));
  });
  setTimeout(() => undefined, 60_000);
  console.log('up');
`;

async function startProcess(environment: Readonly<Record<string, string>>): Promise<ChildProcess> {
  const child = spawn(process.execPath, ['--input-type=module', '-e', script], {
    stdio: ['ignore', 'pipe', 'inherit', 'ipc'],
    env: { ...process.env, ...environment },
  });
  await once(child.stdout!, 'data');
  return child;
}

/** Sends SIGINT until the process dies, and returns what it printed meanwhile. */
async function interruptUntilExit(child: ChildProcess): Promise<string> {
  const printed = child.stdout!.toArray();
  const interrupt = (): unknown => child.signalCode ?? void child.kill('SIGINT');
  await expect.poll(interrupt, { timeout: 30_000 }).toBe('SIGINT');
  return (await printed).join('');
}

it('Ctrl-C requests a graceful shutdown even if it is delivered twice at once, and a later Ctrl-C kills the process', async () => {
  expect(await interruptUntilExit(await startProcess({}))).toBe('asked\n');
});

it('a child process of a local region ignores the first Ctrl-C, which its supervisor handles, but a later one kills it', async () => {
  expect(await interruptUntilExit(await startProcess({ [roleVariable]: 'n1' }))).toBe('');
});
