/**
 * Reads a log while it is being written. The consumer pulls the bytes, so a slow consumer needs no
 * buffer. Files are polled, because change notifications do not work on network and container
 * mounts.
 */
import { constants, openSync, statSync } from 'node:fs';
import { open, type FileHandle } from 'node:fs/promises';
import { Socket } from 'node:net';
import { addAbortSignal, type Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';

/** After `rotated`, bytes come from the start of a new file. Nothing follows `truncated`. */
export type LogChunk = Buffer | 'rotated' | 'truncated';

const pollMs = 50;
const chunkBytes = 1 << 16;
const overlapBytes = 1024;

/** Ends when the stream does, or when `signal` aborts. */
export async function* followStream(
  stream: Readable,
  signal: AbortSignal,
): AsyncGenerator<LogChunk> {
  try {
    yield* addAbortSignal(signal, stream) as AsyncIterable<Buffer>;
  } catch (error) {
    if (!signal.aborted) throw error;
  }
}

/**
 * Opens a named pipe as a socket. A file stream would block a thread on the pipe, and the process
 * could not exit on Ctrl-C.
 */
export function openPipe(path: string): Readable {
  const fd = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  return new Socket({ fd, readable: true, writable: false });
}

/** Reads from the start of the file and across renames, until it is truncated or `signal` aborts. */
export async function* followFile(path: string, signal: AbortSignal): AsyncGenerator<LogChunk> {
  // After a log rotation, the new file is opened as soon as it appears, so a reader that lags by
  // several rotations skips none.
  const files = [await GrowingFile.open(path)];
  try {
    while (!signal.aborted) {
      // While the new file is empty, the writer may still be appending to the old one.
      const current = statSync(path, { bigint: true, throwIfNoEntry: false });
      if (current?.isFile() && current.size > 0 && current.ino !== files.at(-1)!.inode)
        files.push(await GrowingFile.open(path));
      const chunk = await files[0]!.read();
      if (chunk !== undefined) {
        yield chunk;
        if (chunk === 'truncated') return;
      } else if (files.length > 1) {
        await files.shift()!.close();
        yield 'rotated';
      } else await sleep(pollMs);
    }
  } finally {
    await Promise.all(files.map((file) => file.close()));
  }
}

/** Reads a file that another process appends to, and detects its truncation. */
class GrowingFile {
  readonly inode: bigint;
  readonly #handle: FileHandle;
  readonly #buffer = Buffer.alloc(overlapBytes + chunkBytes);
  #position = 0;
  #tail = Buffer.alloc(0);

  private constructor(handle: FileHandle, inode: bigint) {
    this.#handle = handle;
    this.inode = inode;
  }

  static async open(path: string): Promise<GrowingFile> {
    const handle = await open(path, 'r');
    return new GrowingFile(handle, (await handle.stat({ bigint: true })).ino);
  }

  /**
   * Each read overlaps the previous one, because the size alone would miss a file that was
   * truncated and has grown back.
   */
  async read(): Promise<Buffer | 'truncated' | undefined> {
    const overlap = this.#tail.length;
    const from = this.#position - overlap;
    const { bytesRead } = await this.#handle.read(this.#buffer, 0, this.#buffer.length, from);
    const bytes = this.#buffer.subarray(0, bytesRead);
    if (!bytes.subarray(0, overlap).equals(this.#tail)) return 'truncated';
    if (bytesRead === overlap) return undefined;
    this.#position = from + bytesRead;
    this.#tail = Buffer.from(bytes.subarray(-overlapBytes));
    return Buffer.from(bytes.subarray(overlap));
  }

  close(): Promise<void> {
    return this.#handle.close();
  }
}
