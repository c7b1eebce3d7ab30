/**
 * Measures `bisim linearize` on queues and sets, as a multiple of its CPU time on a key-value
 * history of the same size. That includes starting Node, reading the file and the explanation.
 */
import { spawnSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { generate, type GeneratedSet } from './generate.ts';

const cli = fileURLToPath(new URL('../../dist/conformance/cli.js', import.meta.url));
const operations = 100_000;

const cases = [
  ['unique', 'none'],
  ['queue', 'none'],
  ['queue', 'stale'],
  ['set', 'none'],
  ['set', 'lost'],
] as const;

/** Long queues and short ones, which are also measured with 1 % of their enqueues retried. */
const retryCases = [
  [48, 'none'],
  [48, 'stale'],
  [48, 'lost'],
  [55, 'none'],
  [55, 'lost'],
] as const;

export function compareRetries(folder: string, seed: number): void {
  for (const [dequeues, bug] of retryCases) {
    const set = {
      kind: 'queue',
      operations,
      dequeues,
      bug,
      seed,
      clients: 10,
      keys: 1,
      info: 1,
    } as const;
    const seconds = cpuSeconds(folder, { ...set, retried: 1 }, 3);
    console.log(
      `queue with retries, ${dequeues} % dequeues, bug ${bug}: ${seconds.toFixed(2)} s, ` +
        `${(seconds / cpuSeconds(folder, set, 3)).toFixed(1)} x without retries`,
    );
  }
}

/** Prints one line for each case. */
export function compareCollections(folder: string, seed: number): void {
  let baseline: number | undefined;
  for (const [kind, bug] of cases) {
    const set = { kind, bug, seed, clients: 10, keys: 1, info: 1 };
    const seconds = cpuSeconds(folder, { ...set, operations }, 3);
    const tenfold = cpuSeconds(folder, { ...set, operations: 10 * operations }, 1);
    baseline ??= seconds;
    console.log(
      `${`${kind}, bug ${bug}`.padEnd(20)} ${seconds.toFixed(2)} s, ` +
        `${(seconds / baseline).toFixed(1)} x key-value, ` +
        `${(tenfold / seconds).toFixed(1)} x at ten times the size`,
    );
  }
}

/** The median user and system time of the command. Throws if its verdict is wrong. */
function cpuSeconds(folder: string, set: GeneratedSet, runs: number): number {
  const file = join(folder, 'collection.jsonl');
  writeFileSync(file, `${generate(set).join('\n')}\n`);
  const script = 'TIMEFORMAT="%U %S"; time "$0" "$@"';
  const times = Array.from({ length: runs }, () => {
    const args = ['-c', script, process.execPath, cli, 'linearize', file];
    const { status, stdout, stderr } = spawnSync('bash', args, {
      cwd: import.meta.dirname,
      encoding: 'utf8',
    });
    if (status !== (set.bug === 'none' ? 0 : 1))
      throw new Error(`wrong verdict: ${stdout}${stderr}`);
    const [user, system] = stderr.trim().split(/\s+/).slice(-2).map(Number);
    return user! + system!;
  });
  rmSync(file);
  return times.sort((a, b) => a - b)[runs >> 1]!;
}
