/** Unit tests of src/protocol/doubt.ts, one describe per action. */
import { describe, expect, it } from 'vitest';
import {
  answer,
  init,
  invariants,
  isNew,
  join,
  lead,
  mayGiveUp,
  stand,
  tell,
} from '../../src/protocol/doubt.ts';
import type { State } from '../../src/protocol/doubt.ts';

const ballot = (round: number, replica = 'b') => ({ epoch: 1, round, replica });
const sure = init(false);
/** A member in doubt. Since then, b has reported that it promised round 3, and c round 5. */
const told: State = { ...init(true), told: { b: ballot(3), c: ballot(5) } };
const fellows = ['b', 'c'];

describe('Stand', () => {
  it('lets a member in doubt campaign only above every ballot that its peers have promised', () => {
    const step = stand(told, { ballot: ballot(6, 'a'), fellows });
    expect(step?.state.joining).toEqual([ballot(6, 'a')]);
    expect(stand(told, { ballot: ballot(4, 'a'), fellows })).toBeUndefined();
    expect(stand({ ...told, told: { b: ballot(3) } }, { ballot: ballot(6), fellows })).toBe(
      undefined,
    );
  });

  it('does not restrict a member that is not in doubt', () => {
    expect(stand(sure, { ballot: ballot(1), fellows })?.state).toBe(sure);
  });
});

describe('Answer', () => {
  it('in doubt, promises only a ballot above the promise that its candidate reported', () => {
    expect(answer(told, { ballot: ballot(4), by: 'b' })?.state.joining).toEqual([ballot(4)]);
    expect(answer(told, { ballot: ballot(4), by: 'c' })).toBeUndefined();
    expect(answer(init(true), { ballot: ballot(9), by: 'b' })).toBeUndefined();
    expect(isNew(told, ballot(3), 'b')).toBe(false);
  });

  it('repeats a promise that it made during the same doubt', () => {
    const step = answer(told, { ballot: ballot(4), by: 'b' })!;
    expect(answer(step.state, { ballot: ballot(4), by: 'b' })?.state).toBe(step.state);
  });
});

describe('Lead', () => {
  const members = ['a', 'b', 'c'];
  const heard = (...all: readonly (readonly [string, boolean])[]) => ({
    members,
    lost: [],
    heard: all.map(([from, isSure]) => ({ from, sure: isSure })),
  });

  it('requires a majority that is not in doubt, or all members', () => {
    expect(lead(sure, heard(['a', true], ['b', true]))).toBeDefined();
    expect(lead(sure, heard(['a', true], ['b', false]))).toBeUndefined();
    expect(lead(sure, heard(['a', true], ['b', false], ['c', false]))).toBeDefined();
    expect(lead(sure, heard(['a', true]))).toBeUndefined();
  });

  it('requires all members if the candidate itself is in doubt', () => {
    expect(lead(told, heard(['a', false], ['b', true]))).toBeUndefined();
    expect(lead(told, heard(['a', false], ['b', true], ['c', true]))).toBeDefined();
  });

  it('requires only the remaining members once one is declared lost', () => {
    expect(lead(told, { ...heard(['a', false], ['b', true]), lost: ['c'] })).toBeDefined();
    expect(lead(told, { ...heard(['a', false], ['c', true]), lost: ['c'] })).toBeUndefined();
    expect([mayGiveUp(members, ['c']), mayGiveUp(members, ['b', 'c'])]).toEqual([true, false]);
  });
});

describe('Join', () => {
  it('ends the doubt only with a ballot that was promised during it', () => {
    const { state } = answer(told, { ballot: ballot(4), by: 'b' })!;
    expect(join(state, { ballot: ballot(4) })?.state).toEqual(sure);
    expect(join(state, { ballot: ballot(3) })).toBeUndefined();
    expect(join(sure, { ballot: ballot(3) })?.state).toBe(sure);
  });
});

describe('Tell', () => {
  it("records each peer's first report, and only while in doubt", () => {
    const step = tell(init(true), { by: 'b', promised: ballot(3) });
    expect(step?.state.told).toEqual({ b: ballot(3) });
    expect(tell(told, { by: 'b', promised: ballot(7) })).toBeUndefined();
    expect(tell(sure, { by: 'b', promised: ballot(3) })).toBeUndefined();
  });
});

it('retains no state from a doubt that has ended', () => {
  expect(invariants.DoubtInv(sure) && invariants.DoubtInv(told)).toBe(true);
  expect(invariants.DoubtInv({ ...told, doubt: false })).toBe(false);
});
