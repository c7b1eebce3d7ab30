// Checks a running process against its spec, by sampling steps and evaluating them in a worker
// thread.
//
// Invariants:
// - The monitored process is delayed only by the time that it takes to copy a step.
// - An error in the monitor is never thrown into the monitored process.

import type { CodeView } from '../binding/binding.ts';
import { WorkerPool, workerOf } from '../model/workerPool.ts';
import { encodeValue, type JsonValue } from '../recording/encodeValue.ts';
import { UsageError } from '../sources/usageError.ts';
import type { TlaValue } from '../value/value.ts';
import type { Judged } from './createOracle.ts';

/** A step that no action of the spec allows. */
export interface RefusedStep {
  /** The action that came closest to matching; `location` is its first false conjunct. */
  readonly action: string;
  readonly location: { readonly file: string; readonly line: number; readonly column: number };
  /** A description of the violation and of what the step changed. */
  readonly message: string;
}

/** Options for {@link watchSteps}. */
export interface WatchOptions {
  /** Called for each checked step that the spec does not allow. */
  readonly onRefused: (step: RefusedStep) => void;
  /** Called if monitoring stops permanently because of an error. */
  readonly onEnded?: (error: Error) => void;
  /** Returns true if an error thrown by `view` should only skip that step. */
  readonly isSkipped?: (error: unknown) => boolean;
  /** Maximum fraction of one CPU core to use. Default: 0.05. */
  readonly share?: number;
  /** Heap limit of the worker thread in MB. Default: 256. */
  readonly memoryMb?: number;
  /** The base directory for relative paths. */
  readonly from?: string;
}

/** A runtime monitor and its counters. Created by {@link watchSteps}. */
export interface StepWatch<S> {
  /** Call on every state transition. Never throws. */
  see(before: S, after: S): void;
  readonly seen: number;
  readonly judged: number;
  readonly refused: number;
  /** Number of steps that were skipped, timed out or could not be evaluated. */
  readonly undecided: number;
  close(): Promise<void>;
}

export interface WatchSetup extends Omit<Judged<never>, 'view'> {
  readonly from: string;
}

export interface WatchedStep {
  readonly before: JsonValue;
  readonly after: JsonValue;
}

export interface WatchAnswer {
  readonly refused?: RefusedStep;
  readonly isUndecided?: boolean;
  readonly ms: number;
}

const shareDefault = 0.05;
const memoryMbDefault = 256;

const failedMax = 10;
/** The time charged against the CPU share for a step whose check failed with an error. */
const failedMs = 100;

const encoded = (view: CodeView): JsonValue => encodeValue(view as TlaValue, 'the state');

class Watch<S> implements StepWatch<S> {
  readonly #binding: Judged<S>;
  readonly #o: WatchOptions;
  readonly #pool: WorkerPool<WatchedStep, WatchAnswer>;
  #isBusy = false;
  #hasEnded = false;
  #dueMs = 0;
  /** The number of consecutive checks that failed with an error. */
  #failed = 0;
  seen = 0;
  judged = 0;
  refused = 0;
  undecided = 0;

  constructor(binding: Judged<S>, o: WatchOptions) {
    this.#binding = binding;
    this.#o = o;
    const { spec, model, libraries, hidden } = binding;
    const setup: WatchSetup = {
      spec,
      from: o.from ?? process.cwd(),
      ...(model !== undefined && { model }),
      ...(libraries && { libraries }),
      ...(hidden && { hidden }),
    };
    this.#pool = new WorkerPool({
      path: workerOf('watchWorker.js', import.meta.url),
      threads: 1,
      setup,
      memoryMb: o.memoryMb ?? memoryMbDefault,
    });
  }

  see(before: S, after: S): void {
    this.seen += 1;
    if (this.#isBusy || this.#hasEnded || performance.now() < this.#dueMs) return;
    this.#isBusy = true;
    this.#judge(before, after).catch((error: unknown) => this.#end(error as Error));
  }

  async #judge(before: S, after: S): Promise<void> {
    const { refused, isUndecided = false, ms } = await this.#answerTo(before, after);
    const { share = shareDefault, onRefused } = this.#o;
    this.#dueMs = performance.now() + ms / share - ms;
    this.#isBusy = false;
    if (isUndecided) this.undecided += 1;
    else this.judged += 1;
    if (refused === undefined) return;
    this.refused += 1;
    onRefused(refused);
  }

  /**
   * Checks a step in the worker. Once a check has succeeded, an error is attributed to the current
   * step, which counts as undecided. The pool replaces a worker that runs out of memory.
   */
  async #answerTo(before: S, after: S): Promise<WatchAnswer> {
    const { view } = this.#binding;
    const begun = performance.now();
    try {
      const step = { before: encoded(view(before)), after: encoded(view(after)) };
      const copiedMs = performance.now() - begun;
      const answer = await this.#pool.run(step);
      this.#failed = 0;
      return { ...answer, ms: answer.ms + copiedMs };
    } catch (error) {
      if (this.#o.isSkipped?.(error) === true)
        return { isUndecided: true, ms: performance.now() - begun };
      if (this.judged === 0 || ++this.#failed > failedMax) throw error;
      return { isUndecided: true, ms: failedMs };
    }
  }

  #end(error: Error): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    void this.close();
    try {
      this.#o.onEnded?.(error);
    } catch {
      // An error in the callback must not harm the monitored process either.
    }
  }

  async close(): Promise<void> {
    this.#hasEnded = true;
    await this.#pool.close().catch(() => undefined);
  }
}

/**
 * Monitors a running program by checking a sample of its steps against the spec in a worker thread.
 * Java is needed once per version of the spec.
 */
export function watchSteps<S>(binding: Judged<S>, o: WatchOptions): StepWatch<S> {
  const { share = shareDefault } = o;
  if (!(share > 0 && share <= 1))
    throw new UsageError('share', `share is ${share}`, 'Give a fraction of one core, such as 0.05, up to 1.');
  return new Watch(binding, o);
}
