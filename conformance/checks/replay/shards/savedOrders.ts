/**
 * Repeats each saved failure with sets in the order in which it was found, because the same steps may
 * miss its bug in another one. A version of `strict` still chooses between sorted and former.
 *
 * Invariant: failures that need different orders never share a run.
 */
import { groupBy } from '../../../base/collections/groupBy.ts';
import { hasNeverStarted } from '../bindingMistakes.ts';
import { presumedOrder, savedOrderOf, type SavedOrder, type SetOrder } from '../valueOrder.ts';
import {
  failedIn,
  formerOrderWarning,
  ignoreFailedStart,
  inOrder,
  isPass,
  mayHaveTwoOrders,
  runInEitherOrder,
  withSettings,
  withWarning,
  type RepeatedOptions,
  type Run,
  type Runs,
} from './eitherOrder.ts';
import { shardOf, type ShardJob } from './shard.ts';
import { hasShardFailed, joinRuns, type ShardResult } from './shardResult.ts';

interface GroupRuns<Options> extends Runs<Options> {
  /** Chooses the order as for a replay of the whole model. */
  readonly afresh: Run<Options>;
}

/** The traces or schedules of a job that were saved alike. Other traces have no `order`. */
interface Group {
  readonly job: ShardJob;
  readonly order?: SavedOrder | undefined;
  /** Whether the files state that order. Those of 0.5.0 do not. */
  readonly isRecorded?: boolean;
}

const dueToOrderWarnings: Record<SetOrder, string> = {
  former: formerOrderWarning('in which this failure was saved'),
  sorted:
    "sets arrived sorted, as they did when this failure was saved: if the binding relies on their order of 0.5.0, set gaps.strict to '0.5' in the config",
};

const overruledWarning =
  'a failure was saved with sets in another order than `strict` now chooses, so its steps may miss the bug: replay the whole model too';

const untilFailure = { firstFailureOnly: true, continues: false, maxFailures: 1 };

const opposite = (order: SetOrder): SetOrder => (order === 'former' ? 'sorted' : 'former');

function traceGroups(job: ShardJob, failures: NonNullable<ShardJob['savedFailures']>): Group[] {
  const keyOf = (number: number): string => {
    const failure = failures[number];
    return JSON.stringify(failure ? [failure.setOrder, failure.members] : null);
  };
  const groups = groupBy(shardOf(failures.keys(), job.shard), keyOf);
  return Array.from(groups.values(), (traceNumbers) => {
    const failure = failures[traceNumbers[0]!];
    return {
      job: { ...job, traceNumbers, members: failure?.members },
      order: failure && savedOrderOf(failure),
      isRecorded: failure?.setOrder !== undefined,
    };
  });
}

function groupsOf(job: ShardJob): Group[] {
  const { savedFailures, graph, settings } = job;
  if (savedFailures !== undefined) return traceGroups(job, savedFailures);
  // Without a spec, a binding receives no sets.
  if (settings.schedules === undefined || graph === undefined) return [];
  return Array.from(groupBy(settings.schedules, savedOrderOf), ([order, schedules]) => ({
    job: withSettings(job, { schedules }),
    order,
    isRecorded: schedules.some(({ setOrder }) => setOrder !== undefined),
  }));
}

async function runGroup<Options extends RepeatedOptions>(
  { job, order, isRecorded = false }: Group,
  options: Options,
  runs: GroupRuns<Options>,
): Promise<ShardResult> {
  const { presumptions } = job.settings;
  if (order === undefined) return runs.afresh(job, options);
  // The bug shows in both orders, and may have hidden on which of them the binding relies.
  if (order === 'either') return runInEitherOrder(job, options, runs);
  if (presumptions?.valueOrder !== 'either') {
    const result = await runs.inOneOrder(job, options);
    const isOverruled = isRecorded && order !== presumedOrder(presumptions);
    return isOverruled && !hasShardFailed(result) ? withWarning(result, overruledWarning) : result;
  }

  const result = await runs.inOneOrder(inOrder(job, order), options);
  if (!hasShardFailed(result) || !mayHaveTwoOrders(job)) return result;
  const failed = failedIn(order, await runs.settle(result));
  // This run decides only whether to give advice. If the thread is lost in it, the failure stands.
  const laterOptions = { ...options, onInterim: undefined };
  const otherJob = inOrder(withSettings(job, untilFailure), opposite(order));
  const other = await runs.inOneOrder(otherJob, laterOptions).then(runs.settle, ignoreFailedStart);
  const isDueToOrder = other !== undefined && isPass(other, options);
  return isDueToOrder ? withWarning(failed, dueToOrderWarnings[order]) : failed;
}

export async function runInSavedOrders<Options extends RepeatedOptions>(
  job: ShardJob,
  options: Options,
  runs: GroupRuns<Options>,
): Promise<ShardResult> {
  const groups = groupsOf(job);
  const [first = { job }] = groups;
  if (groups.length <= 1) return runGroup(first, options, runs);
  const results: ShardResult[] = [];
  for (const [runNumber, group] of groups.entries()) {
    const numbered = { ...group, job: { ...group.job, runNumber } };
    results.push(await runGroup(numbered, options, runs).then(runs.settle));
  }
  const joined = results.reduce(joinRuns);
  // Alone, a run reports that as an error of the binding.
  if (hasNeverStarted(joined.strategies)) await runGroup(first, options, runs);
  return joined;
}
