/**
 * Reads and writes of a global table that is strongly consistent across three regions, using Paxos
 * for each item. To learn a value is to store a chosen value in the local replica. Records and
 * calls identify an item by `end`, the suffix of its key after the table id. Spec:
 * specs/global/StrongTable.tla.
 *
 * Invariant: a consistent read is an ordinary local read, made after this region has learned every
 * value that was chosen before the read began.
 */
import { exceedsLimit, unitsOfWrite } from '../../item/capacityUnits.ts';
import type { WriteLimit } from '../../item/capacityUnits.ts';
import { evaluateChange } from '../../item/change.ts';
import type { Change } from '../../item/change.ts';
import { decodeStoredItem, encodeStoredItem } from '../../item/storedText.ts';
import { keySuffix, companionTableIds } from '../../services/global/copies.ts';
import { Contended, Proposer } from '../../services/global/proposer.ts';
import type { VoteReply } from '../../services/global/copies.ts';
import type { VoteRequest } from '../../services/global/proposer.ts';
import { regionCallTimeoutMs } from '../../services/global/regionWire.ts';
import { Unavailable } from '../../services/requests/client.ts';
import type { ChangeResult } from '../../services/requests/itemClient.ts';
import { startStopwatch } from '../../platform/age.ts';
import type { Context } from '../context.ts';
import { resourceNotFound, replicatedWriteConflict } from '../errors.ts';
import type { MemberCalls, SuffixRange } from './calls.ts';
import type { ReplicaPair } from './sender.ts';
import { readMetadataPage, mergeCopy, runReplicaStep } from './itemSteps.ts';
import { reloadReplica, fenceReplica } from './record.ts';
import { remoteMembers, transitionalStatus, localMember } from '../table/replication.ts';
import type { Replica } from '../table/replication.ts';

/** The most writes that may be queued for one item at one endpoint. */
const queuedWritesMax = 256;
const readBatchSize = 50;

export const vote = (
  context: Context,
  table: Replica,
  { end: keySuffix, ballot, proposal }: VoteRequest & { readonly end: string },
): Promise<VoteReply> =>
  runReplicaStep(context, table, { keySuffix, step: { kind: 'vote', ballot, proposal } });

