/** Adds up consumed capacity, and reports it as AWS does. */
import { noIndexUnits, toBreakdown } from '../../item/capacityUnits.ts';
import type { Units, UnitsByIndex } from '../../item/capacityUnits.ts';
import type { Json } from '../errors.ts';
import type { Parameters } from '../input/parameters.ts';

export type CapacityDetail = 'INDEXES' | 'TOTAL' | 'NONE' | undefined;

export const requestedCapacityDetail = (params: Parameters): CapacityDetail =>
  params.text('ReturnConsumedCapacity') as CapacityDetail;

export const shouldReportCapacity = (detail: CapacityDetail): boolean =>
  detail !== undefined && detail !== 'NONE';

function sumByIndex(a = noIndexUnits, b = noIndexUnits): UnitsByIndex {
  const names = new Set([...a.keys(), ...b.keys()]);
  return new Map([...names].map((name) => [name, (a.get(name) ?? 0) + (b.get(name) ?? 0)]));
}

export function addUnits(a: Units, b: Units): Units {
  const [first, second] = [toBreakdown(a), toBreakdown(b)];
  return {
    table: first.table + second.table,
    local: sumByIndex(first.local, second.local),
    global: sumByIndex(first.global, second.global),
    vector: sumByIndex(first.vector, second.vector),
  };
}

/** A transaction is charged twice for the item itself, but only once for its index updates. */
export const transactionalUnits = (units: Units): Units =>
  addUnits(units, toBreakdown(units).table);

/** The response field under which a transaction also reports its units. */
type UnitsField = 'ReadCapacityUnits' | 'WriteCapacityUnits';

function describeCapacity(
  detail: CapacityDetail,
  name: string,
  units: Units,
  kind?: UnitsField,
): Json {
  const describeUnits = (amount: number): Json => ({
    CapacityUnits: amount,
    ...(kind && { [kind]: amount }),
  });
  const describeByIndex = (unitsByIndex: UnitsByIndex): Json =>
    Object.fromEntries([...unitsByIndex].map(([index, amount]) => [index, describeUnits(amount)]));
  const { table, local, global, vector = noIndexUnits } = toBreakdown(units);
  const totalUnits = [table, ...local.values(), ...global.values()].reduce(
    (sum, amount) => sum + amount,
    0,
  );
  const total = { TableName: name, ...describeUnits(totalUnits) };
  if (detail !== 'INDEXES') return total;
  const bytes = [...vector].map(([index, amount]) => [index, { VectorWriteRequestBytes: amount }]);
  return {
    ...total,
    Table: describeUnits(table),
    ...(local.size > 0 && { LocalSecondaryIndexes: describeByIndex(local) }),
    ...(global.size > 0 && { GlobalSecondaryIndexes: describeByIndex(global) }),
    ...(vector.size > 0 && { VectorIndexes: Object.fromEntries(bytes) as Json }),
  };
}

/** The ConsumedCapacity part of a response, which is empty unless the client requested it. */
export const consumedCapacity = (detail: CapacityDetail, table: string, units: Units): Json =>
  shouldReportCapacity(detail) ? { ConsumedCapacity: describeCapacity(detail, table, units) } : {};

/** The ConsumedCapacity part of a response that covers several tables. */
export const consumedCapacityByTable = (
  detail: CapacityDetail,
  units: ReadonlyMap<string, Units>,
  kind?: UnitsField,
): Json =>
  shouldReportCapacity(detail)
    ? {
        ConsumedCapacity: [...units].map(([table, amount]) =>
          describeCapacity(detail, table, amount, kind),
        ),
      }
    : {};
