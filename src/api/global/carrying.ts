/**
 * Brings what was written here to a member in another region. Spec: specs/global/GlobalTable.tla. What must
 * hold: a mark goes only once the other has what stands here; any endpoint can go on where another one has
 * stopped, and two at once do no harm.
 */
import { readStored } from '../../item/storedText.ts';
import { endOf, idsBeside } from '../../services/global/copies.ts';
import type { Listed } from '../../services/global/copies.ts';
import { Unavailable } from '../../services/requests/client.ts';
import { tableOfKey } from '../../services/requests/keyLayout.ts';
import type { Context } from '../context.ts';
import { keyOfItem } from '../table/itemKeys.ts';
import type { Member } from '../table/table.ts';
import type { Sent, Stretch } from './calls.ts';
import { everything, keyIn, listedUnder, pageUnder, takeStep } from './itemSteps.ts';
import type { Page } from './itemSteps.ts';
import { current, fence, revise } from './record.ts';
import { selfOf, withReplication } from '../table/replication.ts';
import type { Replica } from '../table/replication.ts';

/** From this region's replica to another. */
export interface Way {
  readonly table: Replica;
  readonly to: Member;
}

/** The other is still to be sent items that have no marks. */
export const isFilling = ({ table, to }: Way): boolean =>
  typeof table.replication.filling[to.id] === 'string';

/** One call ends with the item with which it gets so long. */
const callLength = 1 << 20;
/** An endpoint says so often how far it has filled a new member. */
const toldMs = 1_000;

function inCalls<T>(all: readonly T[], lengthOf: (one: T) => number): readonly (readonly T[])[] {
  const parts: T[][] = [];
  let length = Infinity;
  for (const one of all) {
    if (length >= callLength) {
      parts.push([]);
      length = 0;
    }
    parts.at(-1)!.push(one);
    length += lengthOf(one);
  }
  return parts;
}

async function deliver(context: Context, way: Way, copies: readonly Sent[]): Promise<boolean> {
  const taken = await context.regions.askMember(way, 'merge', { copies });
  const unmark = ({ end, copy: { time, region } }: Sent): Promise<unknown> => {
    const step = { is: 'unmark', to: way.to.id, sent: { time, region } } as const;
    return takeStep(context, way.table, { end, step });
  };
  await Promise.all(copies.filter((_, i) => taken[i]).map(unmark));
  return taken.every((isTaken) => isTaken);
}

/** Sends items as they are now. False: some were not taken. */
async function send(context: Context, way: Way, listed: readonly Listed[]): Promise<boolean> {
  const read = async ({ end }: Listed): Promise<Sent> => {
    const step = { is: 'copy', to: way.to.id } as const;
    return { end, copy: (await takeStep(context, way.table, { end, step })).copy };
  };
  let isAll = true;
  for (const part of inCalls(listed, ({ length }) => length)) {
    // They may have grown since they were listed.
    const copies = await Promise.all(part.map(read));
    for (const some of inCalls(copies, ({ copy }) => copy.value?.length ?? 0))
      if (!(await deliver(context, way, some))) isAll = false;
  }
  return isAll;
}

async function carryStretch(
  context: Context,
  { until, ...asked }: Way & Stretch,
  signal: AbortSignal,
): Promise<boolean> {
  let isAll = true;
  for (let { from } = asked; from !== until;) {
    if (signal.aborted) return false;
    const page = await listedUnder(context, { from, until, id: asked.to.id });
    if (!(await send(context, asked, page.found))) isAll = false;
    from = page.until;
  }
  return isAll;
}

/**
 * Goes once through the marks, group by group: one that is away keeps no other from sending. True: all that
 * was written before has arrived.
 */
export async function carry(context: Context, way: Way, signal: AbortSignal): Promise<boolean> {
  const bounds = [everything.from, ...context.items.boundsOf(way.table.id), everything.until];
  const errors: unknown[] = [];
  let isAll = true;
  for (const [i, until] of bounds.slice(1).entries()) {
    try {
      if (!(await carryStretch(context, { ...way, from: bounds[i]!, until }, signal)))
        isAll = false;
    } catch (error) {
      errors.push(error);
    }
  }
  if (errors.length > 0) throw errors[0];
  return isAll;
}

/** First the items, then the stamps of deleted ones: these keep out what a third region still has on its way. */
async function pageToFill(context: Context, table: Replica, key: string): Promise<Page<Listed>> {
  const stretch = { ...everything, from: endOf(key), id: tableOfKey(key) };
  if (stretch.id !== table.id) {
    const { found, until } = await listedUnder(context, stretch);
    return { found: found.filter(({ length }) => length === 0), until };
  }
  return pageUnder(context, stretch, (text) => ({
    end: endOf(keyOfItem(table, readStored(text))),
    length: text.length,
  }));
}

/** The key from which on the next page is read; null: there is none. */
function following(table: Replica, key: string, until: string): string | null {
  if (until !== everything.until) return keyIn(tableOfKey(key), until);
  return tableOfKey(key) === table.id ? keyIn(idsBeside(table.replication.own).stamps, '') : null;
}

/** Sends every item to a member that is new, or is this one's heir. All groups leave marks for it already. */
export async function fill(
  context: Context,
  { to, ...way }: Way,
  signal: AbortSignal,
): Promise<void> {
  let table = await fence(context, await current(context, way.table));
  const { nth } = selfOf(table);
  // A replica that has begun to leave meanwhile starts from the first item again.
  const isOvertaken = (now: Replica): boolean => selfOf(now).nth !== nth;
  const begun = table.replication.filling[to.id];
  let toldAtMs = context.clock.nowMs();
  for (let key = begun === '' ? keyIn(table.id, '') : begun; key && !signal.aborted;) {
    const page = await pageToFill(context, table, key);
    if (!(await send(context, { table, to }, page.found)))
      throw new Unavailable(`${to.region} cannot accept an item of ${table.name} now`);
    const next = following(table, key, page.until);
    key = next;
    if (next !== null && context.clock.nowMs() - toldAtMs < toldMs) continue;
    toldAtMs = context.clock.nowMs();
    table = await revise(context, table, (now) => {
      const { filling } = now.replication;
      if (filling[to.id] === null || isOvertaken(now)) return now;
      return withReplication(now, { filling: { ...filling, [to.id]: next } });
    });
    if (isOvertaken(table)) return;
  }
}
