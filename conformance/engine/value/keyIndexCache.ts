// Caches the index of each string or model value in a function's domain, so that a field is found
// without a search. The cache is one table, with a row per domain and a column per key.
//
// Invariants:
// - Each row belongs to at most one domain, and each column to at most one key.
// - Row 0 and column 0 stay empty. They serve every domain and key that has none assigned.

import type { Atom } from './atom.ts';

interface Row {
  /** The offset of the domain's row in the table. */
  row: number;
}

const tableSide = 256;
/** Larger domains are not cached, because their keys would use up the columns. */
export const cachedKeysMax = 64;

/** Each cell holds the key's index plus one, or 0 if it is not cached. */
const table = new Uint8Array(tableSide * tableSide);
const rows: Row[] = [];
const columns: Atom[] = [];

/** Returns the key's index in the domain, or -1 if it is not cached. */
export const cachedKeyIndex = (domain: Row, key: Atom): number =>
  table[domain.row + key.column]! - 1;

export function cacheKeyIndex(domain: Row, key: Atom, index: number): void {
  if (rows.length === tableSide - 1 || columns.length === tableSide - 1) clearCache();
  if (domain.row === 0) domain.row = rows.push(domain) * tableSide;
  if (key.column === 0) key.column = columns.push(key);
  table[domain.row + key.column] = index + 1;
}

/** Clears the table when it is full, which can happen if a spec uses strings as data. */
function clearCache(): void {
  table.fill(0, 0, (rows.length + 1) * tableSide);
  for (const each of rows.splice(0)) each.row = 0;
  for (const each of columns.splice(0)) each.column = 0;
}
