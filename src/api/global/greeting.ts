/**
 * Members of a global table greet one another every second, with all they know of its members and settings. What
 * must hold: nobody is taken for gone because he does not answer; only because his region says so. A new
 * replica becomes a member by the request that made it, never by its own greeting.
 *
 * A replica deletes its items only after a remaining member has them.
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

/** A member that was only planned may take so long to be made. */
const plannedMs = 60_000;

export const newsOf = ({ replication: { members, settings } }: Replica): News => ({
  members,
  settings,
});

/** `hasFilled`: who tells it has sent every item. */
export async function hear(
  context: Context,
  table: Replica,
  { members, settings, hasFilled = false }: News & { readonly hasFilled?: boolean },
): Promise<Replica> {
  const heard = (before: Replica): Replica => {
    // One that has left is a table of its own.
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

/** `from`: who greets. One that is whole has been filled, so some member knows it. */
export async function answerGreeting(
  context: Context,
  table: Replica,
  { from, ...asked }: MemberCalls['greet'][0] & { readonly from: string | undefined },
): Promise<News> {
  const isStranger =
    memberIn(table.replication, from) === undefined && memberIn(asked, from)?.state === 'filling';
  return newsOf(isStranger ? table : await hear(context, table, asked));
}

/** By the answer of `to`: the request that made this replica has failed, and could not take it back. */
function isUnwanted({ table, to }: Way, answer: News): boolean {
  const { own, sponsor = to.id } = table.replication;
  if (memberIn(answer, own) !== undefined) return false;
  return to.id === sponsor || memberIn(answer, sponsor)?.state === 'gone';
}

/** By the clock that nobody sets: a replica is deleted for it. */
function isOverdue({ regions, clock }: Context, { id }: Member): boolean {
  return clock.nowMs() - (regions.links.get(id)?.beganMs ?? Infinity) >= plannedMs;
}

const givenUp = (table: Replica): Replica =>
  selfOf(table).state === 'filling' ? withState(table, 'gone') : table;

/** Gives this region's replica as it is after the answer. */
export async function greet(context: Context, { table, to }: Way): Promise<Replica> {
  // As the call begins: its answer may be seen much later.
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
