/** Measures how long the writes in a history had to wait. */
import type { Operation } from '../../../conformance/history.ts';

/**
 * Returns when a write ended, in microseconds. A write that failed or has an unknown outcome ends
 * when a later write of its key is acknowledged, and at Infinity if none is.
 */
function endUs(write: Operation, writes: readonly Operation[]): number {
  if (write.status === 'ok') return write.return!;
  return writes
    .filter(
      ({ key, status, invoke }) => key === write.key && status === 'ok' && invoke > write.invoke,
    )
    .reduce((earliestUs, laterWrite) => Math.min(earliestUs, laterWrite.return!), Infinity);
}

/** Returns the duration of the longest write that overlaps the interval. */
export function longestWriteMs(
  history: readonly Operation[],
  [fromMs, untilMs]: readonly [number, number],
): number {
  const writes = history.filter(({ op }) => op !== 'get');
  return writes.reduce((longest, write) => {
    const [startMs, endMs] = [write.invoke / 1_000, endUs(write, writes) / 1_000];
    return startMs < untilMs && endMs > fromMs ? Math.max(longest, endMs - startMs) : longest;
  }, 0);
}
