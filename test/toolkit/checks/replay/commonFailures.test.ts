/** A run with sorted sets excuses a failure only if it has got past it. */
import { describe, expect, it } from 'vitest';
import { isPastAllFailures } from '../../../../conformance/checks/replay/shards/commonFailures.ts';
import { shardResult } from '../../../../conformance/checks/replay/shards/shardResult.ts';
import { emptyResult } from '../../../../conformance/checks/replay/strategyResult.ts';
import type { ReplayFailure } from '../../../../conformance/results/replay/failure.ts';

const failure: ReplayFailure = {
  kind: 'forbidden',
  summary: 'a wrong step',
  differences: [],
  failing: { start: 0, edges: [1, 2] },
};

const passedAfter = (steps: number) => shardResult([{ ...emptyResult, steps }]);
const failed = shardResult([{ ...emptyResult, steps: 100, failures: [failure] }]);

describe('a pass that its time budget has ended', () => {
  it('is past a failure if its case passes alone, however many steps the run took', async () => {
    expect(await isPastAllFailures(passedAfter(10), failed, async () => undefined)).toBe(true);
    expect(await isPastAllFailures(passedAfter(1_000), failed, async () => failure)).toBe(false);
  });

  it('needs as many steps as the failed run if there is no graph', async () => {
    expect(await isPastAllFailures(passedAfter(99), failed, undefined)).toBe(false);
    expect(await isPastAllFailures(passedAfter(100), failed, undefined)).toBe(true);
  });
});
