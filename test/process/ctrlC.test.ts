/** What Ctrl-C does to a process that runs until it is asked to end. */
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { expect, it } from 'vitest';
import { roleVariable } from '../../src/services/local/roleVariable.ts';

const command = new URL('../../dist/src/main/command.js', import.meta.url);

/** One that never comes to its end. When it is asked to, it gets that Ctrl-C once more, as from npx. */
const script = `
  import { asked } from '${command.href}';
  asked().then(() => {
    process.kill(process.pid, 'SIGINT');
    setImmediate(() => console.log('asked'));
  });
  setTimeout(() => undefined, 60_000);
  console.log('up');
`;

async function started(environment: Readonly<Record<string, string>>): Promise<ChildProcess> {
  const child = spawn(process.execPath, ['--input-type=module', '-e', script], {
    stdio: ['ignore', 'pipe', 'inherit', 'ipc'],
    env: { ...process.env, ...environment },
  });
  await once(child.stdout!, 'data');
  return child;
}

/** Gives what it has printed meanwhile. */
async function pressedUntilEnd(child: ChildProcess): Promise<string> {
  const printed = child.stdout!.toArray();
  const pressed = (): unknown => child.signalCode ?? void child.kill('SIGINT');
  await expect.poll(pressed, { timeout: 30_000 }).toBe('SIGINT');
  return (await printed).join('');
}

it('asks it to end, also where it comes twice at once; another one ends it', async () => {
  expect(await pressedUntilEnd(await started({}))).toBe('asked\n');
});

it('is left to the starter by a role of a local region; another one ends it', async () => {
  expect(await pressedUntilEnd(await started({ [roleVariable]: 'n1' }))).toBe('');
});
