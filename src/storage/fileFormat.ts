/**
 * The 16-byte prefix of every storage file, which identifies the file's kind and format version.
 *
 * Layout, with sizes in bytes: the magic (8), the format (4), and a checksum of both (4).
 *
 * Invariant: The prefix keeps its meaning in all future formats, so that a file from a newer
 * version can be distinguished from a damaged one, and is rejected without being modified.
 */
import { crc32 } from 'node:zlib';

export const prefixBytes = 16;
const checksumOffset = 12;

/** A file was written by a newer version. It is left unmodified. */
export class NewerFormat extends Error {
  override readonly name = 'NewerFormat';

  constructor(file: string, format: number, supported: number) {
    super(
      `${file} has format ${format}; this version only reads up to ${supported}. ` +
        'Run a newer version, or use another data folder.',
    );
  }
}

/** A kind of file: its eight-character magic, and the newest format that this version supports. */
export interface FileKind {
  readonly magic: string;
  readonly format: number;
}

export function writePrefix(target: Buffer, { magic, format }: FileKind): void {
  if (magic.length !== 8) throw new RangeError('fileFormat: a magic has eight letters');
  target.write(magic, 0, 'latin1');
  target.writeUInt32LE(format, 8);
  target.writeUInt32LE(crc32(target.subarray(0, checksumOffset)), checksumOffset);
}

/**
 * Returns whether `source` starts with a valid prefix of this kind. Throws `NewerFormat`, which
 * names `file`.
 */
export function hasPrefix(source: Buffer, { magic, format }: FileKind, file: string): boolean {
  if (source.length < prefixBytes) return false;
  if (crc32(source.subarray(0, checksumOffset)) !== source.readUInt32LE(checksumOffset))
    return false;
  if (source.toString('latin1', 0, 8) !== magic) return false;
  const found = source.readUInt32LE(8);
  if (found > format) throw new NewerFormat(file, found, format);
  return true;
}

const uint32Range = 2 ** 32;

/** Writes an integer of up to 2^53 - 1 as 8 little-endian bytes. */
export function writeUint64(target: Buffer, value: number, offset: number): void {
  target.writeUInt32LE(value % uint32Range, offset);
  target.writeUInt32LE(Math.floor(value / uint32Range), offset + 4);
}

/**
 * Reads what `writeUint64` wrote. Out-of-range bytes yield a value above the largest safe integer.
 */
export function readUint64(source: Buffer, offset: number): number {
  return source.readUInt32LE(offset + 4) * uint32Range + source.readUInt32LE(offset);
}
