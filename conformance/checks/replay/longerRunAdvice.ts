/** How to let a replay that samples its model get further, with each way of running it. */
import type { StepsByRunner } from '../../base/verdict/gaps/gapKind.ts';
import type { ReplaySettings } from './shards/shard.ts';

export interface Advice {
  readonly next: string;
  readonly nextIn: StepsByRunner;
}

/** The other modes try every transition already. */
export const longerRunAdvice: Readonly<Partial<Record<ReplaySettings['mode'], Advice>>> = {
  walk: {
    next: 'Omit --mode, so that every transition is tried.',
    nextIn: { vitest: 'Omit `mode`, so that every transition is tried.' },
  },
  overlap: { next: 'Omit --mode: only calls that did not overlap count.', nextIn: {} },
  trace: { next: 'Add a trace that gets there.', nextIn: {} },
  simulate: {
    next: 'Raise --num and --depth, for more and longer paths.',
    nextIn: { verify: 'Raise "num" and "depth" under this model\'s "simulate" in models.json.' },
  },
  guided: {
    next: 'Raise --steps and --depth, for more and longer paths.',
    nextIn: {
      verify: 'Raise "steps" and "depth" under this model\'s "guided" in models.json.',
      vitest: "Raise `steps` and `depth` in the suite's option `guided`.",
    },
  },
};
