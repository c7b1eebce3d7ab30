/**
 * Splits CPU work on large buffers into chunks, so that the process can do other work in between. A
 * task is a generator that yields the size of each chunk in bytes and returns the result.
 *
 * Invariant: The result is the same whether the task runs synchronously or yields between chunks.
 */

export type ChunkedTask<T> = Generator<number, T, void>;

/** Called after a chunk of `bytes` bytes. Resolves when the next chunk may run. */
export type YieldControl = (bytes: number) => Promise<void>;

/** The approximate size of a chunk, which takes a few hundred microseconds to copy and hash. */
export const taskChunkBytes = 64 << 10;

/** Runs a task to completion without yielding. */
export function runSync<T>(task: ChunkedTask<T>): T {
  let next = task.next();
  while (next.done !== true) next = task.next();
  return next.value;
}

export async function runYielding<T>(task: ChunkedTask<T>, yieldControl: YieldControl): Promise<T> {
  let next = task.next();
  while (next.done !== true) {
    await yieldControl(next.value);
    next = task.next();
  }
  return next.value;
}

/** Compares two buffers byte for byte. */
export function* compareInChunks(a: Buffer, b: Buffer): ChunkedTask<boolean> {
  if (a.length !== b.length) return false;
  for (let offset = 0; offset < a.length; offset += taskChunkBytes) {
    const chunk = a.subarray(offset, offset + taskChunkBytes);
    if (!chunk.equals(b.subarray(offset, offset + taskChunkBytes))) return false;
    yield chunk.length;
  }
  return true;
}
