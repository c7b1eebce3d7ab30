/**
 * Sends local writes to a replica in another region. Each write leaves a mark for every other
 * member, which records that the item still has to be sent there. Spec:
 * specs/global/GlobalTable.tla.
 *
 * Invariants:
 * - A mark is removed only after the remote replica has the local version of the item.
 * - Any endpoint can resume where another stopped, and two may safely run at once.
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

/** The local replica and the remote member that it communicates with. */
export interface Way {
  readonly table: Replica;
  readonly to: Member;
}

/** Whether the remote member still needs a backfill of the items that have no marks. */
export const isFilling = ({ table, to }: Way): boolean =>
  typeof table.replication.filling[to.id] === 'string';

/** A batch ends with the item that brings it to this length. */
const callLength = 1 << 20;
/** How often an endpoint checkpoints the progress of a backfill. */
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

/**
 * Sends the current versions of the items. Returns false if the remote replica did not apply them
 * all.
 */
async function send(context: Context, way: Way, listed: readonly Listed[]): Promise<boolean> {
  const read = async ({ end }: Listed): Promise<Sent> => {
    const step = { is: 'copy', to: way.to.id } as const;
    return { end, copy: (await takeStep(context, way.table, { end, step })).copy };
  };
  let isAll = true;
  for (const part of inCalls(listed, ({ length }) => length)) {
    // The items may have grown since they were listed, so they are split into batches again.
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
 * Makes one pass over the marks, one group at a time, so that an unavailable group does not block
 * the others. Returns true if every write made before the call has arrived.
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

/**
 * A backfill sends the items first and then the tombstones, which stop a delayed write from a third
 * region from resurrecting a deleted item.
 */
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

/** Returns the key at which the next page starts, or null after the last page. */
function following(table: Replica, key: string, until: string): string | null {
  if (until !== everything.until) return keyIn(tableOfKey(key), until);
  return tableOfKey(key) === table.id ? keyIn(idsBeside(table.replication.own).stamps, '') : null;
}

/**
 * Sends every item to a new member, or to the heir that takes over from this replica. All groups
 * must already be leaving marks for that member.
 */
export async function fill(
  context: Context,
  { to, ...way }: Way,
  signal: AbortSignal,
): Promise<void> {
  let table = await fence(context, await current(context, way.table));
  const { nth } = selfOf(table);
  // If the replica's state changes meanwhile, as when it starts to leave, the backfill restarts
  // from the first item.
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
