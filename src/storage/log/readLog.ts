/**
 * Reads a write-ahead log segment by segment, and delivers its entries to callbacks.
 *
 * Invariants:
 * - Entries are delivered in order of position, and each matches its original checksum.
 * - Nothing is written to disk.
 */
import type { LogEntry, LogOptions } from './log.ts';
import { LogUnreadable } from './log.ts';
import type { LogFolder } from './logFolder.ts';
import type { ListedSegment } from './logManifest.ts';
import { LogReading } from './logReading.ts';
import { noGroup, slotOf, unknownSlot } from './record.ts';
import { missing, missingMax, scanSegment, segmentHeaderBytes } from './segment.ts';
import type { Scanned } from './segment.ts';

type Readers = Pick<LogOptions, 'onRecord' | 'onWithheld'>;

/** The state of a segment on disk. */
export interface SegmentFacts {
  readonly listed: ListedSegment;
  /** The offset at which the last complete record ends, or undefined if the file is lost. */
  end: number | undefined;
  /** For each group with entries in the segment, the highest slot that they concern. */
  readonly slots: Map<number, number>;
}

export interface ReadLog {
  readonly reading: LogReading;
  readonly segments: readonly SegmentFacts[];
  /** The segments whose header is damaged, which does not affect their records. */
  readonly headers: readonly ListedSegment[];
  /** Whether the last segment cannot be appended to, because it ends in damage or is missing. */
  readonly isClosed: boolean;
  /** The offset in the last segment from which no later record proves the records durable. */
  readonly unproven: number;
}

export function noteSlot(slots: Map<number, number>, group: number, slot = unknownSlot): void {
  slots.set(group, Math.max(slot, slots.get(group) ?? 0));
}

function entryOf({ header, body }: Scanned): LogEntry | undefined {
  if (header === undefined || body === undefined || header.group === noGroup) return undefined;
  const { group, kind, slot, bodySum: sum } = header;
  return { group, kind, ...slotOf(slot), body, sum };
}

/**
 * Yields the positions that are missing before a segment, because an earlier file is lost or too
 * short.
 */
function* gap(reading: LogReading, first: number): Generator<Scanned> {
  const from = reading.chain.position;
  if (first - from > missingMax) {
    throw new LogUnreadable(
      `no log segment contains positions ${from} to ${first - 1}. Wipe the ` +
        'folder and let the replica rebuild from its peers.',
    );
  }
  yield* missing(from, first, 0);
}

/**
 * Entries before the first damage are delivered during the scan, and the rest in a second pass,
 * once all damage is known.
 */
export async function readLog(folder: LogFolder, to: Readers): Promise<ReadLog> {
  const reading = new LogReading();
  const segments: SegmentFacts[] = [];
  const headers: ListedSegment[] = [];
  let isClosed = false;
  let tail: Pick<Scanned, 'position' | 'end'>[] = [];
  let unproven = segmentHeaderBytes;
  for (const [index, listed] of folder.segments.entries()) {
    const isLast = index === folder.segments.length - 1;
    if (index === 0) reading.chain = { position: listed.first, previous: undefined };
    for (const one of gap(reading, listed.first))
      reading.note(one, segments.at(-1)?.end === undefined);
    const bytes = await folder.read(listed);
    const facts: SegmentFacts = { listed, end: bytes && segmentHeaderBytes, slots: new Map() };
    segments.push(facts);
    isClosed = bytes === undefined;
    if (bytes === undefined) {
      if (isLast)
        for (const one of missing(listed.first, listed.first + 1, 0)) reading.note(one, true);
      continue;
    }
    if (!folder.hasHeader(bytes, listed)) headers.push(listed);
    const next = folder.segments[index + 1]?.first ?? Infinity;
    tail = [];
    let proven = 0;
    unproven = segmentHeaderBytes;
    for (const one of scanSegment({ bytes, salt: listed.salt }, reading.chain)) {
      if (one.position >= next) break;
      const known = isLast ? one : { ...one, whole: true };
      reading.note(known);
      if (one.whole) tail.push({ position: one.position, end: one.end });
      for (; (tail[proven]?.position ?? Infinity) <= reading.through; proven += 1)
        unproven = tail[proven]?.end ?? unproven;
      isClosed = !one.valid && known.whole;
      facts.end = one.end;
      const entry = entryOf(one);
      if (entry === undefined) continue;
      noteSlot(facts.slots, entry.group, entry.slot);
      if (!reading.isDamaged) to.onRecord?.(entry, one.position);
    }
    folder.holds(listed, bytes.subarray(segmentHeaderBytes, facts.end));
  }
  if (reading.isDamaged) await handOn(folder, reading, to);
  for (const { position, entry } of reading.repairs.values()) {
    const facts = segments.findLast(({ listed }) => listed.first <= position);
    if (facts !== undefined && entry !== undefined) noteSlot(facts.slots, entry.group, entry.slot);
  }
  return { reading, segments, headers, isClosed, unproven };
}

/**
 * The second pass over a damaged log, which delivers the reliable entries with repairs substituted.
 */
async function handOn(folder: LogFolder, reading: LogReading, to: Readers): Promise<void> {
  const from = reading.firstBad ?? 0;
  const isReliable = reading.reliable();
  for (const [index, listed] of folder.segments.entries()) {
    const next = folder.segments[index + 1]?.first ?? reading.chain.position;
    if (next <= from) continue;
    for (const { entry, position } of await entriesOf(folder, reading, listed, next)) {
      if (position < from) continue;
      if (isReliable(entry, position)) to.onRecord?.(entry, position);
      else to.onWithheld?.(entry);
    }
  }
}

interface Placed {
  readonly entry: LogEntry;
  readonly position: number;
}

async function entriesOf(
  folder: LogFolder,
  reading: LogReading,
  listed: ListedSegment,
  next: number,
): Promise<Placed[]> {
  const { first, salt } = listed;
  const bytes = (await folder.read(listed)) ?? Buffer.alloc(0);
  const placed: Placed[] = [];
  for (const one of scanSegment({ bytes, salt }, { position: first, previous: undefined })) {
    const entry = entryOf(one);
    if (entry === undefined || reading.isBad(one.position)) continue;
    placed.push({ entry, position: one.position });
  }
  for (const { position, entry } of reading.repairs.values()) {
    if (entry !== undefined && position >= first && position < next)
      placed.push({ entry, position });
  }
  return placed.sort((a, b) => a.position - b.position);
}
