/**
 * A project without `strict` does not say whether its binding was written before sets were sorted.
 * If such a binding fails only because they are, it gets the result of the former order, with a gap.
 *
 * Invariants:
 * - Failures are set aside only if each of their causes recurs after a run in the former order has
 *   passed. One that depends on chance, or on what ran before, therefore is not blamed on the order.
 * - If code fails in both orders, it is reported with failures that the former order has. Any other
 *   may be due to the sorting alone, and its saved file would then still fail after the repair.
 *   If the run in the former order does not finish, the result says so.
 */
import { gap, type Gap } from '../../../base/verdict/findings.ts';
import { BindingError } from '../../../project/binding/binding.ts';
import type { RunCase } from '../failingCase.ts';
import { isClean } from '../strategyResult.ts';
import type { SetOrder } from '../valueOrder.ts';
import type { ReplaySettings, ShardJob } from './shard.ts';
import { hasShardFailed, type ShardResult } from './shardResult.ts';

/** The options of a shard that a repetition must reset or omit. */
export interface RepeatedOptions {
  readonly signal: AbortSignal;
  readonly onInterim?: ((result: ShardResult) => void) | undefined;
  readonly part?: { readonly offered?: Uint8Array | undefined } | undefined;
}

const orderGap = (): Gap =>
  gap(
    'order-of-sets',
    'the code fails if sets arrive sorted, so it was checked in their order of 0.5.0',
  );

const formerFailureWarning =
  "sets arrived in their order of 0.5.0, because the code also fails if they are sorted, though not alike: if the binding relies on their being sorted, set strict: '0.6' in the config";

const uncomparedWarning =
  "sets arrived sorted, and the comparison with their order of 0.5.0 did not finish: if the binding relies on that order, set strict: '0.5' in the config";

const otherCausesWarning =
  "the code passed with sets in their order of 0.5.0, but not every failure with sorted sets recurred: if the binding relies on that order, set strict: '0.5' in the config";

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

export const needsFormerOrder = ({ gaps }: ShardResult): boolean =>
  gaps.some(({ id }) => id === 'order-of-sets');

/** Code without a spec receives no sets, and only a graph knows all its values in advance. */
export const mayHaveTwoOrders = ({ graph, traces, guided }: ShardJob): boolean =>
  graph?.values.hasTwoOrders() ?? (traces ?? guided) !== undefined;

/** A `start` that always throws is an error and no failure, but the order may be its cause too. */
export function ignoreFailedStart(error: unknown): undefined {
  if (error instanceof BindingError && error.code === 'start') return undefined;
  throw error;
}

export type Run<Options> = (job: ShardJob, options: Options) => Promise<ShardResult>;

export interface Runs<Options> {
  readonly inOneOrder: Run<Options>;
  /** Runs single cases of the job's graph, if it has one, and gives each failure its file. */
  readonly casesOf: (job: ShardJob, options: Options) => RunCase | undefined;
  /** Adds the errors that a run raises after its end. Call it before the next run, which they would fail. */
  readonly settle: (result: ShardResult) => Promise<ShardResult>;
}

export const isPass = (result: ShardResult, { signal }: RepeatedOptions): boolean =>
  !hasShardFailed(result) && result.strategies.every(isClean) && !signal.aborted;

export async function runInEitherOrder<Options extends RepeatedOptions>(
  job: ShardJob,
  options: Options,
  { inOneOrder: run, casesOf, settle }: Runs<Options>,
): Promise<ShardResult> {
  if (job.settings.presumptions?.valueOrder !== 'either') return run(job, options);
  const offeredBefore = options.part?.offered?.slice() ?? [];
  let hasTwoOrders: boolean | undefined;
  // The table has the model's constants only once a run has begun.
  const needsSecondRun = (): boolean => (hasTwoOrders ??= mayHaveTwoOrders(job));
  const uncompared = (result: ShardResult): ShardResult =>
    needsSecondRun() ? withWarning(result, uncomparedWarning) : result;
  const onInterim = (interim: ShardResult): void => options.onInterim?.(uncompared(interim));
  const unsettledRun = run(job, { ...options, onInterim });
  const first = await unsettledRun.catch(ignoreFailedStart);
  if ((first !== undefined && !hasShardFailed(first)) || !needsSecondRun()) return unsettledRun;
  const firstRun = unsettledRun.then(settle);
  const sorted = await firstRun.catch(ignoreFailedStart);

  const { hasAllCauses, withCommonFailures } = await import('./commonFailures.ts');
  const repeat = (repeatedJob: ShardJob): Promise<ShardResult> => {
    options.part?.offered?.set(offeredBefore);
    // If the thread is lost meanwhile, the first failure stands.
    return run(repeatedJob, { ...options, onInterim: undefined }).then(settle);
  };
  const former = await repeat(inFormerOrder(job)).catch(ignoreFailedStart);
  if (former === undefined) return firstRun;
  if (options.signal.aborted) return firstRun.then(uncompared);
  if (hasShardFailed(former)) {
    // Nobody reads the failure of a mutant.
    if (job.settings.firstFailureOnly === true) return firstRun;
    const common =
      sorted && (await withCommonFailures(sorted, former, casesOf(inFormerOrder(job), options)));
    return common ?? { ...withWarning(former, formerFailureWarning), orderOfFailure: 'former' };
  }
  if (!isPass(former, options)) return firstRun.then(uncompared);
  const shortJob = withSettings(job, untilFailure);
  const recursIn = (again: ShardResult): boolean =>
    hasShardFailed(again) && (sorted === undefined || hasAllCauses(again, sorted));
  let again = await repeat(shortJob);
  // The short run ends at its first failure, so it cannot show several causes.
  if (!recursIn(again) && sorted !== undefined) again = await repeat(job);
  if (recursIn(again) && isPass(await repeat(inFormerOrder(shortJob)), options))
    return withOrderGap(former);
  if (options.signal.aborted) return firstRun.then(uncompared);
  const hasOtherCauses = hasShardFailed(again) && !recursIn(again);
  return hasOtherCauses ? withWarning(await firstRun, otherCausesWarning) : firstRun;
}

/** Code that passes each job in one order or the other may still fail in both. */
export async function runInCommonOrder(
  jobs: readonly ShardJob[],
  runAll: (jobs: readonly ShardJob[]) => Promise<ShardResult[]>,
): Promise<ShardResult[]> {
  const results = await runAll(jobs);
  const isMixed = results.some(needsFormerOrder) && !results.every(needsFormerOrder);
  if (!isMixed || results.some(hasShardFailed)) return results;
  return (await runAll(jobs.map(inFormerOrder))).map(withOrderGap);
}
