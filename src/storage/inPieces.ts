/**
 * Splits CPU work on large buffers into chunks, so that the process can do other work in between. A
 * task is a generator that yields the size of each chunk in bytes and returns the result.
 *
 * Invariant: The result is the same whether the task runs synchronously or yields between chunks.
 */

export type Pieces<T> = Generator<number, T, void>;

/** Called after a chunk of `bytes` bytes. Resolves when the next chunk may run. */
export type Turn = (bytes: number) => Promise<void>;

/** The approximate size of a chunk, which takes a few hundred microseconds to copy and hash. */
export const pieceBytes = 64 << 10;

/** Runs a task to completion without yielding. */
export function atOnce<T>(pieces: Pieces<T>): T {
  let next = pieces.next();
  while (next.done !== true) next = pieces.next();
  return next.value;
}

export async function inTurns<T>(pieces: Pieces<T>, turn: Turn): Promise<T> {
  let next = pieces.next();
  while (next.done !== true) {
    await turn(next.value);
    next = pieces.next();
  }
  return next.value;
}

/** Compares two buffers byte for byte. */
export function* comparing(one: Buffer, other: Buffer): Pieces<boolean> {
  if (one.length !== other.length) return false;
  for (let at = 0; at < one.length; at += pieceBytes) {
    const part = one.subarray(at, at + pieceBytes);
    if (!part.equals(other.subarray(at, at + pieceBytes))) return false;
    yield part.length;
  }
  return true;
}
