/**
 * Deletes items whose time to live (TTL) has expired.
 *
 * Invariants:
 * - The leader deletes an item only if it is still expired, so an item whose TTL was extended
 *   survives.
 * - One endpoint scans a table at a time, unless a scan outlasts the scan interval. Overlapping
 *   scans are harmless.
 */
import type { Change } from '../../item/change.ts';
import { holds } from '../../item/expressions/evaluate.ts';
import type { Condition, Operand } from '../../item/expressions/tree.ts';
import type { Attributes } from '../../item/value.ts';
import { sleep } from '../../world/clock.ts';
import { agreedMs } from '../jobs/agreedTime.ts';
import type { Context } from '../context.ts';
import { ApiError } from '../errors.ts';
import { ExpiryTurns } from './expiryTurns.ts';
import { itemPages, partitionsOf } from '../indexes/itemPages.ts';
import type { PagesAsked } from '../indexes/itemPages.ts';
import { writeItem } from '../items/itemWrite.ts';
import type { Table } from '../table/table.ts';
import { forEachTable } from '../jobs/tableRounds.ts';

/** The interval at which tables are checked for a due scan. */
const tablesMs = 1_000;
/**
 * The pause after each page, which gives client requests priority. It limits a scan to 5,000 items
 * per second.
 */
const restMs = 20;
/** Up to this many concurrent scans run at full speed. Any more share the same total rate. */
const fullLooksMax = 4;
/** AWS treats older expiry times as mistakes and does not delete those items. */
const eldestSeconds = 5 * 365 * 24 * 60 * 60;

/**
 * Builds the conditional delete. Numbers compare only with numbers, so an item whose TTL attribute
 * has another type is not deleted.
 */
export function removalOf(
  attribute: string,
  nowMs: number,
): Change & { readonly condition: Condition } {
  const now = Math.floor(nowMs / 1_000);
  const time: Operand = { op: 'path', path: [attribute] };
  const condition: Condition = {
    op: 'and',
    of: [
      { op: '<', left: time, right: { op: 'value', name: ':now' } },
      { op: '>', left: time, right: { op: 'value', name: ':eldest' } },
    ],
  };
  const values = new Map([
    [':now', { type: 'N', value: String(now) }],
    [':eldest', { type: 'N', value: String(now - eldestSeconds) }],
  ] as const);
  return { kind: 'delete', condition, values };
}

async function remove(context: Context, table: Table, key: string, change: Change): Promise<void> {
  const place = { table, key };
  try {
    await writeItem(context, {
      ...place,
      change,
      needsOldItem: false,
      returnsOldOnFailure: false,
      isExpiry: true,
    });
  } catch (error) {
    // An API error means that the TTL was extended or the item is already deleted.
    if (!(error instanceof ApiError)) throw error;
  }
}

interface Looks {
  /** The IDs of the tables that this endpoint is scanning. */
  readonly running: ReadonlySet<string>;
  readonly signal: AbortSignal;
}

async function giveWay({ clock }: Context, { running, signal }: Looks): Promise<void> {
  const moreMs = restMs * (running.size / fullLooksMax - 1);
  if (moreMs > 0) await sleep(clock, moreMs, signal);
}

/** Returns false if the table was deleted or its TTL setting has changed. */
async function expireIn(context: Context, asked: PagesAsked & Looks): Promise<boolean> {
  const { table } = asked;
  const { attribute } = table.timeToLive!;
  for await (const { items, keys } of itemPages(context, asked)) {
    await giveWay(context, asked);
    const change = removalOf(attribute, await agreedMs(context));
    const isOver = (item: Attributes): boolean =>
      holds(change.condition, { item, values: change.values });
    const over = keys.filter((_, i) => isOver(items[i]!));
    if (over.length === 0) continue;
    // A scan takes a long time, and TTL may have been disabled since it started.
    const now = await context.tables.find(table.name);
    if (now?.id !== table.id || now.timeToLive?.attribute !== attribute) return false;
    await Promise.all(over.map((key) => remove(context, table, key, change)));
  }
  return true;
}

async function expire(context: Context, table: Table, looks: Looks): Promise<void> {
  for (const within of partitionsOf(context.items, table.id)) {
    try {
      const goesOn = await expireIn(context, { table, within, isEventual: true, restMs, ...looks });
      if (!goesOn) return;
    } catch (error) {
      // Continue with the next partition. Every scan starts at the first key, so partitions after
      // an unavailable one would otherwise never be reached.
      context.failed(error);
    }
    if (looks.signal.aborted) return;
  }
}

/**
 * Claims the next scan by updating `lookedMs`. Of the endpoints that read the same value, only one
 * succeeds. The others get undefined.
 */
async function begin({ tables, nowMs }: Context, seen: Table): Promise<Table | undefined> {
  let begun: Table | undefined;
  await tables.update(seen.name, (table) => {
    const { timeToLive, status } = table;
    begun = undefined;
    if (status !== 'ACTIVE' || timeToLive === undefined) return table;
    if (timeToLive.lookedMs !== seen.timeToLive?.lookedMs) return table;
    begun = { ...table, timeToLive: { ...timeToLive, lookedMs: nowMs() } };
    return begun;
  });
  return begun;
}

/** Deletes items whose TTL has expired. */
export function runTtlExpiry(context: Context, signal: AbortSignal): Promise<void> {
  const turns = new ExpiryTurns();
  const running = new Set<string>();
  return forEachTable(context, { pauseMs: tablesMs, signal }, async (seen) => {
    const table = turns.isDue(seen, context.nowMs()) && (await begin(context, seen));
    if (!table) return;
    turns.begun(table.id, table.timeToLive!.lookedMs);
    running.add(table.id);
    await expire(context, table, { running, signal }).finally(() => running.delete(table.id));
  });
}
