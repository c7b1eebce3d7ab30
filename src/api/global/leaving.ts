/**
 * A replica leaves its global table. What must hold: it is deleted only after a member that stays has every write
 * that it has acknowledged; of members that delete one another at the same time, one stays.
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
 * What a third region has sent leaves no marks, and that region may be gone: so the heir is sent every item. Of
 * the strong kind, all that is learned is marked.
 */
function leavingTo(before: Replica, heir: Member): Replica {
  const table = withState(before, 'leaving', heir.id);
  const { members, filling } = table.replication;
  if (members.length === 2 || isStrong(table)) return table;
  return withReplication(table, { filling: { ...filling, [heir.id]: '' } });
}

/** One try. True: the other has all that this one owes it. */
async function handOver(context: Context, way: Way, signal: AbortSignal): Promise<boolean> {
  return !isFilling(way) && carry(context, way, signal);
}

/** Who asks is its heir. One that was never whole has served nobody, and goes at once. */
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

/** One whose heir is among them stays, and serves again. */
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

/** It keeps its items, once the others have what was written before it was told to part. */
async function part(context: Context, table: Replica, signal: AbortSignal): Promise<void> {
  for (const to of othersOf(table)) if (!(await handOver(context, { table, to }, signal))) return;
  await revise(context, table, (now) =>
    selfOf(now).state === 'parting' ? withState(now, 'gone') : now,
  );
}

/** Nobody is left to fill it, or to be a witness for. */
function isOrphan(table: Replica): boolean {
  const { state, isWitness } = selfOf(table);
  if (state !== 'filling' && isWitness !== true) return false;
  return othersOf(table).every((other) => other.state === 'filling' || other.isWitness === true);
}

/** One try at whatever its state asks for. Its groups know of that state. */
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
