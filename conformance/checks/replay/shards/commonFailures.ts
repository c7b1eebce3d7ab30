/**
 * Finds out whether the failures of a run with sorted sets occur in another run. If they do in the former
 * order, they are bugs, on whichever of the two orders the binding relies.
 */
import { isDeepStrictEqual } from 'node:util';
import { causeOf, groupByCause } from '../../../results/replay/causes.ts';
import type { ReplayFailure } from '../../../results/replay/failure.ts';
import { withoutValues } from '../distinct/symptoms.ts';
import { isSameFailure, type RunCase } from '../failingCase.ts';
import { savedForEitherOrder } from '../savedFailure.ts';
import { failuresIn, mapFailures, type ShardResult } from './shardResult.ts';

/** The failures that a report shows or saves. It only counts the others. */
function shownFailuresIn(result: ShardResult): ReplayFailure[] {
  const failures = failuresIn(result);
  const representatives = groupByCause(failures).map(({ first }) => first);
  return failures.filter((each) => each.trace !== undefined || representatives.includes(each));
}

/** A case that runs alone gets no hints, and an error's message may have the time or an id of its run. */
function withoutIncidentals({ hints: _, error, ...failure }: ReplayFailure): ReplayFailure {
  if (error === undefined) return failure;
  return { ...failure, error: { ...error, message: withoutValues(error.message, new Set()) } };
}

/** Not every id in a message can be recognized as one, so the stack identifies an exception too. */
function haveSameCause(first: ReplayFailure, second: ReplayFailure): boolean {
  if (causeOf(withoutIncidentals(first)) === causeOf(withoutIncidentals(second))) return true;
  const stackOf = ({ error }: ReplayFailure): string[] =>
    error?.frames?.map(({ file, line }) => `${file}:${line}`) ?? [];
  return stackOf(first).length > 0 && isDeepStrictEqual(stackOf(first), stackOf(second));
}

/** Whether `repeated` has a failure of each cause that `original` has. */
export function hasAllCauses(repeated: ShardResult, original: ShardResult): boolean {
  return failuresIn(original).every((failure) =>
    failuresIn(repeated).some((other) => haveSameCause(failure, other)),
  );
}

/** Whether `other` fails alike in the same steps, and has a file if `failure` has one. */
function isTwinOf(failure: ReplayFailure, other: ReplayFailure): boolean {
  const scheduleOf = ({ schedule }: ReplayFailure): unknown[] => [
    schedule?.seed,
    schedule?.decisions,
  ];
  return (
    isSameFailure(withoutIncidentals(failure), withoutIncidentals(other)) &&
    isDeepStrictEqual(scheduleOf(failure), scheduleOf(other)) &&
    (failure.trace === undefined || other.trace !== undefined)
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
    // Other failures may have kept the former run from reaching this one.
    const twin =
      failuresIn(former).find((other) => isTwinOf(failure, other)) ??
      (failure.failing && (await runInFormerOrder?.(failure.failing)));
    if (twin === undefined || !isTwinOf(failure, twin)) return undefined;
    if (failure.trace !== undefined) formerFiles.set(failure, twin.trace!);
  }
  return mapFailures(sorted, (failure) => {
    const formerFile = formerFiles.get(failure);
    return formerFile === undefined ? failure : savedForEitherOrder(failure, formerFile);
  });
}
