/** Plots the routers' metadata traffic before and after they all lose their caches. */
import { coldStart, sampleMs } from './coldStart.ts';
import type { Sample } from './coldStart.ts';
import type { Chart } from './chart.ts';
import type { Figure } from './figures.ts';

const load = { routers: 8, requestsPerSecond: 16_000 };
/** Every router rereads the record of every table, so more tables make reads queue for longer. */
const [fewTables, manyTables] = [15, 50];
/** Routers send their queries at this interval. A finer resolution would only show the batching. */
const pointMs = 20;
const [fromMs, untilMs] = [-200, 400];

type Run = Awaited<ReturnType<typeof coldStart>>;
type Metric = (samples: readonly Sample[]) => number;

const sumOf = (samples: readonly Sample[], metric: (sample: Sample) => number): number =>
  samples.reduce((sum, sample) => sum + metric(sample), 0);

const perSecond =
  (metric: (sample: Sample) => number): Metric =>
  (samples) =>
    (1_000 * sumOf(samples, metric)) / (samples.length * sampleMs);

const requestRate = perSecond((sample) => sample.requests);
const conventionalRate = perSecond((sample) => sample.conventionalFetches);
const serviceQueryRate = perSecond((sample) => sample.serviceQueries);
const recordReadRate = perSecond((sample) => sample.recordReads);

const p99Ms: Metric = (samples) => {
  const all = samples.flatMap(({ latenciesMs: tookMs }) => tookMs).sort((a, b) => a - b);
  return all[Math.floor(0.99 * all.length)]!;
};

function points({ warm, cold }: Run, metric: Metric): readonly [number, number][] {
  const all = [...warm, ...cold];
  return Array.from({ length: (untilMs - fromMs) / pointMs }).flatMap(
    (_, i): [number, number][] => {
      const atMs = fromMs + i * pointMs;
      const first = warm.length + atMs / sampleMs;
      const value = metric(all.slice(first, first + pointMs / sampleMs));
      return [
        [atMs, value],
        [atMs + pointMs, value],
      ];
    },
  );
}

/** A metric over the first `ms` after the cache loss, as a multiple of its value before. */
const increaseFactor = ({ warm, cold }: Run, metric: Metric, ms = 1_000): number =>
  metric(cold.slice(0, ms / sampleMs)) / metric(warm);

function chartOf(few: Run, many: Run): Chart {
  return {
    title: 'All routers lose their caches at once',
    label: 'time since cache loss, ms',
    ticks: [fromMs, 0, 200, untilMs],
    panels: [
      {
        label: 'lookups per second',
        top: 24_000,
        ticks: [0, 8_000, 16_000, 24_000],
        series: [
          { name: 'conventional cache', style: 'area', points: points(few, conventionalRate) },
          { name: 'triad: metadata service', style: 'good', points: points(few, serviceQueryRate) },
          { name: 'triad: table definitions', style: 'other', points: points(few, recordReadRate) },
        ],
      },
      {
        label: 'p99 latency, ms',
        top: 60,
        ticks: [0, 20, 40, 60],
        height: 130,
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
  const samples = [few, many].flatMap(({ warm, cold }) => [...warm, ...cold]);
  const measures = {
    warmHits: perSecond((sample) => sample.hits)(few.warm) / requestRate(few.warm),
    errors: sumOf(samples, (sample) => sample.requests - sample.latenciesMs.length),
    oldTimes: increaseFactor(few, conventionalRate, sampleMs),
    askedTimes: increaseFactor(few, serviceQueryRate),
    p99Times: Math.max(increaseFactor(few, p99Ms), increaseFactor(many, p99Ms)),
  };
  return {
    chart: chartOf(few, many),
    measures,
    facts: [
      `${Math.round(measures.oldTimes)} times in the first ${sampleMs} ms`,
      `${Math.round(increaseFactor(few, conventionalRate, pointMs))} times over the first ${pointMs}`,
      `${increaseFactor(few, p99Ms).toFixed(2)} times as long`,
      `${Math.round(increaseFactor(few, recordReadRate, pointMs))} times as often`,
      `With ${manyTables} tables the p99 request takes ${increaseFactor(many, p99Ms).toFixed(1)} times`,
    ],
  };
}
