/**
 * Adds members to a global table. It covers both the region that receives the request and the
 * regions of the new members.
 *
 * Invariants:
 * - A member is announced to other regions only after it has been created.
 * - A failed request rolls back the members that it created. A member that it cannot reach
 *   discovers through heartbeats that its creation was aborted.
 */
import { changeText } from '../../item/change.ts';
import type { Context } from '../context.ts';
import { inUse, limitExceeded, unknownRegion, validation } from '../errors.ts';
import { firstStream } from '../stream/streams.ts';
import type { Member, Replication, Table } from '../table/table.ts';
import { refuseDeleted } from '../table/tables.ts';
import type { TableCalls } from './calls.ts';
import { keyIn } from './itemSteps.ts';
import { hasRecord, isGlobal, nameAt, withState } from '../table/replication.ts';
import type { Replica } from '../table/replication.ts';
import { settled, valuesOf } from './settings.ts';

/**
 * Includes former members, which stay listed so that a delayed heartbeat cannot bring them back.
 */
const membersMax = 256;
/** How many joins a table remembers that were rolled back before they arrived. */
const withdrawnMax = 16;

export function checkRegions({ regions }: Context, names: readonly string[]): void {
  const unknown = names.find((name) => !regions.names.includes(name));
  if (unknown !== undefined) throw unknownRegion(unknown, regions.names);
}

/**
 * Throws `Unavailable` if the storage node runs a release without global tables. The probe writes
 * nothing, because every group rejects table version -1.
 */
async function checkNodes({ items }: Context): Promise<void> {
  const text = changeText({ kind: 'delete', values: new Map(), version: -1 });
  const key = keyIn('replicates'.padEnd(16, '-'), '');
  await items.change(key, `{"indexing":{"replicas":null},${text.slice(1)}`);
}

export async function checkJoinable(context: Context, table: Table): Promise<void> {
  refuseDeleted(table);
  if (table.parts === undefined)
    throw validation(
      `Table ${table.name} was created by an earlier version and cannot have ` +
        'replicas. Restore a backup of it into a new table',
    );
  if (isGlobal(table) && table.replication.members.length >= membersMax)
    throw limitExceeded(`A global table can have at most ${membersMax} replicas over its lifetime`);
  await checkNodes(context);
}

/** Returns a planned member. Its state version, `nth`, is 0 until it has been created. */
export const planned = ({ newId }: Context, region: string, state: Member['state']): Member => ({
  id: newId(),
  region,
  state,
  nth: 0,
});

/** Returns the replication record of a table that becomes the first member. */
export function firstReplication(
  context: Context,
  table: Table,
  kind: Replication['kind'],
): Replication {
  const self = planned(context, context.regions.own, 'active');
  const settings = { time: 0, region: self.region, values: valuesOf(table), overrides: {} };
  const { id: own } = self;
  return {
    kind,
    createdMs: context.nowMs(),
    own,
    members: [self],
    since: 0,
    fenced: 0,
    filling: {},
    settings,
  };
}

export const made = (member: Member): Member => ({ ...member, nth: Math.max(1, member.nth) });

/**
 * Adapts a received replication record for the region in which its member `own` is now being
 * created.
 */
export function arrived(told: Replication, nowMs: number): Replication {
  const members = told.members.map((each) => (each.id === told.own ? made(each) : each));
  return { ...told, members, createdMs: nowMs, since: 0, fenced: 0, filling: {}, mayPart: false };
}

export async function answerCreate(
  context: Context,
  name: string,
  { keys: { view, local, ...keys }, replication }: TableCalls['create'][0],
): Promise<null> {
  await checkNodes(context);
  const { newId, nowMs } = context;
  const plain: Replica = {
    ...keys,
    name,
    id: newId(),
    status: 'ACTIVE',
    createdMs: nowMs(),
    isProtected: false,
    ...(local && { local: local.map((index) => ({ ...index, id: newId() })) }),
    ...(view && { streams: [firstStream(view, context)] }),
    replication: arrived(replication, nowMs()),
  };
  const { version: _, global, ...table } = settled(plain, context);
  // The indexes are created together with the empty table, so they need no backfill.
  const whole = global?.map(({ since: __, work: ___, ...index }) => index);
  if (!(await context.tables.create({ ...table, ...(whole && { global: whole }) })))
    throw inUse(`Table already exists: ${name}`);
  return null;
}

/**
 * A rollback may overtake the `join` that it undoes. It is therefore recorded, so that the `join`
 * is rejected.
 */
export async function answerWithdraw(
  context: Context,
  name: string,
  { member, id }: TableCalls['withdraw'][0],
): Promise<null> {
  await context.tables.update(name, (now) => {
    if (now.status !== 'ACTIVE') return now;
    if (hasRecord(now) && now.replication.own === member.id) return withState(now, 'gone');
    if (now.id !== id) return now;
    return { ...now, withdrawn: [...(now.withdrawn ?? []), member.id].slice(-withdrawnMax) };
  });
  return null;
}

interface Joining {
  readonly name: string;
  readonly members: readonly Member[];
  /**
   * The ids of the existing tables that become members, by region. Undefined if new tables are
   * created.
   */
  readonly ids?: ReadonlyMap<string, string>;
  /** Creates one member in its region. */
  readonly make: (member: Member) => Promise<unknown>;
}

/**
 * Creates all the members and then calls `tell`, which announces them. Rolls them back if any step
 * fails.
 */
export async function allOrNone<T>(
  { regions }: Context,
  { name, members, ids, make }: Joining,
  tell: () => Promise<T>,
): Promise<T> {
  const begun: Member[] = [];
  try {
    for (const member of members) {
      begun.push(member);
      await make(member);
    }
    return await tell();
  } catch (error) {
    const withdraw = (member: Member): Promise<null> =>
      regions.askRegion({ region: member.region, table: nameAt(member, name) }, 'withdraw', {
        member,
        id: ids?.get(member.region),
      });
    await Promise.allSettled(begun.map(withdraw));
    throw error;
  }
}
