// A file's bytes as the text that its editor or tool saved. What must hold: who reads a text that people bring does so
// here, so that no encoding is read in one place and refused in another.
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { UsageError } from './usageError.ts';

/** More than any trace or result has. */
const unpackedBytesMax = 1 << 30;

/** The bytes of a file that may be packed by gzip. */
export function unpackedFile(path: string, name = path): Buffer {
  const bytes = readFileSync(path);
  if (unreadForm(bytes) !== 'gzip') return bytes;
  try {
    return gunzipSync(bytes, { maxOutputLength: unpackedBytesMax });
  } catch (cause) {
    const what = `${name} is gzip-compressed, and cannot be unpacked: ${(cause as Error).message}`;
    throw new UsageError('packed', what, 'Save it as plain text.', cause);
  }
}

/** UTF-8 or UTF-16, with or without a byte-order mark, which the decoder drops. */
export function savedText(bytes: Uint8Array): string {
  const [first, second] = bytes;
  const little = first === 0xff && second === 0xfe;
  const big = first === 0xfe && second === 0xff;
  return new TextDecoder(little ? 'utf-16le' : big ? 'utf-16be' : 'utf-8').decode(bytes);
}

/** The form of text that few programs read: packed, or two bytes a character. */
export function unreadForm([first, second]: Uint8Array): 'gzip' | 'utf-16' | undefined {
  if (first === 0x1f && second === 0x8b) return 'gzip';
  const isWide = (first === 0xff && second === 0xfe) || (first === 0xfe && second === 0xff);
  return isWide ? 'utf-16' : undefined;
}
