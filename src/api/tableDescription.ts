/**
 * Builds table descriptions in AWS's format.
 *
 * Invariant: a description omits every field that AWS would omit. In particular, a table that is
 * being created or deleted has fewer fields.
 */
import { createHash } from 'node:crypto';
import { definedOf, partitionKeysOf, sortKeysOf } from '../item/indexes.ts';
import { encryptionDescription } from './table/encryption.ts';
import type { Json } from './errors.ts';
import { replicasDescription } from './global/description.ts';
import { decreasesOn } from './table/quotas.ts';
import { warmOf } from './table/throughputLimits.ts';
import { arnOf } from './table/tableArn.ts';
import type { Index, KeyAttribute, Table } from './table/table.ts';
import { isVectorIndex, vectorSettings } from './vector/vectorDefinitions.ts';
import { latestDescription, liveStream } from './stream/streams.ts';

/** AWS's table ids are UUIDs, so one is derived from the internal id. */
export function idOf({ id }: Pick<Table, 'id'>): string {
  const digits = createHash('sha256').update(id).digest('hex');
  return digits.replace(/^(.{8})(.{4}).(.{3}).(.{3})(.{12}).*$/, '$1-$2-4$3-8$4-$5');
}

function throughputDescription({ throughput }: Pick<Table, 'throughput'>, nowMs?: number): Json {
  const { read = 0, write = 0, increasedMs, decreasedMs } = throughput ?? {};
  return {
    ...(increasedMs !== undefined && { LastIncreaseDateTime: increasedMs / 1_000 }),
    ...(decreasedMs !== undefined && { LastDecreaseDateTime: decreasedMs / 1_000 }),
    NumberOfDecreasesToday: nowMs === undefined ? 0 : decreasesOn(throughput, nowMs),
    ReadCapacityUnits: read,
    WriteCapacityUnits: write,
  };
}

/** Empty for a table that has never been on-demand. */
function billingSummary({ throughput, onDemandMs, createdMs }: Table, isNew: boolean): Json {
  if (throughput !== undefined && onDemandMs === undefined) return {};
  const sinceMs = onDemandMs ?? createdMs;
  return {
    BillingModeSummary: {
      BillingMode: throughput === undefined ? 'PAY_PER_REQUEST' : 'PROVISIONED',
      ...(!isNew && { LastUpdateToPayPerRequestDateTime: sinceMs / 1_000 }),
    },
  };
}

function classSummary({ tableClass, tableClassMs }: Table): Json {
  if (tableClass === undefined) return {};
  return {
    TableClassSummary: {
      TableClass: tableClass,
      ...(tableClassMs !== undefined && { LastUpdateDateTime: tableClassMs / 1_000 }),
    },
  };
}

type Limited = Pick<Table, 'throughput' | 'onDemand' | 'warm'>;

function limitsDescription(limited: Limited, isNew: boolean): Json {
  const { onDemand, warm } = limited;
  return {
    ...(onDemand && {
      OnDemandThroughput: {
        MaxReadRequestUnits: onDemand.read,
        MaxWriteRequestUnits: onDemand.write,
      },
    }),
    ...((!isNew || warm) && {
      WarmThroughput: {
        ReadUnitsPerSecond: warmOf(limited, 'read'),
        WriteUnitsPerSecond: warmOf(limited, 'write'),
        Status: isNew ? 'UPDATING' : 'ACTIVE',
      },
    }),
  };
}

export function schemaOf(keys: Pick<Index, 'partition' | 'sort' | 'more'>): readonly Json[] {
  const elementsOf = (all: readonly KeyAttribute[], KeyType: string): readonly Json[] =>
    all.map(({ name }) => ({ AttributeName: name, KeyType }));
  return [...elementsOf(partitionKeysOf(keys), 'HASH'), ...elementsOf(sortKeysOf(keys), 'RANGE')];
}

function indexDescription(table: Table, index: Index): Json {
  const { name, projection, included } = index;
  const counted = table.counts?.indexes[index.id];
  return {
    IndexName: name,
    ...(isVectorIndex(index) ? vectorSettings(index) : { KeySchema: schemaOf(index) }),
    Projection: { ProjectionType: projection, ...(included && { NonKeyAttributes: included }) },
    IndexSizeBytes: counted?.bytes ?? 0,
    ItemCount: counted?.items ?? 0,
    IndexArn: `${arnOf(table.name)}/index/${name}`,
  };
}

function indexStatus({ name, work }: Index, { changed }: Occasion): Json {
  if (work === undefined) return { IndexStatus: changed?.includes(name) ? 'UPDATING' : 'ACTIVE' };
  if (work.phase === 'gone') return { IndexStatus: 'DELETING' };
  return { IndexStatus: 'CREATING', Backfilling: work.phase === 'filling' };
}

