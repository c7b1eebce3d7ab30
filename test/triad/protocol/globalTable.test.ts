/**
 * Unit tests of src/protocol/globalTable.ts: last-writer-wins replication of one item between
 * regions. A null value is a deletion. `Expire` deletes an item whose time to live has passed. A
 * written item is marked as not yet replicated, and `Unmark` decides whether to clear that mark.
 */
import { describe, expect, it } from 'vitest';
import {
  expire,
  init,
  invariants,
  merge,
  unmark,
  write,
} from '../../../src/protocol/globalTable.ts';

const eastWrite = write(init, { region: 'east', now: 5, value: 'a' });
const westDeletion = write(init, { region: 'west', now: 5, value: null });

describe('Write', () => {
  it('gets a later timestamp than the copy that it replaces, even if the clock is behind', () => {
    expect(write(westDeletion, { region: 'east', now: 1, value: 'b' }).time).toBe(6);
  });
});

describe('Expire', () => {
  it('wins over the version that it deletes, but loses to a later write, even one from a clock that is behind', () => {
    const laterWrite = write(eastWrite, { region: 'a', now: 1, value: 'b' });
    expect(merge(eastWrite, expire(eastWrite)).value).toBeNull();
    expect(merge(expire(eastWrite), laterWrite)).toBe(laterWrite);
    const sameTimeWrite = { ...eastWrite, region: `${eastWrite.region}-2` };
    expect(merge(expire(eastWrite), sameTimeWrite)).toBe(sameTimeWrite);
  });
});

describe('Merge', () => {
  it('breaks a tie in the same way in both regions, even for a deletion', () => {
    expect(invariants.EqualInv([eastWrite, westDeletion])).toBe(false);
    expect(
      invariants.EqualInv([
        merge(eastWrite, westDeletion),
        merge(westDeletion, eastWrite),
        westDeletion,
      ]),
    ).toBe(true);
  });
});

describe('Unmark', () => {
  it('keeps an item marked for replication if it was written again after it was sent', () => {
    expect(unmark(eastWrite, eastWrite)).toBe(true);
    expect(unmark(write(eastWrite, { region: 'east', now: 5, value: 'b' }), eastWrite)).toBe(false);
  });
});
