/**
 * The operations that describe and update the capacity of all replicas at once. Auto scaling is not
 * implemented: it is always reported as disabled, and a request to enable it is rejected.
 */
import type { Context, Operation } from '../context.ts';
import { invalidValues, noSuch, notThere, notYet, tableNotThere } from '../errors.ts';
import type { Json } from '../errors.ts';
import { writtenIndexes } from '../indexes/indexing.ts';
import type { Parameters } from '../input/parameters.ts';
import type { Member, Table, UnitsASecond } from '../table/table.ts';
import { statusOf } from './description.ts';
import { findLegacy, membersOf } from './legacy.ts';
import { isGlobal } from '../table/replication.ts';
import type { Replica } from '../table/replication.ts';

const off = { AutoScalingDisabled: true, ScalingPolicies: [] };

/**
 * Throws if a request enables auto scaling. `name` is the parameter that may hold an
 * `AutoScalingSettingsUpdate`.
 */
function refuseScaling(all: readonly Parameters[], name: string): void {
  const updates = all.flatMap((given) => given.inner(name) ?? []);
  if (updates.some((update) => update.flag('AutoScalingDisabled') !== true))
    throw notYet('Auto scaling');
}

interface Found {
  readonly member: Member;
  readonly table: Table;
}

function tablesOf({ regions }: Context, own: Replica): Promise<readonly Found[]> {
  const find = async (member: Member): Promise<Found> => {
    const found = await regions.askRegion({ region: member.region, table: own.name }, 'look', {});
    if (found === null)
      throw noSuch('ReplicaNotFoundException', `Replica not found: ${member.region}`);
    return { member, table: found.table };
  };
  return Promise.all(membersOf(own).map(find));
}

const unitsDescription = (of: string, units: UnitsASecond | undefined): Json => ({
  [`${of}ProvisionedReadCapacityUnits`]: units?.read ?? 0,
  [`${of}ProvisionedWriteCapacityUnits`]: units?.write ?? 0,
});

const scalingDescription = (of: string): Json => ({
  [`${of}ProvisionedReadCapacityAutoScalingSettings`]: off,
  [`${of}ProvisionedWriteCapacityAutoScalingSettings`]: off,
});

const indexesDescription = (table: Table, hasUnits: boolean): readonly Json[] =>
  writtenIndexes(table).map(({ name, work, throughput }) => ({
    IndexName: name,
    IndexStatus: work === undefined ? 'ACTIVE' : 'CREATING',
    ...(hasUnits && unitsDescription('', throughput)),
    ...scalingDescription(''),
  }));

const modeOf = ({ throughput }: Table): string => (throughput ? 'PROVISIONED' : 'PAY_PER_REQUEST');

export const describeGlobalTableSettings: Operation = async (given, context) => {
  const own = await findLegacy(context, given);
  return {
    GlobalTableName: own.name,
    ReplicaSettings: (await tablesOf(context, own)).map(({ member, table }) => ({
      RegionName: member.region,
      ReplicaStatus: statusOf(member),
      ReplicaBillingModeSummary: { BillingMode: modeOf(table) },
      ...unitsDescription('Replica', table.throughput),
      ...scalingDescription('Replica'),
      ...(table.global && { ReplicaGlobalSecondaryIndexSettings: indexesDescription(table, true) }),
      ...(table.tableClass && { ReplicaTableClassSummary: { TableClass: table.tableClass } }),
    })),
  };
};

type Units = Record<'read' | 'write', number | undefined>;

/**
 * Returns the new ProvisionedThroughput parameter, or undefined if the throughput does not change.
 */
function throughputAfter(
  before: UnitsASecond | undefined,
  asked: Units,
  isProvisioned: boolean,
): Json | undefined {
  const { read = before?.read, write = before?.write } = asked;
  if (!isProvisioned && (asked.read ?? asked.write) === undefined) return undefined;
  if (!isProvisioned || read === undefined || write === undefined)
    throw invalidValues(
      'Read and write capacity units must both be specified if, and ' +
        'only if, the billing mode is PROVISIONED',
    );
  if (read === before?.read && write === before.write) return undefined;
  return { ReadCapacityUnits: read, WriteCapacityUnits: write };
}

const named = (all: readonly Parameters[], by: string, name: string): Parameters | undefined =>
  all.find((each) => each.text(by) === name);

