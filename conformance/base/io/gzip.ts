/** Recognizes and decompresses gzipped input. Most input is plain, so zlib is loaded on first use. */
import { readFileSync } from 'node:fs';
import { UsageError } from '../errors/usageError.ts';

/** Larger than any real trace or result file. */
const decompressedBytesMax = 1 << 30;

export const isGzip = (start: Uint8Array): boolean => start[0] === 0x1f && start[1] === 0x8b;

function gzipError(name: string, cause: unknown): UsageError {
  const { code, message } = cause as NodeJS.ErrnoException;
  const problem = code === 'Z_BUF_ERROR' ? 'the compressed file is truncated' : `gzip: ${message}`;
  const next = 'Copy it again, or decompress the readable part.';
  return new UsageError('packed', `${name}: ${problem}`, next, cause);
}

/** Reads a file, and decompresses it if it is gzipped. */
export function readDecompressed(path: string, name = path): Buffer {
  const bytes = readFileSync(path);
  if (!isGzip(bytes)) return bytes;
  const { gunzipSync } = process.getBuiltinModule('node:zlib');
  try {
    return gunzipSync(bytes, { maxOutputLength: decompressedBytesMax });
  } catch (cause) {
    throw gzipError(name, cause);
  }
}

/** Decompresses what the first bytes of a gzipped file hold. */
export function gunzipHead(head: Buffer): Buffer {
  const { constants, gunzipSync } = process.getBuiltinModule('node:zlib');
  return gunzipSync(head, { finishFlush: constants.Z_SYNC_FLUSH });
}

export async function* gunzipChunks(
  source: AsyncIterable<Buffer>,
  name: string,
): AsyncIterable<Buffer> {
  const { pipeline } = process.getBuiltinModule('node:stream');
  const { createGunzip } = process.getBuiltinModule('node:zlib');
  try {
    // The callback ignores errors, because reading the stream throws them too.
    yield* pipeline(source, createGunzip(), () => undefined) as AsyncIterable<Buffer>;
  } catch (cause) {
    throw (cause as NodeJS.ErrnoException).code?.startsWith('Z_') ? gzipError(name, cause) : cause;
  }
}
