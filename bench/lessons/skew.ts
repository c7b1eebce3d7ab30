/** Plots how throttling grows with key skew, for a load below the table's capacity. */
import { partitionOf } from './keys.ts';
import type { Chart, Look, Series } from './chart.ts';
import type { Figure } from './figures.ts';
import { equalShare, SimulatedTable, sumOf } from './simulatedTable.ts';
import type { Admission } from './simulatedTable.ts';

const units = 6_000;
/** The load stays below the table's capacity. */
const load = 0.7 * units;
const keys = 2_000;
const skews = [0, 0.2, 0.4, 0.6, 0.8, 1];
/** The time for the token buckets to settle, and the time that is measured. */
const [beforeSeconds, seconds] = [4, 6];

/** Each partition's demand, when the nth key is requested in proportion to 1 / n^skew. */
export function demandOf(skew: number, partitions: number): readonly number[] {
  const weights = Array.from({ length: keys }, (_, i) => (i + 1) ** -skew);
  const all = weights.reduce((sum, each) => sum + each, 0);
  const demand = Array.from({ length: partitions }, () => 0);
  for (const [i, weight] of weights.entries())
    demand[partitionOf(i, partitions)]! += (load * weight) / all;
  return demand;
}

async function throttled(skew: number, partitions: number, admission: Admission): Promise<number> {
  const table = new SimulatedTable({ units, isOnDemand: false, admission });
  const demand = demandOf(skew, partitions);
  if (admission !== 'global') table.beginSpent(partitions);
  const seen = { served: 0, throttled: 0 };
  for (let second = 0; second < beforeSeconds + seconds; second += 1) {
    const sum = sumOf(await table.second(demand));
    if (second < beforeSeconds) continue;
    seen.served += sum.served;
    seen.throttled += sum.throttled;
  }
  return (100 * seen.throttled) / (seen.served + seen.throttled);
}

async function line(
  name: string,
  style: Look,
  partitions: number,
  admission: Admission,
): Promise<Series> {
  const points: [number, number][] = [];
  for (const skew of skews) points.push([skew, await throttled(skew, partitions, admission)]);
  return { name, style, points };
}

export async function skewChart(): Promise<Figure> {
  const series = [
    await line('equal shares, 8 partitions', 'bad', 8, equalShare(units, 8)),
    await line('equal shares, 64', 'other', 64, equalShare(units, 64)),
    await line('global admission, 64', 'good', 64, 'global'),
  ];
  const [few, many, global] = series.map(({ points }) => `${points.at(-1)![1].toFixed(0)} %`);
  const chart: Chart = {
    title: 'Throttling at 70 % of a table’s capacity',
    label: 'key skew (Zipf exponent; 0 is uniform)',
    ticks: skews,
    panels: [
      {
        label: 'throttled, % of writes',
        top: 30,
        ticks: [0, 10, 20, 30],
        series,
      },
    ],
  };
  return {
    chart,
    facts: [`${few} of the writes`, `${many} with 64`, `${global} with global admission`],
  };
}
