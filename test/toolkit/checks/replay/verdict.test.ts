/**
 * Tests how the results of replay shards are merged. A replay passes only if some paths ran and all
 * negative controls were rejected. A negative control is a deliberately corrupted input that proves
 * that the checker can fail.
 */
import { describe, expect, it } from 'vitest';
import { mergeResults } from '../../../../conformance/checks/replay/replay.ts';
import { replaySettings } from '../../../../conformance/checks/replay/shards/shard.ts';
import { shardResult } from '../../../../conformance/checks/replay/shards/shardResult.ts';
import { parameterNames } from './voting.ts';
import {
  emptyResult,
  type StrategyResult,
} from '../../../../conformance/checks/replay/strategyResult.ts';

const passingShard: StrategyResult = {
  ...emptyResult,
  paths: 3,
  steps: 9,
  negativeControls: [{ check: 'replay', what: 'a corrupted tour', rejected: true }],
};

function verdictOf(...results: readonly StrategyResult[]) {
  const settings = replaySettings({ mode: 'tours' });
  const facts = { constants: {}, parameterNames, boundedLeaves: false };
  const shards = results.map((each) => shardResult([each]));
  const { verdict, reason = null, failures } = mergeResults(shards, { facts }, { settings });
  return { verdict, reason, kinds: failures.map((failure) => failure.kind) };
}

describe('the verdict of a replay', () => {
  it('is ok if paths ran and every negative control was rejected', () => {
    expect(verdictOf(passingShard, passingShard)).toEqual({
      verdict: 'ok',
      reason: null,
      kinds: [],
    });
  });

  it('is a violation if any shard accepted a negative control', () => {
    const acceptsControl = {
      ...passingShard,
      negativeControls: [{ ...passingShard.negativeControls[0]!, rejected: false }],
    };
    const { verdict, reason } = verdictOf(passingShard, acceptsControl);
    expect(verdict).toBe('violation');
    expect(reason).toBe('self-test failed: the checker accepted a corrupted tour');
  });

  it('is a violation if no negative control was run', () => {
    const { verdict, reason } = verdictOf({ ...passingShard, negativeControls: [] });
    expect(verdict).toBe('violation');
    expect(reason).toContain('no negative control');
  });

  it('is a violation if failures were counted but none was retained', () => {
    const shardWithOnlyCounts = {
      ...passingShard,
      failureCounts: [{ kind: 'threw', count: 2 }],
    } as const;
    expect(verdictOf(passingShard, shardWithOnlyCounts).verdict).toBe('violation');
  });

  it('is a violation if nothing ran, and unknown if a limit was reached first', () => {
    const emptyShard = { ...passingShard, paths: 0, steps: 0, negativeControls: [] };
    expect(verdictOf(emptyShard, emptyShard)).toMatchObject({
      verdict: 'violation',
      kinds: ['empty'],
    });
    expect(verdictOf(passingShard, emptyShard).verdict).toBe('ok');
    const timedOut = {
      ...passingShard,
      unfinished: { reason: 'the time limit passed' },
    } as const;
    expect(verdictOf(passingShard, timedOut)).toMatchObject({
      verdict: 'unknown',
      reason: timedOut.unfinished.reason,
    });
  });
});
