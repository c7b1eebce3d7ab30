/**
 * Decides when a member creates its replica of a split's child, and where a replica without items
 * gets them. Spec: specs/repair/ChildStart.tla, after whose definitions the functions are named.
 */

/**
 * The child's replica on one node. It is `absent` if the node's log has no trace of it, and
 * `installing` once a source has begun to replace the items that it lacks.
 */
export type Phase = 'absent' | 'rebuilding' | 'installing' | 'ready' | 'ended';

/** The parent's items pass through the split. Undefined means that the child's share is discarded. */
export function handOver(child: Phase): Phase | undefined {
  return child === 'absent' || child === 'rebuilding' ? 'ready' : undefined;
}

/** The committed entry creates the replica, even if the parent has no items to hand over. */
export function startFromLog(child: Phase): Phase | undefined {
  return child === 'absent' ? 'rebuilding' : undefined;
}

/**
 * Creates a replica after the split may have left the log. Truncation also removes the evidence of
 * damage, so `absent` proves that the replica never voted only if the log has never lost records of an
 * unknown group.
 */
export function startFromPeer(
  child: Phase,
  { hasForgotten }: { readonly hasForgotten: boolean },
): Phase | undefined {
  return hasForgotten ? undefined : startFromLog(child);
}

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

export const invariants = {
  /** A replica that may have made promises is never created again. */
  OnceInv: ({ starts }: { readonly starts: number }): boolean => starts <= 1,
};
