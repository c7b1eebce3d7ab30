/**
 * A project without `strict` does not say whether its binding was written before sets were sorted.
 * If such a binding fails only because they are, it gets the result of the former order, with a gap.
 * The wrong order only adds failures, so code that fails in both is reported in the one in which it
 * gets further.
 *
 * Invariant: a failure is set aside only if it recurs after a run in the former order has passed. A
 * failure that depends on chance, or on what ran before, therefore is not blamed on the order.
 */
import { isDeepStrictEqual } from 'node:util';
import { gap, type Gap } from '../../../base/verdict/findings.ts';
import { BindingError } from '../../../project/binding/binding.ts';
import { isClean } from '../strategyResult.ts';
import type { SetOrder } from '../valueOrder.ts';
import type { ReplaySettings, ShardJob } from './shard.ts';
import { hasShardFailed, type ShardResult } from './shardResult.ts';

/** The options of a shard that a repetition must reset or omit. */
export interface RepeatedOptions {
  readonly signal: AbortSignal;
  readonly part?: { readonly offered?: Uint8Array | undefined } | undefined;
}

const orderGap = (): Gap =>
  gap(
    'order-of-sets',
    'the code fails if sets arrive sorted, so it was checked in their order of 0.5.0',
  );

const otherFailureWarning =
  "the code fails elsewhere if sets arrive in their order of 0.5.0: if the binding relies on that order, set strict: '0.5' in the config to see that failure";

const formerFailureWarning =
  "sets arrived in their order of 0.5.0, because the code fails no later if they are sorted: set strict: '0.6' in the config to see that failure";

export const untilFailure = { firstFailureOnly: true, continues: false, maxFailures: 1 };

export const withSettings = (job: ShardJob, changes: Partial<ReplaySettings>): ShardJob => ({
  ...job,
  settings: { ...job.settings, ...changes },
});

export const inOrder = (job: ShardJob, valueOrder: SetOrder): ShardJob =>
  withSettings(job, { presumptions: { ...job.settings.presumptions!, valueOrder } });

export const inFormerOrder = (job: ShardJob): ShardJob => inOrder(job, 'former');

const withOrderGap = (result: ShardResult): ShardResult => ({
  ...result,
  gaps: [...result.gaps, orderGap()],
});

export const withWarning = (result: ShardResult, warning: string): ShardResult => ({
  ...result,
  warnings: [...result.warnings, warning],
});

const stepsOf = ({ strategies }: ShardResult): number =>
  strategies.reduce((sum, { steps }) => sum + steps, 0);

export const needsFormerOrder = ({ gaps }: ShardResult): boolean =>
  gaps.some(({ id }) => id === 'order-of-sets');

/** Where the code first fails, and with which values. */
function firstFailureOf({ strategies }: ShardResult): unknown[] {
  const failure = strategies.flatMap(({ failures }) => failures)[0];
  const { kind, path, action, args, differences } = failure ?? {};
  return [kind, action, args, path?.map((step) => [step.action, step.args]), differences];
}

/** A `start` that always throws is an error and no failure, but the order may be its cause too. */
export function ignoreFailedStart(error: unknown): undefined {
  if (error instanceof BindingError && error.code === 'start') return undefined;
  throw error;
}

export type Run<Options> = (job: ShardJob, options: Options) => Promise<ShardResult>;

export const isPass = (result: ShardResult, { signal }: RepeatedOptions): boolean =>
  !hasShardFailed(result) && result.strategies.every(isClean) && !signal.aborted;

export async function runInEitherOrder<Options extends RepeatedOptions>(
  job: ShardJob,
  options: Options,
  run: Run<Options>,
): Promise<ShardResult> {
  if (job.settings.presumptions?.valueOrder !== 'either') return run(job, options);
  const offeredBefore = options.part?.offered?.slice() ?? [];
  const firstRun = run(job, options);
  const sorted = await firstRun.catch(ignoreFailedStart);
  if (sorted !== undefined && !hasShardFailed(sorted)) return firstRun;
  if (job.graph?.values.hasTwoOrders() === false) return firstRun;

  const repeat = (repeatedJob: ShardJob): Promise<ShardResult> => {
    options.part?.offered?.set(offeredBefore);
    // If the thread is lost meanwhile, the first failure stands.
    return run(repeatedJob, { ...options, onInterim: undefined });
  };
  const shortJob = withSettings(job, untilFailure);
  const trial = await repeat(inFormerOrder(shortJob));
  if (!isPass(trial, options)) {
    // Nobody reads the failure of a mutant.
    if (!hasShardFailed(trial) || job.settings.firstFailureOnly === true) return firstRun;
    const sortedTrial = await repeat(shortJob);
    if (isDeepStrictEqual(firstFailureOf(trial), firstFailureOf(sortedTrial))) return firstRun;
    if (sorted !== undefined && stepsOf(sortedTrial) > stepsOf(trial))
      return withWarning(sorted, otherFailureWarning);
    const former = await repeat(inFormerOrder(job));
    if (!hasShardFailed(former)) return firstRun;
    return { ...withWarning(former, formerFailureWarning), orderOfFailure: 'former' };
  }
  if (!hasShardFailed(await repeat(shortJob))) return firstRun;
  const former = await repeat(inFormerOrder(job));
  return isPass(former, options) ? withOrderGap(former) : firstRun;
}

/** Code that passes each shard in one order or the other may still fail in both. */
export async function runInCommonOrder(
  jobs: readonly ShardJob[],
  runAll: (jobs: readonly ShardJob[]) => Promise<ShardResult[]>,
): Promise<ShardResult[]> {
  const results = await runAll(jobs);
  const isMixed = results.some(needsFormerOrder) && !results.every(needsFormerOrder);
  if (!isMixed || results.some(hasShardFailed)) return results;
  return (await runAll(jobs.map(inFormerOrder))).map(withOrderGap);
}
