/**
 * Unit tests of src/protocol/transaction.ts (two-phase commit with timestamp ordering), one
 * describe per action. `Begin`, `Decide`, `Recover`, `Finish` and `Forget` act on a transaction's
 * entry in the ledger, the table of decisions by idempotency token. The other actions act on one
 * item. A `stamp` is a transaction's timestamp, and `floor` is the stamp of all items that have
 * none of their own.
 */
import { describe, expect, it } from 'vitest';
import * as transaction from '../../../src/protocol/transaction.ts';

const { init, stamp, prepare, release } = transaction;
const [earlierStamp, laterStamp] = [stamp(9, 'z'), stamp(10, 'a')];
const existingItem = { ...init, value: 'old' };
const lockedItem = prepare(existingItem, earlierStamp, 'new').state;
const openEntry = transaction.begin(undefined, earlierStamp, 0)!;
const committedEntry = transaction.decide(openEntry, earlierStamp, true);
const cancelledEntry = transaction.recover(openEntry, earlierStamp);

describe('Begin', () => {
  it('records only one transaction per idempotency token', () => {
    expect(openEntry).toEqual({ stamp: earlierStamp, state: 'open', atMs: 0 });
    expect(transaction.begin(openEntry, laterStamp, 0)).toBeUndefined();
  });
});

describe('Prepare', () => {
  it('votes yes again for the lock holder, and refuses other transactions', () => {
    expect(prepare(lockedItem, earlierStamp, 'new')).toEqual({ state: lockedItem, vote: 'yes' });
    expect(prepare(lockedItem, laterStamp, 'other')).toEqual({ state: lockedItem, vote: 'locked' });
  });

  it('takes no lock if the condition fails, or after a later transaction', () => {
    expect(prepare(existingItem, earlierStamp, undefined)).toEqual({
      state: existingItem,
      vote: 'refused',
    });
    expect(prepare({ ...init, floor: laterStamp }, earlierStamp, 'new').vote).toBe('late');
  });
});

describe('Decide', () => {
  it('does not commit a transaction that recovery has cancelled, or another attempt with the same token', () => {
    expect(transaction.decide(cancelledEntry, earlierStamp, true)?.state).toBe('cancel');
    expect(transaction.decide(openEntry, laterStamp, true)).toBeUndefined();
  });
});

describe('Recover', () => {
  it('does not cancel a committed transaction', () => {
    expect(transaction.recover(committedEntry, earlierStamp)?.state).toBe('commit');
  });
});

describe('Release', () => {
  it('writes the staged value only when the lock holder commits', () => {
    expect(release(lockedItem, earlierStamp, 'commit').value).toBe('new');
    expect(release(lockedItem, earlierStamp, 'cancel').value).toBe('old');
    expect(release(lockedItem, laterStamp, 'commit')).toMatchObject({
      value: 'old',
      lock: lockedItem.lock,
    });
  });

  it('blocks a delayed prepare that arrives after the release', () => {
    const { state } = prepare(release(init, earlierStamp, 'cancel'), earlierStamp, 'new');
    expect(transaction.invariants.ReleasedInv(state, earlierStamp)).toBe(true);
  });
});

describe('Finish', () => {
  it('retains the token after a commit, and frees it after a cancellation', () => {
    expect(transaction.finish(openEntry, earlierStamp, 5)).toBeUndefined();
    expect(transaction.finish(committedEntry, earlierStamp, 5)).toMatchObject({
      state: 'done',
      atMs: 5,
    });
    expect(transaction.finish(cancelledEntry, earlierStamp, 5)).toBeNull();
  });
});

describe('Forget', () => {
  it("measures a token's retention from the end of the transaction", () => {
    const doneEntry = transaction.finish(committedEntry, earlierStamp, 5)!;
    expect([14, 15].map((nowMs) => transaction.forget(doneEntry, { nowMs, keptMs: 10 }))).toEqual([
      false,
      true,
    ]);
  });
});

describe('Write', () => {
  it("is blocked by a lock, and a deletion raises the group's default timestamp (the floor) to the item's", () => {
    expect(transaction.write(lockedItem, 'other')).toBeUndefined();
    expect(transaction.write({ ...existingItem, stamp: earlierStamp }, null)).toEqual({
      ...init,
      floor: earlierStamp,
    });
  });
});

describe('Read', () => {
  it('returns the value only if the item is not locked', () => {
    expect([init, existingItem, lockedItem].map(transaction.read)).toEqual([
      null,
      'old',
      undefined,
    ]);
  });
});

describe('Confirm', () => {
  it('succeeds only if the item was neither written nor locked since it was read', () => {
    // The second argument says whether the item was written since it was read.
    expect(transaction.confirm(existingItem, false)).toBe(true);
    expect(transaction.confirm(existingItem, true)).toBe(false);
    expect(transaction.confirm(lockedItem, false)).toBe(false);
  });
});
