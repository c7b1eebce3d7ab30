/** Plots how slowly adaptive capacity reacts to hot partitions, compared with global admission. */
import { AdaptiveCapacity } from './adaptiveCapacity.ts';
import type { Chart } from './chart.ts';
import type { Figure } from './figures.ts';
import { SimulatedTable, sumOf } from './simulatedTable.ts';
import type { Served } from './simulatedTable.ts';

const units = 2_000;
const partitions = 8;
const [rest, hot] = [60, 700];
const hotMinute = 3;

type Hot = (minute: number) => number | undefined;

interface Run {
  readonly table: SimulatedTable;
  readonly after: (served: readonly Served[]) => void;
}

function adaptive(batchesPerSecond: number): Run {
  const capacity = new AdaptiveCapacity(units, partitions);
  const admission = capacity.shareOf;
  const table = new SimulatedTable({ units, isOnDemand: false, admission, batchesPerSecond });
  table.beginSpent(partitions);
  return { table, after: (served) => capacity.look(served) };
}

function global(batchesPerSecond: number): Run {
  const o = { units, isOnDemand: false, admission: 'global', batchesPerSecond } as const;
  return { table: new SimulatedTable(o), after: () => undefined };
}

/** Returns the total traffic of each second. */
async function run({ table, after }: Run, minutes: number, hotAt: Hot): Promise<readonly Served[]> {
  const seconds: Served[] = [];
  for (let second = 0; second < minutes * 60; second += 1) {
    const at = hotAt(second / 60);
    const demand = Array.from({ length: partitions }, (_, i) => (i === at ? hot : rest));
    const served = await table.second(demand);
    after(served);
    seconds.push(sumOf(served));
  }
  return seconds;
}

const points = (seconds: readonly Served[], of: (second: Served) => number, every: number) =>
  seconds.flatMap((_, i): [number, number][] => {
    if (i % every > 0) return [];
    const some = seconds.slice(i, i + every);
    return [[i / 60, some.reduce((sum, each) => sum + of(each), 0) / some.length]];
  });

const shareOf = (seconds: readonly Served[]): string => {
  const { served, throttled } = sumOf(seconds);
  return `${((100 * throttled) / (served + throttled)).toFixed(1)} %`;
};

export async function lagChart(): Promise<Figure> {
  const seconds = await run(adaptive(10), 20, (minute) => (minute < hotMinute ? undefined : 0));
  const all = points(seconds, ({ served, throttled }) => served + throttled, 10);
  // The lag ends when throttling falls below a twentieth of a hot and a normal partition's demand.
  const throttled = points(seconds, (each) => each.throttled, 30);
  const [untilMinute = 0] = throttled.findLast(([, writes]) => writes > (hot + rest) / 20) ?? [];
  const lag = untilMinute - hotMinute;
  const chart: Chart = {
    title: 'One of 8 partitions becomes hot; adaptive capacity follows',
    ...{ label: 'minutes', ticks: [0, 5, 10, 15, 20] },
    panels: [
      {
        ...{
          label: 'writes per second, whole table',
          top: 2_000,
          ticks: [0, 500, 1_000, 1_500, 2_000],
        },
        series: [
          {
            name: 'the table’s capacity',
            style: 'other',
            points: [
              [0, units],
              [20, units],
            ],
          },
          { name: 'requested', style: 'plain', points: all },
          { name: 'served', style: 'bad', points: points(seconds, ({ served }) => served, 10) },
        ],
      },
    ],
  };
  return { chart, facts: [`${lag.toFixed(0)} minutes`] };
}

export async function movingChart(): Promise<Figure> {
  const minutes = 20;
  const hotAt = (minute: number): number => Math.floor(minute / 5);
  const [before, now] = [
    await run(adaptive(5), minutes, hotAt),
    await run(global(5), minutes, hotAt),
  ];
  const throttled = (seconds: readonly Served[]) => points(seconds, (each) => each.throttled, 20);
  const chart: Chart = {
    title: 'Another partition becomes hot every 5 minutes',
    ...{ label: 'minutes', ticks: [0, 5, 10, 15, 20] },
    panels: [
      {
        ...{ label: 'throttled writes per second', top: 600, ticks: [0, 200, 400, 600] },
        series: [
          { name: 'adaptive capacity', style: 'area', points: throttled(before) },
          { name: 'global admission', style: 'good', points: throttled(now) },
        ],
      },
    ],
  };
  return {
    chart,
    facts: [`${shareOf(before)} of the writes`, `global admission ${shareOf(now)}`],
  };
}
