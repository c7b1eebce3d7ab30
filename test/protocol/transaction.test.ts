import { describe, expect, it } from 'vitest';
import * as transaction from '../../src/protocol/transaction.ts';

const { init, stamp, prepare, release } = transaction;
const [first, second] = [stamp(9, 'z'), stamp(10, 'a')];
const existing = { ...init, value: 'old' };
const locked = prepare(existing, first, 'new').state;
const open = transaction.begin(undefined, first, 0)!;
const committed = transaction.decide(open, first, true);
const cancelled = transaction.recover(open, first);

describe('Begin', () => {
  it('records only one transaction per token', () => {
    expect(open).toEqual({ stamp: first, state: 'open', atMs: 0 });
    expect(transaction.begin(open, second, 0)).toBeUndefined();
  });
});

describe('Prepare', () => {
  it('votes yes again for the lock holder, and refuses other transactions', () => {
    expect(prepare(locked, first, 'new')).toEqual({ state: locked, vote: 'yes' });
    expect(prepare(locked, second, 'other')).toEqual({ state: locked, vote: 'locked' });
  });

  it('takes no lock if the condition fails, or after a later transaction', () => {
    expect(prepare(existing, first, undefined)).toEqual({ state: existing, vote: 'refused' });
    expect(prepare({ ...init, floor: second }, first, 'new').vote).toBe('late');
  });
});

describe('Decide', () => {
  it('does not commit a transaction that a sweep has cancelled, or another attempt with the same token', () => {
    expect(transaction.decide(cancelled, first, true)?.state).toBe('cancel');
    expect(transaction.decide(open, second, true)).toBeUndefined();
  });
});

describe('Recover', () => {
  it('does not cancel a committed transaction', () => {
    expect(transaction.recover(committed, first)?.state).toBe('commit');
  });
});

describe('Release', () => {
  it('writes the staged value only when the lock holder commits', () => {
    expect(release(locked, first, 'commit').value).toBe('new');
    expect(release(locked, first, 'cancel').value).toBe('old');
    expect(release(locked, second, 'commit')).toMatchObject({ value: 'old', lock: locked.lock });
  });

  it('blocks a delayed prepare that arrives after the release', () => {
    const { state } = prepare(release(init, first, 'cancel'), first, 'new');
    expect(transaction.invariants.ReleasedInv(state, first)).toBe(true);
  });
});

describe('Finish', () => {
  it('retains the token after a commit, and frees it after a cancellation', () => {
    expect(transaction.finish(open, first, 5)).toBeUndefined();
    expect(transaction.finish(committed, first, 5)).toMatchObject({ state: 'done', atMs: 5 });
    expect(transaction.finish(cancelled, first, 5)).toBeNull();
  });
});

describe('Forget', () => {
  it("measures a token's retention from the end of the transaction", () => {
    const done = transaction.finish(committed, first, 5)!;
    expect([14, 15].map((nowMs) => transaction.forget(done, { nowMs, keptMs: 10 }))).toEqual([
      false,
      true,
    ]);
  });
});

describe('Write', () => {
  it("is blocked by a lock, and a deletion raises the floor to the item's timestamp", () => {
    expect(transaction.write(locked, 'other')).toBeUndefined();
    expect(transaction.write({ ...existing, stamp: first }, null)).toEqual({
      ...init,
      floor: first,
    });
  });
});

describe('Read', () => {
  it('returns the value only if the item is not locked', () => {
    expect([init, existing, locked].map(transaction.read)).toEqual([null, 'old', undefined]);
  });
});

describe('Confirm', () => {
  it('succeeds only if the item was neither written nor locked since it was read', () => {
    expect(transaction.confirm(existing, false)).toBe(true);
    expect(transaction.confirm(existing, true)).toBe(false);
    expect(transaction.confirm(locked, false)).toBe(false);
  });
});
