/**
 * Tests how the results of replay shards are merged. A replay passes only if some paths ran and all
 * negative controls were rejected. A negative control is a deliberately corrupted input that proves
 * that the checker can fail.
 */
import { describe, expect, it } from 'vitest';
import { mergeResults } from '../../../../conformance/checks/replay/replay.ts';
import {
  replaySettings,
  type ShardResult,
} from '../../../../conformance/checks/replay/shards/shard.ts';
import { parameterNames } from './voting.ts';

const passingShard: ShardResult = {
  ...{ verdict: 'ok', paths: 3, steps: 9, diverged: 0, failures: [], failureCount: 0, seconds: 1 },
  negativeControls: [{ check: 'replay', what: 'a corrupted tour', rejected: true }],
};

function verdictOf(...results: readonly ShardResult[]) {
  const settings = replaySettings({ mode: 'tours' });
  const facts = { constants: {}, parameterNames, boundedLeaves: false };
  const { verdict, reason = null, failures } = mergeResults(results, { facts }, { settings });
  return { verdict, reason, kinds: failures.map((failure) => failure.kind) };
}

describe('the verdict of a replay', () => {
  it('is ok if paths ran and every known-bad case was rejected', () => {
    expect(verdictOf(passingShard, passingShard)).toEqual({
      verdict: 'ok',
      reason: null,
      kinds: [],
    });
  });

  it('is a violation if any shard accepted a known-bad case', () => {
    const acceptsKnownBad = {
      ...passingShard,
      negativeControls: [{ ...passingShard.negativeControls![0]!, rejected: false }],
    };
    const { verdict, reason } = verdictOf(passingShard, acceptsKnownBad);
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
      verdict: 'violation',
      failureCount: 2,
      negativeControls: [],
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
      verdict: 'unknown',
      reason: 'the time limit passed',
    } as const;
    expect(verdictOf(passingShard, timedOut)).toMatchObject({
      verdict: 'unknown',
      reason: timedOut.reason,
    });
  });
});