/** Builds the UpdateTable request for one region. Returns undefined if nothing changes there. */
function requestFor(given: Parameters, { member, table }: Found): Json | undefined {
  const own = named(given.each('ReplicaSettingsUpdate'), 'RegionName', member.region);
  const writes = given.each('GlobalTableGlobalSecondaryIndexSettingsUpdate');
  const reads = own?.each('ReplicaGlobalSecondaryIndexSettingsUpdate') ?? [];
  const indexes = writtenIndexes(table);
  for (const name of [...writes, ...reads].map((each) => each.neededText('IndexName')))
    if (!indexes.some((index) => index.name === name))
      throw noSuch('IndexNotFoundException', `Index not found: ${name}`);
  const mode = given.text('GlobalTableBillingMode') ?? modeOf(table);
  const updates = indexes.flatMap(({ name, throughput }) => {
    const read = named(reads, 'IndexName', name)?.whole('ProvisionedReadCapacityUnits');
    const write = named(writes, 'IndexName', name)?.whole('ProvisionedWriteCapacityUnits');
    const units = throughputAfter(throughput, { read, write }, mode === 'PROVISIONED');
    return units ? { Update: { IndexName: name, ProvisionedThroughput: units } } : [];
  });
  const read = own?.whole('ReplicaProvisionedReadCapacityUnits');
  const write = given.whole('GlobalTableProvisionedWriteCapacityUnits');
  const request = {
    BillingMode: mode === modeOf(table) ? undefined : mode,
    ProvisionedThroughput: throughputAfter(
      table.throughput,
      { read, write },
      mode === 'PROVISIONED',
    ),
    TableClass: own?.text('ReplicaTableClass'),
    GlobalSecondaryIndexUpdates: updates.length === 0 ? undefined : updates,
  };
  return Object.values(request).some((each) => each !== undefined) ? request : undefined;
}

export const updateGlobalTableSettings: Operation = async (given, context, caller) => {
  const own = await findLegacy(context, given);
  const replicas = given.each('ReplicaSettingsUpdate');
  const ofIndexes = replicas.flatMap((each) =>
    each.each('ReplicaGlobalSecondaryIndexSettingsUpdate'),
  );
  refuseScaling([given], 'GlobalTableProvisionedWriteCapacityAutoScalingSettingsUpdate');
  refuseScaling(
    given.each('GlobalTableGlobalSecondaryIndexSettingsUpdate'),
    'ProvisionedWriteCapacityAutoScalingSettingsUpdate',
  );
  refuseScaling(replicas, 'ReplicaProvisionedReadCapacityAutoScalingSettingsUpdate');
  refuseScaling(ofIndexes, 'ProvisionedReadCapacityAutoScalingSettingsUpdate');
  for (const region of replicas.map((each) => each.neededText('RegionName')))
    if (!membersOf(own).some((member) => member.region === region))
      throw noSuch('ReplicaNotFoundException', `Replica not found: ${region}`);
  const requests = (await tablesOf(context, own)).map(
    (found) => [found.member.region, requestFor(given, found)] as const,
  );
  for (const [region, request] of requests)
    if (request !== undefined)
      await context.regions.askRegion({ region, table: own.name }, 'update', { request });
  return describeGlobalTableSettings(given, context, caller);
};

async function findCurrent({ tables }: Context, given: Parameters): Promise<Replica> {
  const name = given.neededText('TableName');
  const table = await tables.find(name);
  if (table === undefined) throw tableNotThere(name);
  if (isGlobal(table) && table.replication.kind !== 'legacy') return table;
  throw notThere(`Global table with name: '${table.name}' does not exist.`);
}

const replicasOf = (table: Replica): readonly Member[] =>
  membersOf(table).filter(({ isWitness }) => isWitness !== true);

export const describeTableReplicaAutoScaling: Operation = async (given, context) => {
  const table = await findCurrent(context, given);
  const Replicas = replicasOf(table).map((member) => ({
    RegionName: member.region,
    ReplicaStatus: statusOf(member),
    GlobalSecondaryIndexes: indexesDescription(table, false),
    ...scalingDescription('Replica'),
  }));
  return {
    TableAutoScalingDescription: { TableName: table.name, TableStatus: table.status, Replicas },
  };
};

export const updateTableReplicaAutoScaling: Operation = async (given, context, caller) => {
  const table = await findCurrent(context, given);
  const replicas = given.each('ReplicaUpdates');
  refuseScaling(
    [given, ...given.each('GlobalSecondaryIndexUpdates')],
    'ProvisionedWriteCapacityAutoScalingUpdate',
  );
  refuseScaling(replicas, 'ReplicaProvisionedReadCapacityAutoScalingUpdate');
  refuseScaling(
    replicas.flatMap((each) => each.each('ReplicaGlobalSecondaryIndexUpdates')),
    'ProvisionedReadCapacityAutoScalingUpdate',
  );
  for (const region of replicas.map((each) => each.neededText('RegionName')))
    if (!replicasOf(table).some((member) => member.region === region))
      throw notThere(`Replica not found: ${region}`);
  return describeTableReplicaAutoScaling(given, context, caller);
};
