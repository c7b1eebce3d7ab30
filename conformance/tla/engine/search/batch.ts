// The messages between the thread that owns a search (the coordinator) and its workers.

import type { MessagePort } from 'node:worker_threads';
import type { Tables } from './expander.ts';
import type { PortableProgram } from './portableProgram.ts';
import type { TableSnapshot } from './recordTable.ts';

/** The indexes in `WorkerSetup.signals`. */
export const signal = {
  /** The coordinator sets this to a batch's `start` when it wants that batch back. */
  recalled: 0,
  /** The worker increments this when it has started, and after each result. */
  replies: 1,
} as const;

export interface WorkerSetup {
  readonly program: PortableProgram;
  readonly checkDeadlock: boolean;
  readonly memoryMb: number;
  readonly port: MessagePort;
  /** The only memory that two threads write. */
  readonly signals: Int32Array;
}

/** The states with the indexes `start` to `end - 1`, which are all of one level. */
export interface Batch {
  readonly start: number;
  readonly end: number;
  readonly snapshots: Tables<TableSnapshot>;
}

/** The outcome of expanding the first states of a batch, none of which showed any error. */
export interface BatchResult {
  /** The index of the first state that was not expanded. */
  readonly end: number;
  /** The records that the snapshots lack, in the order found, each preceded by its length. */
  readonly records: Tables<Int32Array>;
  /** Ids of this value record and later ones refer to `records.values`. */
  readonly firstProvisionalIndex: number;
  /** The parent and the action of each state in `records`. */
  readonly origins: Int32Array;
  /** The number of steps generated, by action. */
  readonly generated: Float64Array;
  readonly heapBytes: number;
}
