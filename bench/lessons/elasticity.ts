/**
 * Plots an on-demand table that scales from zero to 100,000 writes per second and back. Its
 * partitions split as the load grows.
 */
import { isHot, splitPlace } from '../../src/services/admission/splitPlace.ts';
import { init, owns, split } from '../../src/protocol/split.ts';
import type { Range } from '../../src/protocol/split.ts';
import { evenParts } from '../../src/storage/placement.ts';
import type { Chart } from './chart.ts';
import type { Figure } from './figures.ts';
import { placeOf } from './keys.ts';
import { SimulatedTable, sumOf } from './simulatedTable.ts';
import type { Served } from './simulatedTable.ts';

const most = 100_000;
/** The write capacity of a new table. */
const first = 4_000;
const windowMinutes = 30;
/** The system reaches a steady state this long after demand changes. */
const settledSeconds = 60;
/** Splits are decided from the consumption in an interval of this length. */
const lookSeconds = 10;
const keys = 16_384;
const placesMax = 256;

/**
 * The table is idle at first. Demand then grows from one write per second to the initial capacity.
 */
const [idleMinutes, firstMinute] = [6, 10];
const minutes = 240;

/**
 * Demand doubles every 31 minutes, so it never exceeds twice the peak of half an hour earlier.
 * After a pause it returns to the peak at once, and finally drops to zero.
 */
function demandAt(minute: number): number {
  if (minute < idleMinutes) return 0;
  if (minute < firstMinute) return 2 ** Math.floor(3 * (minute - idleMinutes));
  const doublings = Math.floor((minute - firstMinute) / (windowMinutes + 1));
  if (minute < 196) return Math.min(most, first * 2 ** doublings);
  return minute >= 210 && minute < 225 ? most : 0;
}

const percentOf = ({ served, throttled }: Served): number =>
  throttled === 0 ? 0 : (100 * throttled) / (served + throttled);

class Partitions {
  readonly ranges: Range[] = evenParts(4).map((from, i, all) =>
    init({ table: 't', group: i, from, until: all[i + 1] ?? null }),
  );
  /** The key hashes of each group. */
  readonly #places: (readonly string[])[];

  constructor() {
    const all = Array.from({ length: keys }, (_, key) => placeOf(key));
    this.#places = this.ranges.map((range) => all.filter((place) => owns(range, place)));
  }

  /** The fraction of all keys that each partition owns. */
  get parts(): readonly number[] {
    return this.#places.map(({ length }) => length / keys);
  }

  /** `writes` is the rate per second over all partitions. */
  splitHot(writes: number): void {
    for (const { group: parent, generation } of [...this.ranges]) {
      const places = this.#places[parent]!;
      if (!isHot({ read: 0, write: (writes * places.length) / keys })) continue;
      const at = splitPlace(places.slice(0, placesMax)) ?? '';
      const group = this.ranges.length;
      const halves = split(this.ranges[parent]!, { generation, at, group, members: [] });
      if (halves === undefined) continue;
      this.ranges[parent] = halves.parent;
      this.ranges.push(halves.child);
      this.#places[parent] = places.filter((place) => owns(halves.parent, place));
      this.#places.push(places.filter((place) => owns(halves.child, place)));
    }
  }
}

export async function elasticityChart(): Promise<Figure> {
  const table = new SimulatedTable({
    ...{ units: first, isOnDemand: true, admission: 'global', batchesPerSecond: 1 },
  });
  const partitions = new Partitions();
  const [asked, served, counts] = [[], [], []] as [number, number][][];
  /** Totals for each level of demand. An overall total would hide throttling at low demand. */
  const byDemand = new Map<number, Served>();
  let [consumed, changedAt] = [0, 0];
  let { parts } = partitions;
  for (let second = 0; second < minutes * 60; second += 1) {
    const demand = demandAt(second / 60);
    if (demand !== demandAt((second - 1) / 60)) changedAt = second;
    const isSteady = second - changedAt > settledSeconds;
    const sum = isSteady
      ? await table.steadySecond(demand)
      : sumOf(await table.second(parts.map((part) => part * demand)));
    consumed += sum.served;
    if (second % lookSeconds === lookSeconds - 1) {
      partitions.splitHot(consumed / lookSeconds);
      ({ parts } = partitions);
      consumed = 0;
    }
    byDemand.set(demand, sumOf([byDemand.get(demand) ?? sumOf([]), sum]));
    if (second % 60 > 0) continue;
    asked!.push([second / 60, demand]);
    served!.push([second / 60, sum.served]);
    counts!.push([second / 60, partitions.ranges.length]);
  }
  const chart: Chart = {
    title: 'On demand: from zero to 100,000 writes per second, down, and up again',
    ...{ label: 'minutes', ticks: [0, 30, 60, 90, 120, 150, 180, 210, 240] },
    panels: [
      {
        ...{
          label: 'writes per second',
          top: 100_000,
          ticks: [0, 25_000, 50_000, 75_000, 100_000],
        },
        series: [
          { name: 'served', style: 'good', points: served! },
          { name: 'requested', style: 'plain', points: asked! },
        ],
      },
      {
        ...{ label: 'partitions', top: 400, ticks: [0, 200, 400], height: 110 },
        series: [{ name: 'partitions of the table', style: 'other', points: counts! }],
      },
    ],
  };
  const worst = Math.max(...[...byDemand.values()].map(percentOf));
  const servedAll = served!.map(([, writes]) => writes);
  return {
    chart,
    facts: [`${worst.toFixed(3)} % of the writes`, `${partitions.ranges.length} partitions`],
    measures: {
      throttledPercent: worst,
      servedFirst: servedAll[0]!,
      servedMost: Math.max(...servedAll),
      servedLast: servedAll.at(-1)!,
    },
  };
}
