/**
 * How many items a table and its indexes have, and how large they are. They are counted when somebody has
 * asked for it, who is told what was found the last time. What must hold: counting takes a hundredth
 * of an endpoint's time at most.
 */
import { entryOf, hasEntry } from '../../item/indexes.ts';
import { attributesBytes } from '../../item/size.ts';
import type { Attributes } from '../../item/value.ts';
import type { Context } from '../context.ts';
import { heldNames } from '../indexes/indexing.ts';
import { itemPages } from '../indexes/itemPages.ts';
import type { Counted, Index, Table } from '../table/table.ts';

/** It is not counted again before. */
const restMs = 10_000;
const timesLonger = 100;
/** After each hundred of items, so that clients come first. */
const pageRestMs = 5;

function isDue({ counts, createdMs }: Table, nowMs: number): boolean {
  const { atMs, tookMs } = counts ?? { atMs: createdMs, tookMs: 0 };
  return Math.abs(nowMs - atMs) >= Math.max(restMs, timesLonger * tookMs);
}

const more = ({ items, bytes }: Counted, added: number): Counted => ({
  items: items + 1,
  bytes: bytes + added,
});
const none: Counted = { items: 0, bytes: 0 };

function heldBytes(table: Table, index: Index, item: Attributes): number {
  return attributesBytes(entryOf(index, heldNames(table, index), item));
}

export async function countItems(
  context: Context,
  table: Table,
  signal: AbortSignal,
): Promise<void> {
  const { tables, nowMs } = context;
  const beganMs = nowMs();
  const indexes = [...(table.local ?? []), ...(table.global ?? [])];
  let all = none;
  const found = new Map(indexes.map(({ id }) => [id, none]));
  const asked = { table, isEventual: true, restMs: pageRestMs, signal };
  for await (const { items } of itemPages(context, asked)) {
    for (const item of items) {
      all = more(all, attributesBytes(item));
      for (const index of indexes)
        if (hasEntry(index, item))
          found.set(index.id, more(found.get(index.id)!, heldBytes(table, index, item)));
    }
  }
  if (signal.aborted) return;
  const counts = { ...all, atMs: nowMs(), tookMs: nowMs() - beganMs };
  await tables.update(table.name, (now) =>
    now.id === table.id
      ? { ...now, counts: { ...counts, indexes: Object.fromEntries(found) } }
      : now,
  );
}

/** Whoever asks soon again is told what is counted now. */
export function countIfDue(context: Context, table: Table): void {
  if (table.status !== 'ACTIVE' || !isDue(table, context.nowMs())) return;
  context.later(async (signal) => {
    let begun: Table | undefined;
    await context.tables.update(table.name, (now) => {
      begun = undefined;
      const atMs = context.nowMs();
      if (now.id !== table.id || now.status !== 'ACTIVE' || !isDue(now, atMs)) return now;
      // The others see that it has begun.
      const before = now.counts ?? { ...none, tookMs: 0, indexes: {} };
      begun = { ...now, counts: { ...before, atMs } };
      return begun;
    });
    if (begun !== undefined) await countItems(context, begun, signal);
  });
}
