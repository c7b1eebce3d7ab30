/**
 * Reads a zip archive, such as a jar, from memory. The numbers are the offsets of fields in the zip
 * format's end record, central directory entries and local headers.
 *
 * Invariant: an entry is returned only if it has the length that the archive declares.
 */
import { inflateRawSync } from 'node:zlib';

const endSignature = 0x06054b50;
const entrySignature = 0x02014b50;
const endRecordBytes = 22;
const commentBytesMax = 0xffff;
const storedMethod = 0;
const deflateMethod = 8;

export class ZipError extends Error {
  override readonly name = 'ZipError';
}

/** Returns the content of each entry whose name passes the filter, keyed by name. */
export function zipEntries(
  zip: Buffer,
  shouldInclude: (name: string) => boolean,
): Map<string, Buffer> {
  const end = findEndRecord(zip);
  const count = zip.readUInt16LE(end + 10);
  const entries = new Map<string, Buffer>();
  let position = zip.readUInt32LE(end + 16);
  for (let entry = 0; entry < count; entry += 1) {
    if (zip.readUInt32LE(position) !== entrySignature)
      throw new ZipError(`entry ${entry} is damaged`);
    const lengths = [28, 30, 32].map((offset) => zip.readUInt16LE(position + offset));
    const [nameLength = 0, extraLength = 0, commentLength = 0] = lengths;
    const name = zip.toString('utf8', position + 46, position + 46 + nameLength);
    if (shouldInclude(name)) entries.set(name, extractEntry(zip, position, name));
    position += 46 + nameLength + extraLength + commentLength;
  }
  return entries;
}

function findEndRecord(zip: Buffer): number {
  const first = Math.max(0, zip.length - endRecordBytes - commentBytesMax);
  for (let position = zip.length - endRecordBytes; position >= first; position -= 1) {
    if (zip.readUInt32LE(position) === endSignature) return position;
  }
  throw new ZipError('this is not a zip archive');
}

function extractEntry(zip: Buffer, entryOffset: number, name: string): Buffer {
  const method = zip.readUInt16LE(entryOffset + 10);
  const compressedBytes = zip.readUInt32LE(entryOffset + 20);
  const uncompressedBytes = zip.readUInt32LE(entryOffset + 24);
  const localHeaderOffset = zip.readUInt32LE(entryOffset + 42);
  // The local header repeats the name, and its extra field may have a different length.
  const dataOffset =
    localHeaderOffset +
    30 +
    zip.readUInt16LE(localHeaderOffset + 26) +
    zip.readUInt16LE(localHeaderOffset + 28);
  const compressed = zip.subarray(dataOffset, dataOffset + compressedBytes);
  if (method !== storedMethod && method !== deflateMethod)
    throw new ZipError(`${name} uses an unsupported compression method`);
  const content =
    method === storedMethod
      ? compressed
      : inflateRawSync(compressed, { maxOutputLength: Math.max(1, uncompressedBytes) });
  if (content.length !== uncompressedBytes) throw new ZipError(`${name} is cut short`);
  return content;
}
