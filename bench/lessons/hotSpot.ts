/** Plots how slowly adaptive capacity reacts to hot partitions, compared with global admission. */
import { AdaptiveCapacity } from './adaptiveCapacity.ts';
import type { Chart } from './chart.ts';
import type { Figure } from './figures.ts';
import { SimulatedTable, sumTraffic } from './simulatedTable.ts';
import type { Traffic } from './simulatedTable.ts';

const units = 2_000;
const partitions = 8;
const [normalDemand, hotDemand] = [60, 700];
const hotMinute = 3;

type HotPartitionAt = (minute: number) => number | undefined;

interface Simulation {
  readonly table: SimulatedTable;
  readonly afterSecond: (served: readonly Traffic[]) => void;
}

function withAdaptiveCapacity(batchesPerSecond: number): Simulation {
  const capacity = new AdaptiveCapacity(units, partitions);
  const admission = capacity.shareOf;
  const table = new SimulatedTable({ units, isOnDemand: false, admission, batchesPerSecond });
  table.drainBurstCapacity(partitions);
  return { table, afterSecond: (served) => capacity.recordSecond(served) };
}

function withGlobalAdmission(batchesPerSecond: number): Simulation {
  const options = { units, isOnDemand: false, admission: 'global', batchesPerSecond } as const;
  return { table: new SimulatedTable(options), afterSecond: () => undefined };
}

/** Returns the total traffic of each second. */
async function simulate(
  { table, afterSecond }: Simulation,
  minutes: number,
  hotAt: HotPartitionAt,
): Promise<readonly Traffic[]> {
  const seconds: Traffic[] = [];
  for (let second = 0; second < minutes * 60; second += 1) {
    const hotPartition = hotAt(second / 60);
    const demand = Array.from({ length: partitions }, (_, i) =>
      i === hotPartition ? hotDemand : normalDemand,
    );
    const served = await table.runSecond(demand);
    afterSecond(served);
    seconds.push(sumTraffic(served));
  }
  return seconds;
}

const averagedPoints = (
  seconds: readonly Traffic[],
  metric: (second: Traffic) => number,
  windowSeconds: number,
) =>
  seconds.flatMap((_, i): [number, number][] => {
    if (i % windowSeconds > 0) return [];
    const window = seconds.slice(i, i + windowSeconds);
    return [[i / 60, window.reduce((sum, each) => sum + metric(each), 0) / window.length]];
  });

const throttledPercent = (seconds: readonly Traffic[]): number => {
  const { served, throttled } = sumTraffic(seconds);
  return (100 * throttled) / (served + throttled);
};

export async function lagChart(): Promise<Figure> {
  const seconds = await simulate(withAdaptiveCapacity(10), 20, (minute) =>
    minute < hotMinute ? undefined : 0,
  );
  const requested = averagedPoints(seconds, ({ served, throttled }) => served + throttled, 10);
  // The lag ends when throttling falls below a twentieth of a hot and a normal partition's demand.
  const throttled = averagedPoints(seconds, (each) => each.throttled, 30);
  const [untilMinute = 0] =
    throttled.findLast(([, writes]) => writes > (hotDemand + normalDemand) / 20) ?? [];
  const lag = untilMinute - hotMinute;
  const chart: Chart = {
    title: 'One of 8 partitions becomes hot; adaptive capacity follows',
    label: 'time, minutes',
    ticks: [0, 5, 10, 15, 20],
    panels: [
      {
        label: 'writes per second, whole table',
        top: 2_000,
        ticks: [0, 500, 1_000, 1_500, 2_000],
        series: [
          {
            name: 'the table’s capacity',
            style: 'other',
            points: [
              [0, units],
              [20, units],
            ],
          },
          { name: 'requested', style: 'plain', points: requested },
          {
            name: 'served',
            style: 'bad',
            points: averagedPoints(seconds, ({ served }) => served, 10),
          },
        ],
      },
    ],
  };
  return { chart, facts: [`${lag.toFixed(0)} minutes`] };
}

export async function movingChart(): Promise<Figure> {
  const minutes = 20;
  const hotAt = (minute: number): number => Math.floor(minute / 5);
  const [adaptiveRun, globalRun] = [
    await simulate(withAdaptiveCapacity(5), minutes, hotAt),
    await simulate(withGlobalAdmission(5), minutes, hotAt),
  ];
  const throttled = (seconds: readonly Traffic[]) =>
    averagedPoints(seconds, (each) => each.throttled, 20);
  const chart: Chart = {
    title: 'Another partition becomes hot every 5 minutes',
    label: 'time, minutes',
    ticks: [0, 5, 10, 15, 20],
    panels: [
      {
        label: 'throttled writes per second',
        top: 600,
        ticks: [0, 200, 400, 600],
        series: [
          { name: 'adaptive capacity', style: 'area', points: throttled(adaptiveRun) },
          { name: 'global admission', style: 'good', points: throttled(globalRun) },
        ],
      },
    ],
  };
  return {
    chart,
    facts: [`${throttledPercent(adaptiveRun).toFixed(0)}% of the writes`],
    measures: { globalThrottledPercent: throttledPercent(globalRun) },
  };
}
