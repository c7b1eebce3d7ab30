/**
 * Handles calls from other regions. The HTTP layer has already verified their signatures.
 *
 * Invariant: only a member of the global table that this replica knows, and that is not gone, can
 * change an item or obtain a vote.
 */
import { z } from 'zod/v3';
import { callMs } from '../../services/global/regionWire.ts';
import { Unavailable } from '../../services/requests/client.ts';
import { sleep } from '../../world/clock.ts';
import { apiErrorOf } from '../apiErrorOf.ts';
import type { Context } from '../context.ts';
import type { Table } from '../table/table.ts';
import type { Call, MemberCalls, Reply, TableCalls } from './calls.ts';
import type { Way } from './carrying.ts';
import { answerCompare, answerMend } from './comparing.ts';
import { answerGreeting } from './greeting.ts';
import { checkedCopy, everything, mergeCopy, pageUnder } from './itemSteps.ts';
import { answerCreate, answerWithdraw } from './joining.ts';
import { answerLeave } from './leaving.ts';
import { answerJoin, answerUpdate } from './legacy.ts';
import { current, fence } from './record.ts';
import { hasRecord, isFenced, othersOf, selfOf } from '../table/replication.ts';
import type { Replica } from '../table/replication.ts';
import { answerOpen, learnStretch, vote } from './strong.ts';

type Answers<Calls extends Record<keyof Calls, readonly [object, unknown]>, About> = {
  readonly [K in keyof Calls]: (
    context: Context,
    about: About,
    asked: Calls[K][0],
  ) => Promise<Calls[K][1]>;
};

/**
 * A leaving replica accepts writes and votes only from its heir (the member that takes over its
 * data). The heir must receive everything that this replica accepted or helped to choose.
 */
function refuseIfLeaving({ table, to }: Way): void {
  const { state, heir } = selfOf(table);
  if (state === 'leaving' && heir !== to.id) throw new Unavailable('the replica is leaving');
}

/**
 * Waits for the merges, but reports those that take longer than half the call timeout as not
 * applied. The caller resends those, and still learns of the ones that succeeded.
 */
async function inTime(
  { clock }: Context,
  merges: readonly Promise<boolean>[],
): Promise<readonly boolean[]> {
  const over = new AbortController();
  const late = sleep(clock, callMs / 2, over.signal).then(() => false);
  return Promise.all(merges.map((merge) => Promise.race([merge, late]))).finally(() =>
    over.abort(),
  );
}

const ofMembers: Omit<Answers<MemberCalls, Way>, 'greet'> = {
  merge: (context, { table, to }, { copies }) => {
    refuseIfLeaving({ table, to });
    const checked = copies.map(({ end, copy }) => ({ end, copy: checkedCopy(copy), from: to.id }));
    return inTime(
      context,
      checked.map((sent) => mergeCopy(context, table, sent)),
    );
  },
  compare: answerCompare,
  mend: answerMend,
  vote: (context, { table, to }, asked) => {
    refuseIfLeaving({ table, to });
    return vote(context, table, {
      ...asked,
      proposal: asked.proposal && checkedCopy(asked.proposal),
    });
  },
  open: answerOpen,
  settle: async (context, { table }) => {
    await learnStretch(context, await fence(context, await current(context, table)), everything);
    return null;
  },
  leave: answerLeave,
};

export async function lookAt(context: Context, name: string): Promise<TableCalls['look'][1]> {
  const table = await context.tables.find(name);
  if (table === undefined) return null;
  if (table.status !== 'ACTIVE' || table.parts === undefined) return { table, isEmpty: false };
  const { found } = await pageUnder(context, { ...everything, id: table.id }, () => ({ end: '' }));
  return { table, isEmpty: found.length === 0 };
}

const ofTables: Answers<TableCalls, string> = {
  look: lookAt,
  create: answerCreate,
  join: answerJoin,
  withdraw: answerWithdraw,
  update: answerUpdate,
};

const callSchema = z.object({
  is: z.enum(['greet', ...Object.keys(ofMembers), ...Object.keys(ofTables)]),
  table: z.string().regex(/^!?[\w.-]{3,255}$/),
  from: z.string().optional(),
  to: z.string().optional(),
  asked: z.record(z.unknown()),
});

const isCalled = (table: Table | undefined, { to }: Call): table is Replica =>
  hasRecord(table) && table.status !== 'DELETING' && table.replication.own === to;

/**
 * Returns the local replica and the calling member, or undefined if this table record does not
 * allow the call.
 */
function wayOf(table: Table | undefined, call: Call): Way | undefined {
  if (!isCalled(table, call) || table.status !== 'ACTIVE' || !isFenced(table)) return undefined;
  const to = othersOf(table).find(({ id }) => id === call.from);
  return to && { table, to };
}

async function replyToMember(context: Context, call: Call): Promise<Reply> {
  const { tables } = context;
  let way = call.is === 'greet' ? undefined : wayOf(tables.known(call.table), call);
  if (way === undefined) {
    const table = await tables.find(call.table);
    if (!isCalled(table, call)) return { is: 'absent' };
    if (table.status !== 'ACTIVE') throw new Unavailable('the replica is being created');
    if (call.is === 'greet') {
      const asked = { ...(call.asked as MemberCalls['greet'][0]), from: call.from };
      return { is: 'answer', answer: await answerGreeting(context, table, asked) };
    }
    way = wayOf(await fence(context, table), call);
  }
  if (way === undefined)
    throw new Unavailable('the calling region is not a known member of the global table');
  const answer = await ofMembers[call.is as keyof typeof ofMembers](
    context,
    way,
    call.asked as never,
  );
  return { is: 'answer', answer };
}

/** Never throws: any error is returned in the reply. */
export async function replyTo(context: Context, text: string): Promise<Reply> {
  try {
    const call = callSchema.parse(JSON.parse(text)) as Call;
    if (!(call.is in ofTables)) return await replyToMember(context, call);
    const answer = await ofTables[call.is as keyof TableCalls](
      context,
      call.table,
      call.asked as never,
    );
    return { is: 'answer', answer };
  } catch (thrown) {
    if (thrown instanceof Unavailable)
      return { is: 'error', status: 503, body: { message: thrown.message } };
    const { status, body } = apiErrorOf(thrown, context.failed);
    return { is: 'error', status, body };
  }
}
