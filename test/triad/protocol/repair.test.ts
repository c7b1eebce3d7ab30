/**
 * Unit tests of src/protocol/repair.ts, one describe per action. `holding` lists the members that
 * have a copy of the data, and `accused` those that found their own copy damaged. `GiveUp` discards
 * a copy so that it can be rebuilt, and `whole` returns the members with an intact copy.
 */
import { describe, expect, it } from 'vitest';
import { giveUp, healthy, init, invariants } from '../../../src/protocol/repair.ts';

const healthyGroup = init(['a', 'b', 'c']);

describe('GiveUp', () => {
  it('discards a damaged copy while both other copies are intact', () => {
    const step = giveUp({ ...healthyGroup, accused: ['a'] }, { replica: 'a' });
    expect(step?.outputs).toEqual([{ kind: 'giveUp', replica: 'a' }]);
    expect(step?.state).toEqual({ ...healthyGroup, holding: ['b', 'c'], accused: [] });
  });

  it.each([
    ['two copies report damage', { accused: ['a', 'b'] }],
    ['all copies report damage at once', { accused: ['a', 'b', 'c'] }],
    ['another one is waiting to be rebuilt', { holding: ['a', 'b'], accused: ['a'] }],
    ['it reports no damage', { accused: ['b'] }],
  ])('keeps the copy if %s', (_, overrides) => {
    expect(giveUp({ ...healthyGroup, ...overrides }, { replica: 'a' })).toBeUndefined();
  });

  it('keeps the only copy of a group', () => {
    expect(giveUp({ ...init(['a']), accused: ['a'] }, { replica: 'a' })).toBeUndefined();
  });
});

describe('HeldInv and healthy', () => {
  it('require a majority of copies, and count only copies with no reported damage as intact', () => {
    expect(invariants.HeldInv(healthyGroup)).toBe(true);
    expect(invariants.HeldInv({ ...healthyGroup, holding: ['b'] })).toBe(false);
    expect(healthy({ ...healthyGroup, holding: ['a', 'b'], accused: ['b'] })).toEqual(['a']);
  });
});
