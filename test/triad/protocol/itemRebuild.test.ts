import { describe, expect, it } from 'vitest';
import { install, invariants, restart } from '../../../src/protocol/itemRebuild.ts';

const restartWithItemsAt = (applied: number) => restart({ first: 10, kept: 18, applied });

describe('Restart', () => {
  it('applies the committed slots that the items have lost', () => {
    const { state, outputs } = restartWithItemsAt(10);
    expect(state).toMatchObject({ commit: 18, isRebuilding: false });
    expect(outputs).toEqual([{ kind: 'apply', first: 11, last: 18 }]);
    expect(invariants.CurrentInv(state)).toBe(true);
  });
  it('does not take the commit index from items that are ahead of the log', () => {
    expect(restartWithItemsAt(25)).toMatchObject({ state: { commit: 18 }, outputs: [] });
  });
  it('keeps the commit index of a replica that must rebuild its items', () => {
    const state = { commit: 18, isRebuilding: true };
    expect(restartWithItemsAt(9)).toMatchObject({ state, outputs: [] });
  });
});

describe('Install', () => {
  const { state } = restartWithItemsAt(0);
  it('applies the committed slots that follow the copy', () => {
    expect(install(state, { slot: 12 })).toMatchObject({
      state: { isRebuilding: false },
      outputs: [{ first: 13, last: 18 }],
    });
  });
  it('refuses a copy from which the log does not continue', () => {
    expect(install(state, { slot: 9 })).toBeUndefined();
  });
});
