/**
 * Deletes obsolete replication marks. A mark records that an item still has to be sent to a member,
 * so the marks for a member that has left the global table would otherwise remain forever.
 *
 * Invariants:
 * - The marks are deleted only after every group has stopped writing new ones.
 * - Any endpoint can restart the sweep, and two may safely run at once.
 */
import { severalText } from '../../item/change.ts';
import type { Context } from '../context.ts';
import { everything, keyIn, listedUnder } from './itemSteps.ts';
import { current, fence, revise } from './record.ts';
import { othersOf, withReplication } from '../table/replication.ts';
import type { Replica } from '../table/replication.ts';

/** Returns the ids of former members for which marks may remain. */
export function unswept(table: Replica): readonly string[] {
  const { members, own, swept = [] } = table.replication;
  const spared = [own, ...swept, ...othersOf(table).map(({ id }) => id)];
  return members.flatMap(({ id }) => (spared.includes(id) ? [] : id));
}

/**
 * Deletes the keys with one log entry per group. Returns false if a group has split meanwhile and
 * therefore deleted none of its keys.
 */
async function deleteAll({ items }: Context, keys: readonly string[]): Promise<boolean> {
  const groups = new Set(keys.map((key) => items.groupOf(key)));
  const deleted = [...groups].map((group) => {
    const [first, ...others] = keys.filter((key) => items.groupOf(key) === group);
    const also = others.map((key) => ({ key, value: null }));
    return items.change(first!, severalText({ value: null, also }), group);
  });
  return (await Promise.all(deleted)).every(({ isDone }) => isDone);
}

export async function sweepMarks(
  context: Context,
  { id, ...asked }: { readonly table: Replica; readonly id: string },
  signal: AbortSignal,
): Promise<void> {
  const table = await fence(context, await current(context, asked.table));
  if (!unswept(table).includes(id)) return;
  for (let { from } = everything; from !== everything.until;) {
    if (signal.aborted) return;
    const { found, until } = await listedUnder(context, { ...everything, from, id });
    const keys = found.map(({ end }) => keyIn(id, end));
    if (await deleteAll(context, keys)) from = until;
  }
  await revise(context, table, (now) => {
    const { swept = [] } = now.replication;
    return swept.includes(id) ? now : withReplication(now, { swept: [...swept, id] });
  });
}
