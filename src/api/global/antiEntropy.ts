/**
 * Anti-entropy for global tables: compares the items of two replicas by checksum, one key range at
 * a time, and repairs the differences. A replica pair is the local replica (`table`) and a remote
 * member (`to`).
 *
 * Items are identified by key suffix, the part of the key after the table id, which records and
 * calls store in the field `end`. The repair call is named `mend` on the wire.
 *
 * Invariants:
 * - A write that is still being replicated does not count as a difference.
 * - A repair uses the same last-writer-wins merge as normal replication, so a wrong comparison does
 *   no harm.
 */
import { hash } from 'node:crypto';
import { attributesToJson } from '../../item/json.ts';
import { decodeStoredItem } from '../../item/storedText.ts';
import { keySuffix } from '../../services/global/copies.ts';
import type { ItemCopy } from '../../services/global/copies.ts';
import type { Context } from '../context.ts';
import { keyAttributes, keyOfItem } from '../table/itemKeys.ts';
import type { MemberCalls, KeyedItemCopy, SuffixRange } from './calls.ts';
import { needsBackfill } from './sender.ts';
import type { ReplicaPair } from './sender.ts';
import { validateCopy, allKeys, mergeCopy, readRecordPage, runReplicaStep } from './itemSteps.ts';
import type { Page } from './itemSteps.ts';
import type { ReplicationLink } from './link.ts';
import type { Replica } from '../table/replication.ts';

const digestLength = 16;
/** The most mismatches that one comparison records. Later comparisons find the rest. */
const mismatchesMax = 10_000;
/** The most keys of repaired items that one comparison logs. */
const loggedKeysMax = 10;
const repairBatchSize = 25;

interface ItemDigest {
  readonly end: string;
  readonly digest: string;
}

/** XORs the digests, so the result does not depend on how the keys are divided into ranges. */
const checksumOf = (digests: Iterable<string>): string =>
  [...digests]
    .reduce((sum, digest) => sum ^ BigInt(`0x${digest}`), 0n)
    .toString(16)
    .padStart(digestLength, '0');

const readDigests = (
  context: Context,
  table: Replica,
  range: SuffixRange,
): Promise<Page<ItemDigest>> =>
  readRecordPage(context, { from: range.from, until: range.until, id: table.id }, (text) => ({
    end: keySuffix(keyOfItem(table, decodeStoredItem(text))),
    digest: hash('sha256', text).slice(0, digestLength),
  }));

export async function handleCompare(
  context: Context,
  { table }: ReplicaPair,
  request: MemberCalls['compare'][0],
): Promise<MemberCalls['compare'][1]> {
  const { records, until } = await readDigests(context, table, request);
  const checksum = checksumOf(records.map(({ digest }) => digest));
  if (until === request.until && checksum === request.checksum) return { until };
  return { until, digests: records.map(({ end: keySuffix, digest }) => [keySuffix, digest]) };
}

/**
 * Returns the local copy of an item, or null if normal replication or a backfill is already sending
 * it to the remote member.
 */
async function readCopyUnlessPending(
  context: Context,
  { table, to }: ReplicaPair,
  keySuffix: string,
): Promise<ItemCopy | null> {
  if (needsBackfill({ table, to })) return null;
  const step = { kind: 'copy', to: to.id } as const;
  const { copy, isMarked: isPendingSend } = await runReplicaStep(context, table, {
    keySuffix,
    step,
  });
  return isPendingSend ? null : copy;
}

export async function handleRepair(
  context: Context,
  pair: ReplicaPair,
  received: KeyedItemCopy,
): Promise<ItemCopy | null> {
  const { end: keySuffix } = received;
  const local = await readCopyUnlessPending(context, pair, keySuffix);
  if (local !== null)
    await mergeCopy(context, pair.table, {
      end: keySuffix,
      copy: validateCopy(received.copy),
      from: pair.to.id,
    });
  return local;
}

/**
 * Repairs an item in both replicas. Returns the item as one of them had it, or undefined if they
 * turn out not to differ.
 */
