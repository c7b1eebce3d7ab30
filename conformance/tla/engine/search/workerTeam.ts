// Schedules the worker threads of a search. They expand batches of states further down the queue,
// while the coordinator works at its head. When the head reaches a batch, the coordinator recalls
// it, takes what the worker has finished, and expands the rest itself. This balances the load
// without any estimate of the threads' speeds, and makes a failed worker merely one that has
// finished nothing.

import { MessageChannel, receiveMessageOnPort, Worker } from 'node:worker_threads';
import { resolveWorkerPath } from '../../../base/installation/bundle.ts';
import { signal, skipped, type Batch, type BatchResult, type WorkerSetup } from './batch.ts';
import type { PortableProgram } from './portableProgram.ts';
import type { RecordTable } from './recordTable.ts';
import { forEachTable, type Tables } from './tables.ts';

/** A shorter search would end before a new thread has loaded and optimized its code. */
const startAfterMs = 250;
/**
 * Threads check a state twice if they find it at about the same time. Successors of nearby states
 * overlap most, so long batches repeat less work.
 */
const batchMs = 50;
/** A shorter batch is not worth its messages. */
const batchMsMin = 0.5;
/** With a second batch at hand, a worker need not wait while its first is merged. */
const batchesPerWorker = 2;
const waitMs = 5;
/** A worker that has not returned a recalled batch after this many waits is given up. */
const waitsMax = 2_000;

