/**
 * Unit tests of src/protocol/strongTable.ts: Paxos across regions, with one instance for each
 * version of an item. Ballots are numbers, and the special ballot `learned` marks a version as
 * chosen. `propose` takes the latest vote of a quorum, a ballot, and the new write.
 */
import { describe, expect, it } from 'vitest';
import {
  accept,
  init,
  invariants,
  highestVote,
  learn,
  learned,
  promise,
  propose,
} from '../../../src/protocol/strongTable.ts';

const initial = init('none');
const firstProposal = propose(initial.vote, 3, 'a');
const afterAccept = accept(initial, firstProposal)!;

describe('Promise', () => {
  it('promises a ballot only once', () => {
    expect(promise(promise(initial, 3)!, 3)).toBeUndefined();
  });
});

describe('Propose', () => {
  it('proposes the accepted value again until its version is chosen, and only then starts the next version', () => {
    const reproposed = propose(highestVote([initial.vote, firstProposal]), 4, 'b');
    expect(reproposed).toEqual({ version: 1, write: 'a', ballot: 4 });
    expect(invariants.AgreementInv([firstProposal, reproposed])).toBe(true);
    expect(propose(highestVote([firstProposal, firstProposal]), 4, 'b')).toEqual({
      version: 2,
      write: 'b',
      ballot: 4,
    });
  });
});

describe('Accept', () => {
  it('is disabled below the promised ballot, and for a version that is already learned', () => {
    expect(accept(promise(initial, 4)!, firstProposal)).toBeUndefined();
    expect(accept(learn(initial, firstProposal)!, { ...firstProposal, ballot: 9 })).toBeUndefined();
  });
});

describe('Learn', () => {
  it('marks the learned version as chosen, and is disabled once a later version was accepted', () => {
    expect(learn(afterAccept, firstProposal)?.vote.ballot).toBe(learned);
    expect(
      learn(accept(afterAccept, { version: 2, write: 'b', ballot: 4 })!, firstProposal),
    ).toBeUndefined();
  });
});
