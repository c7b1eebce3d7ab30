/**
 * Removes a replica from its global table. A leaving replica first hands its data over to a
 * remaining member, called its heir.
 *
 * Invariants:
 * - A replica is deleted only after a remaining member has every write that the replica
 *   acknowledged.
 * - If members delete one another concurrently, one of them remains.
 */
import type { Context } from '../context.ts';
import { validation } from '../errors.ts';
import type { Member } from '../table/table.ts';
import type { News } from './calls.ts';
import { carry, isFilling } from './carrying.ts';
import type { Way } from './carrying.ts';
import { greet, newsOf } from './greeting.ts';
import { revise } from './record.ts';
import {
  isStrong,
  othersOf,
  selfOf,
  withMembers,
  withReplication,
  withState,
} from '../table/replication.ts';
import type { Replica } from '../table/replication.ts';

export const protectedReplica = (): Error =>
  validation(
    'Replica cannot be deleted as it is currently protected against deletion. Disable deletion protection first.',
  );

/**
 * Writes received from a third region leave no replication marks, and that region may be gone, so
 * the heir is sent every item. A strongly consistent table marks every value that it learns, and
 * needs no such backfill.
 */
function leavingTo(before: Replica, heir: Member): Replica {
  const table = withState(before, 'leaving', heir.id);
  const { members, filling } = table.replication;
  if (members.length === 2 || isStrong(table)) return table;
  return withReplication(table, { filling: { ...filling, [heir.id]: '' } });
}

/**
 * Makes one attempt. Returns true if the remote member has every write that this replica must send
 * it.
 */
async function handOver(context: Context, way: Way, signal: AbortSignal): Promise<boolean> {
  return !isFilling(way) && carry(context, way, signal);
}

/**
 * The caller becomes the heir. A replica that is still being backfilled has served no client, so it
 * leaves immediately.
 */
export async function answerLeave(context: Context, { table, to }: Way): Promise<News> {
  const after = await revise(context, table, (now) => {
    if (now.isProtected) throw protectedReplica();
    const { state } = selfOf(now);
    if (state === 'leaving') return now;
    return state === 'filling' ? withState(now, 'gone') : leavingTo(now, to);
  });
  return newsOf(after);
}

async function deleteIf(
  context: Context,
  table: Replica,
  isDue: (now: Replica) => boolean,
): Promise<void> {
  await revise(context, table, (now) => (isDue(now) ? { ...now, status: 'DELETING' } : now));
}

const heirOf = (table: Replica): Member | undefined =>
  othersOf(table).find(({ id }) => id === selfOf(table).heir);

/**
 * Marks the lost members as gone. A leaving replica whose heir is among them stays and resumes
 * serving.
 */
export function withoutLost(before: Replica, lost: readonly Member[]): Replica {
  const table = withMembers(
    before,
    lost.map((member) => ({ ...member, state: 'gone' })),
  );
  const isStranded = selfOf(table).state === 'leaving' && heirOf(table) === undefined;
  return isStranded ? withState(table, 'active') : table;
}

async function leave(context: Context, before: Replica, signal: AbortSignal): Promise<void> {
  const known = heirOf(before);
  const table = known === undefined ? before : await greet(context, { table: before, to: known });
  const [self, heir] = [selfOf(table), heirOf(table)];
  const isSame = (now: Replica): boolean => selfOf(now).nth === selfOf(before).nth;
  if (heir === undefined || (heir.state === 'leaving' && self.region < heir.region)) {
    await revise(context, table, (now) => (isSame(now) ? withState(now, 'active') : now));
    return;
  }
  if (heir.state === 'leaving' || !(await handOver(context, { table, to: heir }, signal))) return;
  if (isStrong(table)) await context.regions.askMember({ table, to: heir }, 'settle', {});
  await deleteIf(context, table, isSame);
}

/**
 * Disassociates the replica: it becomes an independent table with its items, once the other members
 * have every write made before the request.
 */
async function part(context: Context, table: Replica, signal: AbortSignal): Promise<void> {
  for (const to of othersOf(table)) if (!(await handOver(context, { table, to }, signal))) return;
  await revise(context, table, (now) =>
    selfOf(now).state === 'parting' ? withState(now, 'gone') : now,
  );
}

/** Whether this is a witness or an incomplete replica, and no complete replica remains. */
function isOrphan(table: Replica): boolean {
  const { state, isWitness } = selfOf(table);
  if (state !== 'filling' && isWitness !== true) return false;
  return othersOf(table).every((other) => other.state === 'filling' || other.isWitness === true);
}

/**
 * Makes one attempt at the departure that the replica's state calls for, if any. Its groups must
 * already be fenced for that state.
 */
export async function leaveIfDue(
  context: Context,
  table: Replica,
  signal: AbortSignal,
): Promise<void> {
  const { state } = selfOf(table);
  if (isOrphan(table)) await deleteIf(context, table, isOrphan);
  else if (state === 'leaving') await leave(context, table, signal);
  else if (state === 'parting') await part(context, table, signal);
}
