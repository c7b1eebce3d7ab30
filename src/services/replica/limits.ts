/**
 * From how much on a node does what it seldom has to do. They stand together since a simulated region,
 * which lives for seconds, is given smaller ones. They may differ between the nodes of a region, but
 * for `tokens`: who is told another node's takes those that are missing for what was never written.
 */
export interface Limits {
  /** The log in memory is cut when so many slots may go, or so many bytes. */
  readonly cutSlots: number;
  readonly cutBytes: number;
  /** So many of the last writes are known again by the tokens of their clients. */
  readonly tokens: number;
  /** Calls are told apart by when they were made, to so many milliseconds. */
  readonly noteMs: number;
  /** Of a file of the log. */
  readonly segmentBytes: number;
  /** Entries that a replica takes over at once are logged in records of at most this size. */
  readonly recordBytes?: number;
  /** So much of a group is archived at once, without waiting for more. */
  readonly archiveBytes: number;
  /** Between two looks at how far a group's log is needed. */
  readonly floorMs: number;
  /** Between two commits of the item store; the log holds what came since. */
  readonly commitMs: number;
  /** Between two looks whether files of the log may go, and two pieces of it that are read again. */
  readonly truncateMs: number;
  /** Between two passes in which the log is read again. */
  readonly logRestMs: number;
}

export const usualLimits: Limits = {
  cutSlots: 1_024,
  cutBytes: 1 << 20,
  tokens: 100_000,
  noteMs: 1_000,
  segmentBytes: 16 << 20,
  archiveBytes: 4 << 20,
  floorMs: 1_000,
  commitMs: 1_000,
  truncateMs: 2_000,
  logRestMs: 3_600_000,
};
