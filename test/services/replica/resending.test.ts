/**
 * A leader retransmits for as long as a member lacks entries, and sends nothing to an idle group.
 */
import { describe, expect, it } from 'vitest';
import { resend } from '../../../src/protocol/replication/append.ts';
import { CommandLog, noop } from '../../../src/protocol/replication/commandLog.ts';
import { init } from '../../../src/protocol/replication/state.ts';
import type { State } from '../../../src/protocol/replication/state.ts';
import { Resending } from '../../../src/services/replica/resending.ts';

const members = ['a', 'b', 'c'];
const leader = init({ id: 'a', members, storage: members, leaseMs: 0, driftMs: 0 });
const at = (b: number, c: number): State => ({
  ...leader,
  log: CommandLog.of([noop, noop, noop]),
  acked: { b, c },
});

describe('retransmission', () => {
  // Under load, progress summed over all members would hide a member that has stalled.
  it('is due if a member has made no progress, and not while all members advance', () => {
    const resending = new Resending();
    expect(resending.isDue(at(1, 1))).toBe(false);
    expect(resending.isDue(at(2, 2))).toBe(false);
    expect(resending.isDue(at(3, 2))).toBe(true);
  });

  it('sends bounded batches, and continues as they are acknowledged', () => {
    const resending = new Resending();
    const value = 'x'.repeat(1 << 20);
    const command = { kind: 'write', call: 'c', key: 'k', value } as const;
    const log = CommandLog.of(Array.from({ length: 30 }, () => command));
    const lacking = (b: number): State => ({ ...leader, log, acked: { b, c: 30 } });
    const slots = resending.slots(lacking(1));
    expect([slots >= 1, slots <= 5]).toEqual([true, true]);
    const { outputs = [] } = resend({ ...lacking(1), phase: 'leader' }, { slotsMax: slots }) ?? {};
    expect(outputs.length).toBe(slots);
    expect(resending.continues(lacking(slots), 'b')).toBe(false);
    expect(resending.continues(lacking(1 + slots), 'b')).toBe(true);
    expect(resending.continues(lacking(1 + slots), 'b')).toBe(false);
    expect(resending.slots(lacking(29))).toBe(1);
    expect(resending.continues(lacking(30), 'b')).toBe(false);
  });

  it('gives a member several ticks for a single large item', () => {
    const command = { kind: 'write', call: 'c', key: 'k', value: 'x'.repeat(300_000) } as const;
    const state = { ...at(1, 1), log: CommandLog.of([noop, command]) };
    const resending = new Resending();
    expect(Array.from({ length: 10 }, () => resending.isDue(state)).indexOf(true)).toBe(6);
  });

  describe('after a large batch', () => {
    const command = { kind: 'write', call: 'c', key: 'k', value: 'x'.repeat(1 << 20) } as const;
    const log = CommandLog.of(Array.from({ length: 30 }, () => command));
    const lacking = (c: number): State => ({ ...leader, log, acked: { b: 1, c } });
    function afterBatch(state: State): Resending {
      const resending = new Resending();
      resending.isDue(state);
      resending.slots(state);
      return resending;
    }

    it('repeats it on the tenth tick', () => {
      const resending = afterBatch(lacking(30));
      const due = Array.from({ length: 11 }, () => resending.isDue(lacking(30)));
      expect(due.indexOf(true)).toBe(9);
    });

    it('repeats it at once on a new connection', () => {
      const resending = afterBatch(lacking(30));
      resending.mayHaveLost();
      expect(resending.isDue(lacking(30))).toBe(true);
    });

    it('does not delay another member that lacks little', () => {
      const state = { ...lacking(30), log: CommandLog.of([...log.slice(1), noop]) };
      expect(afterBatch(state).isDue(state)).toBe(true);
    });

    it.each([0, 29])('does not repeat it on every tick for another member at slot %i', (slot) => {
      const resending = afterBatch(lacking(slot));
      const due = Array.from({ length: 30 }, () => resending.isDue(lacking(slot)));
      expect(due.filter(Boolean)).toHaveLength(3);
    });
  });

  // A member ignores a commit that arrives before its slot, and in an idle group no later write
  // repeats it.
  it('repeats the commit once when all members have the whole log, and then stops', () => {
    const resending = new Resending();
    expect(resending.isDue(at(3, 2))).toBe(false);
    expect(resending.isDue(at(3, 3))).toBe(true);
    expect(resending.isDue(at(3, 3))).toBe(false);
    resending.mayHaveLost();
    expect(resending.isDue(at(3, 3))).toBe(true);
    expect(resending.isDue(at(3, 3))).toBe(false);
  });
});

describe('futile retransmission', () => {
  const granting = (c: number, untilMs = Infinity): State => ({
    ...at(3, c),
    group: { ...leader.group, leaseMs: 1_000 },
    held: { b: Infinity, c: untilMs },
  });
  /** Returns the ticks at which it is detected. The ticks are three leases apart. */
  function found(states: readonly State[], isLinkNew = true): number[] {
    const resending = new Resending();
    if (isLinkNew) resending.mayHaveLost();
    return states.flatMap((state, i) => {
      if (resending.isInVain(state, i * 3_000)) return [i];
      resending.isDue(state);
      return [];
    });
  }
  const always = (state: State): State[] => Array<State>(8).fill(state);

  it('is detected once if a member has reconnected and grants leases, but accepts no entries', () => {
    expect(found(always(granting(1)))).toEqual([2]);
  });

  it('is not detected for a member that is unreachable, is up to date, or has a slow disk', () => {
    expect(found(always(granting(1, 0)))).toEqual([]);
    expect(found(always(granting(3)))).toEqual([]);
    expect(found(always(granting(1)), false)).toEqual([]);
    expect(found([granting(1), ...always(granting(2))])).toEqual([]);
  });
});
