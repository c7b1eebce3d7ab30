/** All figures of docs/internals/lessons.md, by the names of their files. */
import { burstsChart } from './bursts.ts';
import type { Chart } from './chart.ts';
import { metadataLoadChart } from './metadataLoad.ts';
import { elasticityChart } from './elasticity.ts';
import { lagChart, movingChart } from './hotSpot.ts';
import { skewChart } from './skew.ts';

export interface Figure {
  readonly chart: Chart;
  /** What the page says of it. */
  readonly facts: readonly string[];
  /** What is held to a bound, whatever the page says. */
  readonly measures?: Readonly<Record<string, number>>;
}

export const figures: Readonly<Record<string, () => Promise<Figure>>> = {
  skew: skewChart,
  bursts: burstsChart,
  lag: lagChart,
  moving: movingChart,
  coldStart: metadataLoadChart,
  elasticity: elasticityChart,
};
