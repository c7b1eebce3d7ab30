import { billingAsked, throughputOf } from '../table/billing.ts';
import type { BillingAsked } from '../table/billing.ts';
import type { Operation } from '../context.ts';
import { kmsKeyAsked, withKmsKey } from '../table/encryption.ts';
import { invalidValues, notYet, tableNotThere, validation } from '../errors.ts';
import type { Json } from '../errors.ts';
import { readReplicaUpdates, updateReplicas } from '../global/replicaUpdates.ts';
import { withChangesStamped } from '../global/settings.ts';
import { checkUnits } from '../table/indexDefinitions.ts';
import { isVectorIndex } from '../vector/vectorDefinitions.ts';
import { readIndexUpdates, withIndexUpdates } from '../indexUpdates.ts';
import type { IndexUpdates } from '../indexUpdates.ts';
import { workOnIndexes } from '../indexes/indexWork.ts';
import { changedThroughput, withChange } from '../table/quotas.ts';
import { limitsIn, toOnDemand, toProvisioned, withLimits } from '../table/throughputLimits.ts';
import { tableDescription } from '../tableDescription.ts';
import { refuseDeleted } from '../table/tables.ts';
import type { Table, Throughput } from '../table/table.ts';
import { viewAsked, withStream } from '../stream/streams.ts';
import { checkNodesKnowVectors } from '../vector/vectorNodes.ts';
import { checkNodes, tellGroups } from '../stream/streamWork.ts';

const notThereYet = ['GlobalTableSettingsReplicationMode'];

function refuseSame(before: Throughput, { read, write }: Throughput): void {
  if (before.read !== read || before.write !== write) return;
  throw validation(
    'The provisioned throughput for the table will not change. The requested value equals the current value. ' +
      `Current ReadCapacityUnits provisioned for the table: ${before.read}. Requested ReadCapacityUnits: ${read}. ` +
      `Current WriteCapacityUnits provisioned for the table: ${before.write}. Requested WriteCapacityUnits: ${write}. ` +
      'Refer to the Amazon DynamoDB Developer Guide for current limits and how to request higher limits.',
  );
}

function withBilling(table: Table, asked: BillingAsked, nowMs: number): Table {
  if (asked.mode === undefined && asked.units === undefined) return table;
  const before = table.throughput;
  const mode = asked.mode ?? (before === undefined ? 'PAY_PER_REQUEST' : 'PROVISIONED');
  // A provisioned table keeps its throughput if the request only repeats the billing mode.
  if (mode === 'PROVISIONED' && asked.units === undefined && before !== undefined) return table;
  const { throughput } = throughputOf({ ...asked, mode });
  if (throughput === undefined)
    return before === undefined
      ? table
      : withChange({ ...toOnDemand(table), onDemandMs: nowMs }, 'onDemand', nowMs);
  if (before === undefined)
    return { ...toProvisioned(table, throughput), onDemandMs: table.onDemandMs ?? table.createdMs };
  refuseSame(before, throughput);
  return toProvisioned(table, changedThroughput(before, throughput, nowMs));
}

/**
 * A throughput change may be combined with index throughput changes, but not with creating or
 * deleting an index. A switch of billing mode may be combined with anything.
 */
function refuseUnitsWithWork(table: Table, { units }: BillingAsked, updates?: IndexUpdates): void {
  if (table.throughput === undefined || units === undefined) return;
  if (updates?.all.some(({ kind }) => kind !== 'change'))
    throw invalidValues('You cannot create or delete index while updating table IOPS');
}

function withClass(table: Table, tableClass: string | undefined, nowMs: number): Table {
  if (tableClass === undefined) return table;
  if (tableClass === (table.tableClass ?? 'STANDARD')) return { ...table, tableClass };
  return withChange({ ...table, tableClass, tableClassMs: nowMs }, 'tableClass', nowMs);
}

/**
 * Indexes use their table's billing mode: either all are on demand, or each has provisioned
 * throughput.
 */
