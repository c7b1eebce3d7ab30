/**
 * Reads a zip archive, such as a jar, from memory.
 *
 * Invariant: an entry is returned only if it has the length that the archive declares.
 */
import { inflateRawSync } from 'node:zlib';

const endSignature = 0x06054b50;
const entrySignature = 0x02014b50;
const endRecordBytes = 22;
const commentBytesMax = 0xffff;
const stored = 0;
const deflated = 8;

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
    const [nameLength = 0, extra = 0, comment = 0] = lengths;
    const name = zip.toString('utf8', position + 46, position + 46 + nameLength);
    if (shouldInclude(name)) entries.set(name, extractEntry(zip, position, name));
    position += 46 + nameLength + extra + comment;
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

function extractEntry(zip: Buffer, entry: number, name: string): Buffer {
  const method = zip.readUInt16LE(entry + 10);
  const compressedBytes = zip.readUInt32LE(entry + 20);
  const bytes = zip.readUInt32LE(entry + 24);
  const local = zip.readUInt32LE(entry + 42);
  // The local header repeats the name, and its extra field may have a different length.
  const from = local + 30 + zip.readUInt16LE(local + 26) + zip.readUInt16LE(local + 28);
  const compressed = zip.subarray(from, from + compressedBytes);
  if (method !== stored && method !== deflated)
    throw new ZipError(`${name} uses an unsupported compression method`);
  const content =
    method === stored ? compressed : inflateRawSync(compressed, { maxOutputLength: bytes });
  if (content.length !== bytes) throw new ZipError(`${name} is cut short`);
  return content;
}
