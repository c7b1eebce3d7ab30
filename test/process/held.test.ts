/**
 * A node started with `--held` checks its own steps against the specs, and logs the result on exit.
 */
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';
import { hasJava } from '../toolkit/tlcPresent.ts';
import { pollMs, processRegion } from './processRegion.ts';

const main = join(import.meta.dirname, '../../dist/src/main.js');

interface Line {
  readonly msg: string;
  readonly judged?: number;
}

it.skipIf(!hasJava)('has checked steps by the time of SIGTERM, and rejected none', async () => {
  const told: Line[] = [];
  let silent: Promise<unknown> | undefined;
  const launch = (role: string, args: readonly string[]): ChildProcess => {
    // Check only one node, because each would load the specs in two threads.
    const isHeld = role === 'n1';
    const given = args.filter((arg) => isHeld || arg !== '--held');
    const child = spawn(process.execPath, [main, ...given], {
      stdio: ['ignore', 'ignore', isHeld ? 'pipe' : 'ignore', 'ipc'],
      env: { ...process.env, TRIAD_LOG: 'info' },
    });
    if (!isHeld) return child;
    const lines = createInterface(child.stderr!);
    lines.on('line', (line) => line.includes(' spec') && told.push(JSON.parse(line) as Line));
    silent = once(lines, 'close');
    return child;
  };
  const region = await processRegion({ groups: 1, held: true, launch });
  onTestFinished(() => region.close());
  for (let i = 0; told.length === 0; i += 1) {
    await region.client.put(`k${i % 5}`, `${i}`);
    await setTimeout(pollMs);
  }
  await region.dev.halt('n1', 'SIGTERM');
  await silent;
  expect(told).toMatchObject([
    { msg: 'runtime spec checking started' },
    { msg: 'runtime spec checking finished', refused: 0 },
  ]);
  expect(told[1]!.judged).toBeGreaterThan(0);
});
