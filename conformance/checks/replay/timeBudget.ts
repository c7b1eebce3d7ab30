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
