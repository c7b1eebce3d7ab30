/**
 * The data embedded in the timeline page of a client history. Operations are stored by column and
 * referred to by index.
 */

/** An interval to highlight in a timeline, such as a fault or a leader change. */
export interface Band {
  readonly from: number;
  readonly to: number;
  readonly label: string;
}

/**
 * An operation that real time would allow next after the longest legal order, and why the model
 * rejects it there.
 */
export interface RejectedOperation {
  readonly operation: number;
  readonly why: string;
}

/** A legal order of one key's operations that respects real time. */
export interface KeyOrder {
  /** False if the key is not linearizable, so that this is only the longest order found. */
  readonly isComplete: boolean;
  readonly operations: readonly number[];
  /** The initial state, followed by the state after each operation. */
  readonly states: readonly string[];
  /** The operations that cannot legally extend an incomplete order. */
  readonly refusals: readonly RejectedOperation[];
}

export interface TimelineKey {
  readonly name: string;
  readonly order?: KeyOrder;
}

/** `info` means that the outcome is unknown, and `eventual` marks an eventually consistent read. */
export const outcomes = ['ok', 'fail', 'info', 'eventual'] as const;
export type OperationOutcome = (typeof outcomes)[number];

export interface TimelineData {
  readonly clients: readonly string[];
  readonly keys: readonly TimelineKey[];
  readonly label: readonly string[];
  /** Indexes into `clients`. */
  readonly client: readonly number[];
  /** Indexes into `keys`. */
  readonly key: readonly number[];
  /** Indexes into `outcomes`. */
  readonly outcome: readonly number[];
  readonly invoke: readonly number[];
  /** The time of each return, or null if the operation's outcome is unknown. */
  readonly end: readonly (number | null)[];
  /** For a history from a file: each operation's times as written, and its file and line. */
  readonly source?: readonly string[];
  /** The operations that demonstrate the reported violation. */
  readonly involved: readonly number[];
  /** The operations that cannot extend the longest legal order of the reported violation. */
  readonly refusals: readonly RejectedOperation[];
  /** The key to show first. Default: all keys. */
  readonly firstKey?: number | undefined;
  /** The unit of the times, if it is known. */
  readonly timeUnit?: string | undefined;
  readonly bands: readonly Band[];
  readonly notes: readonly string[];
}
