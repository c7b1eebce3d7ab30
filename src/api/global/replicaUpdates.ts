/**
 * Implements the part of UpdateTable that creates, updates and removes replicas.
 *
 * Invariant: a request is fully validated, in every region involved, before anything is changed.
 */
import type { Context } from '../context.ts';
import {
  inUse,
  invalidValues,
  notOfStrong,
  notYet,
  regionAway,
  tableNotThere,
  validation,
} from '../errors.ts';
import type { Parameters } from '../input/parameters.ts';
import { liveStream } from '../stream/streams.ts';
import type { Member, Replication, SettingValues, Table } from '../table/table.ts';
import { refuseDeleted } from '../table/tables.ts';
import type { Keys } from './calls.ts';
import { hear } from './greeting.ts';
import {
  allOrNone,
  checkJoinable,
  checkRegions,
  firstReplication,
  made,
  planned,
} from './joining.ts';
import { protectedReplica, withoutLost } from './leaving.ts';
import { fence, revise } from './record.ts';
import { RegionAway } from './regions.ts';
import {
  isGlobal,
  isStrong,
  nameAt,
  othersOf,
  passingStatus,
  selfOf,
  withMembers,
  withReplication,
  withState,
} from '../table/replication.ts';
import type { Replica } from '../table/replication.ts';
import {
  given as givenValues,
  ofIndex,
  settled,
  withOwnChanges,
  withSettings,
} from './settings.ts';

const kinds = ['Create', 'Update', 'Delete', 'Disassociate'] as const;

interface Action {
  readonly kind: (typeof kinds)[number];
  readonly region: string;
  readonly isWitness: boolean;
  readonly given: Parameters;
}

export interface ReplicaUpdates {
  /** `Protect` and `Unprotect` turn protection against disassociation on and off. */
  readonly kind: Action['kind'] | 'Protect' | 'Unprotect';
  readonly actions: readonly Action[];
  readonly isStrong: boolean | undefined;
}

function actionOf(update: Parameters, isWitness: boolean): Action {
  const possible = kinds.filter((kind) => !isWitness || kind === 'Create' || kind === 'Delete');
  const [kind, other] = possible.filter((each) => update.has(each));
  if (kind === undefined || other !== undefined)
    throw invalidValues(`Each update of a replica must have exactly one of ${possible.join(', ')}`);
  const given = update.inner(kind)!;
  if (given.has('KMSMasterKeyId')) throw notYet('KMSMasterKeyId');
  return {
    kind,
    region: given.neededText('RegionName'),
    isWitness,
    given: isWitness ? given.only([]) : given,
  };
}

/** Returns undefined if the request has no replica updates. */
export function readReplicaUpdates(given: Parameters): ReplicaUpdates | undefined {
  const actions = [
    ...given.each('ReplicaUpdates').map((each) => actionOf(each, false)),
    ...given.each('GlobalTableWitnessUpdates').map((each) => actionOf(each, true)),
  ];
  const consistency = given.text('MultiRegionConsistency');
  const kind = actions[0]?.kind;
  if (consistency !== undefined && kind !== 'Create')
    throw invalidValues('MultiRegionConsistency can only be specified where replicas are created');
  const isProtected = given.flag('DisassociationProtectionEnabled');
  if (isProtected !== undefined && kind !== undefined)
    throw invalidValues(
      'DisassociationProtectionEnabled cannot be changed together with anything else',
    );
  if (isProtected !== undefined)
    return { kind: isProtected ? 'Protect' : 'Unprotect', actions, isStrong: undefined };
  if (kind === undefined) return undefined;
  if (actions.some((each) => each.kind !== kind))
    throw invalidValues('All updates of replicas and witnesses in a request must be of one kind');
  if (new Set(actions.map(({ region }) => region)).size < actions.length)
    throw invalidValues('Only one update per region is allowed in a request');
  return {
    kind,
    actions,
    isStrong: consistency === undefined ? undefined : consistency === 'STRONG',
  };
}

function readsOf(given: Parameters, paid: Pick<Table, 'throughput'>, of = ''): SettingValues {
  const read = given.inner('ProvisionedThroughputOverride')?.whole('ReadCapacityUnits');
  const maxRead = given.inner('OnDemandThroughputOverride')?.whole('MaxReadRequestUnits');
  if ((paid.throughput === undefined ? read : maxRead) !== undefined)
    throw invalidValues('A throughput override must match the billing mode of the table');
  return givenValues({ [`${of}read`]: read, [`${of}maxRead`]: maxRead });
}

