/** What operations consume, as AWS counts it: so many bytes a unit, rounded up. */
import type { Json } from '../errors.ts';
import type { Parameters } from '../input/parameters.ts';

const readBytes = 4096;
const writeBytes = 1024;

export const readUnits = (bytes: number, isConsistent: boolean): number =>
  Math.max(1, Math.ceil(bytes / readBytes)) * (isConsistent ? 1 : 0.5);

export const writeUnits = (bytes: number): number => Math.max(1, Math.ceil(bytes / writeBytes));

/** Vector indexes count bytes, and no fewer than a unit of writes has. */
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
  /** Bytes, which are no part of any sum of units. */
  readonly vector?: ByIndex;
}

/** A number: of the table alone. */
export type Units = number | PartedUnits;

const none: ByIndex = new Map();
const parted = (units: Units): PartedUnits =>
  typeof units === 'number' ? { table: units, local: none, global: none } : units;

/** What a table pays: its global indexes have capacity of their own. */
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

/** A transaction pays twice for each item, and once for what follows from it. */
export const doubled = (units: Units): Units => added(units, parted(units).table);

/** Transactions tell under this name as well what kind of units they have consumed. */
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

/** A part of the answer: nothing where it was not asked for. */
export const consumed = (wanted: Wanted, table: string, units: Units): Json =>
  isTold(wanted) ? { ConsumedCapacity: capacity(wanted, table, units) } : {};

/** Of several tables. */
export const consumedByAll = (
  wanted: Wanted,
  units: ReadonlyMap<string, Units>,
  kind?: Kind,
): Json =>
  isTold(wanted)
    ? { ConsumedCapacity: [...units].map(([table, each]) => capacity(wanted, table, each, kind)) }
    : {};
