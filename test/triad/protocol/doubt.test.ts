/**
 * Unit tests of src/protocol/doubt.ts, one describe per action. A member is "in doubt" if it may
 * have lost the tail of its log, and so may have forgotten promises and accepted entries.
 *
 * The actions have the spec's names. `Tell` records the ballot that the peer `by` reports having
 * promised (in the field `told`). `Stand` starts a campaign and `Answer` promises a ballot to the
 * candidate `by`; both add the ballot to `joining`. `Join` adopts the log of one of those ballots.
 */
import { describe, expect, it } from 'vitest';
import {
  answer,
  init,
  invariants,
  isNewBallot,
  join,
  lead,
  mayGiveUp,
  stand,
  tell,
} from '../../../src/protocol/doubt.ts';
import type { State } from '../../../src/protocol/doubt.ts';

const ballot = (round: number, replica = 'b') => ({ epoch: 1, round, replica });
const notInDoubt = init(false);
/**
 * A member in doubt. Since its doubt began, b has reported that it promised round 3, and c round 5.
 */
const inDoubt: State = { ...init(true), told: { b: ballot(3), c: ballot(5) } };
const peers = ['b', 'c'];

describe('Stand', () => {
  it('lets a member in doubt campaign only above every ballot that its peers have promised', () => {
    const step = stand(inDoubt, { ballot: ballot(6, 'a'), requiredPeers: peers });
    expect(step?.state.joining).toEqual([ballot(6, 'a')]);
    expect(stand(inDoubt, { ballot: ballot(4, 'a'), requiredPeers: peers })).toBeUndefined();
    expect(
      stand({ ...inDoubt, told: { b: ballot(3) } }, { ballot: ballot(6), requiredPeers: peers }),
    ).toBe(undefined);
  });

  it('does not restrict a member that is not in doubt', () => {
    expect(stand(notInDoubt, { ballot: ballot(1), requiredPeers: peers })?.state).toBe(notInDoubt);
  });
});

describe('Answer', () => {
  it('lets a member in doubt promise only a ballot above the promise that the candidate reported', () => {
    expect(answer(inDoubt, { ballot: ballot(4), by: 'b' })?.state.joining).toEqual([ballot(4)]);
    expect(answer(inDoubt, { ballot: ballot(4), by: 'c' })).toBeUndefined();
    expect(answer(init(true), { ballot: ballot(9), by: 'b' })).toBeUndefined();
    expect(isNewBallot(inDoubt, ballot(3), 'b')).toBe(false);
  });

  it('repeats a promise that the member made while in doubt', () => {
    const step = answer(inDoubt, { ballot: ballot(4), by: 'b' })!;
    expect(answer(step.state, { ballot: ballot(4), by: 'b' })?.state).toBe(step.state);
  });
});

describe('Lead', () => {
  const members = ['a', 'b', 'c'];
  // Each reply is a member's name, and whether it promised while not in doubt.
  const promisesFrom = (...replies: readonly (readonly [string, boolean])[]) => ({
    members,
    lost: [],
    heard: replies.map(([from, isFreeOfDoubt]) => ({ from, sure: isFreeOfDoubt })),
  });

  it('requires a majority that is not in doubt, or all members', () => {
    expect(lead(notInDoubt, promisesFrom(['a', true], ['b', true]))).toBeDefined();
    expect(lead(notInDoubt, promisesFrom(['a', true], ['b', false]))).toBeUndefined();
    expect(lead(notInDoubt, promisesFrom(['a', true], ['b', false], ['c', false]))).toBeDefined();
    expect(lead(notInDoubt, promisesFrom(['a', true]))).toBeUndefined();
  });

  it('requires all members if the candidate itself is in doubt', () => {
    expect(lead(inDoubt, promisesFrom(['a', false], ['b', true]))).toBeUndefined();
    expect(lead(inDoubt, promisesFrom(['a', false], ['b', true], ['c', true]))).toBeDefined();
  });

  it('requires only the remaining members once one is declared lost', () => {
    expect(
      lead(inDoubt, { ...promisesFrom(['a', false], ['b', true]), lost: ['c'] }),
    ).toBeDefined();
    expect(
      lead(inDoubt, { ...promisesFrom(['a', false], ['c', true]), lost: ['c'] }),
    ).toBeUndefined();
    expect([mayGiveUp(members, ['c']), mayGiveUp(members, ['b', 'c'])]).toEqual([true, false]);
  });
});

describe('Join', () => {
  it('ends the doubt only with a ballot that the member promised while in doubt', () => {
    const { state } = answer(inDoubt, { ballot: ballot(4), by: 'b' })!;
    expect(join(state, { ballot: ballot(4) })?.state).toEqual(notInDoubt);
    expect(join(state, { ballot: ballot(3) })).toBeUndefined();
    expect(join(notInDoubt, { ballot: ballot(3) })?.state).toBe(notInDoubt);
  });
});

describe('Tell', () => {
  it("records each peer's first report, and only while in doubt", () => {
    const step = tell(init(true), { by: 'b', promised: ballot(3) });
    expect(step?.state.told).toEqual({ b: ballot(3) });
    expect(tell(inDoubt, { by: 'b', promised: ballot(7) })).toBeUndefined();
    expect(tell(notInDoubt, { by: 'b', promised: ballot(3) })).toBeUndefined();
  });
});

it('DoubtInv requires that a member retains no peer reports once it is no longer in doubt', () => {
  expect(invariants.DoubtInv(notInDoubt) && invariants.DoubtInv(inDoubt)).toBe(true);
  expect(invariants.DoubtInv({ ...inDoubt, doubt: false })).toBe(false);
});
