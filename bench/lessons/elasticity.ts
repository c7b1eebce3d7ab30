/**
 * Plots an on-demand table that scales from zero to 100,000 writes per second and back. Its
 * partitions split as the load grows.
 */
import { isHot, chooseSplitPoint } from '../../src/services/admission/splitPoint.ts';
import { init, owns, split } from '../../src/protocol/split.ts';
import type { Range } from '../../src/protocol/split.ts';
import { evenBoundaries } from '../../src/storage/placement.ts';
import type { Chart } from './chart.ts';
import type { Figure } from './figures.ts';
import { hashOfKey } from './keys.ts';
import { SimulatedTable, sumTraffic } from './simulatedTable.ts';
import type { Traffic } from './simulatedTable.ts';

const peakDemand = 100_000;
/** The write capacity of a new table. */
const initialCapacity = 4_000;
const windowMinutes = 30;
/** The system reaches a steady state this long after demand changes. */
const settledSeconds = 60;
/** Splits are decided from the consumption in an interval of this length. */
const splitIntervalSeconds = 10;
const keys = 16_384;
const sampledHashesMax = 256;

/**
 * The table is idle at first. Demand then grows from one write per second to the initial capacity.
 */
const [idleMinutes, rampEndMinute] = [6, 10];
const minutes = 240;

/**
 * Demand doubles every 31 minutes, so it never exceeds twice the peak of half an hour earlier.
 * After a pause it returns to the peak at once, and finally drops to zero.
 */
function demandAt(minute: number): number {
  if (minute < idleMinutes) return 0;
  if (minute < rampEndMinute) return 2 ** Math.floor(3 * (minute - idleMinutes));
  const doublings = Math.floor((minute - rampEndMinute) / (windowMinutes + 1));
  if (minute < 196) return Math.min(peakDemand, initialCapacity * 2 ** doublings);
  return minute >= 210 && minute < 225 ? peakDemand : 0;
}

const throttledPercent = ({ served, throttled }: Traffic): number =>
  throttled === 0 ? 0 : (100 * throttled) / (served + throttled);

class Partitions {
  readonly ranges: Range[] = evenBoundaries(4).map((from, i, all) =>
    init({ table: 't', group: i, from, until: all[i + 1] ?? null }),
  );
  /** The key hashes of each group. */
  readonly #keyHashes: (readonly string[])[];

  constructor() {
    const all = Array.from({ length: keys }, (_, key) => hashOfKey(key));
    this.#keyHashes = this.ranges.map((range) => all.filter((keyHash) => owns(range, keyHash)));
  }

  /** The fraction of all keys that each partition owns. */
  get keyShares(): readonly number[] {
    return this.#keyHashes.map(({ length }) => length / keys);
  }

  /** `writes` is the rate per second over all partitions. */
  splitHot(writes: number): void {
    for (const { group: parent, generation } of [...this.ranges]) {
      const keyHashes = this.#keyHashes[parent]!;
      if (!isHot({ read: 0, write: (writes * keyHashes.length) / keys })) continue;
      const at = chooseSplitPoint(keyHashes.slice(0, sampledHashesMax)) ?? '';
      const group = this.ranges.length;
      const halves = split(this.ranges[parent]!, { generation, at, group, members: [] });
      if (halves === undefined) continue;
      this.ranges[parent] = halves.parent;
      this.ranges.push(halves.child);
      this.#keyHashes[parent] = keyHashes.filter((keyHash) => owns(halves.parent, keyHash));
      this.#keyHashes.push(keyHashes.filter((keyHash) => owns(halves.child, keyHash)));
    }
  }
}

export async function elasticityChart(): Promise<Figure> {
  const table = new SimulatedTable({
    units: initialCapacity,
    isOnDemand: true,
    admission: 'global',
    batchesPerSecond: 1,
  });
  const partitions = new Partitions();
  const [requested, served, counts] = [[], [], []] as [number, number][][];
  /** Totals for each level of demand. An overall total would hide throttling at low demand. */
  const byDemand = new Map<number, Traffic>();
  let [consumed, changedAt] = [0, 0];
  let { keyShares } = partitions;
  for (let second = 0; second < minutes * 60; second += 1) {
    const demand = demandAt(second / 60);
    if (demand !== demandAt((second - 1) / 60)) changedAt = second;
    const isSteady = second - changedAt > settledSeconds;
    const sum = isSteady
      ? await table.runSteadySecond(demand)
      : sumTraffic(await table.runSecond(keyShares.map((keyShare) => keyShare * demand)));
    consumed += sum.served;
    if (second % splitIntervalSeconds === splitIntervalSeconds - 1) {
      partitions.splitHot(consumed / splitIntervalSeconds);
      ({ keyShares } = partitions);
      consumed = 0;
    }
    byDemand.set(demand, sumTraffic([byDemand.get(demand) ?? sumTraffic([]), sum]));
    if (second % 60 > 0) continue;
    requested!.push([second / 60, demand]);
    served!.push([second / 60, sum.served]);
    counts!.push([second / 60, partitions.ranges.length]);
  }
  const chart: Chart = {
    title: 'On demand: from zero to 100,000 writes per second, down, and up again',
    label: 'time, minutes',
    ticks: [0, 30, 60, 90, 120, 150, 180, 210, 240],
    panels: [
      {
        label: 'writes per second',
        top: 100_000,
        ticks: [0, 25_000, 50_000, 75_000, 100_000],
        series: [
          { name: 'served', style: 'good', points: served! },
          { name: 'requested', style: 'plain', points: requested! },
        ],
      },
      {
        label: 'partitions',
        top: 400,
        ticks: [0, 200, 400],
        height: 110,
        series: [{ name: 'partitions of the table', style: 'other', points: counts! }],
      },
    ],
  };
  const worst = Math.max(...[...byDemand.values()].map(throttledPercent));
  const servedRates = served!.map(([, writes]) => writes);
  return {
    chart,
    facts: [`${partitions.ranges.length} partitions`],
    measures: {
      throttledPercent: worst,
      servedFirst: servedRates[0]!,
      servedMost: Math.max(...servedRates),
      servedLast: servedRates.at(-1)!,
    },
  };
}
