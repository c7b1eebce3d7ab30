/**
 * The bytes of a file as its device has them. A file that is read now and then stays in the page cache
 * for ever, and an ordinary read never learns what has become of it below. What must hold: where a
 * system has no way past its cache, the bytes are read all the same.
 */
import { constants } from 'node:fs';
import { open } from 'node:fs/promises';

/** Places in the file and in memory are multiples of this, which is one of every size of a block. */
const pageBytes = 1 << 16;
const pagesAtOnce = 16;
const direct = process.platform === 'linux' ? constants.O_DIRECT : 0;

declare const WebAssembly: {
  readonly Memory: new (pages: { initial: number; maximum: number }) => { buffer: ArrayBuffer };
};

/** One that no read is using. */
let spare: Buffer | undefined;

/** No other memory that Node hands out is sure to begin at a page; undefined: there is none to be had. */
function alignedBuffer(): Buffer | undefined {
  try {
    const pages = { initial: pagesAtOnce, maximum: pagesAtOnce };
    return Buffer.from(new WebAssembly.Memory(pages).buffer);
  } catch {
    // The process runs without WebAssembly, or with a limit on its addresses.
    return undefined;
  }
}

interface Part {
  readonly position: number;
  readonly length: number;
}

async function readThrough(
  buffer: Buffer,
  { path, flags }: { readonly path: string; readonly flags: number },
  { position, length }: Part,
): Promise<Buffer> {
  const handle = await open(path, constants.O_RDONLY | flags);
  try {
    const bytes = Buffer.alloc(length);
    let filled = 0;
    while (filled < length) {
      const skipped = (position + filled) % pageBytes;
      const wanted = Math.ceil((skipped + length - filled) / pageBytes) * pageBytes;
      const from = position + filled - skipped;
      const { bytesRead } = await handle.read(buffer, 0, Math.min(wanted, buffer.length), from);
      if (bytesRead <= skipped) break;
      filled += buffer.copy(bytes, filled, skipped, bytesRead);
    }
    return bytes.subarray(0, filled);
  } finally {
    await handle.close();
  }
}

/** Fewer where the file ends before. */
export async function storedBytes(path: string, part: Part): Promise<Buffer> {
  const aligned = spare ?? alignedBuffer();
  spare = undefined;
  try {
    if (aligned !== undefined) return await readThrough(aligned, { path, flags: direct }, part);
  } catch (error) {
    // So says a file system that has no such reads.
    if ((error as NodeJS.ErrnoException).code !== 'EINVAL') throw error;
  } finally {
    spare = aligned;
  }
  return readThrough(Buffer.alloc(pagesAtOnce * pageBytes), { path, flags: 0 }, part);
}
