import { describe, expect, it } from 'vitest';
import {
  accept,
  init,
  invariants,
  latest,
  learn,
  learned,
  promise,
  propose,
} from '../../src/protocol/strongTable.ts';

const none = init('none');
const first = propose(none.vote, 3, 'a');
const open = accept(none, first)!;

describe('Promise', () => {
  it('promises a ballot only once', () => {
    expect(promise(promise(none, 3)!, 3)).toBeUndefined();
  });
});

describe('Propose', () => {
  it('completes an open version before it starts the next', () => {
    const again = propose(latest([none.vote, first]), 4, 'b');
    expect(again).toEqual({ version: 1, write: 'a', ballot: 4 });
    expect(invariants.AgreementInv([first, again])).toBe(true);
    expect(propose(latest([first, first]), 4, 'b')).toEqual({ version: 2, write: 'b', ballot: 4 });
  });
});

describe('Accept', () => {
  it('is disabled below the promised ballot, and for a version that is already learned', () => {
    expect(accept(promise(none, 4)!, first)).toBeUndefined();
    expect(accept(learn(none, first)!, { ...first, ballot: 9 })).toBeUndefined();
  });
});

describe('Learn', () => {
  it('closes the learned version, and leaves a later one open', () => {
    expect(learn(open, first)?.vote.ballot).toBe(learned);
    expect(learn(accept(open, { version: 2, write: 'b', ballot: 4 })!, first)).toBeUndefined();
  });
});
