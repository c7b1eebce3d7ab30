/**
 * Builds and creates the target table of a restore.
 *
 * Invariant: the target has the keys, indexes and capacity of its source unless the request
 * overrides them. It does not inherit the stream, tags or time to live.
 */
import { keysOf } from '../../item/indexes.ts';
import { billingAsked, throughputOf } from '../table/billing.ts';
import type { Context } from '../context.ts';
import { kmsKeyAsked } from '../table/encryption.ts';
import { invalidValues, noSuch } from '../errors.ts';
import type { Json } from '../errors.ts';
import { checkUnits, readIndex } from '../table/indexDefinitions.ts';
import { writtenIndexes } from '../indexes/indexing.ts';
import { Parameters } from '../input/parameters.ts';
import type { Index, Restored, Table, VectorIndex } from '../table/table.ts';
import { tableDescription } from '../tableDescription.ts';
import { limitsIn, withLimits } from '../table/throughputLimits.ts';
import { isSameVectorIndex, isVectorIndex, readVectorIndex } from '../vector/vectorDefinitions.ts';
import { backupArn, checkSource, findBackup } from './backups.ts';

const namesOf = (keys: readonly { readonly name: string }[]): string =>
  JSON.stringify(keys.map(({ name }) => name));

/**
 * Returns the indexes to restore. An override may omit indexes of the source, but may not add any.
 */
function chosen(all: readonly Index[], given: Parameters, parameter: string): readonly Index[] {
  if (!given.has(parameter)) return all;
  const left = new Map(all.map((index) => [index.name, index]));
  return given
    .each(parameter)
    .map(readIndex)
    .map(({ name, schema, projection, included, units, limits }) => {
      const index = left.get(name);
      left.delete(name);
      if (
        index === undefined ||
        index.projection !== projection ||
        index.included?.toSorted().join() !== included?.toSorted().join() ||
        namesOf(keysOf(index)) !== namesOf(schema)
      )
        throw invalidValues(
          `Index ${name} does not match a secondary index that existed in the source table`,
        );
      // Whether the index keeps its throughput is decided later, by the table's billing mode.
      const { throughput: before, ...rest } = index;
      const throughput = units ?? before;
      return { ...withLimits(rest, limits), ...(throughput && { throughput }) };
    });
}

/** Like `chosen`, for vector indexes. */
function chosenVectors(all: readonly VectorIndex[], given: Parameters): readonly Index[] {
  if (!given.has('VectorIndexOverride')) return all;
  const left = new Map(all.map((index) => [index.name, index]));
  return given
    .each('VectorIndexOverride')
    .map(readVectorIndex)
    .map((asked) => {
      const index = left.get(asked.name);
      left.delete(asked.name);
      if (index !== undefined && isSameVectorIndex(index, asked)) return index;
      throw invalidValues(
        `Index ${asked.name} does not match a vector index that existed in the source table`,
      );
    });
}

function capacityOf(
  { throughput, onDemand }: Table,
  given: Parameters,
): Pick<Table, 'throughput' | 'onDemand'> {
  const overrides = new Parameters({
    BillingMode:
      given.text('BillingModeOverride') ?? (throughput ? 'PROVISIONED' : 'PAY_PER_REQUEST'),
    ProvisionedThroughput: given.object('ProvisionedThroughputOverride'),
    OnDemandThroughput: given.object('OnDemandThroughputOverride'),
  });
  const { mode, units } = billingAsked(overrides);
  const kept = mode === 'PROVISIONED' ? throughput : undefined;
  const paid = throughputOf({ mode, units: units ?? kept });
  return withLimits(
    { ...paid, ...(onDemand && !paid.throughput && { onDemand }) },
    limitsIn(overrides),
  );
}

function targetOf({ newId, nowMs }: Context, source: Table, given: Parameters): Table {
  const capacity = capacityOf(source, given);
  const anew = ({ since: _, work: __, insights: ___, throughput, ...index }: Index): Index => ({
    ...index,
    id: newId(),
    ...(capacity.throughput &&
      throughput && { throughput: { read: throughput.read, write: throughput.write } }),
  });
  const local = chosen(source.local ?? [], given, 'LocalSecondaryIndexOverride').map(anew);
  const written = writtenIndexes(source);
  const secondary = written.filter((index) => !isVectorIndex(index));
  const global = [
    ...chosen(secondary, given, 'GlobalSecondaryIndexOverride'),
    ...chosenVectors(written.filter(isVectorIndex), given),
  ].map(anew);
  checkUnits({ ...capacity, global });
  return {
    name: given.neededText('TargetTableName'),
    id: newId(),
    status: 'ACTIVE',
    createdMs: nowMs(),
    // Version 0 is reserved for the initial load: see src/api/backup/filling.ts.
    version: 1,
    isProtected: false,
    partition: source.partition,
    ...(source.sort && { sort: source.sort }),
    ...capacity,
    ...(local.length > 0 && { local }),
    ...(global.length > 0 && { global }),
  };
}

async function checkThere(context: Context, source: Table, from: Restored['from']): Promise<void> {
  if (typeof from === 'string') await findBackup(context, backupArn({ table: source, id: from }));
  else checkSource(await context.tables.withId(source.name, source.id, true), source.name);
}

/** Creates the target table. The first endpoint to notice it loads the items. */
export async function beginRestore(
  context: Context,
  given: Parameters,
  { source, ...restored }: Omit<Restored, 'table'> & { readonly source: Table },
): Promise<Json> {
  const override = kmsKeyAsked(given.inner('SSESpecificationOverride'), context);
  const kmsKey = override === undefined ? source.kmsKey : override;
  const table: Table = {
    ...targetOf(context, source, given),
    ...(kmsKey && { kmsKey }),
    restored: { ...restored, table: source.name },
  };
  if (!(await context.tables.create(table)))
    throw noSuch('TableAlreadyExistsException', `Table already exists: ${table.name}`);
  // The new record now prevents the source from being dropped, so check that it still exists.
  await checkThere(context, source, restored.from).catch(async (error: unknown) => {
    await context.tables.update(table.name, (now) =>
      now.id === table.id ? { ...now, status: 'DELETING' } : now,
    );
    throw error;
  });
  return { TableDescription: tableDescription(table, { isNew: true }) };
}
