/** Maps numbered keys to key hashes and partitions, in the same way as a region. */
import { evenBoundaries, partitionPrefix, keyHashOfKey } from '../../src/storage/placement.ts';

const table = 'a'.repeat(16);

export const hashOfKey = (key: number): string =>
  keyHashOfKey(partitionPrefix(table, `s${key.toString(36)}`));

/** The index of the partition that owns the key, among partitions of equal size. */
export function partitionOf(key: number, partitions: number): number {
  const keyHash = hashOfKey(key);
  return evenBoundaries(partitions).findLastIndex((from) => from <= keyHash);
}
