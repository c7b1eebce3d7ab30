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

const side = 256;
/** Larger domains are not cached, because their keys would use up the columns. */
export const keysMax = 64;

/** Each cell holds the key's index plus one, or 0 if it is not cached. */
const table = new Uint8Array(side * side);
const rows: Row[] = [];
const columns: Atom[] = [];

/** Returns the key's index in the domain, or -1 if it is not cached. */
export const knownPlace = (domain: Row, key: Atom): number => table[domain.row + key.column]! - 1;

export function notePlace(domain: Row, key: Atom, place: number): void {
  if (rows.length === side - 1 || columns.length === side - 1) forget();
  if (domain.row === 0) domain.row = rows.push(domain) * side;
  if (key.column === 0) key.column = columns.push(key);
  table[domain.row + key.column] = place + 1;
}

/** Clears the full table. The number of keys is unbounded if a spec uses strings as data. */
function forget(): void {
  table.fill(0, 0, (rows.length + 1) * side);
  for (const each of rows.splice(0)) each.row = 0;
  for (const each of columns.splice(0)) each.column = 0;
}
