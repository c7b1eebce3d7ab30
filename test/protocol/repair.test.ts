/** Unit tests of src/protocol/repair.ts, one describe per action. */
import { describe, expect, it } from 'vitest';
import { giveUp, init, invariants, whole } from '../../src/protocol/repair.ts';

const healthyGroup = init(['a', 'b', 'c']);

describe('GiveUp', () => {
  it('discards a damaged copy while both other copies are intact', () => {
    const step = giveUp({ ...healthyGroup, accused: ['a'] }, { replica: 'a' });
    expect(step?.outputs).toEqual([{ kind: 'giveUp', replica: 'a' }]);
    expect(step?.state).toEqual({ ...healthyGroup, holding: ['b', 'c'], accused: [] });
  });

  it.each([
    ['two are accused', { accused: ['a', 'b'] }],
    ['all are accused at once', { accused: ['a', 'b', 'c'] }],
    ['another one is waiting to be rebuilt', { holding: ['a', 'b'], accused: ['a'] }],
    ['it is not accused', { accused: ['b'] }],
  ])('keeps the copy if %s', (_, overrides) => {
    expect(giveUp({ ...healthyGroup, ...overrides }, { replica: 'a' })).toBeUndefined();
  });

  it('keeps the only copy of a group', () => {
    expect(giveUp({ ...init(['a']), accused: ['a'] }, { replica: 'a' })).toBeUndefined();
  });
});

describe('HeldInv and whole', () => {
  it('require a majority of copies, and count only unaccused copies as intact', () => {
    expect(invariants.HeldInv(healthyGroup)).toBe(true);
    expect(invariants.HeldInv({ ...healthyGroup, holding: ['b'] })).toBe(false);
    expect(whole({ ...healthyGroup, holding: ['a', 'b'], accused: ['b'] })).toEqual(['a']);
  });
});
