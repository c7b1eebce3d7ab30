// Where strings and model values stand in domains: one table, with a row for a domain and a column for a key, so that a
// field is found without a search. Invariants: a row and a column have one owner; the first of each stay empty, and
// are those of whoever has none.

import type { Atom } from './atom.ts';

interface Row {
  /** Where it begins in the table. */
  row: number;
}

const side = 256;
/** Larger domains would take the columns of all others. */
export const keysMax = 64;

/** One more than the place; 0: it is not known. */
const table = new Uint8Array(side * side);
const rows: Row[] = [];
const columns: Atom[] = [];

/** -1: it is not known. */
export const knownPlace = (domain: Row, key: Atom): number => table[domain.row + key.column]! - 1;

export function notePlace(domain: Row, key: Atom, place: number): void {
  if (rows.length === side - 1 || columns.length === side - 1) forget();
  if (domain.row === 0) domain.row = rows.push(domain) * side;
  if (key.column === 0) key.column = columns.push(key);
  table[domain.row + key.column] = place + 1;
}

/** Where names are data there is no end of them. */
function forget(): void {
  table.fill(0, 0, (rows.length + 1) * side);
  for (const each of rows.splice(0)) each.row = 0;
  for (const each of columns.splice(0)) each.column = 0;
}
