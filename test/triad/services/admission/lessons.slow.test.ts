/**
 * Checks that the figures of docs/internals/lessons.md are up to date and support what the page
 * says.
 */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { renderSvg } from '../../../../bench/lessons/chart.ts';
import { figures } from '../../../../bench/lessons/figures.ts';

const docsFolder = new URL('../../../../docs/internals/', import.meta.url);
const readDoc = (path: string): string => readFileSync(new URL(path, docsFolder), 'utf8');
const page = readDoc('lessons.md').replaceAll(/\s+/g, ' ');

type Range = readonly [least: number, most: number];

/**
 * The range that the page claims for each measure of a figure. A regenerated figure must still lie
 * within them. A measure that ends in `Times` is the factor by which a value grows on a cold start,
 * such as the metadata load of the conventional design (`oldTimes`) and of triad (`askedTimes`).
 * The `served` measures are the first, highest and last request rates.
 */
const claimedRanges: Readonly<Record<string, Readonly<Record<string, Range>>>> = {
  skew: { globalThrottledPercent: [0, 0.499] },
  moving: { globalThrottledPercent: [0, 0.049] },
  coldStart: {
    warmHits: [0.9975, 1],
    errors: [0, 0],
    oldTimes: [300, Infinity],
    askedTimes: [0.98, 1.02],
    p99Times: [0, 2],
  },
  elasticity: {
    throttledPercent: [0, 0.099],
    servedFirst: [0, 0],
    servedMost: [100_000, 100_001],
    servedLast: [0, 0],
  },
};

it.each(Object.entries(figures))(
  '%s.svg supports its claims, and matches the output of npm run bench -- lessons',
  { tags: 'full' },
  async (name, computeFigure) => {
    const { chart, facts: quotedPhrases, measures = {} } = await computeFigure();
    expect(Object.keys(measures)).toEqual(Object.keys(claimedRanges[name] ?? {}));
    for (const [measure, [min, max]] of Object.entries(claimedRanges[name] ?? {})) {
      expect(measures[measure], measure).toBeGreaterThanOrEqual(min);
      expect(measures[measure], measure).toBeLessThanOrEqual(max);
    }
    expect(renderSvg(chart)).toBe(readDoc(`lessons/${name}.svg`));
    expect(page).toContain(`(lessons/${name}.svg)`);
    for (const phrase of quotedPhrases) expect(page).toContain(phrase);
  },
);
