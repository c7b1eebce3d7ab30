/**
 * Tests the token buckets of many partitions on one node. Each partition has its own state, which
 * is compared with the protocol's single state for all partitions. A partition's `share` is its
 * part of the table's capacity, in units per second, and a `cost` is in thousandths of a unit. A
 * Charge message tells a follower the running total of the leader's writes, and a Report tells the
 * leader how many tokens the follower's node has left.
 */
import { expect, it } from 'vitest';
import {
  admitAllocated,
  admitBurst,
  advance,
  collect,
  init,
  refill,
} from '../../../../src/protocol/admission/partitionAdmission.ts';
import type {
  Kind,
  Setup,
  State,
  Step,
} from '../../../../src/protocol/admission/partitionAdmission.ts';
import { partitionLimits, nodeLimits, tickMs } from '../../../../src/services/admission/limits.ts';
import { PartitionBuckets } from '../../../../src/services/admission/partitionBuckets.ts';
import { SeededRandom } from '../../../simulation/seededRandom.ts';

const followers = ['n2', 'n3'];
const partitions = ['1', '2', '3'];
const share = 40;

function bucketsAt(time: { nowMs: number }): PartitionBuckets {
  return new PartitionBuckets({ node: 'n1', nowMs: () => time.nowMs, startedMs: 0 });
}

it(
  'makes the same admission decisions as one combined state, however long each partition was idle',
  { tags: 'slow' },
  () => {
    const random = new SeededRandom(7);
    const time = { nowMs: 0 };
    const buckets = bucketsAt(time);
    const common = { term: 1, followers, share } as const;
    for (const partition of partitions)
      for (const kind of ['read', 'write'] as const)
        buckets.admit({ ...common, partition, kind, cost: 1 });
    const limits = partitionLimits({ read: share, write: share });
    const { cap, rate } = nodeLimits({ read: 3 * share, write: 3 * share });
    const led = Object.fromEntries(
      partitions.map((name) => [name, { limits, followers, term: 1 }]),
    );
    const setup: Setup = {
      self: 'n1',
      nodeCap: cap,
      nodeRate: rate,
      lagMax: 10,
      firstReport: 0,
      led,
    };
    let combinedState: State = init(setup);
    const decideWithCombinedState = (partition: string, kind: Kind, cost: number): string => {
      const request = { partition, kind, cost };
      const [allocated, burst] = [
        admitAllocated(combinedState, request, setup),
        admitBurst(combinedState, request, setup),
      ];
      const step: Step | undefined = allocated ?? burst;
      if (step === undefined) return 'throttled';
      combinedState = step.state;
      return allocated === undefined ? 'burst' : 'allocated';
    };
    for (const partition of partitions)
      for (const kind of ['read', 'write'] as const) decideWithCombinedState(partition, kind, 1);
    const outcomes = new Set<string>();
    for (let i = 0; i < 4_000; i += 1) {
      const partition = partitions[random.below(partitions.length)]!;
      if (random.below(10) === 0) {
        const elapsed = 1 + random.below(5);
        time.nowMs += elapsed * tickMs;
        combinedState = refill(advance(combinedState, { elapsed }, setup)!.state, setup)!.state;
      } else if (random.below(20) === 0) {
        const report = {
          type: 'Report',
          partition,
          term: 1,
          total: combinedState.written[partition]!.total,
        } as const;
        const message = {
          ...report,
          from: followers[random.below(2)]!,
          number: i + 1,
          tokens: 900_000,
        };
        buckets.handleReport(message);
        combinedState = collect(combinedState, message)?.state ?? combinedState;
      } else {
        const kind = random.below(2) === 0 ? 'read' : 'write';
        const cost = 1 + random.below(20_000);
        const outcome = buckets.admit({ ...common, partition, kind, cost });
        expect(outcome, `request ${i}`).toBe(decideWithCombinedState(partition, kind, cost));
        outcomes.add(outcome);
      }
    }
    expect(outcomes).toEqual(new Set(['allocated', 'burst', 'throttled']));
  },
);

it('admits a request that costs more than a full bucket, and further ones once the debt is repaid', () => {
  const time = { nowMs: 0 };
  const buckets = bucketsAt(time);
  const request = { partition: '1', term: 1, followers: [], kind: 'read', share: 10 } as const;
  // A 1 MB page costs 256 units. The partition has 10 units per second and a burst of 3,000.
  const pageCost = 256_000;
  let servedCount = 0;
  while (buckets.admit({ ...request, cost: pageCost }) !== 'throttled') servedCount += 1;
  expect(servedCount).toBe(12);
  time.nowMs += 5_000;
  expect(buckets.admit({ ...request, cost: 1_000 })).toBe('throttled');
  time.nowMs += 26_000;
  expect(buckets.admit({ ...request, cost: 1_000 })).not.toBe('throttled');
});

it('keeps a partition at the larger capacity share until requests have stopped reporting that share', () => {
  const time = { nowMs: 0 };
  const buckets = bucketsAt(time);
  const request = { partition: '1', term: 1, followers: [], kind: 'write' } as const;
  const countAdmitted = (share: number): number => {
    let servedCount = 0;
    while (buckets.admit({ ...request, share, cost: 1_000 }) !== 'throttled') servedCount += 1;
    return servedCount;
  };
  expect(countAdmitted(1_000)).toBe(1_000);
  time.nowMs += 1_000;
  expect(countAdmitted(1)).toBe(1_000);
  time.nowMs += 3_000;
  // The saved burst capacity is capped at the limit for the smaller share.
  expect(countAdmitted(1)).toBeLessThanOrEqual(301);
});

it('has tokens left after a restart, although the leader reports a long history of writes', () => {
  const buckets = bucketsAt({ nowMs: 0 });
  const charge = { type: 'Charge', partition: '1', term: 1 } as const;
  const nodeCapacity = nodeLimits({ read: 0, write: 0 }).cap.write;
  const firstReport = buckets.handleCharge({ ...charge, total: 1e12 })!;
  expect(firstReport).toMatchObject({ total: 1e12 });
  expect(firstReport.tokens).toBeGreaterThan(nodeCapacity / 2);
  const secondReport = buckets.handleCharge({ ...charge, total: 1e12 + 500 })!;
  expect(secondReport.tokens).toBe(firstReport.tokens - 500);
});

it('handles charges for many partitions in constant time each', () => {
  const buckets = bucketsAt({ nowMs: 0 });
  const count = 5_000;
  let acknowledged = 0;
  // If each message did work for every partition, this loop would exceed the test's timeout.
  for (let total = 1; total <= 2; total += 1)
    for (let i = 0; i < count; i += 1) {
      const partition = `${2 ** 33 + i}`;
      const answer = buckets.handleCharge({ type: 'Charge', partition, term: 1, total });
      if (answer?.partition === partition && answer.total === total) acknowledged += 1;
    }
  expect(acknowledged).toBe(2 * count);
});

it('lets concurrent reads overdraw a partition by one of them at most', () => {
  const buckets = bucketsAt({ nowMs: 0 });
  const read = { partition: 'p', term: 1, followers: [], kind: 'read', share: 3_000 } as const;
  const outcomes = Array.from({ length: 100 }, () => buckets.admit({ ...read, cost: 1_000 }));
  expect(outcomes).not.toContain('throttled');
  const served = outcomes.filter(() => buckets.settle({ ...read, cost: 256_000 }, 1_000));
  // After the admissions, 2,900 units pay for 11 reads, and the twelfth overdraws the partition.
  expect(served).toHaveLength(12);
});
