import type { Coroutine } from './coroutine.ts';
import { HeapLimit } from '../../base/limits/heapLimit.ts';
import type { HistoryResult } from './linearizability.ts';

/** Runs the check of a history of this size. A full heap makes its result `unknown`. */
export function* withinMemory(
  operations: number,
  check: Coroutine<HistoryResult>,
): Coroutine<HistoryResult> {
  try {
    return yield* check;
  } catch (cause) {
    if (!(cause instanceof HeapLimit)) throw cause;
    return { verdict: 'unknown', operations, steps: 0, reason: cause.message, spent: 'memory' };
  }
}
