/**
 * Tests the key hash at which a hot partition is split, and the cases in which a split would not
 * help.
 */
import { expect, it } from 'vitest';
import { hashOfKey } from '../../../../bench/lessons/keys.ts';
import { chooseSplitPoint } from '../../../../src/services/admission/splitPoint.ts';

const keyHashes = Array.from({ length: 256 }, (_, key) => hashOfKey(key));

it('splits at the median key hash of the requests', () => {
  const splitAt = chooseSplitPoint(keyHashes)!;
  expect(keyHashes.filter((keyHash) => keyHash < splitAt)).toHaveLength(128);
  // Most requests are for key hashes in the upper half.
  const upperHalf = keyHashes.filter((keyHash) => keyHash >= splitAt);
  const skewedToUpperHalf = keyHashes.flatMap((keyHash, i) => [
    keyHash,
    upperHalf[i % upperHalf.length]!,
  ]);
  expect(chooseSplitPoint(skewedToUpperHalf)! > splitAt).toBe(true);
});

it('splits next to a hot item if the other half gets enough traffic, and otherwise not at all', () => {
  const [hotKeyHash = ''] = keyHashes;
  const oneThirdOnHotKey = keyHashes.flatMap((keyHash, i) =>
    i % 2 === 0 ? [keyHash, hotKeyHash] : [keyHash],
  );
  const splitAt = chooseSplitPoint(oneThirdOnHotKey)!;
  const fractionBelow =
    oneThirdOnHotKey.filter((keyHash) => keyHash < splitAt).length / oneThirdOnHotKey.length;
  expect(Math.min(fractionBelow, 1 - fractionBelow)).toBeGreaterThanOrEqual(0.25);
  const mostlyOnHotKey = keyHashes.map((keyHash, i) => (i % 5 === 0 ? keyHash : hotKeyHash));
  expect(chooseSplitPoint(mostlyOnHotKey)).toBeUndefined();
  expect(chooseSplitPoint(keyHashes.map(() => hotKeyHash))).toBeUndefined();
});

it('does not split for a sequential scan, or after too few requests', () => {
  expect(chooseSplitPoint([...keyHashes].sort())).toBeUndefined();
  expect(chooseSplitPoint([...keyHashes].sort().reverse())).toBeUndefined();
  expect(chooseSplitPoint(keyHashes.slice(0, 20))).toBeUndefined();
});
