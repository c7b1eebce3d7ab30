// Time and memory limits. Every evaluation has them, because it blocks the page or the server while
// it runs.

import { isStackOverflow, isForTlc, LimitReached } from '../../engine/refused.ts';
import { withinLate, type Allowance } from '../../engine/value/budget.ts';
import { ValueError } from '../../value/valueError.ts';

export const allowance: Allowance = { timeoutMs: 5_000, memoryMb: 1_024 };
export const limitMessage = 'the evaluation exceeded its limit of 5 s or 1 GB';

export const limited = <T>(work: () => T): T => withinLate(allowance, work);

/** Describes an evaluation error of the spec, and rethrows any other. */
export function evaluationError(error: unknown): string {
  if (error instanceof LimitReached) return limitMessage;
  if (isStackOverflow(error)) return 'the recursion is too deep';
  if (isForTlc(error) || error instanceof ValueError) return (error as Error).message;
  throw error;
}

export type Outcome<T> =
  | { readonly value: T; readonly error?: undefined }
  | { readonly value?: undefined; readonly error: string };

export function outcomeOf<T>(work: () => T): Outcome<T> {
  try {
    return { value: limited(work) };
  } catch (error) {
    return { error: evaluationError(error) };
  }
}