function overridesOf(table: Table, { given }: Action): SettingValues {
  const indexes = given.each('GlobalSecondaryIndexes').flatMap((each) => {
    const name = each.neededText('IndexName');
    if (table.global?.some((index) => index.name === name) !== true)
      throw invalidValues(`The table does not have the specified index: ${name}`);
    return Object.entries(readsOf(each, table, ofIndex(name)));
  });
  const tableClass = givenValues({ class: given.text('TableClassOverride') });
  return { ...readsOf(given, table), ...tableClass, ...Object.fromEntries(indexes) };
}

/** The overrides of a new replica replace those of any earlier replica in its region. */
function withOverrides(context: Context, before: Replica, actions: readonly Action[]): Replica {
  const table = withOwnChanges(before, context);
  const overrides = { ...table.replication.settings.overrides };
  for (const action of actions) {
    const kept = action.kind === 'Update' ? overrides[action.region] : {};
    overrides[action.region] = { ...kept, ...overridesOf(table, action) };
  }
  return settled(withSettings(table, { overrides }, context.nowMs()), context);
}

function checkStrong(table: Table, { actions }: ReplicaUpdates): void {
  const refuse = (why: string): Error =>
    validation(`A global table with MultiRegionConsistency STRONG ${why}`);
  if (isGlobal(table)) throw refuse('already has three regions and cannot have another');
  if (actions.length !== 2 || actions.every(({ isWitness }) => isWitness))
    throw refuse(
      'must be created in one request, with two more replicas or with one replica and a witness',
    );
  if (table.local !== undefined) throw refuse('cannot have local secondary indexes');
  if (table.timeToLive !== undefined) throw refuse('cannot have a time to live');
}

/** Returns the consistency mode that the table will have, or throws if it is not allowed. */
function kindAfter(table: Table, updates: ReplicaUpdates): Replication['kind'] {
  const isToBeStrong = updates.isStrong ?? isStrong(table);
  if (isGlobal(table) && isToBeStrong !== isStrong(table))
    throw validation('The MultiRegionConsistency of a global table cannot be changed');
  if (isToBeStrong) checkStrong(table, updates);
  else if (updates.actions.some(({ isWitness }) => isWitness))
    throw validation('Only a global table with MultiRegionConsistency STRONG can have a witness');
  return isToBeStrong ? 'strong' : 'eventual';
}

async function checkFree(
  context: Context,
  table: Table,
  { region, isWitness }: Action,
): Promise<void> {
  if (othersOf(table).some((other) => other.region === region))
    throw validation(
      `Failed to create a replica in ${region}: the global table has one there already`,
    );
  const there = { region, table: nameAt({ isWitness }, table.name) };
  if ((await context.regions.askRegion(there, 'look', {})) !== null)
    throw validation(
      `Failed to create a replica in ${region}: a table named ${table.name} exists there already`,
    );
}

function keysFor(table: Table, { isWitness }: Member): Keys {
  const { partition, sort, local } = table;
  const keys = { partition, ...(sort && { sort }) };
  return isWitness ? keys : { ...keys, ...(local && { local }), view: liveStream(table)?.view };
}

async function create(context: Context, table: Table, updates: ReplicaUpdates): Promise<Table> {
  const { actions } = updates;
  const { name } = table;
  checkRegions(
    context,
    actions.map(({ region }) => region),
  );
  const kind = kindAfter(table, updates);
  const first = isGlobal(table) ? table.replication : firstReplication(context, table, kind);
  const { settings } = withOverrides(
    context,
    { ...table, replication: first },
    actions,
  ).replication;
  await checkJoinable(context, table);
  for (const action of actions) await checkFree(context, table, action);
  const members = actions.map(({ region, isWitness }): Member => {
    return { ...planned(context, region, 'filling'), ...(isWitness && { isWitness }) };
  });
  const make = (member: Member): Promise<null> => {
    const replication = {
      ...first,
      own: member.id,
      sponsor: first.own,
      members: [...first.members, ...members],
      settings,
    };
    const there = { region: member.region, table: nameAt(member, name) };
    return context.regions.askRegion(there, 'create', {
      keys: keysFor(table, member),
      replication,
    });
  };
  const joined = (now: Table): Replica => {
    refuseDeleted(now);
    const isAsItWas = isGlobal(now) ? now.replication.own === first.own : !isGlobal(table);
    if (now.id !== table.id || !isAsItWas)
      throw inUse(
        `Attempt to change a resource which is still in use: Replicas are being changed: ${name}`,
      );
    if (kind === 'strong') checkStrong(now, updates);
    const replica = { ...now, replication: isGlobal(now) ? now.replication : first };
    return withOverrides(
      context,
      withMembers(replica, [selfOf(replica), ...members].map(made)),
      actions,
    );
  };
  return allOrNone(context, { name, members, make }, async () => {
    const after = await context.tables.update(name, joined);
    if (after === undefined) throw tableNotThere(name);
    return after;
  });
}

