/**
 * A drill may pause the region under test and run a second one, whose groups have the same numbers.
 * Hooks on classes and channels see the replicas of both, so every hook that keeps state by group
 * must ignore what happens in the second region.
 */
let isRunning = false;

export const isSecondRegionRunning = (): boolean => isRunning;

/** No event of the region under test may run until `work` has completed. */
export async function runSecondRegion(work: () => Promise<void>): Promise<void> {
  isRunning = true;
  try {
    await work();
  } finally {
    isRunning = false;
  }
}
