/**
 * Implements the part of `UpdateTable` that creates, updates and deletes global and vector indexes.
 *
 * Invariants:
 * - Only one index is created or deleted at a time. An index that is being created can be deleted
 *   once its backfill has started.
 * - If any part of a request is rejected, nothing is changed.
 */
import { definedOf } from '../item/indexes.ts';
import { inUse, invalidValues, limitExceeded, notThere, validation } from './errors.ts';
import {
  checkIndexes,
  checkTogether,
  checkUnits,
  indexOf,
  readIndex,
  readUnits,
} from './table/indexDefinitions.ts';
import type { GivenIndex } from './table/indexDefinitions.ts';
import { beginning } from './indexes/indexWork.ts';
import type { Parameters } from './input/parameters.ts';
import { changedThroughput } from './table/quotas.ts';
import type { Index, KeyType, Table } from './table/table.ts';
import { limitsIn, toProvisioned, withLimits } from './table/throughputLimits.ts';
import type { LimitsAsked } from './table/throughputLimits.ts';
import {
  checkVectorIndex,
  checkVectorIndexes,
  isVectorIndex,
  readVectorIndex,
  vectorIndexOf,
} from './vector/vectorDefinitions.ts';
import type { GivenVectorIndex } from './vector/vectorDefinitions.ts';

type Units = NonNullable<Index['throughput']>;

interface Paid {
  readonly units: Units | undefined;
  readonly limits: LimitsAsked;
}

type Update =
  | { readonly kind: 'make'; readonly name: string; readonly index: GivenIndex | GivenVectorIndex }
  | ({ readonly kind: 'change'; readonly name: string } & Paid)
  | { readonly kind: 'delete'; readonly name: string; readonly isVector?: true };

export interface IndexUpdates {
  readonly all: readonly Update[];
  readonly types: ReadonlyMap<string, KeyType>;
}

const indexesMax = 20;
const oneAtATime = 'Only 1 online index can be created or deleted simultaneously per table';

function updateOf(given: Parameters): Update {
  const [made, changed, deleted] = ['Create', 'Update', 'Delete'].map((kind) => given.inner(kind));
  const [one, other] = [made, changed, deleted].filter((each) => each !== undefined);
  if (one === undefined || other !== undefined)
    throw invalidValues(
      'Each of GlobalSecondaryIndexUpdates must have exactly one of Create, Update and Delete',
    );
  const name = one.neededText('IndexName');
  if (made !== undefined) return { kind: 'make', name, index: readIndex(made) };
  if (changed === undefined) return { kind: 'delete', name };
  const [units, limits] = [readUnits(changed), limitsIn(changed)];
  if ((units ?? limits.onDemand ?? limits.warm) === undefined)
    throw invalidValues(
      `One of ProvisionedThroughput, OnDemandThroughput and WarmThroughput must be specified for index: ${name}`,
    );
  return { kind: 'change', name, units, limits };
}

function vectorUpdateOf(given: Parameters): Update {
  const [made, deleted] = ['Create', 'Delete'].map((kind) => given.inner(kind));
  if ((made === undefined) === (deleted === undefined))
    throw invalidValues('Each of VectorIndexUpdates must have exactly one of Create and Delete');
  const name = (made ?? deleted)!.neededText('IndexName');
  return made === undefined
    ? { kind: 'delete', name, isVector: true }
    : { kind: 'make', name, index: readVectorIndex(made) };
}

/** Returns undefined if the request has no index updates. */
export function readIndexUpdates(given: Parameters): IndexUpdates | undefined {
  const all = [
    ...given.each('GlobalSecondaryIndexUpdates').map(updateOf),
    ...given.each('VectorIndexUpdates').map(vectorUpdateOf),
  ];
  if (all.length === 0) return undefined;
  const twice = all.find(({ name }, i) => all.findIndex((each) => each.name === name) < i);
  if (twice !== undefined)
    throw invalidValues(
      `Only one global secondary index update per index is allowed simultaneously. Index: ${twice.name}`,
    );
  if (all.filter(({ kind }) => kind !== 'change').length > 1) throw limitExceeded(oneAtATime);
  const types = given
    .each('AttributeDefinitions')
    .map(
      (each) => [each.neededText('AttributeName'), each.text('AttributeType') as KeyType] as const,
    );
  return { all, types: new Map(types) };
}

type Types = IndexUpdates['types'];

const definedIn = (table: Table) =>
  [table, ...(table.local ?? []), ...(table.global ?? [])].flatMap(definedOf);

function checkTypes(table: Table, types: Types): void {
  const other = definedIn(table).find(({ name, type }) => (types.get(name) ?? type) !== type);
  if (other !== undefined)
    throw invalidValues(`The type of attribute ${other.name} is ${other.type} already`);
}

