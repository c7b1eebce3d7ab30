/**
 * The write-ahead log's internal records, which describe damage and its repair. They occupy
 * positions like other records, but have no group in their header and are never passed to services.
 *
 * - A "verdict" record stores whether each position found damaged on opening is torn (possibly
 *   never durable) or corrupt (once durable). Without it, later records, which show that more of
 *   the log is durable, would make a torn record look corrupt.
 * - A "repair" record holds a peer's copy of a damaged entry, or declares that nothing was lost
 *   there.
 * - A "cover" record says that a group restarted from an image (a complete copy of its Paxos
 *   state), which supersedes (covers) its earlier damage.
 * - A "doubt" record says that a group resumed from the records before its damage, and is "in
 *   doubt": it may have lost durable entries. A cover record for the same position ends the doubt.
 */
import { readUint64, writeUint64 } from '../fileFormat.ts';
import type { Damage, LogEntry } from './log.ts';
import { checksum, firstInternalKind, slotOf, unknownSlot } from './record.ts';

/** These values are stored on disk, and must never change. */
export const internalKind = {
  verdict: firstInternalKind,
  repair: firstInternalKind + 1,
  cover: firstInternalKind + 2,
  doubt: firstInternalKind + 3,
} as const;

/** The limit on positions in one verdict record. More are split over several records. */
export const verdictsPerRecordMax = 10_000;
const verdictBytes = 9;
const repairBytes = 32;

type Verdict = Pick<Damage, 'position' | 'reason'>;

export function encodeVerdict(verdicts: readonly Verdict[]): Buffer {
  const bytes = Buffer.alloc(verdicts.length * verdictBytes);
  for (const [index, { position, reason }] of verdicts.entries()) {
    writeUint64(bytes, position, index * verdictBytes);
    bytes.writeUInt8(reason === 'corrupt' ? 1 : 0, index * verdictBytes + 8);
  }
  return bytes;
}

export function decodeVerdict(bytes: Buffer): Verdict[] {
  return Array.from({ length: Math.floor(bytes.length / verdictBytes) }, (_, index) => ({
    position: readUint64(bytes, index * verdictBytes),
    reason: bytes.readUInt8(index * verdictBytes + 8) === 1 ? 'corrupt' : 'torn',
  }));
}

export interface Repair {
  readonly position: number;
  /** Undefined if nothing was lost at this position. */
  readonly entry: LogEntry | undefined;
}

/**
 * Layout, in bytes: position (8), slot (8), group (4), kind (4), checksum (4), a flag for whether
 * there is an entry (4), and the body.
 */
export function encodeRepair({ position, entry }: Repair): Buffer {
  const bytes = Buffer.alloc(repairBytes + (entry?.body.length ?? 0));
  writeUint64(bytes, position, 0);
  if (entry === undefined) return bytes;
  writeUint64(bytes, entry.slot ?? unknownSlot, 8);
  bytes.writeUInt32LE(entry.group, 16);
  bytes.writeUInt32LE(entry.kind, 20);
  bytes.writeUInt32LE(entry.sum, 24);
  bytes.writeUInt32LE(1, 28);
  bytes.set(entry.body, repairBytes);
  return bytes;
}

/** Returns undefined if the record is too short or the entry fails its original checksum. */
export function decodeRepair(bytes: Buffer): Repair | undefined {
  if (bytes.length < repairBytes) return undefined;
  const position = readUint64(bytes, 0);
  if (bytes.readUInt32LE(28) === 0) return { position, entry: undefined };
  const body = Buffer.from(bytes.subarray(repairBytes));
  const [group, kind] = [bytes.readUInt32LE(16), bytes.readUInt32LE(20)];
  const sum = bytes.readUInt32LE(24);
  if (checksum(body) !== sum) return undefined;
  return { position, entry: { group, kind, ...slotOf(readUint64(bytes, 8)), body, sum } };
}

export interface Cover {
  readonly group: number;
  /**
   * The position of the image, or the one at which the group resumed in doubt. Doubt records use
   * the same layout.
   */
  readonly position: number;
}

export function encodeCover({ group, position }: Cover): Buffer {
  const bytes = Buffer.alloc(12);
  writeUint64(bytes, position, 0);
  bytes.writeUInt32LE(group, 8);
  return bytes;
}

export const decodeCover = (bytes: Buffer): Cover | undefined =>
  bytes.length < 12 ? undefined : { position: readUint64(bytes, 0), group: bytes.readUInt32LE(8) };
