/**
 * Unit tests of src/protocol/regionRestore.ts for cases that its models are too small for: more
 * groups, more transactions, and groups that are deleted. A "mark" is a checkpoint across all
 * replication groups, made of two consecutive passes over their commit slots: `slots`, and then
 * `reach`. `serving` holds the commit slots that leaders have just reported. A "cut" is the slot
 * through which each group is restored, and `closed` extends a cut until it splits no transaction.
 */
import { describe, expect, it } from 'vitest';
import { closure, init, observe, precedes, publish } from '../../../src/protocol/regionRestore.ts';
import type { Mark, Slots, Step } from '../../../src/protocol/regionRestore.ts';

/** Maps the groups 1, 2 and so on to the given slots. */
const slotsOf = (...slots: number[]): Slots => new Map(slots.map((slot, i) => [i + 1, slot]));
const markOf = (...slots: number[]): Mark => ({
  slots: slotsOf(...slots),
  reach: slotsOf(...slots),
});

describe('Observe', () => {
  it('ends a pass once each group has been seen with a leader, even if never all at once', () => {
    const groups = [1, 2];
    const firstPass = observe(init, { serving: slotsOf(3, 4), groups });
    const partialSecondPass = observe(firstPass.state, { serving: new Map([[2, 5]]), groups });
    expect([firstPass.mark, partialSecondPass.mark]).toEqual([undefined, undefined]);
    const { mark } = observe(partialSecondPass.state, { serving: slotsOf(6), groups });
    expect(mark).toEqual({ slots: slotsOf(3, 4), reach: slotsOf(6, 5) });
  });
});

describe('Publish', () => {
  it('takes the newest mark that the archive holds for every group', () => {
    const observedMarks = [markOf(1, 1), markOf(2, 1), markOf(2, 2)];
    expect(publish(observedMarks, slotsOf(9, 1))).toBe(observedMarks[1]);
    expect(publish(observedMarks, slotsOf(9))).toBeUndefined();
  });
});

describe('Restore', () => {
  it('extends the cut transitively to a transaction that precedes an included one in a log', () => {
    // One log entry of a transaction. `phase` orders the entries within the transaction.
    const step = (group: number, slot: number, phase: number): Step => ({ group, slot, phase });
    const transactions = [
      [step(3, 7, 1), step(2, 4, 2)],
      [step(2, 5, 1), step(1, 1, 2), step(2, 9, 3)],
    ];
    expect(closure(slotsOf(1, 0, 0), transactions)).toEqual(slotsOf(1, 5, 7));
  });

  it('can be bounded by two marks between which a group was deleted', () => {
    expect([precedes(markOf(1, 5), markOf(2)), precedes(markOf(3, 5), markOf(2))]).toEqual([
      true,
      false,
    ]);
  });
});
