/**
 * Decides when a member creates its replica of a split's child, and where a replica without items
 * gets them. Specs: ChildStart.tla and ChildRebuild.tla in specs/repair, after whose definitions the
 * functions are named.
 */

/**
 * The first of `sources` that has not failed, or else the one that failed longest ago. Every source
 * therefore gets its turn, however often the others fail.
 */
export function nextSource<S>(sources: readonly S[], failed: readonly S[]): S | undefined {
  const untried = sources.find((source) => !failed.includes(source));
  return untried ?? failed.find((source) => sources.includes(source));
}

/** Returns the failed sources, the most recent one last. */
export function giveUp<S>(failed: readonly S[], source: S): readonly S[] {
  return [...failed.filter((each) => each !== source), source];
}
