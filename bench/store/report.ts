/** Prints the medians of several rounds, and triad's ratios to the other systems. */
import { quantile } from './loads.ts';
import type { Measurement } from './measure.ts';
import type { Workload } from './workloads.ts';

export type Results = ReadonlyMap<Workload, readonly Measurement[]>;

const columns = {
  perSecond: { title: 'ops/s', digits: 0 },
  serverUs: { title: 'server µs', digits: 0 },
  clientUs: { title: 'client µs', digits: 0 },
  writeCalls: { title: 'writes', digits: 2 },
  wakeUps: { title: 'wake-ups', digits: 2 },
  p50Ms: { title: 'p50 ms', digits: 1 },
  p99Ms: { title: 'p99 ms', digits: 1 },
};
export type Figure = keyof typeof columns;
const figures = Object.keys(columns) as Figure[];

export function median(numbers: readonly number[]): number {
  const sorted = Float64Array.from(numbers).sort();
  return (quantile(sorted, 0.5) + sorted[sorted.length >> 1]!) / 2;
}

const row = (name: string, cells: readonly string[]): string =>
  name.padEnd(20) + cells.map((cell) => cell.padStart(11)).join('');

export function printTable(title: string, results: Results): void {
  const titles = figures.map((figure) => columns[figure].title);
  console.log(`\n${row(title, titles)}`);
  for (const [{ system, op }, runs] of results) {
    const cells = figures.map((figure) =>
      median(runs.map((run) => run[figure])).toFixed(columns[figure].digits),
    );
    const failed = runs.reduce((sum, run) => sum + run.failed, 0);
    console.log(row(`${system} ${op}`, cells) + (failed > 0 ? `  ${failed} FAILED` : ''));
  }
}

/** Ratios are taken within each round, so that a change in the machine's speed cancels out. */
export function printRatios(results: Results, compared: readonly Figure[]): void {
  for (const [ours, ourRuns] of results) {
    if (ours.system !== 'triad') continue;
    for (const [other, otherRuns] of results) {
      if (other === ours || (other.system !== 'etcd' && other.op !== ours.op)) continue;
      const texts = compared.map((figure) => {
        const ratios = ourRuns.map((run, round) => run[figure] / otherRuns[round]![figure]);
        const range = `${Math.min(...ratios).toFixed(2)}–${Math.max(...ratios).toFixed(2)}`;
        return `${columns[figure].title} ×${median(ratios).toFixed(2)} (${range})`;
      });
      console.log(`  ${ours.op} / ${other.system}: ${texts.join(', ')}`);
    }
  }
}
