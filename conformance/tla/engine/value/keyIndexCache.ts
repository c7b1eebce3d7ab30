// Caches the index of each string or model value in a function's domain, so that a field is found
// without a search. The cache is one table, with a row per domain and a column per key.
//
// Invariants:
// - Each row belongs to at most one domain, and each column to at most one key.
// - Row 0 and column 0 stay empty. They serve every domain and key that has none assigned.

import type { Atom } from './atom.ts';

interface CachedDomain {
  /** The offset of the domain's row in the table. */
  cacheRowOffset: number;
}

const tableSide = 256;
/** Larger domains are not cached, because their keys would use up the columns. */
export const cachedKeysMax = 64;

/** Each cell holds the key's index plus one, or 0 if the index is not cached. */
const table = new Uint8Array(tableSide * tableSide);
const domainsWithRow: CachedDomain[] = [];
const keysWithColumn: Atom[] = [];

/** Returns the key's index in the domain, or -1 if it is not cached. */
export const cachedKeyIndex = (domain: CachedDomain, key: Atom): number =>
  table[domain.cacheRowOffset + key.column]! - 1;

export function cacheKeyIndex(domain: CachedDomain, key: Atom, index: number): void {
  if (domainsWithRow.length === tableSide - 1 || keysWithColumn.length === tableSide - 1)
    clearCache();
  if (domain.cacheRowOffset === 0) domain.cacheRowOffset = domainsWithRow.push(domain) * tableSide;
  if (key.column === 0) key.column = keysWithColumn.push(key);
  table[domain.cacheRowOffset + key.column] = index + 1;
}

/** Clears the table when it is full, which can happen if a spec uses strings as data. */
function clearCache(): void {
  table.fill(0, 0, (domainsWithRow.length + 1) * tableSide);
  for (const each of domainsWithRow.splice(0)) each.cacheRowOffset = 0;
  for (const each of keysWithColumn.splice(0)) each.column = 0;
}
