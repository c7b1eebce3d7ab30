/** A known bug is recognized only with sets in the order in which it was saved. */
import { gap } from '../../../base/verdict/findings.ts';
import type { CodeBinding } from '../driver.ts';
import { failedIn, inOrder } from '../shards/eitherOrder.ts';
import type { ShardJob } from '../shards/shard.ts';
import type { ShardResult } from '../shards/shardResult.ts';
import { readWaivers } from './readWaivers.ts';

export async function runInWaivedOrder(
  job: ShardJob,
  binding: CodeBinding,
  run: (job: ShardJob) => Promise<ShardResult>,
): Promise<ShardResult> {
  const { presumptions, mode } = job.settings;
  if (presumptions?.valueOrder !== 'either' || mode === 'trace') return run(job);
  const orders = readWaivers(binding, job).map(({ setOrder }) => setOrder);
  if (!orders.includes('sorted'))
    return run(orders.includes('former') ? inOrder(job, 'former') : job);
  const result = await run(inOrder(job, 'sorted'));
  const text = 'a known bug was saved with sorted sets, so the code got that order';
  const next =
    "Set gaps.strict to '0.6' in the config to keep the order, or to '0.5' and save the failure again.";
  const gaps = [...result.gaps, gap('order-of-sets', text, { next })];
  return failedIn('sorted', { ...result, gaps });
}
