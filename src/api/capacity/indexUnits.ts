/**
 * Computes the capacity that a write consumes, including in secondary indexes. An index entry whose
 * key changes costs a delete and a write, an entry whose attributes change costs a write, and an
 * unchanged entry is free.
 */
import { entryOf, hasEntry, indexedValues } from '../../item/indexes.ts';
import { attributesBytes } from '../../item/size.ts';
import { equalAttributes, equalValues } from '../../item/value.ts';
import type { Attributes } from '../../item/value.ts';
import { vectorBytes, writeUnits } from './capacity.ts';
import type { Units } from './capacity.ts';
import { heldNames, writtenIndexes } from '../indexes/indexing.ts';
import type { Index, Table } from '../table/table.ts';

type Item = Attributes | undefined;

const bytesOf = (item: Item): number => (item === undefined ? 0 : attributesBytes(item));

/** For a vector index, the result is in bytes instead of units. */
function unitsOfIndex(table: Table, index: Index, before: Item, after: Item): number {
  const names = heldNames(table, index);
  const [was, is] = [before, after].map((item) => {
    if (!hasEntry(index, item)) return undefined;
    return { keys: indexedValues(index, item)!, held: entryOf(index, names, item) };
  });
  const unitsOf = index.vector === undefined ? writeUnits : vectorBytes;
  if (was === undefined || is === undefined)
    return was === is ? 0 : unitsOf(bytesOf((was ?? is)!.held));
  if (!was.keys.every((key, i) => equalValues(key, is.keys[i]!)))
    return unitsOf(bytesOf(was.held)) + unitsOf(bytesOf(is.held));
  if (equalAttributes(was.held, is.held)) return 0;
  return unitsOf(Math.max(bytesOf(was.held), bytesOf(is.held)));
}

export function unitsOfWrite(table: Table, before: Item, after: Item): Units {
  const own = writeUnits(Math.max(bytesOf(before), bytesOf(after)));
  const { local = [] } = table;
  const global = writtenIndexes(table);
  if (local.length === 0 && global.length === 0) return own;
  const of = (indexes: readonly Index[]): ReadonlyMap<string, number> =>
    new Map(
      indexes
        .map((index) => [index.name, unitsOfIndex(table, index, before, after)] as const)
        .filter(([, units]) => units > 0),
    );
  return {
    table: own,
    local: of(local),
    global: of(global.filter(({ vector }) => vector === undefined)),
    vector: of(global.filter(({ vector }) => vector !== undefined)),
  };
}
