/**
 * Compares the items of two replicas by checksums, a stretch at a time, and mends what differs. What must hold:
 * a write that is on its way is no difference; what is mended is mended by the rule of every other copy, so a
 * comparison that is wrong harms nothing.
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
/** More are found by the next comparisons. */
const suspectsMax = 10_000;
/** Of one comparison, so many differences are told with their keys. */
const namedMax = 10;
const mendsAtOnce = 25;

interface Digested {
  readonly end: string;
  readonly digest: string;
}

/** It does not depend on where stretches end. */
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

/** Null: it is on its way to the other already, or all items are. */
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

/** Gives the item as one of the two had it; undefined: they do not differ after all. */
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

/** By the ends of their keys: the digests here and there. */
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
  // Keys stand in the order of their bytes.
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
  /** Of the comparison before: what differs in the same way twice is mended. */
  readonly before: Suspects;
  /** After each stretch, so that clients come first. */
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
