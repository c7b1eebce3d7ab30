/**
 * Encodes the items of many groups for one ordered key-value store.
 *
 * Invariants:
 * - A group's items are contiguous and sorted by key.
 * - Each value carries a checksum over its group, key and value, so a corrupted or misplaced value
 *   is never served.
 *
 * Records, with sizes in bytes:
 * - Item. The key is 1 (1), the group (4, big endian) and the item's key. The value is a checksum
 *   (4) and the item.
 * - Group metadata. The key is 0 (1) and the group (4, big endian). The value is a checksum (4),
 *   the state (1), zeros (3) and the applied slot (8). A group with an extent (extent.ts) adds its
 *   space (4), its first key hash and, if the range has an upper bound, a zero byte and that bound.
 * - Batch receipt (batchChain.ts). The key is 2 (1) and the batch's number (8, big endian). The
 *   value is empty.
 */
import { crc32 } from 'node:zlib';
import { readCount, writeCount } from '../fileFormat.ts';
import type { Extent } from './extent.ts';

/** A string represents its UTF-8 bytes. */
export type ItemValue = Uint8Array | string;

export const bytesOf = (value: ItemValue): Uint8Array =>
  typeof value === 'string' ? Buffer.from(value) : value;

const beyondAscii = /[\u0080-\uffff]/;

/**
 * Converts a key to a latin1 string, which sorts like the key's bytes. ASCII keys need no
 * conversion.
 */
export function latin1Of(key: ItemValue): string {
  if (typeof key === 'string' && !beyondAscii.test(key)) return key;
  const { buffer, byteOffset, length } = bytesOf(key);
  return Buffer.from(buffer, byteOffset, length).toString('latin1');
}

const itemMark = 1;
const groupMark = 0;
const receiptMark = 2;
const markBytes = 5;
const sumBytes = 4;

/** The stored data is corrupted, and the replica must be rebuilt. */
export class ItemsDamaged extends Error {
  override readonly name = 'ItemsDamaged';
}

/**
 * Converts LevelDB's own corruption errors to `ItemsDamaged`, and returns other errors unchanged.
 */
export function asDamage(error: unknown, where: string): unknown {
  if ((error as { code?: string }).code !== 'LEVEL_CORRUPTION') return error;
  return new ItemsDamaged(`the item store is damaged (detected while ${where})`, { cause: error });
}

function marked(mark: number, group: number, rest = 0): Buffer {
  const bytes = Buffer.allocUnsafe(markBytes + rest);
  bytes.writeUInt8(mark, 0);
  bytes.writeUInt32BE(group, 1);
  return bytes;
}

/** `key` is either bytes or their latin1 string. */
export function itemKey(group: number, key: Uint8Array | string): Buffer {
  const bytes = marked(itemMark, group, key.length);
  if (typeof key === 'string') bytes.write(key, markBytes, 'latin1');
  else bytes.set(key, markBytes);
  return bytes;
}

/** Strips the tag and the group from a stored key. */
export const keyOf = (stored: Buffer): Buffer => stored.subarray(markBytes);

/** `itemsFrom` and `itemsUntil` bound the stored keys of a group's items. */
export const itemsFrom = (group: number): Buffer => marked(itemMark, group);
export const itemsUntil = (group: number): Buffer =>
  group === 0xffff_ffff ? Buffer.of(itemMark + 1) : marked(itemMark, group + 1);

/**
 * An empty value is skipped. Once its `buffer` has been accessed, an empty array has a null
 * address, for which `crc32` returns 0 regardless of the initial value.
 */
function sumOf(key: Uint8Array, value: Uint8Array): number {
  const ofKey = crc32(key);
  return value.length === 0 ? ofKey : crc32(value, ofKey);
}

function sealed(key: Buffer, value: ItemValue): Buffer {
  const length = typeof value === 'string' ? Buffer.byteLength(value) : value.length;
  const bytes = Buffer.allocUnsafe(sumBytes + length);
  if (typeof value === 'string') bytes.write(value, sumBytes);
  else bytes.set(value, sumBytes);
  bytes.writeUInt32LE(sumOf(key, bytes.subarray(sumBytes)), 0);
  return bytes;
}

function opened(key: Buffer, stored: Buffer): Buffer {
  const value = stored.subarray(sumBytes);
  const sum = stored.length < sumBytes ? undefined : stored.readUInt32LE(0);
  // Earlier versions could store checksum 0 for an empty value; see `sumOf`.
  const wasBegunAgain = value.length === 0 && sum === 0;
  if (wasBegunAgain || sum === sumOf(key, value)) return value;
  throw new ItemsDamaged(
    `the item store is damaged at key ${key.toString('hex')}. Stop the node, wipe ` +
      'its item store, and let it rebuild from its peers.',
  );
}

export const sealItem = sealed;
export const openItem = opened;

interface GroupFacts {
  /**
   * `partial` means that the group's items are being installed or removed. A restart removes them.
   */
  readonly state: 'live' | 'partial';
  readonly applied: number;
  readonly extent?: Extent | undefined;
}

export const groupKey = (group: number): Buffer => marked(groupMark, group);
export const groupsFrom = Buffer.of(groupMark);
export const groupsUntil = Buffer.of(groupMark + 1);
export const groupOf = (key: Buffer): number => key.readUInt32BE(1);

const receiptBytes = 9;

export const receiptRange = { gte: Buffer.of(receiptMark), lt: Buffer.of(receiptMark + 1) };

export function receiptKey(batch: number): Buffer {
  const key = Buffer.alloc(receiptBytes, receiptMark);
  key.writeBigUInt64BE(BigInt(batch), 1);
  return key;
}

export function receiptNumber(key: Buffer): number {
  if (key.length === receiptBytes) return Number(key.readBigUInt64BE(1));
  throw new ItemsDamaged(`the item store is damaged at key ${key.toString('hex')}`);
}

const factsBytes = 12;
const spaceBytes = 4;
const endMark = '\0';

function encodeExtent({ space, from, until }: Extent): Buffer {
  const places = Buffer.from(until === null ? from : from + endMark + until);
  const bytes = Buffer.alloc(spaceBytes + places.length);
  bytes.writeUInt32LE(space, 0);
  bytes.set(places, spaceBytes);
  return bytes;
}

function decodeExtent(bytes: Buffer): Extent {
  const [from = '', until = null] = bytes.subarray(spaceBytes).toString().split(endMark);
  return { space: bytes.readUInt32LE(0), from, until };
}

export function encodeFacts(group: number, { state, applied, extent }: GroupFacts): Buffer {
  const bytes = Buffer.alloc(factsBytes);
  bytes.writeUInt8(state === 'live' ? 0 : 1, 0);
  writeCount(bytes, applied, 4);
  const whole = extent === undefined ? bytes : Buffer.concat([bytes, encodeExtent(extent)]);
  return sealed(groupKey(group), whole);
}

export function decodeFacts(key: Buffer, stored: Buffer): GroupFacts {
  const bytes = opened(key, stored);
  const facts = {
    state: bytes[0] === 0 ? 'live' : 'partial',
    applied: readCount(bytes, 4),
  } as const;
  if (bytes.length === factsBytes) return facts;
  return { ...facts, extent: decodeExtent(bytes.subarray(factsBytes)) };
}
