/**
 * Global tables of version 2017.11.29, in which the client creates an empty table in each region
 * and then joins them together. Items are replicated as in any other global table.
 *
 * Invariants:
 * - A table that leaves keeps its items.
 * - Settings are not replicated: each table has its own.
 */
import { keysOf } from '../../item/indexes.ts';
import { checkInput } from '../input/checkInput.ts';
import type { Context, Operation } from '../context.ts';
import { backupsNotThere, invalidValues, noSuch, validation } from '../errors.ts';
import type { Json } from '../errors.ts';
import { updateTable } from '../operation/updateTable.ts';
import { Parameters } from '../input/parameters.ts';
import { liveStream } from '../stream/streams.ts';
import type { Member, Replication, Table } from '../table/table.ts';
import type { TableCalls } from './calls.ts';
import { statusOf } from './description.ts';
import { greet } from './greeting.ts';
import {
  allOrNone,
  arrived,
  checkJoinable,
  checkRegions,
  firstReplication,
  made,
  planned,
} from './joining.ts';
import { fence, revise } from './record.ts';
import { hasRecord, isGlobal, othersOf, selfOf, withMembers } from '../table/replication.ts';
import type { Replica } from '../table/replication.ts';

const listedMax = 100;

/** Whether the table belongs to a legacy global table, possibly as its only member. */
const isMember = (table: Table | undefined): table is Replica =>
  hasRecord(table) &&
  table.status === 'ACTIVE' &&
  table.replication.kind === 'legacy' &&
  selfOf(table).state !== 'gone';

export const membersOf = (table: Replica): readonly Member[] =>
  [selfOf(table), ...othersOf(table)].sort((a, b) => (a.region < b.region ? -1 : 1));

export async function findLegacy({ tables }: Context, given: Parameters): Promise<Replica> {
  const name = given.neededText('GlobalTableName');
  const table = await tables.find(name);
  if (isMember(table)) return table;
  throw noSuch('GlobalTableNotFoundException', `Global table not found: ${name}`);
}

function description(table: Replica, status: string, members = membersOf(table)): Json {
  return {
    GlobalTableDescription: {
      GlobalTableName: table.name,
      GlobalTableArn: `arn:aws:dynamodb::000000000000:global-table/${table.name}`,
      GlobalTableStatus: status,
      CreationDateTime: table.replication.createdMs / 1_000,
      ReplicationGroup: members.map((each) => ({
        RegionName: each.region,
        ReplicaStatus: statusOf(each),
      })),
    },
  };
}

const exists = (name: string): Error =>
  noSuch('GlobalTableAlreadyExistsException', `Global table already exists: ${name}`);

/** The keys and indexes, which must be the same in all members. */
const schemaOf = (table: Table): string =>
  JSON.stringify([
    keysOf(table),
    ...[table.local, table.global].map((all = []) =>
      all.map((index) => JSON.stringify([index.name, keysOf(index)])).sort(),
    ),
  ]);

/**
 * Returns the region's table, or throws if it cannot become a member. `like` is a current or future
 * member whose schema it must match.
 */
async function joinable({ regions }: Context, region: string, like: Table): Promise<Table> {
  const { name } = like;
  const found = await regions.askRegion({ region, table: name }, 'look', {});
  if (found?.table.status !== 'ACTIVE') throw backupsNotThere(`${name} in region ${region}`);
  const { table, isEmpty } = found;
  const refuse = (why: string): Error => validation(`Table ${name} in region ${region} ${why}`);
  if (isMember(table) || isGlobal(table)) throw exists(name);
  if (schemaOf(table) !== schemaOf(like)) throw refuse('has different keys or indexes');
  if (liveStream(table)?.view !== 'NEW_AND_OLD_IMAGES')
    throw refuse('must have a stream of NEW_AND_OLD_IMAGES');
  if (!isEmpty) throw refuse('is not empty');
  return table;
}

export async function answerJoin(
  context: Context,
  name: string,
  asked: TableCalls['join'][0],
): Promise<null> {
  const before = await context.tables.findMade(name);
  if (before?.id !== asked.id) throw backupsNotThere(name);
  await checkJoinable(context, before);
  const { members, ...told } = arrived(asked.replication, context.nowMs());
  const replication = { ...told, members: members.filter(({ id }) => id === told.own) };
  const table = await context.tables.update(name, (now) => {
    if (now.id !== asked.id || isMember(now) || isGlobal(now)) throw exists(name);
    if (now.withdrawn?.includes(told.own)) throw validation('The request was rolled back');
    return withMembers({ ...now, replication }, members);
  });
  if (hasRecord(table)) await fence(context, table);
  return null;
}

