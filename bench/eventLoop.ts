/**
 * Measures how long the asynchronous linearizability check blocks the event loop. It reports the
 * median, 99th percentile and maximum CPU time per event loop turn, counting all threads of the
 * process, including the garbage collector and the compiler. The target is at most 50 ms.
 *
 * Usage: npm run bench -- eventLoop [--operations N] [--seed N]
 */
import { parseArgs } from 'node:util';
import type * as History from '../conformance/history.ts';
import { generate, setName } from './history/generate.ts';

const built = new URL('../dist/conformance/history.js', import.meta.url).href;
const { checkLinearizableAsync, kvModel, toColumns } = (await import(built)) as typeof History;
const { values } = parseArgs({
  options: {
    operations: { type: 'string', default: '100000' },
    seed: { type: 'string', default: '7' },
  },
});
const model = kvModel(null);

for (const kind of ['unique', 'cas', 'mixed'] as const) {
  for (const keys of [1, 100]) {
    const sizes = { operations: Number(values.operations), clients: 20, keys };
    const set = { ...sizes, kind, info: 1, bug: 'stale', seed: Number(values.seed) } as const;
    const lines = generate(set).map((line) => JSON.parse(line) as History.Operation);
    const columns = toColumns(lines);
    for (const phase of ['cold', 'warm']) await measure(`${setName(set)}, ${phase}`, columns);
  }
}

async function measure(name: string, columns: History.Columns): Promise<void> {
  const turns: number[] = [];
  let before = process.cpuUsage();
  let running = true;
  const tick = (): void => {
    const { user, system } = process.cpuUsage(before);
    turns.push((user + system) / 1000);
    before = process.cpuUsage();
    if (running) setImmediate(tick);
  };
  setImmediate(tick);
  const { verdict } = await checkLinearizableAsync(columns, model, { limitMs: 5000 });
  running = false;
  turns.sort((a, b) => a - b);
  const formatQuantile = (fraction: number): string =>
    (turns[Math.floor(fraction * (turns.length - 1))] ?? 0).toFixed(1);
  console.log(
    `${name.padEnd(40)} ${verdict.padEnd(9)} ${turns.length} turns, CPU ms per turn: ` +
      `median ${formatQuantile(0.5)}, 99 % ${formatQuantile(0.99)}, longest ${formatQuantile(1)}`,
  );
}