function withIndexBilling(table: Table, before: Table, updates: IndexUpdates | undefined): Table {
  const { throughput, global } = table;
  if (global === undefined) return table;
  if (throughput === undefined) return { ...table, global: global.map(toOnDemand) };
  // Another region may have created a vector index while this region switched the table to
  // provisioned mode.
  if (before.throughput === undefined)
    checkUnits({ throughput, global: global.filter(isVectorIndex) });
  const isChanged = (name: string): boolean =>
    updates?.all.some((each) => each.kind === 'change' && each.name === name) === true;
  const without = global.find(
    (index) => index.throughput === undefined && !isVectorIndex(index) && !isChanged(index.name),
  );
  if (without === undefined) return table;
  throw invalidValues(`ProvisionedThroughput must be specified for index: ${without.name}`);
}

function updating(table: Table, nowMs: number, updates?: IndexUpdates): Json {
  const changed = updates?.all.filter(({ kind }) => kind === 'change').map(({ name }) => name);
  return { ...tableDescription(table, { nowMs, changed }), TableStatus: 'UPDATING' };
}

/** The table's own status does not change while its encryption key is updated. */
const rekeying = (table: Table, nowMs: number): Json => ({
  ...tableDescription(table, { nowMs }),
  SSEDescription: { Status: 'UPDATING' },
});

export const updateTable: Operation = async (given, context) => {
  const { tables, nowMs } = context;
  const name = given.neededText('TableName');
  const billing = billingAsked(given);
  const isProtected = given.flag('DeletionProtectionEnabled');
  const tableClass = given.text('TableClass');
  for (const parameter of notThereYet) if (given.asksFor(parameter)) throw notYet(parameter);
  const limits = limitsIn(given);
  const indexes = readIndexUpdates(given);
  const stream = viewAsked(given);
  const kmsKey = kmsKeyAsked(given.inner('SSESpecification'), context);
  const changes = [
    billing.mode,
    billing.units,
    isProtected,
    tableClass,
    indexes,
    stream,
    kmsKey,
    limits.onDemand,
    limits.warm,
  ].filter((each) => each !== undefined);
  const replicas = readReplicaUpdates(given);
  if (replicas !== undefined) {
    if (changes.length > 0)
      throw invalidValues('Replicas cannot be changed together with anything else');
    return { TableDescription: updating(await updateReplicas(context, name, replicas), nowMs()) };
  }
  if (changes.length === 0)
    throw validation(
      'At least one of ProvisionedThroughput, BillingMode, UpdateStreamEnabled, GlobalSecondaryIndexUpdates or SSESpecification or ReplicaUpdates is required',
    );
  if (stream) await checkNodes(context);
  if (given.asksFor('VectorIndexUpdates')) await checkNodesKnowVectors(context);
  let throughput: Throughput | undefined;
  const table = await tables.update(name, (before) => {
    refuseDeleted(before);
    const streamed = stream === undefined ? before : withStream(before, stream, context);
    ({ throughput } = before);
    const keyed = kmsKey === undefined ? streamed : withKmsKey(streamed, kmsKey);
    const billed = withLimits(withBilling(keyed, billing, nowMs()), limits);
    refuseUnitsWithWork(before, billing, indexes);
    const paid = withIndexBilling(withClass(billed, tableClass, nowMs()), before, indexes);
    const indexed = indexes === undefined ? paid : withIndexUpdates(paid, indexes, context);
    return {
      ...withChangesStamped(indexed, context),
      ...(isProtected !== undefined && { isProtected }),
    };
  });
  if (table === undefined) throw tableNotThere(name);
  if (table.global?.some(({ work }) => work !== undefined))
    context.later((signal) => workOnIndexes(context, name, signal));
  // Fence the groups before responding, so that every later write is in the stream. If a group is
  // unavailable, a background worker finishes the change.
  if (stream !== undefined) await tellGroups(context, table).catch(() => undefined);
  // The change is already complete, but clients expect AWS's response: a transitional status, with
  // the old throughput.
  const told = table.throughput && throughput ? { ...table, throughput } : table;
  const isKeyAlone = kmsKey !== undefined && changes.length === 1;
  if (isKeyAlone) return { TableDescription: rekeying(told, nowMs()) };
  return { TableDescription: updating(told, nowMs(), indexes) };
};
