import { describe, expect, it } from 'vitest';
import * as transaction from '../../src/protocol/transaction.ts';

const { init, stamp, prepare, release } = transaction;
const [earlierStamp, laterStamp] = [stamp(9, 'z'), stamp(10, 'a')];
const existing = { ...init, value: 'old' };
const locked = prepare(existing, earlierStamp, 'new').state;
const open = transaction.begin(undefined, earlierStamp, 0)!;
const committed = transaction.decide(open, earlierStamp, true);
const cancelled = transaction.recover(open, earlierStamp);

describe('Begin', () => {
  it('records only one transaction per idempotency token', () => {
    expect(open).toEqual({ stamp: earlierStamp, state: 'open', atMs: 0 });
    expect(transaction.begin(open, laterStamp, 0)).toBeUndefined();
  });
});

describe('Prepare', () => {
  it('votes yes again for the lock holder, and refuses other transactions', () => {
    expect(prepare(locked, earlierStamp, 'new')).toEqual({ state: locked, vote: 'yes' });
    expect(prepare(locked, laterStamp, 'other')).toEqual({ state: locked, vote: 'locked' });
  });

  it('takes no lock if the condition fails, or after a later transaction', () => {
    expect(prepare(existing, earlierStamp, undefined)).toEqual({
      state: existing,
      vote: 'refused',
    });
    expect(prepare({ ...init, floor: laterStamp }, earlierStamp, 'new').vote).toBe('late');
  });
});

describe('Decide', () => {
  it('does not commit a transaction that a sweep has cancelled, or another attempt with the same token', () => {
    expect(transaction.decide(cancelled, earlierStamp, true)?.state).toBe('cancel');
    expect(transaction.decide(open, laterStamp, true)).toBeUndefined();
  });
});

describe('Recover', () => {
  it('does not cancel a committed transaction', () => {
    expect(transaction.recover(committed, earlierStamp)?.state).toBe('commit');
  });
});

describe('Release', () => {
  it('writes the staged value only when the lock holder commits', () => {
    expect(release(locked, earlierStamp, 'commit').value).toBe('new');
    expect(release(locked, earlierStamp, 'cancel').value).toBe('old');
    expect(release(locked, laterStamp, 'commit')).toMatchObject({
      value: 'old',
      lock: locked.lock,
    });
  });

  it('blocks a delayed prepare that arrives after the release', () => {
    const { state } = prepare(release(init, earlierStamp, 'cancel'), earlierStamp, 'new');
    expect(transaction.invariants.ReleasedInv(state, earlierStamp)).toBe(true);
  });
});

describe('Finish', () => {
  it('retains the token after a commit, and frees it after a cancellation', () => {
    expect(transaction.finish(open, earlierStamp, 5)).toBeUndefined();
    expect(transaction.finish(committed, earlierStamp, 5)).toMatchObject({
      state: 'done',
      atMs: 5,
    });
    expect(transaction.finish(cancelled, earlierStamp, 5)).toBeNull();
  });
});

describe('Forget', () => {
  it("measures a token's retention from the end of the transaction", () => {
    const done = transaction.finish(committed, earlierStamp, 5)!;
    expect([14, 15].map((nowMs) => transaction.forget(done, { nowMs, keptMs: 10 }))).toEqual([
      false,
      true,
    ]);
  });
});

describe('Write', () => {
  it("is blocked by a lock, and a deletion raises the group's default timestamp (the floor) to the item's", () => {
    expect(transaction.write(locked, 'other')).toBeUndefined();
    expect(transaction.write({ ...existing, stamp: earlierStamp }, null)).toEqual({
      ...init,
      floor: earlierStamp,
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
