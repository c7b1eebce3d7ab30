/**
 * A project without `strict` does not say whether its binding was written before sets were sorted. Its
 * code first gets the former order. If it fails only because of that, it gets sorted sets, with a gap.
 *
 * Invariants:
 * - The first run is that of 0.5.0, and nothing precedes it. If it passes, nothing follows it.
 * - Its failures are set aside only if each recurs, in the same steps with the same values, and the code
 *   passes with sorted sets after it has been loaded anew. Otherwise they stand, as they did in 0.5.0.
 *   Runs in one thread share the state of the code's modules, so they prove nothing about the order.
 * - If code fails in both orders, it is reported with failures that the former order has.
 */
import { gap, type Gap } from '../../../base/verdict/findings.ts';
import { BindingError } from '../../../project/binding/binding.ts';
import type { RunCase } from '../failingCase.ts';
import { errorOf } from '../thrownError.ts';
import type { SetOrder } from '../valueOrder.ts';
import type { ReplaySettings, ShardJob } from './shard.ts';
import {
  hasShardFailed,
  isShardClean,
  mayAllBeDueToOrder,
  sumShards,
  type ShardResult,
} from './shardResult.ts';

/** The options of a shard that concern its repetitions. */
export interface RepeatedOptions {
  readonly signal: AbortSignal;
  readonly onInterim?: ((result: ShardResult) => void) | undefined;
  readonly canConfirm?: boolean;
  readonly part?: { readonly offered?: Uint8Array | undefined } | undefined;
}

const orderGap = (): Gap =>
  gap(
    'order-of-sets',
    'the code fails if sets arrive in their order of 0.5.0, so it was checked with sorted sets',
  );

/** A warning for a failure that may be due to the former order. */
export const formerOrderWarning = (circumstances: string): string =>
  `sets arrived in their order of 0.5.0, ${circumstances}: if the binding relies on their being sorted, set gaps.strict to '0.6' in the config`;

const sortedFailureWarning =
  'sets arrived sorted, because the code had failed in their order of 0.5.0';

const unconfirmedWarning =
  'a further run with sorted sets did not pass, after the code had been loaded anew';

export const withSettings = (job: ShardJob, changes: Partial<ReplaySettings>): ShardJob => ({
  ...job,
  settings: { ...job.settings, ...changes },
});

export const inOrder = (job: ShardJob, valueOrder: SetOrder): ShardJob =>
  withSettings(job, { presumptions: { ...job.settings.presumptions!, valueOrder } });

export const withWarning = (result: ShardResult, warning: string): ShardResult => ({
  ...result,
  warnings: [...result.warnings, warning],
});

export const failedIn = (orderOfFailure: SetOrder, result: ShardResult): ShardResult => ({
  ...result,
  orderOfFailure,
});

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
  isShardClean(result) && !signal.aborted;

