/**
 * Runs the replication steps of src/services/transactions/replicaSteps.ts on the items of the local
 * replica, and lists its items and replication records.
 *
 * A leader never assigns a timestamp below the one it replaces, and a TTL deletion gets the
 * smallest winning timestamp so that it loses to a renewal.
 */
import { decodeStoredItem } from '../../item/storedText.ts';
import { copySchema, parseRecordHeader } from '../../services/global/copies.ts';
import type { ItemCopy, RecordHeader } from '../../services/global/copies.ts';
import type { ReplicaStep } from '../../services/transactions/replicaSteps.ts';
import { Unavailable } from '../../services/requests/client.ts';
import { itemMark } from '../../services/requests/keyLayout.ts';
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

/** Joins the id of a table or member with a key suffix, which records store as `end`. */
export const storageKey = (id: string, keySuffix: string): string => itemMark + id + keySuffix;

type Unkeyed<S> = S extends unknown ? Omit<S, 'key' | 'shape'> : never;

/**
 * Throws `Unavailable` if the table's definition has changed. The caller may no longer be a member,
 * and finds that out when it retries.
 */
export async function runReplicaStep<S extends Unkeyed<ReplicaStep>>(
  context: Context,
  table: Replica,
  { end: keySuffix, step }: { readonly end: string; readonly step: S },
): Promise<Exclude<Answers[S['is']], { readonly is: 'stale' }>> {
  if (!isGlobal(table)) throw new Unavailable('the table has no other replica any more');
  const key = storageKey(table.id, keySuffix);
  const shape = { version: table.version ?? 0, indexing: indexingOf(table, key, context.nowMs()) };
  const answer = await context.transactions.steps.ofItem({ ...step, key, shape });
  if (answer.is !== 'stale') return answer as Exclude<Answers[S['is']], { readonly is: 'stale' }>;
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
 * Merges a copy into the local replica. Returns false if a transaction has locked the item. `from`
 * is the member that already has the copy.
 */
export async function mergeCopy(
  context: Context,
  table: Replica,
  { end: keySuffix, copy, from }: KeyedItemCopy & { readonly from?: string },
): Promise<boolean> {
  // In a strongly consistent table, each region forwards every value that it learns: see
  // src/api/global/strong.ts.
  const marks = isStrong(table)
    ? remoteMembers(table).flatMap(({ id }) => (id === from ? [] : id))
    : [];
  const answer = await runReplicaStep(context, table, {
    end: keySuffix,
    step: { is: 'merge', copy, marks },
  });
  const key = storageKey(table.id, keySuffix);
  if (table.global !== undefined) context.feed.wake(key);
  if (marks.length > 0) context.regions.wake(table);
  if (answer.is === 'locked')
    context.transactions.sweep.reportLock({ table: table.name, key }, answer.by);
  return answer.is === 'done';
}

const pageSize = 500;

export interface Page<T> {
  readonly found: readonly T[];
  /** The page covers all key suffixes before this one. */
  readonly until: string;
}

/**
 * Reads the first page of a range of the records stored under `id`. `read` parses a record, and
 * must recover its key suffix.
 */
export async function readRecordPage<T extends Pick<RecordHeader, 'end'>>(
  { items }: Context,
  { id, from, until }: SuffixRange & { readonly id: string },
  read: (text: string) => T,
): Promise<Page<T>> {
  const range = { from: storageKey(id, from), until: storageKey(id, until) };
  const page = await items.range({ ...range, isEventual: false, itemsMax: pageSize });
  const found = page.items.map(read);
  const last = page.isCut ? found.at(-1) : undefined;
  return { found, until: last === undefined ? until : suffixAfter(last.end) };
}

/** Reads a page of timestamps, marks or votes. */
export const readMetadataPage = (
  context: Context,
  range: SuffixRange & { readonly id: string },
): Promise<Page<RecordHeader>> => readRecordPage(context, range, parseRecordHeader);
