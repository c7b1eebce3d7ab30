/**
 * Tests runtime spec checking. A node started with `--held` checks its own steps against the specs,
 * and on exit logs how many it has checked (`judged`) and rejected (`refused`).
 */
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';
import { hasJava } from '../../toolkit/tlcPresent.ts';
import { pollMs, startProcessRegion } from './processRegion.ts';

const main = join(import.meta.dirname, '../../../dist/src/main.js');

interface LogLine {
  readonly msg: string;
  readonly judged?: number;
}

it.skipIf(!hasJava)(
  'a node with runtime spec checking reports on SIGTERM that it checked steps and rejected none',
  { tags: 'full' },
  async () => {
    const logLines: LogLine[] = [];
    let stderrClosed: Promise<unknown> | undefined;
    const launch = (role: string, args: readonly string[]): ChildProcess => {
      // Check only one node, because each checked node loads the specs in two threads.
      const isChecked = role === 'n1';
      const roleArgs = args.filter((arg) => isChecked || arg !== '--held');
      const child = spawn(process.execPath, [main, ...roleArgs], {
        stdio: ['ignore', 'ignore', isChecked ? 'pipe' : 'ignore', 'ipc'],
        env: { ...process.env, TRIAD_LOG: 'info' },
      });
      if (!isChecked) return child;
      const lines = createInterface(child.stderr!);
      lines.on(
        'line',
        (line) => line.includes(' spec') && logLines.push(JSON.parse(line) as LogLine),
      );
      stderrClosed = once(lines, 'close');
      return child;
    };
    const region = await startProcessRegion({ groups: 1, held: true, launch });
    onTestFinished(() => region.close());
    for (let i = 0; logLines.length === 0; i += 1) {
      await region.client.put(`k${i % 5}`, `${i}`);
      await setTimeout(pollMs);
    }
    await region.dev.halt('n1', 'SIGTERM');
    await stderrClosed;
    expect(logLines).toMatchObject([
      { msg: 'runtime spec checking started' },
      { msg: 'runtime spec checking finished', refused: 0 },
    ]);
    expect(logLines[1]!.judged).toBeGreaterThan(0);
  },
);
