/**
 * The encoding of an archive segment, which holds the commands of consecutive slots, each with its
 * original checksum.
 *
 * Invariants:
 * - A corrupted segment never decodes successfully.
 * - A segment contains its own group and slot range, so it cannot be mistaken for another.
 *
 * Layout, with sizes in bytes: the prefix of fileFormat.ts (16), the group (4), zeros (4), the
 * first slot (8) and the last slot (8); then each entry's kind (4), length (4), checksum (4) and
 * body; and a SHA-256 of everything before it (32).
 */
import { createHash } from 'node:crypto';
import type { Hash } from 'node:crypto';
import type { Pieces } from '../inPieces.ts';
import { atOnce, pieceBytes } from '../inPieces.ts';
import { hasPrefix, prefixBytes, readCount, writeCount, writePrefix } from '../fileFormat.ts';
import type { FileKind } from '../fileFormat.ts';
import { checksum } from '../log/record.ts';

export const archiveKind: FileKind = { magic: 'triadarc', format: 1 };
const fixedBytes = 40;
const entryBytes = 12;
const digestBytes = 32;

/** The command chosen in a slot. `kind` and `body` are opaque to the storage layer. */
export interface ArchivedEntry {
  readonly slot: number;
  readonly kind: number;
  readonly body: Uint8Array;
  readonly sum: number;
}

interface SlotRange {
  readonly group: number;
  readonly first: number;
  readonly last: number;
}

export const digestOf = (bytes: Uint8Array): Buffer => createHash('sha256').update(bytes).digest();

interface Sealed {
  readonly bytes: Buffer;
  /** The SHA-256 of `bytes` in hexadecimal, by which a manifest identifies the object. */
  readonly digest: string;
}

/**
 * Returns the hash of the data so far, which is the trailer or `seal`, and the digest of the data
 * followed by that trailer. No byte is hashed twice.
 */
function digestsOf(hash: Hash, seal?: Uint8Array): { seal: Buffer; digest: string } {
  const own = hash.copy().digest();
  return { seal: own, digest: hash.update(seal ?? own).digest('hex') };
}

/** Appends a SHA-256 trailer to the bytes. */
export function sealed(bytes: Buffer): Sealed {
  const { seal, digest } = digestsOf(createHash('sha256').update(bytes));
  return { bytes: Buffer.concat([bytes, seal]), digest };
}

/**
 * Verifies and strips the trailer that `sealed` appended. Returns undefined if the bytes are
 * damaged or their digest is not `listed`. Throws `NewerFormat`.
 */
export function opened(
  source: Buffer,
  kind: FileKind,
  name: string,
  listed?: string,
): Buffer | undefined {
  const bytes = source.subarray(0, Math.max(0, source.length - digestBytes));
  const stored = source.subarray(bytes.length);
  const { seal, digest } = digestsOf(createHash('sha256').update(bytes), stored);
  if (listed !== undefined && digest !== listed) return undefined;
  if (!hasPrefix(source, kind, name) || bytes.length < prefixBytes) return undefined;
  return seal.equals(stored) ? bytes : undefined;
}

function headOf(group: number, first: number, last: number): Buffer {
  const head = Buffer.alloc(fixedBytes);
  writePrefix(head, archiveKind);
  head.writeUInt32LE(group, 16);
  writeCount(head, first, 24);
  writeCount(head, last, 32);
  return head;
}

function writeEntry(target: Buffer, { slot, kind, body, sum }: ArchivedEntry, at: number): number {
  if (checksum(body) !== sum) throw new RangeError(`archive: the entry of slot ${slot} is damaged`);
  target.writeUInt32LE(kind, at);
  target.writeUInt32LE(body.length, at + 4);
  target.writeUInt32LE(sum, at + 8);
  target.set(body, at + entryBytes);
  return at + entryBytes + body.length;
}

/**
 * Encodes the entries of consecutive slots, and throws if one fails its checksum. A segment can be
 * megabytes long, so the work is split into chunks between which the caller can yield.
 */
export function* encoding(group: number, entries: readonly ArchivedEntry[]): Pieces<Sealed> {
  const [first, last] = [entries[0]?.slot, entries.at(-1)?.slot];
  if (first === undefined || last === undefined) throw new RangeError('archive: no entries');
  let length = fixedBytes + digestBytes;
  for (const { body } of entries) length += entryBytes + body.length;
  const bytes = Buffer.allocUnsafeSlow(length);
  const hash = createHash('sha256');
  bytes.set(headOf(group, first, last));
  let [at, hashed] = [fixedBytes, 0];
  for (const [index, entry] of entries.entries()) {
    if (entry.slot !== first + index) {
      throw new RangeError(`archive: slot ${entry.slot} is out of order`);
    }
    at = writeEntry(bytes, entry, at);
    if (at - hashed < pieceBytes) continue;
    hash.update(bytes.subarray(hashed, at));
    yield at - hashed;
    hashed = at;
  }
  const { seal, digest } = digestsOf(hash.update(bytes.subarray(hashed, at)));
  bytes.set(seal, at);
  return { bytes, digest };
}

export const encodeSegment = (group: number, entries: readonly ArchivedEntry[]): Buffer =>
  atOnce(encoding(group, entries)).bytes;

interface ReadSegment extends SlotRange {
  readonly entries: readonly ArchivedEntry[];
}

/**
 * Returns undefined if the bytes are damaged or their digest is not `listed`. Throws `NewerFormat`.
 */
export function decodeSegment(
  source: Buffer,
  name: string,
  listed?: string,
): ReadSegment | undefined {
  const bytes = opened(source, archiveKind, name, listed);
  if (bytes === undefined || bytes.length < fixedBytes) return undefined;
  const [first, last] = [readCount(bytes, 24), readCount(bytes, 32)];
  const entries: ArchivedEntry[] = [];
  for (let at = fixedBytes; at < bytes.length;) {
    const [kind, length, sum] = [0, 4, 8].map((field) => bytes.readUInt32LE(at + field));
    if (kind === undefined || length === undefined || sum === undefined) return undefined;
    const body = bytes.subarray(at + entryBytes, at + entryBytes + length);
    if (checksum(body) !== sum) return undefined;
    entries.push({ slot: first + entries.length, kind, body, sum });
    at += entryBytes + length;
  }
  if (first + entries.length - 1 !== last) return undefined;
  return { group: bytes.readUInt32LE(16), first, last, entries };
}
