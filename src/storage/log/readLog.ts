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
import { LogScanResult } from './logScanResult.ts';
import { noGroup, slotOf, unknownSlot } from './record.ts';
import { missingRecords, missingMax, scanSegment, segmentHeaderBytes } from './segment.ts';
import type { ScannedRecord } from './segment.ts';

type RecordCallbacks = Pick<LogOptions, 'onRecord' | 'onWithheld'>;

/** The state of a segment on disk. */
export interface SegmentInfo {
  readonly listed: ListedSegment;
  /** The offset at which the last complete record ends, or undefined if the file is lost. */
  end: number | undefined;
  /** For each group with entries in the segment, the highest slot that they concern. */
  readonly slots: Map<number, number>;
}

export interface LoadedLog {
  readonly scan: LogScanResult;
  readonly segments: readonly SegmentInfo[];
  /** The segments whose header is damaged, which does not affect their records. */
  readonly damagedHeaders: readonly ListedSegment[];
  /** Whether the last segment cannot be appended to, because it ends in damage or is missing. */
  readonly isClosed: boolean;
  /**
   * The offset in the last segment up to which records are known to be durable, because a later
   * record says so. Records from this offset on may not be durable.
   */
  readonly unprovenOffset: number;
}

export function noteSlot(slots: Map<number, number>, group: number, slot = unknownSlot): void {
  slots.set(group, Math.max(slot, slots.get(group) ?? 0));
}

function entryOf({ header, body }: ScannedRecord): LogEntry | undefined {
  if (header === undefined || body === undefined || header.group === noGroup) return undefined;
  const { group, kind, slot, bodySum: sum } = header;
  return { group, kind, ...slotOf(slot), body, sum };
}

/**
 * Yields the positions that are missing before a segment, because an earlier file is lost or too
 * short.
 */
function* missingBefore(scan: LogScanResult, first: number): Generator<ScannedRecord> {
  const from = scan.chain.position;
  if (first - from > missingMax) {
    throw new LogUnreadable(
      `no log segment contains positions ${from} to ${first - 1}. Wipe the ` +
        'folder and let the replica rebuild from its peers.',
    );
  }
  yield* missingRecords(from, first, 0);
}

/**
 * Entries before the first damage are delivered during the scan, and the rest in a second pass,
 * once all damage is known.
 */
export async function readLog(folder: LogFolder, callbacks: RecordCallbacks): Promise<LoadedLog> {
  const scan = new LogScanResult();
  const segments: SegmentInfo[] = [];
  const damagedHeaders: ListedSegment[] = [];
  let isClosed = false;
  let tail: Pick<ScannedRecord, 'position' | 'end'>[] = [];
  let unprovenOffset = segmentHeaderBytes;
  for (const [index, listed] of folder.segments.entries()) {
    const isLast = index === folder.segments.length - 1;
    if (index === 0) scan.chain = { position: listed.first, previous: undefined };
    for (const scanned of missingBefore(scan, listed.first))
      scan.add(scanned, segments.at(-1)?.end === undefined);
    const bytes = await folder.read(listed);
    const segmentInfo: SegmentInfo = { listed, end: bytes && segmentHeaderBytes, slots: new Map() };
    segments.push(segmentInfo);
    isClosed = bytes === undefined;
    if (bytes === undefined) {
      if (isLast)
        for (const scanned of missingRecords(listed.first, listed.first + 1, 0))
          scan.add(scanned, true);
      continue;
    }
    if (!folder.hasHeader(bytes, listed)) damagedHeaders.push(listed);
    const next = folder.segments[index + 1]?.first ?? Infinity;
    tail = [];
    let provenCount = 0;
    unprovenOffset = segmentHeaderBytes;
    for (const scanned of scanSegment({ bytes, salt: listed.salt }, scan.chain)) {
      if (scanned.position >= next) break;
      const record = isLast ? scanned : { ...scanned, whole: true };
      scan.add(record);
      if (scanned.whole) tail.push({ position: scanned.position, end: scanned.end });
      for (; (tail[provenCount]?.position ?? Infinity) <= scan.durableThrough; provenCount += 1)
        unprovenOffset = tail[provenCount]?.end ?? unprovenOffset;
      isClosed = !scanned.valid && record.whole;
      segmentInfo.end = scanned.end;
      const entry = entryOf(scanned);
      if (entry === undefined) continue;
      noteSlot(segmentInfo.slots, entry.group, entry.slot);
      if (!scan.isDamaged) callbacks.onRecord?.(entry, scanned.position);
    }
    folder.initChecksum(listed, bytes.subarray(segmentHeaderBytes, segmentInfo.end));
  }
  if (scan.isDamaged) await deliverAfterDamage(folder, scan, callbacks);
  for (const { position, entry } of scan.repairs.values()) {
    const segmentInfo = segments.findLast(({ listed }) => listed.first <= position);
    if (segmentInfo !== undefined && entry !== undefined)
      noteSlot(segmentInfo.slots, entry.group, entry.slot);
  }
  return { scan, segments, damagedHeaders, isClosed, unprovenOffset };
}

/**
 * The second pass over a damaged log, which delivers the reliable entries with repairs substituted.
 */
async function deliverAfterDamage(
  folder: LogFolder,
  scan: LogScanResult,
  callbacks: RecordCallbacks,
): Promise<void> {
  const from = scan.firstBad ?? 0;
  const isReliable = scan.reliabilityFilter();
  for (const [index, listed] of folder.segments.entries()) {
    const next = folder.segments[index + 1]?.first ?? scan.chain.position;
    if (next <= from) continue;
    for (const { entry, position } of await entriesOf(folder, scan, listed, next)) {
      if (position < from) continue;
      if (isReliable(entry, position)) callbacks.onRecord?.(entry, position);
      else callbacks.onWithheld?.(entry);
    }
  }
}

interface PositionedEntry {
  readonly entry: LogEntry;
  readonly position: number;
}

async function entriesOf(
  folder: LogFolder,
  scan: LogScanResult,
  listed: ListedSegment,
  next: number,
): Promise<PositionedEntry[]> {
  const { first, salt } = listed;
  const bytes = (await folder.read(listed)) ?? Buffer.alloc(0);
  const entries: PositionedEntry[] = [];
  for (const scanned of scanSegment({ bytes, salt }, { position: first, previous: undefined })) {
    const entry = entryOf(scanned);
    if (entry === undefined || scan.isBad(scanned.position)) continue;
    entries.push({ entry, position: scanned.position });
  }
  for (const { position, entry } of scan.repairs.values()) {
    if (entry !== undefined && position >= first && position < next)
      entries.push({ entry, position });
  }
  return entries.sort((a, b) => a.position - b.position);
}
