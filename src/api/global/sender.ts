/**
 * Sends local writes to a replica in another region. Each write leaves a mark for every other
 * member of the global table, which records that the item still has to be sent there. Records and
 * calls identify an item by `end`, the suffix of its key after the table id. Spec:
 * specs/global/GlobalTable.tla.
 *
 * The leader of the item's group runs two steps for the sender: `copy` reads the item with its
 * timestamp, and `unmark` removes the mark unless the item has been written again.
 *
 * Invariants:
 * - A mark is removed only after the remote replica has the local version of the item.
 * - Any endpoint can resume where another stopped, and two may safely run at once.
 */
import { decodeStoredItem } from '../../item/storedText.ts';
import { keySuffix, companionTableIds } from '../../services/global/copies.ts';
import type { RecordHeader } from '../../services/global/copies.ts';
import { Unavailable } from '../../services/requests/client.ts';
import { tableOfKey } from '../../services/requests/keyLayout.ts';
import type { Context } from '../context.ts';
import { keyOfItem } from '../table/itemKeys.ts';
import type { Member } from '../table/table.ts';
import type { KeyedItemCopy, SuffixRange } from './calls.ts';
import {
  allKeys,
  storageKey,
  readMetadataPage,
  readRecordPage,
  runReplicaStep,
} from './itemSteps.ts';
import type { Page } from './itemSteps.ts';
import { reloadReplica, fenceReplica, updateReplica } from './record.ts';
import { localMember, withReplication } from '../table/replication.ts';
import type { Replica } from '../table/replication.ts';

/** The local replica and the remote member that it communicates with. */
export interface ReplicaPair {
  readonly table: Replica;
  readonly to: Member;
}

/**
 * Whether the remote member still needs a backfill of the items that have no marks. `filling` holds
 * the key at which each backfill resumes: '' before it starts, and null once it is complete.
 */
export const needsBackfill = ({ table, to }: ReplicaPair): boolean =>
  typeof table.replication.filling[to.id] === 'string';

/** Items are added to a batch until their total length reaches this limit. */
const batchLengthMax = 1 << 20;
/** How often an endpoint checkpoints the progress of a backfill. */
const checkpointIntervalMs = 1_000;

function splitIntoBatches<T>(
  elements: readonly T[],
  lengthOf: (element: T) => number,
): readonly (readonly T[])[] {
  const batches: T[][] = [];
  let length = Infinity;
  for (const element of elements) {
    if (length >= batchLengthMax) {
      batches.push([]);
      length = 0;
    }
    batches.at(-1)!.push(element);
    length += lengthOf(element);
  }
  return batches;
}

async function deliverBatch(
  context: Context,
  pair: ReplicaPair,
  copies: readonly KeyedItemCopy[],
): Promise<boolean> {
  const applied = await context.regions.callMember(pair, 'merge', { copies });
  const unmark = ({ end: keySuffix, copy: { time, region } }: KeyedItemCopy): Promise<unknown> => {
    const step = { kind: 'unmark', to: pair.to.id, sent: { time, region } } as const;
    return runReplicaStep(context, pair.table, { keySuffix, step });
  };
  await Promise.all(copies.filter((_, i) => applied[i]).map(unmark));
  return applied.every((isApplied) => isApplied);
}

/**
 * Sends the current versions of the items. Returns false if the remote replica did not apply them
 * all.
 */
async function sendItems(
  context: Context,
  pair: ReplicaPair,
  headers: readonly RecordHeader[],
): Promise<boolean> {
  const readCopy = async ({ end: keySuffix }: RecordHeader): Promise<KeyedItemCopy> => {
    const step = { kind: 'copy', to: pair.to.id } as const;
    return {
      end: keySuffix,
      copy: (await runReplicaStep(context, pair.table, { keySuffix, step })).copy,
    };
  };
  let allApplied = true;
  for (const headerBatch of splitIntoBatches(headers, ({ length }) => length)) {
    // The items may have grown since they were listed, so they are split into batches again.
    const copies = await Promise.all(headerBatch.map(readCopy));
    for (const batch of splitIntoBatches(copies, ({ copy }) => copy.value?.length ?? 0))
      if (!(await deliverBatch(context, pair, batch))) allApplied = false;
  }
  return allApplied;
}

