import { performance } from 'node:perf_hooks';
import { capabilitiesOf, type CodeBinding } from './driver.ts';
import type { ReplaySettings } from './shards/shard.ts';

/**
 * The time after which a strategy with the default number of steps ends early, with a warning. Code
 * that runs in real time is often too slow for that number. A deterministic binding should give the
 * same verdict on every machine, so for it the time is only a last resort before the time limit.
 */
export function timeBudgetMs(
  binding: CodeBinding,
  { budgetMs = Infinity }: ReplaySettings,
): number {
  return capabilitiesOf(binding).isSeeded === true ? 5 * budgetMs : budgetMs;
}

/**
 * Returns a clock in milliseconds that omits the time for which other programs have the processor,
 * as far as `slowdownMax` allows, so that a busy machine searches as much as an idle one.
 */
export function budgetClock({ slowdownMax = 1 }: ReplaySettings): () => number {
  const ownMs = (): number => {
    const { user, system } = process.cpuUsage();
    return (user + system) / 1000 + performance.eventLoopUtilization().idle;
  };
  const start = { wallMs: performance.now(), ownMs: ownMs() };
  return () => {
    const wallMs = performance.now() - start.wallMs;
    if (slowdownMax <= 1) return wallMs;
    return Math.max(wallMs / slowdownMax, Math.min(wallMs, ownMs() - start.ownMs));
  };
}

/** The real time, on which all threads agree. */
export const sharedNowMs = (): number => performance.timeOrigin + performance.now();
