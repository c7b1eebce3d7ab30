/** A shard of a replay in guided mode. Each shard takes its own walks, and its part of the steps. */
import type { AnyBinding, AnyRunningBinding } from '../../binding/loadBinding.ts';
import type { ShardTools } from '../shards/runShard.ts';
import type { ShardResult, ShardJob } from '../shards/shard.ts';
import { guidedWalks } from './guidedWalks.ts';

export function runGuided(
  { guided, settings, shard }: ShardJob,
  binding: AnyBinding | AnyRunningBinding,
  { signal, onProgress }: ShardTools,
): Promise<ShardResult> {
  const { seed, depth, offers, budgetMs = Infinity } = settings;
  return guidedWalks(guided!, binding, {
    seed,
    stream: shard.index,
    steps: Math.ceil(settings.steps / shard.count),
    budgetMs,
    depth,
    offers,
    signal,
    onProgress: (steps) => onProgress(steps, undefined),
  });
}
