/** A replica's record, as it is read and changed by all that goes on for it. */
import { GroupGone } from '../../services/requests/client.ts';
import type { Context } from '../context.ts';
import { raiseFence } from '../jobs/fence.ts';
import type { Table } from '../table/table.ts';
import { hasRecord, isFenced, isStrong, selfOf, withReplication } from '../table/replication.ts';
import type { Replica } from '../table/replication.ts';

/** Whether a table of that name is still the same member of the same global table. */
const isSame = (now: Table | undefined, before: Replica): now is Replica =>
  hasRecord(now) && now.status === 'ACTIVE' && now.replication.own === before.replication.own;

/** As it is now, or was lately. Throws `GroupGone` where it is no more. */
export async function current(
  { tables }: Context,
  table: Replica,
  when: 'now' | 'lately' = 'now',
): Promise<Replica> {
  const found = await tables.withId(table.name, table.id, when === 'now');
  if (!isSame(found, table)) throw new GroupGone(`the replica of ${table.name} is gone`);
  return found;
}

/** Gives it as it is afterwards. */
export async function revise(
  { tables }: Context,
  table: Replica,
  change: (now: Replica) => Replica,
): Promise<Replica> {
  let after = table;
  await tables.update(table.name, (now) => (isSame(now, table) ? (after = change(now)) : now));
  return after;
}

/**
 * Afterwards all groups know of the members that `table` has. Where it takes no transactions any more, those
 * from before have ended too: a commit passes any fence.
 */
export async function fence(context: Context, table: Replica): Promise<Replica> {
  if (isFenced(table)) return table;
  const { since } = table.replication;
  await raiseFence(context.items, table.id, since);
  if (isStrong(table) || selfOf(table).state === 'leaving')
    await context.transactions.sweep.endAllOf(table.id);
  return revise(context, table, (now) =>
    now.replication.fenced < since ? withReplication(now, { fenced: since }) : now,
  );
}
