// Decompresses and decodes the text files that users supply.
//
// Invariant: every such file is read through this module, so that all commands accept the same
// encodings.
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { UsageError } from '../errors/usageError.ts';

/** Larger than any real trace or result file. */
const decompressedBytesMax = 1 << 30;

/** Reads a file, and decompresses it if it is gzipped. */
export function readDecompressed(path: string, name = path): Buffer {
  const bytes = readFileSync(path);
  if (detectSpecialEncoding(bytes) !== 'gzip') return bytes;
  try {
    return gunzipSync(bytes, { maxOutputLength: decompressedBytesMax });
  } catch (cause) {
    const message = `${name} is gzip-compressed, and cannot be unpacked: ${(cause as Error).message}`;
    throw new UsageError('packed', message, 'Save it as plain text.', cause);
  }
}

/** Decodes UTF-8, or UTF-16 with a byte-order mark. The decoder drops any byte-order mark. */
export function decodeText(bytes: Uint8Array): string {
  const [first, second] = bytes;
  const isLittleEndian = first === 0xff && second === 0xfe;
  const isBigEndian = first === 0xfe && second === 0xff;
  return new TextDecoder(isLittleEndian ? 'utf-16le' : isBigEndian ? 'utf-16be' : 'utf-8').decode(
    bytes,
  );
}

/** Detects gzip or UTF-16, which most programs cannot read, from the first two bytes. */
export function detectSpecialEncoding([first, second]: Uint8Array): 'gzip' | 'utf-16' | undefined {
  if (first === 0x1f && second === 0x8b) return 'gzip';
  const isUtf16 = (first === 0xff && second === 0xfe) || (first === 0xfe && second === 0xff);
  return isUtf16 ? 'utf-16' : undefined;
}
