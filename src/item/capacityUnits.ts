/**
 * The capacity units that reads and writes consume, as AWS counts them: a fixed number of bytes per
 * unit, rounded up. An index entry whose key changes costs a delete and a write, an entry whose
 * attributes change costs a write, and an unchanged entry is free.
 *
 * Invariant: An endpoint and a leader compute the same cost for a write.
 */
import { buildIndexEntry, hasEntry, indexedValues } from './indexes.ts';
import type { IndexKeys, Indexing } from './indexes.ts';
import { attributesBytes } from './size.ts';
import { equalAttributes, equalValues } from './value.ts';
import type { Attributes } from './value.ts';

export const bytesPerReadUnit = 4096;
export const bytesPerWriteUnit = 1024;

export const readUnits = (bytes: number, isConsistent: boolean): number =>
  Math.max(1, Math.ceil(bytes / bytesPerReadUnit)) * (isConsistent ? 1 : 0.5);

export const writeUnits = (bytes: number): number =>
  Math.max(1, Math.ceil(bytes / bytesPerWriteUnit));

/** Vector indexes are metered in bytes, with a minimum of one write unit's size. */
export const vectorBytes = (bytes: number): number => Math.max(bytesPerWriteUnit, bytes);

export type UnitsByIndex = ReadonlyMap<string, number>;

interface UnitsBreakdown {
  readonly table: number;
  readonly local: UnitsByIndex;
  readonly global: UnitsByIndex;
  /**
   * The consumption of vector indexes. It is in bytes, so it is never included in a total of units.
   */
  readonly vector?: UnitsByIndex;
}

/** Consumed capacity. A plain number means that only the table consumed any, not its indexes. */
export type Units = number | UnitsBreakdown;

export const noIndexUnits: UnitsByIndex = new Map();
export const toBreakdown = (units: Units): UnitsBreakdown =>
  typeof units === 'number' ? { table: units, local: noIndexUnits, global: noIndexUnits } : units;

/**
 * The units charged to the table, including its local indexes. Global indexes have their own
 * capacity.
 */
export const unitsOfTable = (units: Units): number =>
  typeof units === 'number'
    ? units
    : [...units.local.values()].reduce((sum, amount) => sum + amount, units.table);

export const unitsOfGlobalIndex = (units: Units, name: string): number =>
  toBreakdown(units).global.get(name) ?? 0;

type Item = Attributes | undefined;
type ProjectingIndex = IndexKeys & { readonly held?: readonly string[] | 'all' };

export const bytesOf = (item: Item): number => (item === undefined ? 0 : attributesBytes(item));

/**
 * The units that a write consumes in one index. For a vector index, the result is in bytes instead.
 */
function unitsOfIndex(index: ProjectingIndex, before: Item, after: Item): number {
  const names = index.held === 'all' ? undefined : index.held;
  const [oldEntry, newEntry] = [before, after].map((item) => {
    if (!hasEntry(index, item)) return undefined;
    return { keys: indexedValues(index, item)!, attributes: buildIndexEntry(index, names, item) };
  });
  const unitsOf = index.vector === undefined ? writeUnits : vectorBytes;
  if (oldEntry === undefined || newEntry === undefined)
    return oldEntry === newEntry ? 0 : unitsOf(bytesOf((oldEntry ?? newEntry)!.attributes));
  if (!oldEntry.keys.every((key, i) => equalValues(key, newEntry.keys[i]!)))
    return unitsOf(bytesOf(oldEntry.attributes)) + unitsOf(bytesOf(newEntry.attributes));
  if (equalAttributes(oldEntry.attributes, newEntry.attributes)) return 0;
  return unitsOf(Math.max(bytesOf(oldEntry.attributes), bytesOf(newEntry.attributes)));
}

export const hasIndexes = (indexing: Indexing | undefined): indexing is Indexing =>
  indexing !== undefined && indexing.local.length + indexing.global.length > 0;

export function unitsOfWrite(indexing: Indexing | undefined, before: Item, after: Item): Units {
  const tableUnits = writeUnits(Math.max(bytesOf(before), bytesOf(after)));
  if (!hasIndexes(indexing)) return tableUnits;
  const { local, global } = indexing;
  const unitsByIndex = (indexes: readonly ProjectingIndex[]): UnitsByIndex =>
    new Map(
      indexes
        .map((index) => [index.name, unitsOfIndex(index, before, after)] as const)
        .filter(([, units]) => units > 0),
    );
  return {
    table: tableUnits,
    local: unitsByIndex(local),
    global: unitsByIndex(global.filter(({ vector }) => vector === undefined)),
    vector: unitsByIndex(global.filter(({ vector }) => vector !== undefined)),
  };
}

/**
 * The most units that a write may consume. A leader rejects a write that costs more, as if its
 * condition had failed. The field names are part of the wire format.
 */
export interface WriteLimit {
  /** For the table and its local indexes. */
  readonly table: number;
  /** For global indexes, by name. An index that is not listed has no limit. */
  readonly global: readonly (readonly [name: string, units: number])[];
  /** The units that the partition has been charged for this write, over all attempts. */
  readonly charged: number;
}

export const exceedsLimit = (units: Units, limit: WriteLimit | undefined): boolean =>
  limit !== undefined &&
  (unitsOfTable(units) > limit.table ||
    limit.global.some(([name, unitsMax]) => unitsOfGlobalIndex(units, name) > unitsMax));
