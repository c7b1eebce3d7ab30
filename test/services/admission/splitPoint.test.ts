/**
 * Tests the key hash at which a hot partition is split, and the cases in which a split would not
 * help.
 */
import { expect, it } from 'vitest';
import { hashOfKey } from '../../../bench/lessons/keys.ts';
import { chooseSplitPoint } from '../../../src/services/admission/splitPoint.ts';

const keyHashes = Array.from({ length: 256 }, (_, key) => hashOfKey(key));

it('splits at the median key hash of the requests', () => {
  const splitAt = chooseSplitPoint(keyHashes)!;
  expect(keyHashes.filter((keyHash) => keyHash < splitAt)).toHaveLength(128);
  // Most requests are for key hashes in the upper half.
  const upper = keyHashes.filter((keyHash) => keyHash >= splitAt);
  const skewed = keyHashes.flatMap((keyHash, i) => [keyHash, upper[i % upper.length]!]);
  expect(chooseSplitPoint(skewed)! > splitAt).toBe(true);
});

it('splits next to a hot item if the other half gets enough traffic, and otherwise not at all', () => {
  const [hot = ''] = keyHashes;
  const warm = keyHashes.flatMap((keyHash, i) => (i % 2 === 0 ? [keyHash, hot] : [keyHash]));
  const splitAt = chooseSplitPoint(warm)!;
  const below = warm.filter((keyHash) => keyHash < splitAt).length / warm.length;
  expect(Math.min(below, 1 - below)).toBeGreaterThanOrEqual(0.25);
  const single = keyHashes.map((keyHash, i) => (i % 5 === 0 ? keyHash : hot));
  expect(chooseSplitPoint(single)).toBeUndefined();
  expect(chooseSplitPoint(keyHashes.map(() => hot))).toBeUndefined();
});

it('does not split for a sequential scan, or after too few requests', () => {
  expect(chooseSplitPoint([...keyHashes].sort())).toBeUndefined();
  expect(chooseSplitPoint([...keyHashes].sort().reverse())).toBeUndefined();
  expect(chooseSplitPoint(keyHashes.slice(0, 20))).toBeUndefined();
});
