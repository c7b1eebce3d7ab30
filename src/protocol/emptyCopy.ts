/**
 * Keeps a copy that has received nothing from displacing a member that has yet to start on the same
 * disk. Spec: specs/repair/EmptyCopy.tla, after whose definitions the functions are named.
 */

/**
 * What a disk knows of a group's past. It is `blank` if the group has left no trace, `named` if its
 * only trace is the name of an empty copy, and `copied` if that copy has received entries. Only if it
 * is `used` may a replica have voted here.
 */
export type History = 'blank' | 'named' | 'copied' | 'used';

/** A group's records in the node's log. */
export interface Records {
  readonly count: number;
  /** Whether the first of them gives a new replica its name. */
  readonly startsWithName: boolean;
  /** How many of them hold what a replica has copied before becoming a member. */
  readonly copiedCount: number;
  /** Whether the group is damaged, or a record says that it has been. */
  readonly showsDamage: boolean;
}

/** Truncation appends a record in place of those that it removes, so it cannot hide a predecessor. */
export function historyOf({ count, startsWithName, copiedCount, showsDamage }: Records): History {
  if (showsDamage) return 'used';
  if (count === 0) return 'blank';
  if (!startsWithName || count > 1 + copiedCount) return 'used';
  return copiedCount === 0 ? 'named' : 'copied';
}

/** A new copy is `empty`, and writes nothing, if a member may still start here. */
export function build(history: History): 'empty' | 'copy' {
  return history === 'used' ? 'copy' : 'empty';
}

export interface HearArgs {
  /** Whether the peer lists a member that belongs to this disk. */
  readonly isListed: boolean;
  /** Whether the log has ever lost records of an unknown group. */
  readonly hasForgotten: boolean;
}

/** What takes the place of an empty copy when a peer first answers. */
export function hear({ isListed, hasForgotten }: HearArgs): 'member' | 'copy' {
  return isListed && !hasForgotten ? 'member' : 'copy';
}

export interface GiveWayArgs extends Pick<HearArgs, 'hasForgotten'> {
  /** Whether the peers stay without a leader, in an epoch that lists the member. */
  readonly isStalled: boolean;
}

/** The member takes the place of a copy whose history is `copied`. */
export function giveWay({ isStalled, hasForgotten }: GiveWayArgs): 'member' | undefined {
  return isStalled && !hasForgotten ? 'member' : undefined;
}

export const invariants = {
  /** A member that may have made promises is never created again. */
  OnceInv: ({ starts }: { readonly starts: number }): boolean => starts <= 1,
};
