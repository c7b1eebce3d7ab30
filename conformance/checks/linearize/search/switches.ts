/**
 * Optimizations of the linearizability checker, which can be disabled for testing and benchmarks.
 * They affect cost, not correctness.
 */
export interface Switches {
  /** Checks keys independently. */
  readonly splitByKey: boolean;
  /**
   * Stores the search's visited configurations (a state and a set of ordered operations) as 64-bit
   * hashes instead of exact strings.
   */
  readonly hashedMemory: boolean;
  /** Applies legal reads immediately, without branching. */
  readonly readsAtOnce: boolean;
  /** Tries only one of several operations with the same effect. */
  readonly sameEffectOnce: boolean;
  /** Tries an operation of unknown outcome only when another one observes it. */
  readonly infoOnDemand: boolean;
  /** Prunes a configuration that was already reached with fewer operations of unknown outcome. */
  readonly infoDominance: boolean;
  /** Decides histories with unique written values without a search. */
  readonly uniqueValues: boolean;
  /** Tries the order of responses, and similar orders, before the full search. */
  readonly timeOrder: boolean;
  /** Narrows each operation's interval using the operations that must precede it. */
  readonly narrowing: boolean;
  /** Avoids leaving a state that is still needed and cannot be restored in time. */
  readonly lastMaker: boolean;
  /** Detects impossible reads in one pass. */
  readonly staleReads: boolean;
  /** Searches keys in rounds, so that a hard key does not hide a violation on an easy one. */
  readonly rounds: boolean;
}

/** The default {@link Switches}, with every optimization enabled. */
export const allOn: Switches = {
  splitByKey: true,
  hashedMemory: true,
  readsAtOnce: true,
  sameEffectOnce: true,
  infoOnDemand: true,
  infoDominance: true,
  uniqueValues: true,
  timeOrder: true,
  narrowing: true,
  lastMaker: true,
  staleReads: true,
  rounds: true,
};
