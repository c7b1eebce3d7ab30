/**
 * Counts the items and bytes of a table and its indexes. A DescribeTable request triggers a count
 * in the background, and receives the result of the previous one.
 *
 * Invariant: counting takes at most 1% of an endpoint's time.
 */
import { entryOf, hasEntry } from '../../item/indexes.ts';
import { attributesBytes } from '../../item/size.ts';
import type { Attributes } from '../../item/value.ts';
import type { Context } from '../context.ts';
import { heldNames } from '../indexes/indexing.ts';
import { itemPages } from '../indexes/itemPages.ts';
import type { Counted, Index, Table } from '../table/table.ts';

/** The minimum interval between two counts of a table. */
const restMs = 10_000;
const timesLonger = 100;
/** The pause after each page of 100 items, which gives client requests priority. */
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

/** Starts a count in the background if one is due. Later requests see its result. */
export function countIfDue(context: Context, table: Table): void {
  if (table.status !== 'ACTIVE' || !isDue(table, context.nowMs())) return;
  context.later(async (signal) => {
    let begun: Table | undefined;
    await context.tables.update(table.name, (now) => {
      begun = undefined;
      const atMs = context.nowMs();
      if (now.id !== table.id || now.status !== 'ACTIVE' || !isDue(now, atMs)) return now;
      // Update the timestamp first, so that other endpoints do not start a count too.
      const before = now.counts ?? { ...none, tookMs: 0, indexes: {} };
      begun = { ...now, counts: { ...before, atMs } };
      return begun;
    });
    if (begun !== undefined) await countItems(context, begun, signal);
  });
}
