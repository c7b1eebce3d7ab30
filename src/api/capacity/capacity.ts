/**
 * Computes and reports consumed capacity as AWS does: a fixed number of bytes per unit, rounded up.
 */
import type { Json } from '../errors.ts';
import type { Parameters } from '../input/parameters.ts';

const readBytes = 4096;
const writeBytes = 1024;

export const readUnits = (bytes: number, isConsistent: boolean): number =>
  Math.max(1, Math.ceil(bytes / readBytes)) * (isConsistent ? 1 : 0.5);

export const writeUnits = (bytes: number): number => Math.max(1, Math.ceil(bytes / writeBytes));

/** Vector indexes are metered in bytes, with a minimum of one write unit's size. */
export const vectorBytes = (bytes: number): number => Math.max(writeBytes, bytes);

export type Wanted = 'INDEXES' | 'TOTAL' | 'NONE' | undefined;

export const wantedCapacity = (given: Parameters): Wanted =>
  given.text('ReturnConsumedCapacity') as Wanted;

export const isTold = (wanted: Wanted): boolean => wanted !== undefined && wanted !== 'NONE';

type ByIndex = ReadonlyMap<string, number>;

interface PartedUnits {
  readonly table: number;
  readonly local: ByIndex;
  readonly global: ByIndex;
  /** In bytes, so never included in a total of units. */
  readonly vector?: ByIndex;
}

/** Consumed capacity. A plain number means that only the table consumed any, not its indexes. */
export type Units = number | PartedUnits;

const none: ByIndex = new Map();
const parted = (units: Units): PartedUnits =>
  typeof units === 'number' ? { table: units, local: none, global: none } : units;

/**
 * The units charged to the table, including its local indexes. Global indexes have their own
 * capacity.
 */
export function unitsOfTable(units: Units): number {
  const { table, local } = parted(units);
  return [...local.values()].reduce((sum, each) => sum + each, table);
}

function bothOf(a = none, b = none): ByIndex {
  const names = new Set([...a.keys(), ...b.keys()]);
  return new Map([...names].map((name) => [name, (a.get(name) ?? 0) + (b.get(name) ?? 0)]));
}

export function added(a: Units, b: Units): Units {
  const [one, other] = [parted(a), parted(b)];
  return {
    table: one.table + other.table,
    local: bothOf(one.local, other.local),
    global: bothOf(one.global, other.global),
    vector: bothOf(one.vector, other.vector),
  };
}

/** A transaction is charged twice for the item itself, but only once for its index updates. */
export const doubled = (units: Units): Units => added(units, parted(units).table);

/** Transactions also report their units under the field for their kind. */
type Kind = 'ReadCapacityUnits' | 'WriteCapacityUnits';

function capacity(wanted: Wanted, name: string, units: Units, kind?: Kind): Json {
  const told = (each: number): Json => ({ CapacityUnits: each, ...(kind && { [kind]: each }) });
  const byName = (of: ByIndex): Json =>
    Object.fromEntries([...of].map(([index, each]) => [index, told(each)]));
  const { table, local, global, vector = none } = parted(units);
  const all = [table, ...local.values(), ...global.values()].reduce((sum, each) => sum + each, 0);
  const total = { TableName: name, ...told(all) };
  if (wanted !== 'INDEXES') return total;
  const bytes = [...vector].map(([index, each]) => [index, { VectorWriteRequestBytes: each }]);
  return {
    ...total,
    Table: told(table),
    ...(local.size > 0 && { LocalSecondaryIndexes: byName(local) }),
    ...(global.size > 0 && { GlobalSecondaryIndexes: byName(global) }),
    ...(vector.size > 0 && { VectorIndexes: Object.fromEntries(bytes) as Json }),
  };
}

/** The ConsumedCapacity part of a response, which is empty unless the client requested it. */
export const consumed = (wanted: Wanted, table: string, units: Units): Json =>
  isTold(wanted) ? { ConsumedCapacity: capacity(wanted, table, units) } : {};

/** The ConsumedCapacity part of a response that covers several tables. */
export const consumedByAll = (
  wanted: Wanted,
  units: ReadonlyMap<string, Units>,
  kind?: Kind,
): Json =>
  isTold(wanted)
    ? { ConsumedCapacity: [...units].map(([table, each]) => capacity(wanted, table, each, kind)) }
    : {};
