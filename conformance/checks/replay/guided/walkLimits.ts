/**
 * The limits on the steps, time and depth of guided walks, which test code on paths through a model
 * that is evaluated on demand.
 */
import { timerMsMax } from '../../../base/userCode/watchdog.ts';

/** The walks end at whichever of `steps` and `seconds` comes first. With neither, they take 10 seconds. */
export interface GuidedBudget {
  /** Total steps of all walks. With the same seed, every run then checks the same states. */
  readonly steps?: number | undefined;
  /** Wall-clock time. */
  readonly seconds?: number | undefined;
  /** Maximum steps from an initial state. Default: 200. */
  readonly depth?: number | undefined;
}

export interface WalkLimits {
  readonly steps: number;
  readonly budgetMs: number;
  readonly depth: number;
}

const secondsDefault = 10;
const depthDefault = 200;

export function walkLimits({ steps, seconds, depth = depthDefault }: GuidedBudget): WalkLimits {
  const budgetMs = 1000 * (seconds ?? (steps === undefined ? secondsDefault : Infinity));
  return { steps: steps ?? Infinity, budgetMs, depth };
}

/** Adds the walks' time budget to a timeout, which is only meant to catch code that hangs. */
export function timeoutAfterBudget(
  { budgetMs = Infinity }: Partial<WalkLimits>,
  timeoutMs: number,
): number {
  return Math.min(timerMsMax, timeoutMs + (Number.isFinite(budgetMs) ? budgetMs : 0));
}