/**
 * Joins the tables of the given regions. The local region is called in the same way as the others.
 */
async function join(
  context: Context,
  like: Table,
  first: Replication,
  regions: readonly string[],
): Promise<readonly Member[]> {
  const { name } = like;
  checkRegions(context, regions);
  const ids = new Map<string, string>();
  for (const region of regions) ids.set(region, (await joinable(context, region, like)).id);
  const members = regions.map((region) => planned(context, region, 'active'));
  const make = ({ id, region }: Member): Promise<null> => {
    const replication = { ...first, own: id, members: [...first.members, ...members] };
    return context.regions.askRegion({ region, table: name }, 'join', {
      id: ids.get(region)!,
      replication,
    });
  };
  return allOrNone(context, { name, members, ids, make }, () => Promise.resolve(members.map(made)));
}

export const createGlobalTable: Operation = async (given, context) => {
  const name = given.neededText('GlobalTableName');
  const regions = given.each('ReplicationGroup').map((each) => each.text('RegionName') ?? '');
  const table = await context.tables.findMade(name);
  if (table === undefined) throw backupsNotThere(name);
  if (new Set(regions).size < regions.length || !regions.includes(context.regions.own))
    throw invalidValues(
      `ReplicationGroup must name each region once, including this one: ${context.regions.own}`,
    );
  const first = { ...firstReplication(context, table, 'legacy'), members: [] };
  // Regions are joined in sorted order, so the first region decides between two concurrent
  // requests.
  await join(context, table, first, regions.sort());
  return description(await findLegacy(context, given), 'CREATING');
};

export const describeGlobalTable: Operation = async (given, context) =>
  description(await findLegacy(context, given), 'ACTIVE');

export const updateGlobalTable: Operation = async (given, context) => {
  const before = await findLegacy(context, given);
  const regionsOf = (kind: string): readonly string[] => [
    ...new Set(
      given.each('ReplicaUpdates').flatMap((each) => each.inner(kind)?.text('RegionName') ?? []),
    ),
  ];
  const memberIn = (region: string): Member | undefined =>
    membersOf(before).find((each) => each.region === region);
  const there = regionsOf('Create').find(memberIn);
  if (there !== undefined)
    throw noSuch('ReplicaAlreadyExistsException', `Replica already exists: ${there}`);
  const gone = regionsOf('Delete').map((region): Member => {
    const member = memberIn(region);
    if (member === undefined)
      throw noSuch('ReplicaNotFoundException', `Replica not found: ${region}`);
    return { ...member, state: 'gone' };
  });
  const added = await join(context, before, before.replication, regionsOf('Create'));
  const table = await revise(context, before, (now) => withMembers(now, [...added, ...gone]));
  // Members that miss this update learn of it from their next heartbeat.
  await Promise.allSettled(othersOf(before).map((to) => greet(context, { table, to })));
  return description(
    table,
    'UPDATING',
    table.replication.members.filter(({ state }) => state !== 'gone'),
  );
};

export const listGlobalTables: Operation = async (given, { tables }) => {
  const after = given.text('ExclusiveStartGlobalTableName') ?? '';
  const region = given.text('RegionName');
  const isThere = (table: Replica): boolean =>
    region === undefined || membersOf(table).some((each) => each.region === region);
  const all = (await tables.readAll())
    .filter(isMember)
    .filter((table) => table.name > after && isThere(table));
  const page = all.slice(0, given.whole('Limit') ?? listedMax);
  return {
    GlobalTables: page.map((table) => ({
      GlobalTableName: table.name,
      ReplicationGroup: membersOf(table).map((each) => ({ RegionName: each.region })),
    })),
    ...(page.length < all.length && { LastEvaluatedGlobalTableName: page.at(-1)!.name }),
  };
};

export async function answerUpdate(
  context: Context,
  name: string,
  asked: TableCalls['update'][0],
): Promise<null> {
  const request = { ...asked.request, TableName: name };
  await findLegacy(context, new Parameters({ GlobalTableName: name }));
  checkInput('UpdateTable', request);
  await updateTable(new Parameters(request), context, { isSecure: false });
  return null;
}
