/** A known bug is recognized only with sets in the order in which it was saved. */
import { gap } from '../../../base/verdict/findings.ts';
import type { CodeBinding } from '../driver.ts';
import { inFormerOrder } from '../shards/eitherOrder.ts';
import type { ShardJob } from '../shards/shard.ts';
import type { ShardResult } from '../shards/shardResult.ts';
import { readWaivers } from './readWaivers.ts';

export async function runInWaivedOrder(
  job: ShardJob,
  binding: CodeBinding,
  run: (job: ShardJob) => Promise<ShardResult>,
): Promise<ShardResult> {
  const { presumptions, mode } = job.settings;
  const isOpen = presumptions?.valueOrder === 'either' && mode !== 'trace';
  if (!isOpen || !readWaivers(binding, job).some(({ setOrder }) => setOrder === 'former'))
    return run(job);
  const result = await run(inFormerOrder(job));
  const text =
    'a known bug was saved with sets in their order of 0.5.0, so the code got that order';
  const next =
    "Set strict: '0.5' in the config to keep the order, or strict: '0.6' and save the failure again.";
  return {
    ...result,
    gaps: [...result.gaps, gap('order-of-sets', text, { next })],
    orderOfFailure: 'former',
  };
}
