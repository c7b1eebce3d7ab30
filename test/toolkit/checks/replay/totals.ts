import {
  shardResult,
  sumShards,
  type ReplayTotals,
} from '../../../../conformance/checks/replay/shards/shardResult.ts';
import type { StrategyResult } from '../../../../conformance/checks/replay/strategyResult.ts';

/** Adds up what strategies return, for a test that runs them without a shard. */
export function totalsOf(results: StrategyResult | StrategyResult[]): ReplayTotals {
  return sumShards([shardResult([results].flat())]);
}
