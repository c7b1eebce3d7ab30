/**
 * Keeps the wrappers of `interleave` from failing correct code. A wrapper is not identical to its
 * object, has no private fields and cannot be cloned. Whether an object leads to the store or is
 * only data shows when the code uses it, and by then it is wrapped.
 */
import type { StoreUse } from '../../runtime/storeUse.ts';
import { gap, type Gap } from '../../verdict/findings.ts';
import type { ShardResult } from '../shards/shard.ts';

/** A repetition gets further, and may meet objects of another source. */
const repetitionsMax = 4;

/**
 * Repeats a failed run without the wrappers that have paused nothing. The repetition has the same
 * schedules up to the failure, so it fails again unless one of those wrappers was the cause.
 */
export async function runWithoutIdleWrappers(
  storeUse: StoreUse,
  signal: AbortSignal,
  run: () => Promise<ShardResult>,
): Promise<ShardResult> {
  let result = await run();
  for (let count = 0; count < repetitionsMax; count += 1) {
    if (result.verdict !== 'violation' || !storeUse.unwrapIdleSources()) break;
    const repeated = await run();
    const ranOutOfTime = repeated.gaps?.some(({ id }) => id === 'replay-time-budget') === true;
    const isCutShort = signal.aborted || (ranOutOfTime && repeated.steps < result.steps);
    if (repeated.verdict === 'unknown' || (repeated.verdict === 'ok' && isCutShort)) {
      // The failure stands, and must recur when it is shrunk.
      storeUse.unwrappedSources.clear();
      break;
    }
    result = repeated;
  }
  return result;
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
