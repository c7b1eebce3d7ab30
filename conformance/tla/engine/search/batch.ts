// The messages between the thread that owns a search (the coordinator) and its workers.

import type { MessagePort } from 'node:worker_threads';
import type { Shape } from '../flat/shape.ts';
import type { MemoPolicy } from '../memo/searchMemo.ts';
import type { PortableProgram } from './portableProgram.ts';
import type { TableSnapshot } from './recordTable.ts';
import type { Tables } from './tables.ts';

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
  readonly shapes: readonly Shape[];
  /** Undefined if the search has no memo. */
  readonly memoPolicy: MemoPolicy | undefined;
  /** The limit on the worker's heap. */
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

/** Marks a state that the worker has left to the coordinator. */
export const skipped = -1;

/** The outcome of expanding the first states of a batch. */
export interface BatchResult {
  /** For each of these states: where its steps end, or `skipped`. */
  readonly stepEnds: Int32Array;
  /** See `ExpanderOptions.stepLog`. */
  readonly steps: Int32Array;
  /** The records that the snapshots lack, in the order found, each preceded by its length. */
  readonly states: Int32Array;
  readonly classes: Int32Array;
  readonly hasIgnoredUpdate: boolean;
  readonly heapBytes: number;
}
