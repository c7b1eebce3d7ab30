/**
 * Reads and writes the items of a global table's local replica on behalf of replication. Each
 * operation is a step that the leader of the item's group executes: see
 * src/services/transactions/replicaSteps.ts.
 *
 * An item is identified by its key suffix, the part of its key after the table id, which is the
 * same in all regions. Stored records and calls between regions name that field `end`.
 *
 * Conflicts are resolved by last-writer-wins. A leader stamps each write later than the version
 * that it replaces. A TTL deletion is stamped only just after the expired version, so any newer
 * write to the item, in any region, overrides the deletion.
 */
import { decodeStoredItem } from '../../item/storedText.ts';
import { copySchema, parseRecordHeader } from '../../services/global/copies.ts';
import type { ItemCopy, RecordHeader } from '../../services/global/copies.ts';
import type { ReplicaStep } from '../../services/transactions/replicaSteps.ts';
import { Unavailable } from '../../services/requests/client.ts';
import { itemKeyPrefix } from '../../services/requests/keyLayout.ts';
import type { Answers } from '../../services/transactions/steps.ts';
import type { Context } from '../context.ts';
import { indexingOf } from '../indexes/indexing.ts';
import type { KeyedItemCopy, SuffixRange } from './calls.ts';
import { reloadReplica } from './record.ts';
import { isGlobal, isStrong, remoteMembers } from '../table/replication.ts';
import type { Replica } from '../table/replication.ts';

/** The range of all keys. A key suffix begins with a key hash, which is ASCII. */
export const allKeys: SuffixRange = { from: '', until: '\u007f' };
/** The smallest key suffix greater than the given one. */
export const suffixAfter = (keySuffix: string): string => `${keySuffix}\0`;

/** Returns the storage key of a record. `id` is the id of the table or member that owns it. */
export const storageKey = (id: string, keySuffix: string): string => itemKeyPrefix + id + keySuffix;

type StepArguments<S> = S extends unknown ? Omit<S, 'key' | 'shape'> : never;

/**
 * Runs one step on the item with the given key suffix. The step carries the table's version and
 * indexes in its `shape` field, so that the leader can reject an outdated definition.
 *
 * Throws `Unavailable` if the definition has changed. This replica may then no longer be a member
 * of the global table, which the caller finds out when it retries.
 */
export async function runReplicaStep<S extends StepArguments<ReplicaStep>>(
  context: Context,
  table: Replica,
  { keySuffix, step }: { readonly keySuffix: string; readonly step: S },
): Promise<Exclude<Answers[S['kind']], { readonly kind: 'stale' }>> {
  if (!isGlobal(table)) throw new Unavailable('the table has no other replica any more');
  const key = storageKey(table.id, keySuffix);
  const tableDefinition = {
    version: table.version ?? 0,
    indexing: indexingOf(table, key, context.nowMs()),
  };
  const stepResult = await context.transactions.steps.sendItemStep({
    ...step,
    key,
    shape: tableDefinition,
  });
  if (stepResult.kind !== 'stale')
    return stepResult as Exclude<Answers[S['kind']], { readonly kind: 'stale' }>;
  await reloadReplica(context, table);
  throw new Unavailable(`table ${table.name} has changed`);
}

/**
 * Validates a copy received from another region. A malformed step would fail every other step in
 * its batch.
 */
export function validateCopy(received: unknown): ItemCopy {
  const copy = copySchema.parse(received);
  if (copy.value !== null) decodeStoredItem(copy.value);
  return copy;
}

/**
 * Merges a copy into the local replica. Returns false if a transaction has locked the item; the
 * step then names it in `by`. `from` is the member that already has the copy.
 */
export async function mergeCopy(
  context: Context,
  table: Replica,
  { end: keySuffix, copy, from }: KeyedItemCopy & { readonly from?: string },
): Promise<boolean> {
  // In a strongly consistent table, each region forwards every value that it learns: see
  // src/api/global/strong.ts. For each member in the step's `marks`, the leader records that the
  // item still has to be sent to that member.
  const recipientIds = isStrong(table)
    ? remoteMembers(table).flatMap(({ id }) => (id === from ? [] : id))
    : [];
  const stepResult = await runReplicaStep(context, table, {
    keySuffix,
    step: { kind: 'merge', copy, marks: recipientIds },
  });
  const key = storageKey(table.id, keySuffix);
  if (table.global !== undefined) context.feed.wake(key);
  if (recipientIds.length > 0) context.regions.wake(table);
  if (stepResult.kind === 'locked')
    context.transactions.sweep.reportLock({ table: table.name, key }, stepResult.by);
  return stepResult.kind === 'done';
}

const pageSize = 500;

export interface Page<T> {
  readonly records: readonly T[];
  /** The page covers all key suffixes before this one. */
  readonly until: string;
}

/**
 * Reads the first page of a range of the records stored under `id`. `parse` parses a record, and
 * must return its key suffix as `end`.
 */
export async function readRecordPage<T extends Pick<RecordHeader, 'end'>>(
  { items }: Context,
  { id, from, until }: SuffixRange & { readonly id: string },
  parse: (text: string) => T,
): Promise<Page<T>> {
  const range = { from: storageKey(id, from), until: storageKey(id, until) };
  const page = await items.range({ ...range, isEventual: false, itemsMax: pageSize });
  const records = page.items.map(parse);
  const lastIfTruncated = page.isCut ? records.at(-1) : undefined;
  return {
    records,
    until: lastIfTruncated === undefined ? until : suffixAfter(lastIfTruncated.end),
  };
}

/**
 * Reads a page of replication metadata. Depending on `id`, the records are item timestamps, Paxos
 * votes, or marks (records of the items that still have to be sent to a member).
 */
export const readMetadataPage = (
  context: Context,
  range: SuffixRange & { readonly id: string },
): Promise<Page<RecordHeader>> => readRecordPage(context, range, parseRecordHeader);
