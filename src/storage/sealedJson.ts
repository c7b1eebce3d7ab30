/**
 * Small checksummed JSON files, which consist of the prefix of fileFormat.ts (16 bytes), a checksum
 * of the rest (4 bytes), and the JSON.
 */
import { crc32 } from 'node:zlib';
import { hasPrefix, prefixBytes, writePrefix } from './fileFormat.ts';
import type { FileKind } from './fileFormat.ts';

const jsonOffset = prefixBytes + 4;

/** Encodes a value as a checksummed file of the given kind. */
export function sealJson(kind: FileKind, value: object): Buffer {
  const bytes = Buffer.concat([Buffer.alloc(jsonOffset), Buffer.from(JSON.stringify(value))]);
  writePrefix(bytes, kind);
  bytes.writeUInt32LE(crc32(bytes.subarray(jsonOffset)), prefixBytes);
  return bytes;
}

/**
 * Decodes the output of `sealJson`. Returns undefined if the bytes are damaged. Throws
 * `NewerFormat`.
 */
export function openJson(kind: FileKind, bytes: Buffer, name: string): unknown {
  if (!hasPrefix(bytes, kind, name) || bytes.length < jsonOffset) return undefined;
  if (crc32(bytes.subarray(jsonOffset)) !== bytes.readUInt32LE(prefixBytes)) return undefined;
  return JSON.parse(bytes.toString('utf8', jsonOffset));
}
