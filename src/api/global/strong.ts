/**
 * Reads and writes of a global table that is strongly consistent across three regions, using Paxos
 * for each item. Spec: specs/global/StrongTable.tla.
 *
 * Invariant: a consistent read is an ordinary local read, made after this region has learned every
 * value that was chosen before the read began.
 */
import { outcomeOf } from '../../item/change.ts';
import type { Change } from '../../item/change.ts';
import { readStored, storedText } from '../../item/storedText.ts';
import { endOf, idsBeside } from '../../services/global/copies.ts';
import { Contended, Proposer } from '../../services/global/proposer.ts';
import type { Voted } from '../../services/global/copies.ts';
import type { VoteAsked } from '../../services/global/proposer.ts';
import { callMs } from '../../services/global/regionWire.ts';
import { Unavailable } from '../../services/requests/client.ts';
import type { Changed } from '../../services/requests/itemClient.ts';
import { ageFromNow } from '../../world/age.ts';
import type { Context } from '../context.ts';
import { notThere, replicatedWriteConflict } from '../errors.ts';
import type { MemberCalls, Stretch } from './calls.ts';
import type { Way } from './carrying.ts';
import { listedUnder, mergeCopy, takeStep } from './itemSteps.ts';
import { current, fence } from './record.ts';
import { othersOf, passingStatus, selfOf } from '../table/replication.ts';
import type { Replica } from '../table/replication.ts';

/** The most writes that may be queued for one item at one endpoint. */
const turnsMax = 256;
const readsAtOnce = 50;

export const vote = (
  context: Context,
  table: Replica,
  { end, ballot, proposal }: VoteAsked & { readonly end: string },
): Promise<Voted> => takeStep(context, table, { end, step: { is: 'vote', ballot, proposal } });

function proposerOf(context: Context, table: Replica, end: string): Proposer {
  const { regions, clock, nowMs } = context;
  return new Proposer({
    region: selfOf(table).region,
    clock,
    nowMs,
    own: (asked) => vote(context, table, { ...asked, end }),
    others: othersOf(table).map(
      (to) => (asked) => regions.askMember({ table, to }, 'vote', { ...asked, end }),
    ),
    learn: async (copy) => {
      if (!(await mergeCopy(context, table, { end, copy })))
        throw new Unavailable(
          'the item is locked by a transaction that started before the table became global',
        );
    },
  });
}

/**
 * Runs this endpoint's writes to one item one at a time. Concurrent proposers would only preempt
 * each other's ballots.
 */
function inTurn<T>(context: Context, key: string, work: () => Promise<T>): Promise<T> {
  const { turns } = context.regions;
  const { last = Promise.resolve(), count = 0 } = turns.get(key) ?? {};
  if (count >= turnsMax) throw new Unavailable(`${turnsMax} writes are already queued for one item`);
  const ageMs = ageFromNow(context);
  const unlessLate = (): Promise<T> => {
    // The client may have timed out and written something else since.
    if (ageMs() > callMs) throw new Unavailable(`a write was queued for its item for over ${callMs} ms`);
    return work();
  };
  const turn = last.then(unlessLate).finally(() => {
    const left = turns.get(key)!;
    if (left.count === 1) turns.delete(key);
    else turns.set(key, { ...left, count: left.count - 1 });
  });
  turns.set(key, { last: turn.catch(() => undefined), count: count + 1 });
  return turn;
}

interface StrongChange {
  readonly table: Replica;
  readonly key: string;
  readonly change: Change;
}

/**
 * Decides a write by Paxos across regions instead of at the local leader. The result has the same
 * form as the leader's.
 */
export function changeStrongly(context: Context, o: StrongChange): Promise<Changed> {
  const decide = (seen: string | null): string | null | undefined => {
    const outcome = outcomeOf(o.change, seen === null ? undefined : readStored(seen));
    if (outcome.kind === 'conditionFailed') return undefined;
    return outcome.item === undefined ? null : storedText(outcome.item);
  };
  return inTurn(context, o.key, async () => {
    // Until the table is fenced, a leader may accept writes on which no other region has voted.
    const table = await fence(context, await current(context, o.table, 'lately'));
    if (passingStatus(table) !== undefined) throw notThere();
    try {
      return { isDone: true, seen: await proposerOf(context, table, endOf(o.key)).write(decide) };
    } catch (error) {
      throw error instanceof Contended ? replicatedWriteConflict() : error;
    }
  });
}

/** Learns the latest chosen value of an item. Call before a consistent read of it. */
export const learnItem = (context: Context, table: Replica, key: string): Promise<void> =>
  proposerOf(context, table, endOf(key)).read();

/**
 * Lists the items in a range of which the caller may lack the latest value. If the caller has not
 * accepted an acknowledged write, both other regions have. There the write is either still
 * accepted, or learned and marked as unsent until it reaches the caller. It moves only from the
 * first state to the second, so they are scanned in that order.
 */
export async function answerOpen(
  context: Context,
  { table, to }: Way,
  { from, until }: Stretch,
): Promise<MemberCalls['open'][1]> {
  const id = idsBeside(table.replication.own).accepted;
  const accepted = await listedUnder(context, { from, until, id });
  const marked = await listedUnder(context, { from, until: accepted.until, id: to.id });
  const ends = [...accepted.found, ...marked.found].map(({ end }) => end);
  return { until: marked.until, ends };
}

/** After this returns, the local replica has every acknowledged write in the range. */
export async function learnStretch(
  context: Context,
  table: Replica,
  stretch: Stretch,
): Promise<void> {
  const id = idsBeside(table.replication.own).accepted;
  for (let { from } = stretch; from !== stretch.until;) {
    const own = await listedUnder(context, { from, until: stretch.until, id });
    const asked = { from, until: own.until };
    const other = await Promise.any(
      othersOf(table).map((to) => context.regions.askMember({ table, to }, 'open', asked)),
    ).catch((cause: unknown) => {
      throw new Unavailable('no other region of the table answers', { cause });
    });
    const ends = [...new Set([...own.found.map(({ end }) => end), ...other.ends])];
    while (ends.length > 0)
      await Promise.all(
        ends.splice(0, readsAtOnce).map((end) => proposerOf(context, table, end).read()),
      );
    from = other.until;
  }
}

/**
 * Learns the latest chosen values between two storage keys. Call before a consistent read of that
 * range.
 */
export const learnRange = (context: Context, table: Replica, keys: Stretch): Promise<void> =>
  learnStretch(context, table, { from: endOf(keys.from), until: endOf(keys.until) });
