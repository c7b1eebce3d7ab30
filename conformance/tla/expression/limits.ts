// Time and memory limits. Every evaluation has them, because it blocks the page or the server while
// it runs.

import {
  isStackOverflow,
  LimitReached,
  NotComputable,
  shouldFallBackToTlc,
  Unassigned,
  withinLazyBudget,
  type Allowance,
} from '../engine/entry/values.ts';
import { ValueError } from '../value/valueError.ts';

export const evaluationLimits: Allowance = { timeoutMs: 5_000, memoryMb: 1_024 };
export const limitMessage = 'the evaluation exceeded its limit of 5 s or 1 GB';

export const withLimits = <T>(work: () => T): T => withinLazyBudget(evaluationLimits, work);

/** The message of such an error names only what the engine was asked for, as in "all elements of Nat". */
function uncomputed({ problem, message }: NotComputable): string {
  return problem?.kind === 'infinite'
    ? `${problem.set} is infinite, so its elements cannot be tried one by one`
    : `the engine cannot compute ${message}`;
}

/** Describes an evaluation error of the spec, and rethrows any other. */
export function evaluationError(error: unknown): string {
  if (error instanceof LimitReached) return limitMessage;
  if (isStackOverflow(error)) return 'the recursion is too deep';
  if (error instanceof NotComputable && !(error instanceof Unassigned)) return uncomputed(error);
  if (shouldFallBackToTlc(error) || error instanceof ValueError) return (error as Error).message;
  throw error;
}

export type Outcome<T> =
  | { readonly value: T; readonly error?: undefined }
  | { readonly value?: undefined; readonly error: string; readonly hasExceededLimit?: boolean };

export function tryEvaluate<T>(work: () => T): Outcome<T> {
  try {
    return { value: withLimits(work) };
  } catch (error) {
    return {
      error: evaluationError(error),
      ...(error instanceof LimitReached && { hasExceededLimit: true }),
    };
  }
}