async function replicateRange(
  context: Context,
  { until, ...request }: ReplicaPair & SuffixRange,
  signal: AbortSignal,
): Promise<boolean> {
  let allApplied = true;
  for (let { from } = request; from !== until;) {
    if (signal.aborted) return false;
    const page = await readMetadataPage(context, { from, until, id: request.to.id });
    if (!(await sendItems(context, request, page.records))) allApplied = false;
    from = page.until;
  }
  return allApplied;
}

/**
 * Makes one pass over the marks, one group at a time, so that an unavailable group does not block
 * the others. Returns true if every write made before the call has arrived.
 */
export async function replicateChanges(
  context: Context,
  pair: ReplicaPair,
  signal: AbortSignal,
): Promise<boolean> {
  const bounds = [allKeys.from, ...context.items.groupBoundariesOf(pair.table.id), allKeys.until];
  const errors: unknown[] = [];
  let allApplied = true;
  for (const [i, until] of bounds.slice(1).entries()) {
    try {
      if (!(await replicateRange(context, { ...pair, from: bounds[i]!, until }, signal)))
        allApplied = false;
    } catch (error) {
      errors.push(error);
    }
  }
  if (errors.length > 0) throw errors[0];
  return allApplied;
}

/**
 * Reads the page of a backfill that starts at `key`. A backfill sends the items first and then the
 * tombstones (timestamp records of length 0), which stop a delayed write from a third region from
 * resurrecting a deleted item.
 */
async function readBackfillPage(
  context: Context,
  table: Replica,
  key: string,
): Promise<Page<RecordHeader>> {
  const range = { ...allKeys, from: keySuffix(key), id: tableOfKey(key) };
  if (range.id !== table.id) {
    const { records, until } = await readMetadataPage(context, range);
    return { records: records.filter(({ length }) => length === 0), until };
  }
  return readRecordPage(context, range, (text) => ({
    end: keySuffix(keyOfItem(table, decodeStoredItem(text))),
    length: text.length,
  }));
}

/** Returns the key at which the next page starts, or null after the last page. */
function nextBackfillKey(table: Replica, key: string, until: string): string | null {
  if (until !== allKeys.until) return storageKey(tableOfKey(key), until);
  // The items are followed by their timestamps, stored under the local replica's member id (`own`).
  return tableOfKey(key) === table.id
    ? storageKey(companionTableIds(table.replication.own).stamps, '')
    : null;
}

/**
 * Sends every item to a new member, or to the member that takes over from this replica when it
 * leaves. All groups must already be writing marks for that member.
 */
export async function backfillMember(
  context: Context,
  { to, ...request }: ReplicaPair,
  signal: AbortSignal,
): Promise<void> {
  let table = await fenceReplica(context, await reloadReplica(context, request.table));
  const { stateVersion } = localMember(table);
  // If the replica's state changes meanwhile, as when it starts to leave, the backfill restarts
  // from the first item.
  const hasStateChanged = (latest: Replica): boolean =>
    localMember(latest).stateVersion !== stateVersion;
  // `filling` holds the key at which the backfill resumes: '' at first, and null once complete.
  const checkpoint = table.replication.filling[to.id];
  let checkpointedAtMs = context.clock.nowMs();
  for (
    let key = checkpoint === '' ? storageKey(table.id, '') : checkpoint;
    key && !signal.aborted;
  ) {
    const page = await readBackfillPage(context, table, key);
    if (!(await sendItems(context, { table, to }, page.records)))
      throw new Unavailable(`${to.region} cannot accept an item of ${table.name} now`);
    const nextKey = nextBackfillKey(table, key, page.until);
    key = nextKey;
    if (nextKey !== null && context.clock.nowMs() - checkpointedAtMs < checkpointIntervalMs)
      continue;
    checkpointedAtMs = context.clock.nowMs();
    table = await updateReplica(context, table, (latest) => {
      const { filling: checkpoints } = latest.replication;
      if (checkpoints[to.id] === null || hasStateChanged(latest)) return latest;
      return withReplication(latest, { filling: { ...checkpoints, [to.id]: nextKey } });
    });
    if (hasStateChanged(table)) return;
  }
}