function proposerOf(context: Context, table: Replica, keySuffix: string): Proposer {
  const { regions, clock, nowMs } = context;
  return new Proposer({
    region: localMember(table).region,
    clock,
    nowMs,
    // `own` asks the local replica for its vote, and `remoteAcceptors` ask the remote members.
    localAcceptor: (request) => vote(context, table, { ...request, end: keySuffix }),
    remoteAcceptors: remoteMembers(table).map(
      (to) => (request) =>
        regions.callMember({ table, to }, 'vote', { ...request, end: keySuffix }),
    ),
    learn: async (copy) => {
      if (!(await mergeCopy(context, table, { end: keySuffix, copy })))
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
function enqueueWrite<T>(context: Context, key: string, write: () => Promise<T>): Promise<T> {
  const { writeQueues } = context.regions;
  const { last: lastWrite = Promise.resolve(), count = 0 } = writeQueues.get(key) ?? {};
  if (count >= queuedWritesMax)
    throw new Unavailable(`${queuedWritesMax} writes are already queued for one item`);
  const ageMs = startStopwatch(context);
  const runUnlessExpired = (): Promise<T> => {
    // The client may have timed out and written something else since.
    if (ageMs() > regionCallTimeoutMs)
      throw new Unavailable(`a write was queued for its item for over ${regionCallTimeoutMs} ms`);
    return write();
  };
  const result = lastWrite.then(runUnlessExpired).finally(() => {
    const queue = writeQueues.get(key)!;
    if (queue.count === 1) writeQueues.delete(key);
    else writeQueues.set(key, { ...queue, count: queue.count - 1 });
  });
  writeQueues.set(key, { last: result.catch(() => undefined), count: count + 1 });
  return result;
}

interface StrongChange {
  readonly table: Replica;
  readonly key: string;
  readonly change: Change;
  readonly limit: WriteLimit | undefined;
}

/**
 * Decides a write by Paxos across regions instead of at the local leader. The result has the same
 * form as the leader's: `seen` is the item against which the write was evaluated.
 */
export function applyStrongChange(context: Context, options: StrongChange): Promise<ChangeResult> {
  const { change, limit } = options;
  const decide = (storedItem: string | null): string | null | undefined => {
    const before = storedItem === null ? undefined : decodeStoredItem(storedItem);
    const outcome = evaluateChange(change, before);
    if (outcome.kind === 'conditionFailed') return undefined;
    if (exceedsLimit(unitsOfWrite(change.indexing, before, outcome.item), limit)) return undefined;
    return outcome.item === undefined ? null : encodeStoredItem(outcome.item);
  };
  return enqueueWrite(context, options.key, async () => {
    // Until the table is fenced (all its groups enforce the current membership), a leader may
    // accept writes on which no other region has voted.
    const table = await fenceReplica(
      context,
      await reloadReplica(context, options.table, 'cached'),
    );
    if (transitionalStatus(table) !== undefined) throw resourceNotFound();
    try {
      const seen = await proposerOf(context, table, keySuffix(options.key)).write(decide);
      return { isDone: seen === undefined || decide(seen) !== undefined, seen };
    } catch (error) {
      throw error instanceof Contended ? replicatedWriteConflict() : error;
    }
  });
}

/** Learns the latest chosen value of an item. Call before a consistent read of it. */
export const learnItem = (context: Context, table: Replica, key: string): Promise<void> =>
  proposerOf(context, table, keySuffix(key)).read();

/**
 * Handles the `open` call: lists the key suffixes of the items in a range whose latest value the
 * caller may lack.
 *
 * If the caller has not accepted an acknowledged write, both other regions have. In each of them,
 * the write is either still recorded as accepted, or has been learned and is marked as not yet sent
 * to the caller. A write moves only from the first state to the second, so scanning the records in
 * that order cannot miss it.
 */
export async function handleListUnsettled(
  context: Context,
  { table, to }: ReplicaPair,
  { from, until }: SuffixRange,
): Promise<MemberCalls['open'][1]> {
  // Accepted proposals are stored under the local replica's member id (`own`).
  const id = companionTableIds(table.replication.own).accepted;
  const accepted = await readMetadataPage(context, { from, until, id });
  const unsent = await readMetadataPage(context, { from, until: accepted.until, id: to.id });
  const keySuffixes = [...accepted.records, ...unsent.records].map(
    ({ end: keySuffix }) => keySuffix,
  );
  return { until: unsent.until, ends: keySuffixes };
}

/** After this returns, the local replica has every acknowledged write in the range. */
export async function learnSuffixRange(
  context: Context,
  table: Replica,
  range: SuffixRange,
): Promise<void> {
  // Accepted proposals are stored under the local replica's member id (`own`).
  const id = companionTableIds(table.replication.own).accepted;
  for (let { from } = range; from !== range.until;) {
    const locallyAccepted = await readMetadataPage(context, { from, until: range.until, id });
    const request = { from, until: locallyAccepted.until };
    const remotelyUnsettled = await Promise.any(
      remoteMembers(table).map((to) => context.regions.callMember({ table, to }, 'open', request)),
    ).catch((cause: unknown) => {
      throw new Unavailable('no other region of the table answers', { cause });
    });
    const keySuffixes = [
      ...new Set([
        ...locallyAccepted.records.map(({ end: keySuffix }) => keySuffix),
        ...remotelyUnsettled.ends,
      ]),
    ];
    while (keySuffixes.length > 0)
      await Promise.all(
        keySuffixes
          .splice(0, readBatchSize)
          .map((keySuffix) => proposerOf(context, table, keySuffix).read()),
      );
    from = remotelyUnsettled.until;
  }
}

/**
 * Learns the latest chosen values between two storage keys. Call before a consistent read of that
 * range.
 */
export const learnRange = (context: Context, table: Replica, keys: SuffixRange): Promise<void> =>
  learnSuffixRange(context, table, { from: keySuffix(keys.from), until: keySuffix(keys.until) });