export async function runInEitherOrder<Options extends RepeatedOptions>(
  job: ShardJob,
  options: Options,
  { inOneOrder: run, casesOf, settle }: Runs<Options>,
): Promise<ShardResult> {
  const { presumptions, chosenOrder, firstFailureOnly } = job.settings;
  if (presumptions?.valueOrder !== 'either') return run(job, options);
  if (chosenOrder !== undefined) {
    const result = await run(inOrder(job, chosenOrder), options);
    return hasShardFailed(result) ? failedIn(chosenOrder, result) : result;
  }

  const offeredBefore = options.part?.offered?.slice() ?? [];
  let hasTwoOrders: boolean | undefined;
  // The table has the model's constants only once a run has begun.
  const needsSecondRun = (): boolean => (hasTwoOrders ??= mayHaveTwoOrders(job));
  const uncompared = (result: ShardResult): ShardResult =>
    needsSecondRun()
      ? withWarning(
          result,
          formerOrderWarning('and the comparison with sorted sets did not finish'),
        )
      : result;
  const onInterim = (interim: ShardResult): void => options.onInterim?.(uncompared(interim));
  const unsettledRun = run(job, { ...options, onInterim });
  const first = await unsettledRun.catch(ignoreFailedStart);
  if (first !== undefined && !hasShardFailed(first)) return first;

  const { allRecurExactly, inBothOrders, isPastAllFailures, withCommonFailures } =
    await import('./commonFailures.ts');
  if (!needsSecondRun())
    return job.graph === undefined ? unsettledRun : unsettledRun.then(inBothOrders);
  const formerRun = unsettledRun.then(settle);
  const former = await formerRun.catch(ignoreFailedStart);
  const standingWith = (circumstances: string): Promise<ShardResult> => {
    const warning = formerOrderWarning(circumstances);
    return formerRun.then(
      (result) => withWarning(result, warning),
      ({ code, message, next }: BindingError) => {
        throw new BindingError(code, `${message}\n${warning}`, next);
      },
    );
  };
  const repeat = (repeatedJob: ShardJob): Promise<ShardResult | undefined> => {
    options.part?.offered?.set(offeredBefore);
    // If the thread is lost meanwhile, the first failure stands.
    return run(repeatedJob, { ...options, onInterim: undefined }).then(settle, ignoreFailedStart);
  };

  const sortedJob = inOrder(job, 'sorted');
  const sorted = await repeat(sortedJob);
  if (sorted === undefined) return formerRun;
  if (options.signal.aborted) return formerRun.then(uncompared);
  if (hasShardFailed(sorted)) {
    if (former === undefined) return failedIn('sorted', withWarning(sorted, sortedFailureWarning));
    // Nobody reads the failure of a mutant.
    if (firstFailureOnly === true) return former;
    const common = await withCommonFailures(sorted, former, casesOf(job, options));
    if (common !== undefined) return failedIn('sorted', common);
    return standingWith('and the code also fails if they are sorted, though not alike');
  }
  if (!isPass(sorted, options)) return formerRun.then(uncompared);
  if (former && !(await isPastAllFailures(sorted, former, casesOf(sortedJob, options))))
    return standingWith('and a run with sorted sets did not get past the same steps');

  const again = await repeat(job);
  const isRepeatable =
    former === undefined || again === undefined
      ? former === again
      : await allRecurExactly(former, again, casesOf(job, options));
  if (options.signal.aborted) return formerRun.then(uncompared);
  if (again !== undefined && !hasShardFailed(again)) return formerRun;
  if (!isRepeatable)
    return standingWith(
      'and the code then passed with sorted sets, but not every failure recurred',
    );
  const standing = (): Promise<ShardResult> =>
    standingWith('and the code then passed with sorted sets');
  if (options.canConfirm !== true) return standing();
  // An error of `start` would end the whole replay.
  return { ...(former === undefined ? sorted : await standing()), mayBeDueToOrder: true };
}

/**
 * Replaces results whose failures may all be due to the order, if every job passes with sorted sets.
 * Code that passes each job in one order or the other may still fail in both. `runAnew` must load the
 * code again.
 */
export async function confirmSortedOrder(
  jobs: readonly ShardJob[],
  results: ShardResult[],
  runAnew: (jobs: readonly ShardJob[]) => Promise<ShardResult[]>,
): Promise<ShardResult[]> {
  if (!mayAllBeDueToOrder(results)) return results;
  const run = runAnew(jobs.map((job) => withSettings(job, { chosenOrder: 'sorted' })));
  let problem: string | undefined;
  try {
    const confirmed = await run;
    if (confirmed.every(isShardClean))
      return confirmed.map((each) => ({ ...each, gaps: [...each.gaps, orderGap()] }));
    const { failures, reason } = sumShards(confirmed);
    problem = failures[0]?.summary ?? reason;
  } catch (error) {
    problem = errorOf(error).message;
  }
  if (!results.some(hasShardFailed))
    return (await run).map((each) => withWarning(each, sortedFailureWarning));
  const warning = problem === undefined ? unconfirmedWarning : `${unconfirmedWarning}: ${problem}`;
  return results.map((each) => withWarning(each, warning));
}
