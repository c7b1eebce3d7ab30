/**
 * Keeps the wrappers of `interleave` from failing correct code. A wrapper is not identical to its
 * object, has no private fields and cannot be cloned. Whether an object leads to the store or is
 * only data shows when the code uses it, and by then it is wrapped.
 */
import type { StoreUse } from '../../../base/runtime/storeUse.ts';
import { gap, type Gap } from '../../../base/verdict/findings.ts';
import type { ShardResult } from '../shards/shard.ts';

/** A repetition gets further, and may meet objects of another source. */
const repetitionsMax = 4;

/**
 * Repeats a failed run without the wrappers that have paused nothing. They are blamed only if the
 * run passes without them and then fails with them again, since a real failure may be intermittent.
 */
export async function runWithoutIdleWrappers(
  storeUse: StoreUse,
  signal: AbortSignal,
  run: () => Promise<ShardResult>,
): Promise<ShardResult> {
  let result = await run();
  // The violation stands if a repetition throws, for example because the code cannot start again.
  const repeat = (): Promise<ShardResult | undefined> => run().catch(() => undefined);
  for (let count = 0; count < repetitionsMax && result.verdict === 'violation'; count += 1) {
    const idle = storeUse.takeIdleSources();
    if (idle.length === 0) break;
    storeUse.unwrap(idle);
    const repeated = await repeat();
    if (repeated?.verdict === 'violation') {
      result = repeated;
      continue;
    }
    // A failure that stands must also recur when it is shrunk.
    storeUse.wrapAgain(idle);
    if (repeated?.verdict !== 'ok' || signal.aborted || endsBefore(repeated, result)) break;
    if ((await repeat())?.verdict !== 'violation') break;
    storeUse.unwrap(idle);
    return repeated;
  }
  return result;
}

/** Whether a time budget ended a run before the step at which another one failed. */
function endsBefore(run: ShardResult, failed: ShardResult): boolean {
  const phase = failed.phases?.at(-1)?.name;
  const stepsOf = ({ phases, steps }: ShardResult): number =>
    phases?.find(({ name }) => name === phase)?.steps ?? steps;
  const ranOutOfTime = run.gaps?.some(({ id }) => id === 'replay-time-budget') === true;
  return ranOutOfTime && stepsOf(run) < stepsOf(failed);
}

export function storeUseGaps({ unknownOptions, unwrappedSources }: StoreUse): Gap[] {
  return [
    ...[...unknownOptions].map((name) => {
      const text = `interleave has no option \`${name}\`, only methods, external and handles`;
      return gap('unknown-setting', text, { name });
    }),
    ...[...unwrappedSources].map((name) => {
      const text = `the objects from the store's ${name} were not wrapped, because the code failed with wrappers`;
      return gap('unwrapped-handle', text, { name });
    }),
  ];
}