export interface MadeWith {
  readonly newId: () => string;
  readonly nowMs: () => number;
}

function newGlobal({ global = [] }: Table, index: GivenIndex, types: Types, id: string): Index {
  if (global.filter((each) => !isVectorIndex(each)).length >= indexesMax)
    throw limitExceeded(
      `Number of global secondary indexes exceeds per-table limit of ${indexesMax}`,
    );
  checkIndexes({ local: undefined, global: [index] }, []);
  if (index.schema.some(({ name }) => !types.has(name)))
    throw validation('Invalid KeySchema: Some index key attribute have no definition');
  return indexOf(index, id, types);
}

/** The search schema may use attributes that the table has already defined. */
function newVector(table: Table, index: GivenVectorIndex, given: Types, id: string): Index {
  const types = new Map([
    ...definedIn(table).map(({ name, type }) => [name, type] as const),
    ...given,
  ]);
  checkVectorIndex(index, types);
  return vectorIndexOf(index, { id, types, table });
}

function made(
  table: Table,
  index: GivenIndex | GivenVectorIndex,
  types: Types,
  o: MadeWith,
): Table {
  const { global = [], local = [], version = 0 } = table;
  if ([...global, ...local].some(({ name }) => name === index.name))
    throw validation('Attempting to create an index which already exists');
  const id = o.newId();
  const defined =
    'dimensions' in index ? newVector(table, index, types, id) : newGlobal(table, index, types, id);
  checkTypes(table, types);
  const since = version + 1;
  const work = beginning('made', o.nowMs());
  const after = { ...table, version: since, global: [...global, { ...defined, since, work }] };
  checkTogether([...local, ...after.global]);
  checkVectorIndexes(after);
  return after;
}

function withUnits(index: Index, units: Paid['units'], nowMs: number): Index {
  if (units === undefined) return index;
  if (index.throughput === undefined) return toProvisioned(index, units);
  const { read, write } = index.throughput;
  if (read === units.read && write === units.write)
    throw validation(
      `The provisioned throughput for the index ${index.name} will not change. The requested value equals the current value. ` +
        `Current ReadCapacityUnits provisioned for the index: ${read}. Requested ReadCapacityUnits: ${units.read}. ` +
        `Current WriteCapacityUnits provisioned for the index: ${write}. Requested WriteCapacityUnits: ${units.write}. ` +
        'Refer to the Amazon DynamoDB Developer Guide for current limits and how to request higher limits.',
    );
  return toProvisioned(index, changedThroughput(index.throughput, units, nowMs));
}

/**
 * An index cannot be changed or deleted until all groups know of it, or while it is being deleted.
 */
function refuseBusy(table: Table, { name, work }: Index, kind: 'change' | 'delete'): void {
  const isBusy = work?.phase === 'made' || work?.phase === 'gone';
  if (!isBusy) return;
  const what = work.phase === 'made' ? 'created' : 'deleted';
  if (kind === 'delete' && work.phase === 'gone') throw limitExceeded(oneAtATime);
  throw inUse(
    `Attempt to change a resource which is still in use: Index is being ${what}.  Table: ${table.name} Index: ${name}`,
  );
}

function changed(table: Table, update: Exclude<Update, { kind: 'make' }>, o: MadeWith): Table {
  const { global = [] } = table;
  const at = global.findIndex(({ name }) => name === update.name);
  const index = global[at];
  if (index === undefined || isVectorIndex(index) !== 'isVector' in update)
    throw notThere(`Requested resource not found: Index ${update.name} for table ${table.name}`);
  refuseBusy(table, index, update.kind);
  const next =
    update.kind === 'delete'
      ? { ...index, work: beginning('gone', o.nowMs()) }
      : withLimits(withUnits(index, update.units, o.nowMs()), update.limits);
  return { ...table, global: global.with(at, next) };
}

/** `table` must already have the billing mode that the request sets. */
export function withIndexUpdates(
  table: Table,
  { all, types }: IndexUpdates,
  context: MadeWith,
): Table {
  const busy = table.global?.find(({ work }) => work !== undefined);
  const isWork = ({ kind, name }: Update): boolean => kind !== 'change' && name !== busy?.name;
  if (busy !== undefined && all.some(isWork)) throw limitExceeded(oneAtATime);
  const updated = all.reduce(
    (now, update) =>
      update.kind === 'make'
        ? made(now, update.index, types, context)
        : changed(now, update, context),
    table,
  );
  const had = new Set(table.global?.filter(isVectorIndex).map(({ id }) => id));
  checkUnits({ ...updated, global: updated.global?.filter(({ id }) => !had.has(id)) ?? [] });
  return updated;
}
