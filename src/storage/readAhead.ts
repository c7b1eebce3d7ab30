/**
 * Prefetches the next value of a generator while the consumer processes the current one, so that
 * computation overlaps with I/O.
 *
 * Invariant: No read is in flight once the consumer has left the loop, so it can safely delete the
 * underlying files.
 */
export async function* readAhead<T>(source: AsyncGenerator<T>): AsyncGenerator<T> {
  try {
    for (let current = await source.next(); current.done !== true;) {
      const next = source.next();
      // A failure is thrown when the value is awaited, or ignored if the consumer stops before
      // that.
      next.catch(() => undefined);
      yield current.value;
      current = await next;
    }
  } finally {
    // A generator queues this call behind the pending `next`, so this also waits for the prefetch.
    await source.return(undefined);
  }
}
