/**
 * Marks for members that are gone, which nobody carries any more. What must hold: they are deleted once no group
 * leaves new ones; any endpoint can begin anew, and two at once do no harm.
 */
import { severalText } from '../../item/change.ts';
import type { Context } from '../context.ts';
import { everything, keyIn, listedUnder } from './itemSteps.ts';
import { current, fence, revise } from './record.ts';
import { othersOf, withReplication } from '../table/replication.ts';
import type { Replica } from '../table/replication.ts';

/** The ids of those for which there may be some. */
export function unswept(table: Replica): readonly string[] {
  const { members, own, swept = [] } = table.replication;
  const spared = [own, ...swept, ...othersOf(table).map(({ id }) => id)];
  return members.flatMap(({ id }) => (spared.includes(id) ? [] : id));
}

/** In one entry of each group's log. False: a group has split meanwhile, and has deleted none. */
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
