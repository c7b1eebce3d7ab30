/** A share of a replay in guided mode. Each share takes its own walks, and its part of the steps. */
import type { AnyBinding, AnyRunningBinding } from '../../binding/loadBinding.ts';
import type { ShareTools } from '../shares/runShare.ts';
import type { ShareAnswer, ShareJob } from '../shares/share.ts';
import { guidedWalks } from './guidedWalks.ts';

export function runGuided(
  { guided, settings, shard }: ShareJob,
  binding: AnyBinding | AnyRunningBinding,
  { signal, onProgress }: ShareTools,
): Promise<ShareAnswer> {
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
