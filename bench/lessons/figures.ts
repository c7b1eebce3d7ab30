/** All figures of docs/internals/lessons.md, keyed by file name. */
import { burstsChart } from './bursts.ts';
import type { Chart } from './chart.ts';
import { metadataLoadChart } from './metadataLoad.ts';
import { elasticityChart } from './elasticity.ts';
import { lagChart, movingChart } from './hotSpot.ts';
import { skewChart } from './skew.ts';

export interface Figure {
  readonly chart: Chart;
  /** Phrases with results, which the page must quote exactly. */
  readonly facts: readonly string[];
  /** Results that a test checks against fixed bounds, independently of the page's text. */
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
