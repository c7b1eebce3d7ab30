/**
 * Adds members (replicas and witnesses) to a global table. It covers both the region that receives
 * the request and the regions of the new members. The `withdraw` call rolls back the creation of a
 * member.
 *
 * Invariants:
 * - A member is announced to other regions only after it has been created.
 * - A failed request rolls back the members that it created. A member that it cannot reach
 *   discovers through heartbeats that its creation was aborted.
 */
import { encodeChange } from '../../item/change.ts';
import type { Context } from '../context.ts';
import { resourceInUse, limitExceeded, unknownRegion, validation } from '../errors.ts';
import { firstStream } from '../stream/streams.ts';
import type { Member, Replication, Table } from '../table/table.ts';
import { requireActive } from '../table/tables.ts';
import type { TableCalls } from './calls.ts';
import { storageKey } from './itemSteps.ts';
import {
  hasReplication,
  isGlobal,
  memberTableName,
  withMemberState,
} from '../table/replication.ts';
import type { Replica } from '../table/replication.ts';
import { withAgreedSettings, settingValuesOf } from './settings.ts';

/**
 * Includes former members, which stay listed so that a delayed heartbeat cannot bring them back.
 */
const membersMax = 256;
/** The most joins that a table remembers as rolled back, in case they are still in flight. */
const rolledBackJoinsMax = 16;

export function checkRegions({ regions }: Context, names: readonly string[]): void {
  const unknownName = names.find((name) => !regions.names.includes(name));
  if (unknownName !== undefined) throw unknownRegion(unknownName, regions.names);
}

/**
 * Throws `Unavailable` if the storage node runs a release without global tables. Such a node
 * rejects a change whose JSON starts with `indexing.replicas`, so that field is spliced in. The
 * probe writes nothing, because every group rejects table version -1.
 */
async function checkNodeSupport({ items }: Context): Promise<void> {
  const text = encodeChange({ kind: 'delete', values: new Map(), version: -1 });
  const key = storageKey('replicates'.padEnd(16, '-'), '');
  await items.change(key, `{"indexing":{"replicas":null},${text.slice(1)}`);
}

export async function checkJoinable(context: Context, table: Table): Promise<void> {
  requireActive(table);
  // `parts` lists the table's own partitions. An older table has none: it uses shared groups.
  if (table.parts === undefined)
    throw validation(
      `Table ${table.name} was created by an earlier version and cannot have ` +
        'replicas. Restore a backup of it into a new table',
    );
  if (isGlobal(table) && table.replication.members.length >= membersMax)
    throw limitExceeded(`A global table can have at most ${membersMax} replicas over its lifetime`);
  await checkNodeSupport(context);
}

/** Returns a planned member. Its state version is 0 until it has been created. */
export const newPlannedMember = (
  { newId }: Context,
  region: string,
  state: Member['state'],
): Member => ({
  id: newId(),
  region,
  state,
  stateVersion: 0,
});

/** Returns the replication record of a table that becomes the first member. */
export function initialReplication(
  context: Context,
  table: Table,
  kind: Replication['kind'],
): Replication {
  const firstMember = newPlannedMember(context, context.regions.localRegion, 'active');
  const settings = {
    time: 0,
    region: firstMember.region,
    values: settingValuesOf(table),
    overrides: {},
  };
  return {
    kind,
    createdMs: context.nowMs(),
    own: firstMember.id, // The member id of this replica.
    members: [firstMember],
    since: 0, // The table version at which the membership last changed.
    fenced: 0, // The latest table version that all groups enforce.
    filling: {}, // The progress of the backfill to each member that joins later.
    settings,
  };
}

/** Marks a member as created, by raising its state version above the 0 of a planned member. */
export const markCreated = (member: Member): Member => ({
  ...member,
  stateVersion: Math.max(1, member.stateVersion),
});

/**
 * Adapts a received replication record for the new member in this region, whose id is `own`. The
 * member starts with no membership change or backfill in progress, and with disassociation not
 * allowed.
 */
export function localizeReplication(received: Replication, nowMs: number): Replication {
  const members = received.members.map((member) =>
    member.id === received.own ? markCreated(member) : member,
  );
  return {
    ...received,
    members,
    createdMs: nowMs,
    since: 0, // The table version at which the membership last changed.
    fenced: 0, // The latest table version that all groups enforce.
    filling: {}, // The progress of the backfill to each member that joins later.
    mayPart: false, // Whether this replica may become a standalone table.
  };
}

export async function handleCreate(
  context: Context,
  name: string,
  { keys: { view, local, ...keys }, replication }: TableCalls['create'][0],
): Promise<null> {
  await checkNodeSupport(context);
  const { newId, nowMs } = context;
  const baseTable: Replica = {
    ...keys,
    name,
    id: newId(),
    status: 'ACTIVE',
    createdMs: nowMs(),
    isProtected: false,
    ...(local && { local: local.map((index) => ({ ...index, id: newId() })) }),
    ...(view && { streams: [firstStream(view, context)] }),
    replication: localizeReplication(replication, nowMs()),
  };
  const { version: _, global, ...table } = withAgreedSettings(baseTable, context);
  // The indexes are created together with the empty table, so they need no backfill. They lose
  // `since` (the table version that added the index) and `work` (the build in progress).
  const readyIndexes = global?.map(({ since: __, work: ___, ...index }) => index);
  if (!(await context.tables.create({ ...table, ...(readyIndexes && { global: readyIndexes }) })))
    throw resourceInUse(`Table already exists: ${name}`);
  return null;
}

/**
 * Rolls back a member's creation by marking it `gone`. A rollback may overtake the `join` that it
 * undoes. It is then recorded in `withdrawn`, so that the `join` is rejected.
 */
export async function handleWithdraw(
  context: Context,
  name: string,
  { member, id }: TableCalls['withdraw'][0],
): Promise<null> {
  await context.tables.update(name, (latest) => {
    if (latest.status !== 'ACTIVE') return latest;
    // `own` is the member id of the local replica.
    if (hasReplication(latest) && latest.replication.own === member.id)
      return withMemberState(latest, 'gone');
    if (latest.id !== id) return latest;
    return {
      ...latest,
      withdrawn: [...(latest.withdrawn ?? []), member.id].slice(-rolledBackJoinsMax),
    };
  });
  return null;
}

interface JoinPlan {
  readonly name: string;
  readonly members: readonly Member[];
  /**
   * The ids of the existing tables that become members, by region. Undefined if new tables are
   * created.
   */
  readonly ids?: ReadonlyMap<string, string>;
  readonly createMember: (member: Member) => Promise<unknown>;
}

/**
 * Creates all the members and then calls `announce`, which announces them. Rolls them back if any step
 * fails.
 */
export async function createMembersOrRollBack<T>(
  { regions }: Context,
  { name, members, ids, createMember }: JoinPlan,
  announce: () => Promise<T>,
): Promise<T> {
  const attemptedMembers: Member[] = [];
  try {
    for (const member of members) {
      attemptedMembers.push(member);
      await createMember(member);
    }
    return await announce();
  } catch (error) {
    const withdraw = (member: Member): Promise<null> =>
      regions.callRegion(
        { region: member.region, table: memberTableName(member, name) },
        'withdraw',
        {
          member,
          id: ids?.get(member.region),
        },
      );
    await Promise.allSettled(attemptedMembers.map(withdraw));
    throw error;
  }
}