class WorkerHandle {
  /** The number of batches that it has not returned. */
  batchCount = 0;
  expandedCount = 0;
  heapBytes = 0;
  /** Why the worker is no longer used. */
  failure: string | undefined;
  readonly #worker: Worker;
  readonly #port: WorkerSetup['port'];
  readonly #signals = new Int32Array(new SharedArrayBuffer(8));
  readonly #positions = forEachTable(() => ({
    slotsLength: 0,
    addressesLength: 0,
    segmentCount: 0,
  }));

  constructor(setup: Omit<WorkerSetup, 'port' | 'signals'>) {
    const { port1, port2: port } = new MessageChannel();
    this.#port = port1;
    this.#signals[signal.recalled] = -1;
    this.#worker = new Worker(resolveWorkerPath('./worker.js', import.meta.url), {
      workerData: { ...setup, port, signals: this.#signals } satisfies WorkerSetup,
      transferList: [port],
      execArgv: [],
    });
    this.#worker.on('error', (error: Error) => this.stop(`failed (${error.message})`));
    this.#worker.on('exit', () => this.stop('ended'));
    this.#worker.unref();
  }

  get hasStarted(): boolean {
    return Atomics.load(this.#signals, signal.replies) > 0;
  }

  send(start: number, end: number, tables: Tables<RecordTable>): void {
    const snapshots = forEachTable((name) => tables[name].snapshot(this.#positions[name]));
    this.#port.postMessage({ start, end, snapshots } satisfies Batch);
    this.batchCount++;
  }

  recall(start: number): void {
    Atomics.store(this.#signals, signal.recalled, start);
  }

  /** Waits for the result of the oldest batch. Returns undefined if the worker has failed. */
  *receive(): Generator<void, BatchResult | undefined> {
    for (let waits = 0; this.failure === undefined; waits++) {
      const replies = Atomics.load(this.#signals, signal.replies);
      const result = receiveMessageOnPort(this.#port)?.message as BatchResult | undefined;
      if (result !== undefined) {
        this.batchCount--;
        this.heapBytes = result.heapBytes;
        return result;
      }
      if (waits === waitsMax) this.stop('did not respond');
      Atomics.wait(this.#signals, signal.replies, replies, waitMs);
      yield;
    }
    return undefined;
  }

  stop(failure: string): void {
    this.failure ??= failure;
    this.heapBytes = 0;
    this.#port.close();
    void this.#worker.terminate();
  }
}

export interface TeamOptions {
  /** The number of workers, which excludes the coordinator. */
  readonly size: number;
  readonly program: () => PortableProgram;
  readonly setup: Omit<WorkerSetup, 'program' | 'port' | 'signals'>;
  /** See `ExploreOptions`. */
  readonly fixedBatchSize: number | undefined;
}

export class WorkerTeam {
  readonly #tables: Tables<RecordTable>;
  readonly #options: TeamOptions;
  readonly #createdAtMs = performance.now();
  readonly #workers: WorkerHandle[] = [];
  #startFailure: string | undefined;
  /** The batches that have not been collected, in the order of the queue. */
  readonly #batches: { readonly start: number; readonly worker: WorkerHandle }[] = [];
  /** The end of the last batch. */
  #assignedEnd = 0;

  constructor(tables: Tables<RecordTable>, options: TeamOptions) {
    this.#tables = tables;
    this.#options = options;
  }

  /** The index at which the coordinator must call `collect`. */
  get nextBatchStart(): number {
    return this.#batches[0]?.start ?? Infinity;
  }

  get heapBytes(): number {
    return this.#workers.reduce((sum, { heapBytes }) => sum + heapBytes, 0);
  }

  /** The number of states expanded by each worker that has expanded any. */
  get expandedCounts(): number[] {
    return this.#workers.map(({ expandedCount }) => expandedCount).filter((count) => count > 0);
  }

  get failure(): string | undefined {
    const failure = this.#startFailure ?? this.#workers.find((each) => each.failure)?.failure;
    return failure && `a worker thread ${failure}, so the search continued without it`;
  }

  /** Gives batches to the workers that lack them. `head` is the index of the next state to expand. */
  assign(head: number, levelEnd: number): void {
    const { states } = this.#tables;
    const size = this.#options.fixedBatchSize ?? this.#batchSize(head);
    if (size === 0) return;
    this.#startWorkers();
    for (let count = 0; count < batchesPerWorker; count++)
      for (const worker of this.#workers) {
        if (worker.batchCount > count || worker.failure !== undefined) continue;
        if (!worker.hasStarted && this.#options.fixedBatchSize === undefined) continue;
        const start = Math.max(this.#assignedEnd, head + size);
        if (start + size > states.size) return;
        // The coordinator must stop at the end of a level, to see where the next one ends.
        this.#assignedEnd = start < levelEnd ? Math.min(start + size, levelEnd) : start + size;
        worker.send(start, this.#assignedEnd, this.#tables);
        this.#batches.push({ start, worker });
      }
  }

  /** Takes back the first batch, with what its worker has finished. */
  *collect(): Generator<void, BatchResult | undefined> {
    const { start, worker } = this.#batches.shift()!;
    if (this.#options.fixedBatchSize === undefined) worker.recall(start);
    const result = yield* worker.receive();
    for (const end of result?.stepEnds ?? []) if (end !== skipped) worker.expandedCount++;
    return result;
  }

  close(): void {
    for (const worker of this.#workers) worker.stop('was stopped');
  }

  /** Returns 0 if workers would not pay. */
  #batchSize(head: number): number {
    const elapsedMs = performance.now() - this.#createdAtMs;
    if (elapsedMs < startAfterMs) return 0;
    const statesPerMs = head / elapsedMs;
    const queued = this.#tables.states.size - head;
    const share = Math.floor(queued / (this.#options.size * batchesPerWorker + 1));
    return share < statesPerMs * batchMsMin ? 0 : Math.min(share, Math.ceil(statesPerMs * batchMs));
  }

  #startWorkers(): void {
    if (this.#workers.length > 0 || this.#startFailure !== undefined) return;
    const { size, program } = this.#options;
    try {
      const setup = { ...this.#options.setup, program: program() };
      while (this.#workers.length < size) this.#workers.push(new WorkerHandle(setup));
    } catch (error) {
      this.#startFailure = `could not start (${(error as Error).message})`;
    }
  }
}
