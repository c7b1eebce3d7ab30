/**
 * Heartbeats between the members of a global table. Every second, each member calls `greet` on the
 * others to exchange its view of the membership and the settings.
 *
 * Invariants:
 * - A member is considered gone only when its region says so, never because it fails to respond.
 * - A new replica becomes a member through the request that created it, never through its own
 *   heartbeat.
 * - A replica deletes its items only after a remaining member has them.
 */
import { isDeepStrictEqual } from 'node:util';
import type { Context } from '../context.ts';
import { workOnIndexes } from '../indexes/indexWork.ts';
import type { Member } from '../table/table.ts';
import type { MemberCalls, News } from './calls.ts';
import type { Way } from './carrying.ts';
import { revise } from './record.ts';
import { MemberAbsent } from './regions.ts';
import { selfOf, withMembers, withState } from '../table/replication.ts';
import type { Replica } from '../table/replication.ts';
import { withToldSettings } from './settings.ts';

/** How long a planned member may take to be created. */
const plannedMs = 60_000;

export const newsOf = ({ replication: { members, settings } }: Replica): News => ({
  members,
  settings,
});

/**
 * Merges another member's view into the local record. `hasFilled` means that the sender has
 * finished backfilling this replica.
 */
export async function hear(
  context: Context,
  table: Replica,
  { members, settings, hasFilled = false }: News & { readonly hasFilled?: boolean },
): Promise<Replica> {
  const heard = (before: Replica): Replica => {
    // A replica that has left is an independent table.
    if (selfOf(before).state === 'gone') return before;
    const now = withToldSettings(withMembers(before, members), settings, context);
    return hasFilled && selfOf(now).state === 'filling' ? withState(now, 'active') : now;
  };
  if (heard(table) === table) return table;
  const after = await revise(context, table, heard);
  if (!isDeepStrictEqual(after.replication.settings.values, table.replication.settings.values))
    context.later((signal) => workOnIndexes(context, table.name, signal));
  return after;
}

const memberIn = ({ members }: News, id: string | undefined): Member | undefined =>
  members.find((each) => each.id === id);

/**
 * `from` is the id of the sender. An unknown sender is ignored while it is still being backfilled.
 * Past that state, some member has backfilled it and therefore knows it.
 */
export async function answerGreeting(
  context: Context,
  table: Replica,
  { from, ...asked }: MemberCalls['greet'][0] & { readonly from: string | undefined },
): Promise<News> {
  const isStranger =
    memberIn(table.replication, from) === undefined && memberIn(asked, from)?.state === 'filling';
  return newsOf(isStranger ? table : await hear(context, table, asked));
}

/**
 * Whether the response from `to` shows that the request that created this replica failed and could
 * not roll it back.
 */
function isUnwanted({ table, to }: Way, answer: News): boolean {
  const { own, sponsor = to.id } = table.replication;
  if (memberIn(answer, own) !== undefined) return false;
  return to.id === sponsor || memberIn(answer, sponsor)?.state === 'gone';
}

/** Uses the monotonic clock, because the result can cause a replica to be deleted. */
function isOverdue({ regions, clock }: Context, { id }: Member): boolean {
  return clock.nowMs() - (regions.links.get(id)?.beganMs ?? Infinity) >= plannedMs;
}

const givenUp = (table: Replica): Replica =>
  selfOf(table).state === 'filling' ? withState(table, 'gone') : table;

/** Sends one heartbeat, and returns the local replica after merging the response. */
export async function greet(context: Context, { table, to }: Way): Promise<Replica> {
  // Evaluated before the call, because the response may be processed much later than it was sent.
  const isLate = isOverdue(context, to);
  try {
    const asked = { ...newsOf(table), hasFilled: table.replication.filling[to.id] === null };
    const answer = await context.regions.askMember({ table, to }, 'greet', asked);
    const after = await hear(context, table, answer);
    return isLate && isUnwanted({ table, to }, answer)
      ? await revise(context, after, givenUp)
      : after;
  } catch (error) {
    const mayCome = to.nth === 0 && !isLate;
    if (!(error instanceof MemberAbsent) || mayCome) throw error;
    return revise(context, table, (now) => withMembers(now, [{ ...to, state: 'gone' }]));
  }
}
