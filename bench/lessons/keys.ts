/** Maps numbered keys to key hashes and partitions, in the same way as a region. */
import { evenParts, partitionPrefix, placeOfKey } from '../../src/storage/placement.ts';

const table = 'a'.repeat(16);

export const placeOf = (key: number): string =>
  placeOfKey(partitionPrefix(table, `s${key.toString(36)}`));

/** The index of the partition that owns the key, among partitions of equal size. */
export function partitionOf(key: number, partitions: number): number {
  const place = placeOf(key);
  return evenParts(partitions).findLastIndex((from) => from <= place);
}