async function repairItem(
  context: Context,
  pair: ReplicaPair,
  keySuffix: string,
): Promise<string | undefined> {
  const local = await readCopyUnlessPending(context, pair, keySuffix);
  const remote =
    local && (await context.regions.callMember(pair, 'mend', { end: keySuffix, copy: local }));
  if (local === null || remote === null || local.value === remote.value) return undefined;
  await mergeCopy(context, pair.table, {
    end: keySuffix,
    copy: validateCopy(remote),
    from: pair.to.id,
  });
  return (local.value ?? remote.value)!;
}

function formatItemKey(table: Replica, text: string): string {
  const item = decodeStoredItem(text);
  const key = new Map(keyAttributes(table).map(({ name }) => [name, item.get(name)!]));
  return JSON.stringify(attributesToJson(key));
}

/** Maps the key suffix of each mismatched item to its local and remote digests. */
export type Mismatches = ReadonlyMap<string, string>;

interface RangeDigests {
  readonly local: ReadonlyMap<string, string>;
  readonly remote: ReadonlyMap<string, string>;
  readonly until: string;
}

async function compareNextRange(
  context: Context,
  pair: ReplicaPair,
  from: string,
): Promise<RangeDigests> {
  const page = await readDigests(context, pair.table, { ...allKeys, from });
  const checksum = checksumOf(page.records.map(({ digest }) => digest));
  const request = { from, until: page.until, checksum };
  const { until, digests } = await context.regions.callMember(pair, 'compare', request);
  // Keys are ordered by their UTF-8 bytes.
  const isBefore = ({ end: keySuffix }: ItemDigest): boolean =>
    Buffer.from(keySuffix).compare(Buffer.from(until)) < 0;
  const local = new Map(
    page.records.filter(isBefore).map(({ end: keySuffix, digest }) => [keySuffix, digest]),
  );
  return { local, remote: digests === undefined ? local : new Map(digests), until };
}

async function repairItems(
  context: Context,
  pair: ReplicaPair,
  link: ReplicationLink,
  keySuffixes: readonly string[],
): Promise<void> {
  const loggedKeys: string[] = [];
  let repairedCount = 0;
  for (let start = 0; start < keySuffixes.length; start += repairBatchSize) {
    const repairs = keySuffixes
      .slice(start, start + repairBatchSize)
      .map((keySuffix) => repairItem(context, pair, keySuffix));
    for (const item of await Promise.all(repairs)) {
      if (item === undefined) continue;
      link.differences += 1;
      repairedCount += 1;
      if (repairedCount <= loggedKeysMax) loggedKeys.push(formatItemKey(pair.table, item));
    }
  }
  if (repairedCount === 0) return;
  const summary = `${repairedCount} of the items of ${pair.table.name} differed from region ${pair.to.region}`;
  context.reportError(new Error(`${summary}, and were repaired: ${loggedKeys.join(' ')}`));
}

interface CompareOptions {
  readonly link: ReplicationLink;
  /**
   * The mismatches of the previous comparison. An item is repaired only if it differs in the same
   * way twice.
   */
  readonly previous: Mismatches;
  /** Pauses after each range, to give priority to client requests. */
  readonly pause: () => Promise<void>;
}

export async function compareReplicas(
  context: Context,
  pair: ReplicaPair,
  options: CompareOptions,
): Promise<Mismatches> {
  const mismatches = new Map<string, string>();
  let [checksum, otherChecksum] = [checksumOf([]), checksumOf([])];
  for (let { from } = allKeys; from !== allKeys.until;) {
    const { local, remote, until } = await compareNextRange(context, pair, from);
    checksum = checksumOf([checksum, ...local.values()]);
    otherChecksum = checksumOf([otherChecksum, ...remote.values()]);
    for (const keySuffix of new Set([...local.keys(), ...remote.keys()]))
      if (local.get(keySuffix) !== remote.get(keySuffix) && mismatches.size < mismatchesMax)
        mismatches.set(keySuffix, `${local.get(keySuffix)} ${remote.get(keySuffix)}`);
    from = until;
    if (from !== allKeys.until) await options.pause();
  }
  options.link.lastComparison = { checksum, otherChecksum, atMs: context.nowMs() };
  const confirmedMismatches = [...mismatches.keys()].filter(
    (keySuffix) => options.previous.get(keySuffix) === mismatches.get(keySuffix),
  );
  await repairItems(context, pair, options.link, confirmedMismatches);
  return mismatches;
}
