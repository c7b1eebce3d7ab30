/** Tests when a leader, which has committed 1,000 slots, reports its follower as stalled. */
import { describe, expect, it } from 'vitest';
import { StallMonitor } from '../../../../../src/services/node/status/stallMonitor.ts';
import type { MemberProgress, Replica } from '../../../../../src/services/replica/replica.ts';

const current = { acked: 1_000, copied: 0, durableCommit: 1_000, isGranting: true };

/** The checks, of 50, after which the follower is stalled. */
function stalledChecks(progressAt: (check: number) => Partial<MemberProgress>): number[] {
  const monitor = new StallMonitor();
  const stalled: number[] = [];
  let check = 0;
  const replica = {
    stateWithoutLeases: { phase: 'leader', commit: 1_000, group: { id: 'a', members: ['a', 'b'] } },
    progressOf: () => ({ ...current, ...progressAt(check) }),
  } as unknown as Replica;
  for (; check < 50; check += 1) {
    monitor.check([replica]);
    if (monitor.isStalled(replica, 'b')) stalled.push(check);
  }
  return stalled;
}

describe('a follower', () => {
  it.each([
    ['acknowledges nothing more', { acked: 999 }, 10],
    ['grants no lease in an idle group', { isGranting: false }, 10],
    ['logs entries, but never commits its items', { durableCommit: 5 }, 30],
  ])('is stalled if it %s', (_, progress, first) => {
    expect(stalledChecks(() => progress)[0]).toBe(first);
  });

  it('is not stalled while it is current, or catches up slowly', () => {
    expect(stalledChecks(() => ({}))).toEqual([]);
    expect(stalledChecks((check) => ({ acked: Math.floor(check / 9) }))).toEqual([]);
    expect(stalledChecks((check) => ({ acked: 0, copied: check }))).toEqual([]);
  });

  it('is stalled only until it advances', () => {
    expect(stalledChecks((check) => ({ acked: Math.max(12, check) }))).toEqual([10, 11, 12]);
  });
});