function memberFor(table: Replica, { kind, region, isWitness }: Action): Member {
  const members = kind === 'Delete' ? othersOf(table) : [selfOf(table), ...othersOf(table)];
  const found = members.find(
    (each) => each.region === region && (each.isWitness ?? false) === isWitness,
  );
  if (found !== undefined) return found;
  throw validation(
    `The global table has no ${isWitness ? 'witness' : 'replica'} in region ${region}`,
  );
}

/**
 * Deletes members. A region that the operator has removed from the regions file is considered
 * permanently lost, and is not contacted.
 */
async function remove(
  context: Context,
  before: Replica,
  members: readonly Member[],
): Promise<Table> {
  const { regions } = context;
  if (
    isStrong(before) &&
    passingStatus(before) === undefined &&
    members.length < othersOf(before).filter(({ state }) => state !== 'leaving').length
  )
    throw validation(
      'Both other regions of a global table with ' +
        'MultiRegionConsistency STRONG must be deleted together',
    );
  const reached = members.filter(({ region }) => regions.names.includes(region));
  for (const member of reached) {
    const there = { region: member.region, table: nameAt(member, before.name) };
    if ((await regions.askRegion(there, 'look', {}))?.table.isProtected === true)
      throw protectedReplica();
  }
  const lost = members.filter((each) => !reached.includes(each));
  let table = await revise(context, before, (now) => withoutLost(now, lost));
  for (const to of reached)
    table = await hear(context, table, await regions.askMember({ table, to }, 'leave', {}));
  return table;
}

function disassociate(
  context: Context,
  table: Replica,
  actions: readonly Action[],
): Promise<Table> {
  if (isStrong(table) || actions.some(({ region }) => region !== selfOf(table).region))
    throw validation(
      'Only the local replica of an eventually consistent global table can be disassociated',
    );
  if (table.replication.mayPart !== true)
    throw validation(
      'The replica is protected against disassociation. Set DisassociationProtectionEnabled to false first.',
    );
  return revise(context, table, (now) =>
    selfOf(now).state === 'active' ? withState(now, 'parting') : now,
  );
}

function changed(context: Context, table: Table, updates: ReplicaUpdates): Promise<Table> {
  const { kind, actions } = updates;
  if (isGlobal(table) && table.replication.kind === 'legacy')
    throw validation(
      'The replicas of a global table of version 2017.11.29 are changed by UpdateGlobalTable',
    );
  const isOwn = actions.some(({ region }) => region === context.regions.own);
  if (isOwn && (kind === 'Create' || kind === 'Delete'))
    throw validation(
      'The local region cannot be added or deleted through ReplicaUpdates. Use CreateTable or DeleteTable.',
    );
  if (kind === 'Create') return create(context, table, updates);
  if (!isGlobal(table)) throw validation(`Table ${table.name} has no replicas`);
  if (kind === 'Protect' || kind === 'Unprotect') {
    if (isStrong(table)) throw notOfStrong('Disassociation is');
    return revise(context, table, (now) => withReplication(now, { mayPart: kind === 'Unprotect' }));
  }
  const members = actions.map((action) => memberFor(table, action));
  if (kind === 'Delete') return remove(context, table, members);
  if (kind === 'Disassociate') return disassociate(context, table, actions);
  return revise(context, table, (now) => withOverrides(context, now, actions));
}

/**
 * Rethrows an error. An unreachable region becomes an API error that tells the client which region
 * it is.
 */
export function tellAway(error: unknown): never {
  throw error instanceof RegionAway ? regionAway(error.message) : error;
}

/**
 * Whether the request deletes only lost regions. That is allowed even during a backfill or a
 * handover, which may be waiting for exactly those regions.
 */
const deletesLost = ({ regions }: Context, { kind, actions }: ReplicaUpdates): boolean =>
  kind === 'Delete' && actions.every(({ region }) => !regions.names.includes(region));

export async function updateReplicas(
  context: Context,
  name: string,
  updates: ReplicaUpdates,
): Promise<Table> {
  const before = await context.tables.findMade(name);
  if (before === undefined) throw tableNotThere(name);
  if (before.status !== 'ACTIVE' || !isGlobal(before) || !deletesLost(context, updates))
    refuseDeleted(before);
  const table = await changed(context, before, updates).catch(tellAway);
  // If a group is unavailable, the background worker completes the fence.
  return isGlobal(table) ? fence(context, table).catch(() => table) : table;
}
