/**
 * The interface of the write-ahead log. Each node has one log, which all its replication groups
 * share in order to share fsyncs. `LogFile` implements it on a disk, as a sequence of segment
 * files. A "position" numbers the records of this log, whereas a "slot" numbers the commands of one
 * group. The spec, specs/wal/Wal.tla, models one group's replica and that group's records.
 *
 * One flipped bit must not disable all groups. Each 64-byte header therefore identifies its group's
 * previous record, and the group of the preceding record. If a lost record's group remains unknown,
 * every group without a later record is quarantined. Before a segment is deleted, its groups' Paxos
 * promises are appended again.
 *
 * Invariants:
 * - An entry is durable when its `append` resolves.
 * - A group with damaged records is quarantined until `repair` or `begin`. Meanwhile, the node
 *   neither votes nor serves requests for it.
 */

/**
 * An entry of a group. `sum` is the checksum of the body, which the entry's creator computes with
 * `checksum` of record.ts.
 */
export interface LogEntry {
  /** 0 to 2^32 - 2. */
  readonly group: number;
  /** The type of the body, from 0 to 127. The services define the values. */
  readonly kind: number;
  /**
   * The highest slot of the group's log that the entry concerns, or 0 if it concerns none. An entry
   * without a slot is never truncated.
   */
  readonly slot?: number;
  readonly body: Uint8Array;
  readonly sum: number;
}

/** A position whose record failed verification when the log was read. */
export interface Damage {
  readonly position: number;
  /**
   * `corrupt` means that the record was once durable. `torn` means that a crash may have
   * interrupted its write: this disk cannot show whether it was ever durable.
   */
  readonly reason: 'corrupt' | 'torn';
  /**
   * The record's group, if known. Otherwise the record may belong to any group that has no later
   * record.
   */
  readonly group?: number;
  readonly kind?: number;
  readonly slot?: number;
}

/**
 * `quarantined` means that records are damaged, and `readOnly` that the disk is full. `down` means
 * that the log was closed, or stopped by a disk failure.
 */
export type LogMode = 'up' | 'quarantined' | 'readOnly' | 'down';

export interface LogOptions {
  /** A new segment starts once the current one has reached this size. */
  readonly segmentBytesMax: number;
  /** The most bytes that one write and sync covers. */
  readonly batchBytesMax?: number | undefined;
  /** The limit on entries waiting to be written. Further appends are rejected. */
  readonly pendingMax: number;
  /** Awaited before each write; entries appended meanwhile share its fsync. Must not reject. */
  readonly beforeWrite?: () => Promise<void>;
  /** Called for every append, with the promise that resolves once the entry is durable. */
  readonly onAppend?: (durable: Promise<number>) => void;
  /** Called on opening with every valid or repaired record, in order. */
  readonly onRecord?: (entry: LogEntry, position: number) => void;
  /**
   * Called on opening with each valid record that is withheld from `onRecord` because it follows
   * damage in its group. The caller must not rebuild the group's state from these records.
   */
  readonly onWithheld?: (entry: LogEntry) => void;
}

/** The state of a group that decides whether segments with its records may be deleted. */
export interface GroupRetention {
  /** The last slot that the group's archive manifest lists, confirmed by reading it back. */
  readonly archived: number;
  /** The slot of the group's durable local snapshot. */
  readonly snapshot: number;
  /** The first slot that some member of the group may still need. */
  readonly needed: number;
  /**
   * The group's current Paxos state (promise, ballots and configuration), reflecting all appends so
   * far. It is appended again before truncation, because the deleted segment may hold the only
   * copy.
   */
  readonly image: LogEntry;
}

export interface Log {
  /** `quarantined` while any group is quarantined. The other groups keep working. */
  readonly mode: LogMode;
  /** The unrepaired damage, ordered by position. */
  readonly damage: readonly Damage[];
  modeOf(group: number): LogMode;
  /** Resolves with the entry's position once it is durable. Appends resolve in order. */
  append(entry: LogEntry): Promise<number>;
  /**
   * Replaces a damaged entry with a peer's copy. An undefined `entry` declares that nothing was
   * lost there.
   */
  repair(position: number, entry: LogEntry | undefined): Promise<number>;
  /**
   * Starts or restarts a group from a complete image of its state, which supersedes its earlier
   * records, including damaged ones. The image is passed to `onRecord` like any other entry.
   */
  begin(image: LogEntry): Promise<number>;
  /**
   * Deletes the oldest segments whose records are all obsolete, and returns their number. `retentionOf`
   * is called for each group with records in them, and returns undefined for a deleted group.
   */
  truncate(retentionOf: (group: number) => GroupRetention | undefined): Promise<number>;
  close(): Promise<void>;
}

/** The log accepts no more entries, because it was closed or its disk failed. It does not retry. */
export class LogStopped extends Error {
  override readonly name: string = 'LogStopped';
}

/** The disk is full. The log can be read, but accepts no entries until it is reopened. */
export class LogFull extends LogStopped {
  override readonly name = 'LogFull';
}

/** Too many entries are pending. The caller should retry once some of them are durable. */
export class LogBusy extends Error {
  override readonly name = 'LogBusy';
}

/** The group's records are damaged. Call `repair`, or restart the group with `begin`. */
export class GroupQuarantined extends Error {
  override readonly name = 'GroupQuarantined';
}

/** Another process, or another log in this process, has locked the folder. */
export class LogInUse extends Error {
  override readonly name = 'LogInUse';
}

/** Files are missing or unreadable beyond what peers can repair. Nothing was modified. */
export class LogUnreadable extends Error {
  override readonly name = 'LogUnreadable';
}
