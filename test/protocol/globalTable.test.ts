import { describe, expect, it } from 'vitest';
import { expire, init, invariants, merge, unmark, write } from '../../src/protocol/globalTable.ts';

const east = write(init, { region: 'east', now: 5, value: 'a' });
const west = write(init, { region: 'west', now: 5, value: null });

describe('Write', () => {
  it('gets a later timestamp than the copy that it replaces, even if the clock is behind', () => {
    expect(write(west, { region: 'east', now: 1, value: 'b' }).time).toBe(6);
  });
});

describe('Expire', () => {
  it('wins over the version that it deletes, but loses to a later write, even one from a clock that is behind', () => {
    const renewed = write(east, { region: 'a', now: 1, value: 'b' });
    expect(merge(east, expire(east)).value).toBeNull();
    expect(merge(expire(east), renewed)).toBe(renewed);
    const tied = { ...east, region: `${east.region}-2` };
    expect(merge(expire(east), tied)).toBe(tied);
  });
});

describe('Merge', () => {
  it('breaks a tie in the same way in both regions, even for a deletion', () => {
    expect(invariants.EqualInv([east, west])).toBe(false);
    expect(invariants.EqualInv([merge(east, west), merge(west, east), west])).toBe(true);
  });
});

describe('Unmark', () => {
  it('keeps an item marked for replication if it was written again after it was sent', () => {
    expect(unmark(east, east)).toBe(true);
    expect(unmark(write(east, { region: 'east', now: 5, value: 'b' }), east)).toBe(false);
  });
});
