/**
 * Unit tests of src/protocol/split.ts: which group owns each key hash, and how others learn that.
 * The fixtures split the whole range at M, and then its lower half at G and its upper half at T. A
 * range's `child` points to the group that owns the next range, and `born` returns the range that a
 * split at a given log slot created.
 */
import { describe, expect, it } from 'vitest';
import {
  childRange,
  init,
  invariants,
  learn,
  ownerOf,
  owns,
  split,
} from '../../../src/protocol/split.ts';
import type { Range } from '../../../src/protocol/split.ts';

const members = ['a', 'b', 'c'];
const wholeRange = init({ table: 't', group: 1, from: '', until: null });
const { parent: lowerHalf, child: upperHalf } = split(wholeRange, {
  generation: 1,
  at: 'M',
  group: 2,
  members,
})!;
const lowerHalfSplit = split(lowerHalf, { generation: 2, at: 'G', group: 3, members })!;
const { child: topQuarter } = split(upperHalf, { generation: 2, at: 'T', group: 4, members })!;

describe('Split', () => {
  it('assigns each key hash to the parent or the child, and the split point to the child', () => {
    for (const keyHash of ['', 'L', 'Lzzz', 'M', 'M0', 'z'])
      expect([owns(lowerHalf, keyHash), owns(upperHalf, keyHash)]).toEqual([
        keyHash < 'M',
        keyHash >= 'M',
      ]);
  });

  it('requires the current generation and a split point inside the range', () => {
    expect(split(lowerHalf, { generation: 1, at: 'G', group: 3, members })).toBeUndefined();
    expect(split(lowerHalf, { generation: 2, at: 'M', group: 3, members })).toBeUndefined();
    expect(split(upperHalf, { generation: 2, at: 'M', group: 3, members })).toBeUndefined();
  });

  it('links each group to the next, so that every key hash can be found', () => {
    const { parent, child } = lowerHalfSplit;
    expect(parent.child).toEqual({
      group: 3,
      from: 'G',
      until: 'M',
      generation: 3,
      members,
    });
    expect(child.child).toEqual(lowerHalf.child);
    expect(upperHalf.child).toBeNull();
  });

  it("derives the child from the parent's range before and after the split", () => {
    expect(childRange(wholeRange, lowerHalf, 7)).toEqual({ ...upperHalf, base: 7 });
    expect(childRange(lowerHalf, lowerHalfSplit.parent, 9)).toEqual({
      ...lowerHalfSplit.child,
      base: 9,
    });
    expect(childRange(wholeRange, lowerHalfSplit.parent, 9)).toBeUndefined();
    expect(childRange(wholeRange, wholeRange, 9)).toBeUndefined();
  });
});

describe('Learn', () => {
  it('converges on the same owners regardless of the order of updates', () => {
    const updates = [lowerHalf, upperHalf, lowerHalfSplit.parent, lowerHalfSplit.child, topQuarter];
    const permutations = (ranges: readonly Range[]): Range[][] =>
      ranges.length === 0
        ? [[]]
        : ranges.flatMap((first) =>
            permutations(ranges.filter((other) => other !== first)).map((rest) => [first, ...rest]),
          );
    for (const order of permutations(updates)) {
      const knownOwners = order.reduce(learn, []);
      expect(
        ['', 'F', 'G', 'L', 'M', 'S', 'T', 'z'].map(
          (keyHash) => ownerOf(knownOwners, keyHash)?.group,
        ),
      ).toEqual([1, 1, 3, 3, 2, 2, 4, 4]);
    }
  });

  it('yields exactly one owner for each key hash once all groups have reported', () => {
    expect(invariants.OneOwnerInv([upperHalf, lowerHalf].reduce(learn, []))).toBe(true);
    expect(invariants.OneOwnerInv(learn([], upperHalf))).toBe(false);
    expect(invariants.OneOwnerInv([wholeRange, upperHalf])).toBe(false);
  });

  it('leaves a key hash without an owner if no update covers it', () => {
    const knownOwners = learn([], lowerHalfSplit.parent);
    expect(['A', 'H', 'M'].map((keyHash) => ownerOf(knownOwners, keyHash)?.group)).toEqual([
      1,
      3,
      undefined,
    ]);
  });
});
