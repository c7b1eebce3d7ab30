/**
 * Anti-entropy for global tables: compares the items of two replicas by checksum, one key range at
 * a time, and repairs the differences.
 *
 * Invariants:
 * - A write that is still being replicated does not count as a difference.
 * - A repair uses the same last-writer-wins merge as normal replication, so a wrong comparison does
 *   no harm.
 */
import { hash } from 'node:crypto';
import { attributesJson } from '../../item/json.ts';
import { readStored } from '../../item/storedText.ts';
import { endOf } from '../../services/global/copies.ts';
import type { Copy } from '../../services/global/copies.ts';
import type { Context } from '../context.ts';
import { keyAttributes, keyOfItem } from '../table/itemKeys.ts';
import type { MemberCalls, Sent, Stretch } from './calls.ts';
import { isFilling } from './carrying.ts';
import type { Way } from './carrying.ts';
import { checkedCopy, everything, mergeCopy, pageUnder, takeStep } from './itemSteps.ts';
import type { Page } from './itemSteps.ts';
import type { Link } from './link.ts';
import type { Replica } from '../table/replication.ts';

const digestLength = 16;
/** The most mismatches that one comparison records. Later comparisons find the rest. */
const suspectsMax = 10_000;
/** The most keys of repaired items that one comparison logs. */
const namedMax = 10;
const mendsAtOnce = 25;

interface Digested {
  readonly end: string;
  readonly digest: string;
}

/** XORs the digests, so the result does not depend on how the keys are divided into ranges. */
const checksumOf = (digests: Iterable<string>): string =>
  [...digests]
    .reduce((sum, digest) => sum ^ BigInt(`0x${digest}`), 0n)
    .toString(16)
    .padStart(digestLength, '0');

const digestsIn = (context: Context, table: Replica, stretch: Stretch): Promise<Page<Digested>> =>
  pageUnder(context, { from: stretch.from, until: stretch.until, id: table.id }, (text) => ({
    end: endOf(keyOfItem(table, readStored(text))),
    digest: hash('sha256', text).slice(0, digestLength),
  }));

export async function answerCompare(
  context: Context,
  { table }: Way,
  asked: MemberCalls['compare'][0],
): Promise<MemberCalls['compare'][1]> {
  const { found, until } = await digestsIn(context, table, asked);
  const checksum = checksumOf(found.map(({ digest }) => digest));
  if (until === asked.until && checksum === asked.checksum) return { until };
  return { until, digests: found.map(({ end, digest }) => [end, digest]) };
}

/**
 * Returns the local copy of an item, or null if normal replication or a backfill is already sending
 * it to the remote member.
 */
async function restingCopy(
  context: Context,
  { table, to }: Way,
  end: string,
): Promise<Copy | null> {
  if (isFilling({ table, to })) return null;
  const step = { is: 'copy', to: to.id } as const;
  const { copy, isMarked } = await takeStep(context, table, { end, step });
  return isMarked ? null : copy;
}

export async function answerMend(context: Context, way: Way, sent: Sent): Promise<Copy | null> {
  const { end } = sent;
  const own = await restingCopy(context, way, end);
  if (own !== null)
    await mergeCopy(context, way.table, { end, copy: checkedCopy(sent.copy), from: way.to.id });
  return own;
}

/**
 * Repairs an item in both replicas. Returns the item as one of them had it, or undefined if they
 * turn out not to differ.
 */
async function mend(context: Context, way: Way, end: string): Promise<string | undefined> {
  const own = await restingCopy(context, way, end);
  const other = own && (await context.regions.askMember(way, 'mend', { end, copy: own }));
  if (own === null || other === null || own.value === other.value) return undefined;
  await mergeCopy(context, way.table, { end, copy: checkedCopy(other), from: way.to.id });
  return (own.value ?? other.value)!;
}

function keyShown(table: Replica, text: string): string {
  const item = readStored(text);
  const key = new Map(keyAttributes(table).map(({ name }) => [name, item.get(name)!]));
  return JSON.stringify(attributesJson(key));
}

/** Maps the key suffix of each mismatched item to its local and remote digests. */
export type Suspects = ReadonlyMap<string, string>;

interface Stretched {
  readonly own: ReadonlyMap<string, string>;
  readonly other: ReadonlyMap<string, string>;
  readonly until: string;
}

async function compareFrom(context: Context, way: Way, from: string): Promise<Stretched> {
  const page = await digestsIn(context, way.table, { ...everything, from });
  const checksum = checksumOf(page.found.map(({ digest }) => digest));
  const asked = { from, until: page.until, checksum };
  const { until, digests } = await context.regions.askMember(way, 'compare', asked);
  // Keys are ordered by their UTF-8 bytes.
  const isBefore = ({ end }: Digested): boolean => Buffer.from(end).compare(Buffer.from(until)) < 0;
  const own = new Map(page.found.filter(isBefore).map(({ end, digest }) => [end, digest]));
  return { own, other: digests === undefined ? own : new Map(digests), until };
}

async function mendAll(
  context: Context,
  way: Way,
  link: Link,
  ends: readonly string[],
): Promise<void> {
  const named: string[] = [];
  let count = 0;
  for (let at = 0; at < ends.length; at += mendsAtOnce) {
    const some = ends.slice(at, at + mendsAtOnce).map((end) => mend(context, way, end));
    for (const item of await Promise.all(some)) {
      if (item === undefined) continue;
      link.differences += 1;
      count += 1;
      if (count <= namedMax) named.push(keyShown(way.table, item));
    }
  }
  if (count === 0) return;
  const what = `${count} of the items of ${way.table.name} differed from region ${way.to.region}`;
  context.failed(new Error(`${what}, and were repaired: ${named.join(' ')}`));
}

interface Comparison {
  readonly link: Link;
  /**
   * The mismatches of the previous comparison. An item is repaired only if it differs in the same
   * way twice.
   */
  readonly before: Suspects;
  /** Pauses after each range, to give priority to client requests. */
  readonly rest: () => Promise<void>;
}

export async function compare(context: Context, way: Way, o: Comparison): Promise<Suspects> {
  const suspects = new Map<string, string>();
  let [checksum, otherChecksum] = [checksumOf([]), checksumOf([])];
  for (let { from } = everything; from !== everything.until;) {
    const { own, other, until } = await compareFrom(context, way, from);
    checksum = checksumOf([checksum, ...own.values()]);
    otherChecksum = checksumOf([otherChecksum, ...other.values()]);
    for (const end of new Set([...own.keys(), ...other.keys()]))
      if (own.get(end) !== other.get(end) && suspects.size < suspectsMax)
        suspects.set(end, `${own.get(end)} ${other.get(end)}`);
    from = until;
    if (from !== everything.until) await o.rest();
  }
  o.link.compared = { checksum, otherChecksum, atMs: context.nowMs() };
  const lasting = [...suspects.keys()].filter((end) => o.before.get(end) === suspects.get(end));
  await mendAll(context, way, o.link, lasting);
  return suspects;
}
