/**
 * Compares the failures of several runs. Those that occur in both orders of sets are bugs, on whichever
 * of the two the binding relies.
 */
import { isDeepStrictEqual } from 'node:util';
import { groupByCause } from '../../../results/replay/causes.ts';
import type { ReplayFailure } from '../../../results/replay/failure.ts';
import { withoutValues } from '../distinct/symptoms.ts';
import { isSameFailure, type RunCase } from '../failingCase.ts';
import { savedForEitherOrder } from '../savedFailure.ts';
import { failuresIn, mapFailures, sumShards, type ShardResult } from './shardResult.ts';

/** The failures that a report shows or saves. It only counts the others. */
function shownFailuresIn(result: ShardResult): ReplayFailure[] {
  const failures = failuresIn(result);
  const representatives = groupByCause(failures).map(({ first }) => first);
  return failures.filter((each) => each.trace !== undefined || representatives.includes(each));
}

/** An error's message may have the time or an id of its run. */
function withoutIds(failure: ReplayFailure): ReplayFailure {
  const { error } = failure;
  if (error === undefined) return failure;
  return { ...failure, error: { ...error, message: withoutValues(error.message, new Set()) } };
}

/** Whether the code did exactly the same. A case that runs alone gets no hints. */
function haveSameOutcome(first: ReplayFailure, second: ReplayFailure): boolean {
  const scheduleOf = ({ schedule }: ReplayFailure): unknown[] => [
    schedule?.seed,
    schedule?.decisions,
  ];
  return (
    isSameFailure({ ...first, hints: [] }, { ...second, hints: [] }) &&
    isDeepStrictEqual(scheduleOf(first), scheduleOf(second))
  );
}

/** Whether `other` fails alike in the same steps, and has a file if `failure` has one. */
function isTwinOf(failure: ReplayFailure, other: ReplayFailure): boolean {
  return (
    haveSameOutcome(withoutIds(failure), withoutIds(other)) &&
    (failure.trace === undefined || other.trace !== undefined)
  );
}

/** Other failures may have kept a run from reaching this one, so its case then runs alone. */
async function findRecurrence(
  failure: ReplayFailure,
  others: readonly ReplayFailure[],
  runCase: RunCase | undefined,
  matches: (failure: ReplayFailure, other: ReplayFailure) => boolean,
): Promise<ReplayFailure | undefined> {
  const other =
    others.find((each) => matches(failure, each)) ??
    (failure.failing && (await runCase?.(failure.failing)));
  return other !== undefined && matches(failure, other) ? other : undefined;
}

/** This decides a verdict, so it ignores no difference, not even one that looks like an id. */
export async function allRecurExactly(
  original: ShardResult,
  repeated: ShardResult,
  runCase: RunCase | undefined,
): Promise<boolean> {
  const others = failuresIn(repeated);
  for (const failure of failuresIn(original))
    if (!(await findRecurrence(failure, others, runCase, haveSameOutcome))) return false;
  return true;
}

/**
 * A time budget may have ended the run `passed` before it reached a failure of `failed`. Without a graph,
 * there are no cases to run alone, but both runs take the same steps in turn.
 */
export async function isPastAllFailures(
  passed: ShardResult,
  failed: ShardResult,
  runCase: RunCase | undefined,
): Promise<boolean> {
  if (runCase === undefined) return sumShards([passed]).steps >= sumShards([failed]).steps;
  for (const { failing } of failuresIn(failed))
    if (failing !== undefined && (await runCase(failing)) !== undefined) return false;
  return true;
}

/** Marks the files of a run in the former order, for a model in which that is the sorted one too. */
export function inBothOrders(result: ShardResult): ShardResult {
  return mapFailures(result, (failure) =>
    failure.trace === undefined ? failure : savedForEitherOrder(failure, failure.trace),
  );
}

/**
 * Returns `sorted` with its files marked for both orders, or undefined if one of its failures may be due
 * to the sorting.
 */
export async function withCommonFailures(
  sorted: ShardResult,
  former: ShardResult,
  runInFormerOrder: RunCase | undefined,
): Promise<ShardResult | undefined> {
  const formerFiles = new Map<ReplayFailure, string>();
  for (const failure of shownFailuresIn(sorted)) {
    const twin = await findRecurrence(failure, failuresIn(former), runInFormerOrder, isTwinOf);
    if (twin === undefined) return undefined;
    if (failure.trace !== undefined) formerFiles.set(failure, twin.trace!);
  }
  return mapFailures(sorted, (failure) => {
    const formerFile = formerFiles.get(failure);
    return formerFile === undefined ? failure : savedForEitherOrder(failure, formerFile);
  });
}
