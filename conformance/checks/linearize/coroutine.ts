/**
 * Cooperative scheduling for long computations. A check is written as a generator that yields every
 * few milliseconds. It can then run synchronously, or in time slices between which the event loop
 * runs.
 */
export type Coroutine<T> = Generator<void, T>;

/** The length of a time slice, after which the event loop runs. */
const timeSliceMs = 10;

/** The iterations of a simple loop between two yields, which take a few milliseconds at most. */
const stepsPerYield = 1 << 13;

/** The bit mask for yielding in a loop over operations, which yields when the masked index is 0. */
export const yieldMask = stepsPerYield - 1;

/** The corresponding mask for slower loops, such as those that slice strings or fill maps. */
export const slowYieldMask = 1023;

export function runSync<T>(coroutine: Coroutine<T>): T {
  for (;;) {
    const step = coroutine.next();
    if (step.done === true) return step.value;
  }
}

/** Runs a coroutine, but returns undefined at the first yield at which `isOver` is true. */
export function* runUntil<T>(
  isOver: () => boolean,
  coroutine: Coroutine<T>,
): Coroutine<T | undefined> {
  for (;;) {
    const step = coroutine.next();
    if (step.done === true) return step.value;
    if (isOver()) return undefined;
    yield;
  }
}

/**
 * Reads a monotonic clock in milliseconds. It avoids `performance`, which loads a dozen Node
 * modules.
 */
export const nowMs = (): number => Number(process.hrtime.bigint()) / 1e6;

/** Runs a coroutine in time slices. Aborting `signal` stops it at its next yield. */
export async function runYielding<T>(coroutine: Coroutine<T>, signal?: AbortSignal): Promise<T> {
  for (let sliceStartMs = nowMs(); ;) {
    signal?.throwIfAborted();
    const step = coroutine.next();
    if (step.done === true) return step.value;
    if (nowMs() - sliceStartMs < timeSliceMs) continue;
    await new Promise((resolve) => setImmediate(resolve));
    sliceStartMs = nowMs();
  }
}
