/** Reads, updates and fences the table record of a global table's local replica. */
import { GroupGone } from '../../services/requests/client.ts';
import type { Context } from '../context.ts';
import { raiseFence } from '../jobs/fence.ts';
import type { Table } from '../table/table.ts';
import { hasRecord, isFenced, isStrong, selfOf, withReplication } from '../table/replication.ts';
import type { Replica } from '../table/replication.ts';

/**
 * Whether the table now stored under the name is still the same member of the same global table.
 */
const isSame = (now: Table | undefined, before: Replica): now is Replica =>
  hasRecord(now) && now.status === 'ACTIVE' && now.replication.own === before.replication.own;

/**
 * Rereads the replica's record; 'lately' allows a recently cached one. Throws `GroupGone` if the
 * replica no longer exists.
 */
export async function current(
  { tables }: Context,
  table: Replica,
  when: 'now' | 'lately' = 'now',
): Promise<Replica> {
  const found = await tables.withId(table.name, table.id, when === 'now');
  if (!isSame(found, table)) throw new GroupGone(`the replica of ${table.name} is gone`);
  return found;
}

/** Applies `change` to the stored record and returns the result. */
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
 * Makes all of the table's groups reject writes that were prepared for an earlier membership. If
 * the replica no longer accepts transactions, this also finishes the open ones, because a commit is
 * allowed through any fence.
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
