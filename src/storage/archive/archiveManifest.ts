/**
 * The lists of a group's archive: which segments it consists of, each with its digest, and when their
 * slots were known to be chosen. The manifest lists the newest segments, and pages that list older
 * ones, or pages of those in turn: it does not grow with the archive. What must hold: what is listed
 * follows one another without a hole, from slot 1 on, or from one that a snapshot reaches.
 *
 * Format 3 is as 2, and begins after slot 1: earlier programs would take that for a hole.
 * Format 2: offset 0 the prefix of fileFormat.ts (16), then as bytes.ts writes them the group and what
 *        is listed, at the end the SHA-256 of all before (32)
 * Format 1, which lists segments alone: 16 group (4), 20 how many segments (4), then of each the first
 *        slot (8), last slot (8) and digest (32), and the SHA-256 (32)
 *
 * Timestamps live only in the paged manifest, so segments can be rebuilt byte for byte. Segments
 * missing from a manifest are found by name, so competing leaders need no conditional put.
 */
import { ByteReader, ByteWriter, Malformed } from '../../world/bytes.ts';
import { opened, sealed } from './archiveSegment.ts';
import { prefixBytes, readCount, writePrefix } from '../fileFormat.ts';
import type { FileKind } from '../fileFormat.ts';

export const archiveManifestKind: FileKind = { magic: 'triadarm', format: 3 };
const wholeFormat = 2;
const fixedBytes = 24;
const entryBytes = 48;

/** The slots up to this one were known to be chosen then, by the wall clock of who led. */
export interface Mark {
  readonly slot: number;
  readonly atMs: number;
}

export interface ListedRange {
  readonly first: number;
  readonly last: number;
  /** SHA-256 of the segment, or page, as hexadecimal digits. */
  readonly digest: string;
  /** Undefined: a segment; else a page of the level below, where segments are of level 0. */
  readonly level?: number;
  /** In order; none where nobody knows. */
  readonly marks?: readonly Mark[];
}

export const padded = (value: number, digits: number): string =>
  String(value).padStart(digits, '0');
/** All names of what groups have archived begin so. */
export const groupsPrefix = 'group-';
export const groupName = (group: number): string => `${groupsPrefix}${padded(group, 10)}`;

export const manifestName = (group: number): string => `${groupName(group)}.manifest`;
export const segmentsPrefix = (group: number): string => `${groupName(group)}-`;
export const archivedName = (group: number, first: number, last: number): string =>
  `${segmentsPrefix(group)}${padded(first, 16)}-${padded(last, 16)}.segment`;

/** What tells that a segment is lost for good. */
export const lostKind: FileKind = { magic: 'triadlst', format: 1 };
export const lostPrefix = (group: number): string => `${groupName(group)}.lost-`;
export const lostName = (
  group: number,
  { first, last }: Pick<ListedRange, 'first' | 'last'>,
): string => `${lostPrefix(group)}${padded(first, 16)}-${padded(last, 16)}`;

/** The slots that a segment's name tells. */
export function rangeOfName(name: string): { first: number; last: number } | undefined {
  const [, first, last] = /-(\d{16})-(\d{16})\.segment$/.exec(name) ?? [];
  return first === undefined ? undefined : { first: Number(first), last: Number(last) };
}

export const pageName = (group: number, { first, last, level = 0 }: ListedRange): string =>
  `${segmentsPrefix(group)}${padded(first, 16)}-${padded(last, 16)}.page${level}`;

function writeListed(to: ByteWriter, { first, last, digest, level = 0, marks = [] }: ListedRange) {
  to.count(level).count(first).count(last).text(digest);
  let before: Mark = { slot: first, atMs: 0 };
  to.list(marks, (each, mark) => {
    each.count(mark.slot - before.slot).count(mark.atMs - before.atMs);
    before = mark;
  });
}

function readListed(from: ByteReader): ListedRange {
  const [level, first, last, digest] = [from.count(), from.count(), from.count(), from.text()];
  let mark: Mark = { slot: first, atMs: 0 };
  const marks = from.list((each) => {
    mark = { slot: mark.slot + each.count(), atMs: mark.atMs + each.count() };
    return mark;
  });
  return { first, last, digest, ...(level > 0 && { level }), ...(marks.length > 0 && { marks }) };
}

/** A page lists what others come before. */
export function encodeArchivePage(group: number, listed: readonly ListedRange[]): Buffer {
  return encodeList(group, listed, wholeFormat);
}

export function encodeArchiveManifest(group: number, listed: readonly ListedRange[]): Buffer {
  const isWhole = (listed[0]?.first ?? 1) === 1;
  return encodeList(group, listed, isWhole ? wholeFormat : archiveManifestKind.format);
}

function encodeList(group: number, listed: readonly ListedRange[], format: number): Buffer {
  const prefix = Buffer.alloc(prefixBytes);
  writePrefix(prefix, { ...archiveManifestKind, format });
  const to = new ByteWriter();
  return sealed(Buffer.concat([prefix, to.count(group).list(listed, writeListed).take()])).bytes;
}

/** Undefined where the bytes are damaged or another group's; throws NewerFormat. */
export function decodeArchiveManifest(
  source: Buffer,
  group: number,
  name = manifestName(group),
): ListedRange[] | undefined {
  const bytes = opened(source, archiveManifestKind, name);
  if (bytes === undefined) return undefined;
  if (bytes.readUInt32LE(8) === 1) return decodeFirst(bytes, group);
  const from = new ByteReader(bytes.subarray(prefixBytes));
  try {
    return from.count() === group ? from.list(readListed) : undefined;
  } catch (error) {
    if (error instanceof Malformed) return undefined;
    throw error;
  }
}

function decodeFirst(bytes: Buffer, group: number): ListedRange[] | undefined {
  if (bytes.length < fixedBytes || bytes.readUInt32LE(16) !== group) return undefined;
  const count = bytes.readUInt32LE(20);
  if (bytes.length !== fixedBytes + count * entryBytes) return undefined;
  return Array.from({ length: count }, (_, index) => {
    const at = fixedBytes + index * entryBytes;
    const digest = bytes.toString('hex', at + 16, at + entryBytes);
    return { first: readCount(bytes, at), last: readCount(bytes, at + 8), digest };
  });
}
