/**
 * Items whose time to live is over leave. What must hold: the leader deletes an item only if its time is
 * over still, so that one that was renewed stays; of several endpoints one looks through a table at a
 * time, unless it takes longer than a turn, and then they do no harm to one another.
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

/** The tables are looked at so often. */
const tablesMs = 1_000;
/** After each page, so that clients come first: 5,000 items a second at most. */
const restMs = 20;
/** More looks at once go no faster together than so many do. */
const fullLooksMax = 4;
/** AWS takes what is older for a mistake, and leaves it. */
const eldestSeconds = 5 * 365 * 24 * 60 * 60;

/** Numbers alone are compared with numbers: an item with something else in that place stays. */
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
      needsSeen: false,
      tellsFailed: false,
      isExpiry: true,
    });
  } catch (error) {
    // It was renewed, or somebody else deleted it.
    if (!(error instanceof ApiError)) throw error;
  }
}

interface Looks {
  /** The ids of the tables that this endpoint looks through now. */
  readonly underWay: ReadonlySet<string>;
  readonly signal: AbortSignal;
}

async function giveWay({ clock }: Context, { underWay, signal }: Looks): Promise<void> {
  const moreMs = restMs * (underWay.size / fullLooksMax - 1);
  if (moreMs > 0) await sleep(clock, moreMs, signal);
}

/** False: the table has this time to live no more. */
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
    // A look through a table takes long, and its time to live may have been switched off since.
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
      // Every look begins at the first key: those behind a partition that is away would never be come to.
      context.failed(error);
    }
    if (looks.signal.aborted) return;
  }
}

/** For one of the endpoints that have seen the table so: the others then see that it has begun. */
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
  const underWay = new Set<string>();
  return forEachTable(context, { pauseMs: tablesMs, signal }, async (seen) => {
    const table = turns.isDue(seen, context.nowMs()) && (await begin(context, seen));
    if (!table) return;
    turns.begun(table.id, table.timeToLive!.lookedMs);
    underWay.add(table.id);
    await expire(context, table, { underWay, signal }).finally(() => underWay.delete(table.id));
  });
}