interface Occasion {
  /**
   * True in the response to the request that creates the table. The table already exists, but is
   * reported as CREATING, as clients expect from AWS.
   */
  readonly isNew?: boolean;
  /** Undefined when describing a past state of the table, such as in a backup. */
  readonly nowMs?: number;
  /** In the response to a request that updates global indexes, the names of those indexes. */
  readonly changed?: readonly string[] | undefined;
}

function globalDescriptions(table: Table, occasion: Occasion): Json {
  const { isNew = false, nowMs } = occasion;
  const described = (index: Index): Json => ({
    ...indexDescription(table, index),
    ...(isNew ? { IndexStatus: 'CREATING' } : indexStatus(index, occasion)),
  });
  const vector = table.global?.filter(isVectorIndex) ?? [];
  const secondary = table.global?.filter((index) => !isVectorIndex(index)) ?? [];
  return {
    ...(secondary.length > 0 && {
      GlobalSecondaryIndexes: secondary.map((index) => ({
        ...described(index),
        ProvisionedThroughput: throughputDescription(index, nowMs),
        ...limitsDescription(index, isNew),
      })),
    }),
    ...(vector.length > 0 && { VectorIndexes: vector.map(described) }),
  };
}

/**
 * Omits the indexes of a table that is being deleted, unless this describes a past state for a
 * backup.
 */
function indexDescriptions(table: Table, occasion: Occasion): Json {
  if (table.status === 'DELETING' && occasion.nowMs !== undefined) return {};
  return {
    ...globalDescriptions(table, occasion),
    ...(table.local && {
      LocalSecondaryIndexes: table.local.map((index) => indexDescription(table, index)),
    }),
  };
}

/** Whether a stream or index change has not yet reached all of the table's groups. */
function isUpdating(table: Table): boolean {
  const { status, global = [] } = table;
  const isTold = (liveStream(table)?.status ?? 'ENABLED') === 'ENABLED';
  return status === 'ACTIVE' && (!isTold || global.some(({ work }) => work?.phase === 'made'));
}

function definitionsOf(table: Table): readonly Json[] {
  const all = [table, ...(table.local ?? []), ...(table.global ?? [])].flatMap(definedOf);
  const types = new Map(all.map(({ name, type }) => [name, type]));
  return [...types]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, type]) => ({ AttributeName: name, AttributeType: type }));
}

function restoreDescription({ restored, status, isImporting }: Table): Json {
  if (isImporting && status === 'ACTIVE') return { TableStatus: 'CREATING' };
  if (restored === undefined) return {};
  const { table, from, atMs, isFilling } = restored;
  return {
    ...(isFilling && status === 'ACTIVE' && { TableStatus: 'CREATING' }),
    RestoreSummary: {
      ...(typeof from === 'string' && { SourceBackupArn: `${arnOf(table)}/backup/${from}` }),
      SourceTableArn: arnOf(table),
      RestoreDateTime: atMs / 1_000,
      RestoreInProgress: isFilling,
    },
  };
}

/** The description of a table whose deletion has been requested. */
export const deletionDescription = (table: Table): Json => ({
  TableName: table.name,
  TableStatus: 'DELETING',
  ProvisionedThroughput: throughputDescription(table),
  TableSizeBytes: table.counts?.bytes ?? 0,
  ItemCount: table.counts?.items ?? 0,
  TableArn: arnOf(table.name),
  TableId: idOf(table),
  ...billingSummary(table, false),
  ...classSummary(table),
  ...latestDescription(table),
  ...encryptionDescription(table),
  DeletionProtectionEnabled: table.isProtected,
});

export function tableDescription(table: Table, occasion: Occasion = {}): Json {
  const { isNew = false, nowMs } = occasion;
  return {
    AttributeDefinitions: definitionsOf(table),
    TableName: table.name,
    KeySchema: schemaOf(table),
    TableStatus: isNew ? 'CREATING' : isUpdating(table) ? 'UPDATING' : table.status,
    CreationDateTime: table.createdMs / 1_000,
    ProvisionedThroughput: throughputDescription(table, nowMs),
    TableSizeBytes: table.counts?.bytes ?? 0,
    ItemCount: table.counts?.items ?? 0,
    TableArn: arnOf(table.name),
    TableId: idOf(table),
    ...billingSummary(table, isNew),
    ...latestDescription(table),
    ...restoreDescription(table),
    ...replicasDescription(table),
    ...classSummary(table),
    ...indexDescriptions(table, occasion),
    ...encryptionDescription(table),
    DeletionProtectionEnabled: table.isProtected,
    ...limitsDescription(table, isNew),
  };
}
