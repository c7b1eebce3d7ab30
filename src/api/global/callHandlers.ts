/**
 * Handles calls from other regions. The HTTP layer has already verified their signatures. Most
 * calls come from a member (a replica or witness) of a global table, and their handlers get the
 * local replica (`table`) and the calling member (`to`).
 *
 * The calls are defined in calls.ts.
 *
 * Invariant: only a current member of the global table, as known to this replica, can change an
 * item or obtain a vote.
 */
import { z } from 'zod/v3';
import { regionCallTimeoutMs } from '../../services/global/regionWire.ts';
import { Unavailable } from '../../services/requests/client.ts';
import { sleep } from '../../platform/clock.ts';
import { apiErrorOf } from '../apiErrorOf.ts';
import type { Context } from '../context.ts';
import type { Table } from '../table/table.ts';
import type { Json } from '../errors.ts';
import { parseCall, replyToJson } from './callCodec.ts';
import type { Call, MemberCalls, Reply, TableCalls } from './calls.ts';
import type { ReplicaPair } from './sender.ts';
import { handleCompare, handleRepair } from './antiEntropy.ts';
import { handleHeartbeat } from './heartbeat.ts';
import { validateCopy, allKeys, mergeCopy, readRecordPage } from './itemSteps.ts';
import { handleCreate, handleWithdraw } from './joining.ts';
import { handleLeave } from './leaving.ts';
import { handleJoin, handleUpdate } from './legacy.ts';
import { reloadReplica, fenceReplica } from './record.ts';
import { hasReplication, isFenced, remoteMembers, localMember } from '../table/replication.ts';
import type { Replica } from '../table/replication.ts';
import { handleListUnsettled, learnSuffixRange, vote } from './strong.ts';

type Handlers<Calls extends Record<keyof Calls, readonly [object, unknown]>, Subject> = {
  readonly [K in keyof Calls]: (
    context: Context,
    subject: Subject,
    request: Calls[K][0],
  ) => Promise<Calls[K][1]>;
};

/**
 * A leaving replica accepts writes and votes only from its heir (the member that takes over its
 * data). The heir must receive every write that this replica accepted or voted for.
 */
function rejectIfLeaving({ table, to }: ReplicaPair): void {
  const { state, heir } = localMember(table);
  if (state === 'leaving' && heir !== to.id) throw new Unavailable('the replica is leaving');
}

/**
 * Waits for the merges, but reports those that take longer than half the call timeout as not
 * applied. The caller resends those, and still learns of the ones that succeeded.
 */
async function awaitMergesWithTimeout(
  { clock }: Context,
  merges: readonly Promise<boolean>[],
): Promise<readonly boolean[]> {
  const timer = new AbortController();
  const timeout = sleep(clock, regionCallTimeoutMs / 2, timer.signal).then(() => false);
  return Promise.all(merges.map((merge) => Promise.race([merge, timeout]))).finally(() =>
    timer.abort(),
  );
}

const memberHandlers: Omit<Handlers<MemberCalls, ReplicaPair>, 'greet'> = {
  merge: (context, { table, to }, { copies }) => {
    rejectIfLeaving({ table, to });
    const validatedCopies = copies.map(({ end: keySuffix, copy }) => ({
      end: keySuffix,
      copy: validateCopy(copy),
      from: to.id,
    }));
    return awaitMergesWithTimeout(
      context,
      validatedCopies.map((itemCopy) => mergeCopy(context, table, itemCopy)),
    );
  },
  compare: handleCompare,
  mend: handleRepair,
  vote: (context, { table, to }, request) => {
    rejectIfLeaving({ table, to });
    return vote(context, table, {
      ...request,
      proposal: request.proposal && validateCopy(request.proposal),
    });
  },
  open: handleListUnsettled,
  settle: async (context, { table }) => {
    await learnSuffixRange(
      context,
      await fenceReplica(context, await reloadReplica(context, table)),
      allKeys,
    );
    return null;
  },
  leave: handleLeave,
};

export async function inspectTable(context: Context, name: string): Promise<TableCalls['look'][1]> {
  const table = await context.tables.find(name);
  if (table === undefined) return null;
  // A table without partitions of its own (`parts`) is from an earlier version, and cannot join.
  if (table.status !== 'ACTIVE' || table.parts === undefined) return { table, isEmpty: false };
  const { records } = await readRecordPage(context, { ...allKeys, id: table.id }, () => ({
    end: '',
  }));
  return { table, isEmpty: records.length === 0 };
}

const tableHandlers: Handlers<TableCalls, string> = {
  look: inspectTable,
  create: handleCreate,
  join: handleJoin,
  withdraw: handleWithdraw,
  update: handleUpdate,
};

const callSchema = z.object({
  kind: z.enum(['greet', ...Object.keys(memberHandlers), ...Object.keys(tableHandlers)]),
  table: z.string().regex(/^!?[\w.-]{3,255}$/),
  from: z.string().optional(),
  to: z.string().optional(),
  request: z.record(z.unknown()),
});

/** Whether the call is addressed to this replica, whose member id is `own`. */
const isCallTarget = (table: Table | undefined, { to }: Call): table is Replica =>
  hasReplication(table) && table.status !== 'DELETING' && table.replication.own === to;

/**
 * Returns the local replica and the calling member, or undefined if this table record does not
 * allow the call. The table must be fenced, meaning that all its groups enforce the current
 * membership.
 */
function replicaPairFor(table: Table | undefined, call: Call): ReplicaPair | undefined {
  if (!isCallTarget(table, call) || table.status !== 'ACTIVE' || !isFenced(table)) return undefined;
  const to = remoteMembers(table).find(({ id }) => id === call.from);
  return to && { table, to };
}

async function handleMemberCall(context: Context, call: Call): Promise<Reply> {
  const { tables } = context;
  let pair = call.kind === 'greet' ? undefined : replicaPairFor(tables.cached(call.table), call);
  if (pair === undefined) {
    const table = await tables.find(call.table);
    if (!isCallTarget(table, call)) return { kind: 'absent' };
    if (table.status !== 'ACTIVE') throw new Unavailable('the replica is being created');
    if (call.kind === 'greet') {
      const request = { ...(call.request as MemberCalls['greet'][0]), from: call.from };
      return { kind: 'answer', answer: await handleHeartbeat(context, table, request) };
    }
    pair = replicaPairFor(await fenceReplica(context, table), call);
  }
  if (pair === undefined)
    throw new Unavailable('the calling region is not a known member of the global table');
  const answer = await memberHandlers[call.kind as keyof typeof memberHandlers](
    context,
    pair,
    call.request as never,
  );
  return { kind: 'answer', answer };
}

async function replyTo(context: Context, text: string): Promise<Reply> {
  try {
    const call = callSchema.parse(parseCall(text)) as Call;
    if (!(call.kind in tableHandlers)) return await handleMemberCall(context, call);
    const answer = await tableHandlers[call.kind as keyof TableCalls](
      context,
      call.table,
      call.request as never,
    );
    return { kind: 'answer', answer };
  } catch (thrown) {
    if (thrown instanceof Unavailable)
      return { kind: 'error', status: 503, body: { message: thrown.message } };
    const { status, body } = apiErrorOf(thrown, context.reportError);
    return { kind: 'error', status, body };
  }
}

/** Returns the encoded reply. Never throws: any error is returned in the reply. */
export async function handleRegionCall(context: Context, text: string): Promise<Json> {
  return replyToJson(await replyTo(context, text));
}
