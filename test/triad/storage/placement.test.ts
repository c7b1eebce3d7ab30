/**
 * The placement of items in tables that have their own groups: each group owns one range of key
 * hashes.
 */
import { expect, it } from 'vitest';
import {
  evenBoundaries,
  keyInGroup,
  itemGroupOf,
  partitionPrefix,
  keyHashOfKey,
} from '../../../src/storage/placement.ts';

const tableId = '0123456789abcdef';

it.each([1, 2, 3, 7, 64])('spreads partition keys evenly over %i ranges of key hashes', (count) => {
  const ranges = evenBoundaries(count).map((from, group) => ({ from, group }));
  const counts = ranges.map(() => 0);
  const keyCount = 2_000 * count;
  for (let i = 0; i < keyCount; i += 1) {
    const keyHash = keyHashOfKey(partitionPrefix(tableId, `S${i}`));
    counts[ranges.findLast(({ from }) => from <= keyHash)!.group]! += 1;
  }
  expect(ranges.map(({ from }) => from)).toEqual(ranges.map(({ from }) => from).sort());
  for (const keysInRange of counts) expect(Math.abs(keysInRange / 2_000 - 1)).toBeLessThan(0.15);
});

it('routes a group-local key to its group, whatever the name of the key', () => {
  expect(itemGroupOf(keyInGroup(1_000_042, 'marks'), 8)).toBe(1_000_042);
});
