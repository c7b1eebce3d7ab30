/** Plots the routers' metadata traffic before and after they all lose their caches. */
import { coldStart, stepMs } from './coldStart.ts';
import type { Step } from './coldStart.ts';
import type { Chart } from './chart.ts';
import type { Figure } from './figures.ts';

const load = { routers: 8, requestsPerSecond: 16_000 };
/** Every router rereads the record of every table, so more tables make reads queue for longer. */
const [fewTables, manyTables] = [15, 50];
/** Routers send their queries at this interval. A finer resolution would only show the batching. */
const pointMs = 20;
const [fromMs, untilMs] = [-200, 400];

type Run = Awaited<ReturnType<typeof coldStart>>;
type Measure = (steps: readonly Step[]) => number;

const sumOf = (steps: readonly Step[], of: (step: Step) => number): number =>
  steps.reduce((sum, step) => sum + of(step), 0);

const aSecond =
  (of: (step: Step) => number): Measure =>
  (steps) =>
    (1_000 * sumOf(steps, of)) / (steps.length * stepMs);

const requests = aSecond((step) => step.requests);
const old = aSecond((step) => step.old);
const asked = aSecond((step) => step.asked);
const read = aSecond((step) => step.read);

const p99Ms: Measure = (steps) => {
  const all = steps.flatMap(({ tookMs }) => tookMs).sort((a, b) => a - b);
  return all[Math.floor(0.99 * all.length)]!;
};

function points({ warm, cold }: Run, of: Measure): readonly [number, number][] {
  const all = [...warm, ...cold];
  return Array.from({ length: (untilMs - fromMs) / pointMs }).flatMap(
    (_, i): [number, number][] => {
      const atMs = fromMs + i * pointMs;
      const first = warm.length + atMs / stepMs;
      const value = of(all.slice(first, first + pointMs / stepMs));
      return [
        [atMs, value],
        [atMs + pointMs, value],
      ];
    },
  );
}

/** A metric over the first `ms` after the cache loss, as a multiple of its value before. */
const timesOf = ({ warm, cold }: Run, of: Measure, ms = 1_000): number =>
  of(cold.slice(0, ms / stepMs)) / of(warm);

function chartOf(few: Run, many: Run): Chart {
  return {
    title: 'All routers lose their caches at once',
    ...{ label: 'milliseconds after cache loss', ticks: [fromMs, 0, 200, untilMs] },
    panels: [
      {
        label: 'lookups per second',
        ...{ top: 24_000, ticks: [0, 8_000, 16_000, 24_000] },
        series: [
          { name: 'conventional cache', style: 'area', points: points(few, old) },
          { name: 'triad: metadata service', style: 'good', points: points(few, asked) },
          { name: 'triad: table definitions', style: 'other', points: points(few, read) },
        ],
      },
      {
        ...{ label: 'p99, ms', top: 60, ticks: [0, 20, 40, 60], height: 130 },
        series: [
          { name: `${fewTables} tables`, style: 'good', points: points(few, p99Ms) },
          { name: `${manyTables} tables`, style: 'bad', points: points(many, p99Ms) },
        ],
      },
    ],
  };
}

export async function metadataLoadChart(): Promise<Figure> {
  const few = await coldStart({ ...load, tables: fewTables });
  const many = await coldStart({ ...load, tables: manyTables });
  const steps = [few, many].flatMap(({ warm, cold }) => [...warm, ...cold]);
  const measures = {
    warmHits: aSecond((step) => step.hits)(few.warm) / requests(few.warm),
    errors: sumOf(steps, (step) => step.requests - step.tookMs.length),
    oldTimes: timesOf(few, old, stepMs),
    askedTimes: timesOf(few, asked),
    p99Times: Math.max(timesOf(few, p99Ms), timesOf(many, p99Ms)),
  };
  return {
    chart: chartOf(few, many),
    measures,
    facts: [
      `${(100 * measures.warmHits).toFixed(1)} % of the requests`,
      `${Math.round(measures.oldTimes)} times what it was in the first ${stepMs} ms`,
      `${Math.round(timesOf(few, old, pointMs))} times over the first ${pointMs}`,
      `${timesOf(few, p99Ms).toFixed(2)} times as long`,
      `${Math.round(timesOf(few, read, pointMs))} times as often`,
      `With ${manyTables} tables the p99 request takes ${timesOf(many, p99Ms).toFixed(1)} times`,
    ],
  };
}
