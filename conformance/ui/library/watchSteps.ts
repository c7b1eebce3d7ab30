// Checks a running process against its spec, by sampling steps and evaluating them in a worker
// thread.
//
// Invariants:
// - The monitored process is delayed only by the time that it takes to copy a step.
// - An error in the monitor is never thrown into the monitored process.

import { attempt } from '../../base/errors/attempt.ts';
import type { CodeView } from '../../project/binding/binding.ts';
import { exhaustiveFieldList, rejectUnknownOptions } from '../../project/binding/fields.ts';
import { WorkerPool, resolveWorkerPath } from '../../project/tasks/workerPool.ts';
import { encodeValue, type JsonValue } from '../../project/recording/encodeValue.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import type { TlaValue } from '../../tla/value/value.ts';
import { gap, type Claim, type Gap } from '../../base/verdict/findings.ts';
import type { Judged } from '../../checks/validate/oracle.ts';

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
  /** Number of steps passed to `see`. */
  readonly seen: number;
  /** Number of steps that were checked and got a verdict. */
  readonly judged: number;
  /** Number of checked steps that the spec does not allow. */
  readonly refused: number;
  /** Number of steps that were skipped, timed out or could not be evaluated. */
  readonly undecided: number;
  /** That the program's steps are steps of the spec, with the checked steps as its evidence. */
  readonly claims: readonly Claim[];
  /** Says if steps were undecided, none was checked, or monitoring has stopped. */
  readonly gaps: readonly Gap[];
  close(): Promise<void>;
}

export interface WatchSetup extends Omit<Judged<never>, 'view'> {
  readonly from: string;
}

export interface WatchedStep {
  readonly before: JsonValue;
  readonly after: JsonValue;
}

export interface StepCheckResult {
  readonly refused?: RefusedStep;
  /** Why the step was refused, in one line. */
  readonly summary?: string;
  readonly isUndecided?: boolean;
  readonly ms: number;
}

const optionNames = exhaustiveFieldList<WatchOptions>()([
  'onRefused',
  'onEnded',
  'isSkipped',
  'share',
  'memoryMb',
  'from',
]);

const shareDefault = 0.05;
const memoryMbDefault = 256;

const consecutiveFailuresMax = 10;
/** The time charged against the CPU share for a step whose check failed with an error. */
const failedStepCostMs = 100;

const encodeView = (view: CodeView): JsonValue => encodeValue(view as TlaValue, 'the state');

class StepMonitor<S> implements StepWatch<S> {
  readonly #binding: Judged<S>;
  readonly #options: WatchOptions;
  readonly #pool: WorkerPool<WatchedStep, StepCheckResult>;
  #isBusy = false;
  #isStopped = false;
  #nextSampleMs = 0;
  /** The number of consecutive checks that failed with an error. */
  #consecutiveFailures = 0;
  #firstRefusal: string | undefined;
  #error: Error | undefined;
  seen = 0;
  judged = 0;
  refused = 0;
  undecided = 0;

  constructor(binding: Judged<S>, options: WatchOptions) {
    this.#binding = binding;
    this.#options = options;
    const { spec, model, libraries, hidden } = binding;
    const setup: WatchSetup = {
      spec,
      from: options.from ?? process.cwd(),
      ...(model !== undefined && { model }),
      ...(libraries && { libraries }),
      ...(hidden && { hidden }),
    };
    this.#pool = new WorkerPool({
      path: resolveWorkerPath('watchWorker.js', import.meta.url),
      threads: 1,
      setup,
      memoryMb: options.memoryMb ?? memoryMbDefault,
    });
  }

  get claims(): Claim[] {
    const [subject, violation] = [this.#binding.spec, this.#firstRefusal];
    const claim = { kind: 'trace', name: 'steps', subject, scope: 'sampled' } as const;
    return [{ ...claim, evidence: this.judged, ...(violation && { violation }) }];
  }

  get gaps(): Gap[] {
    const details = { subject: this.#binding.spec, name: 'steps' };
    const gaps: Gap[] = [];
    if (this.#error !== undefined) {
      const next = 'Correct the view or the spec, and start a new monitor.';
      gaps.push(
        gap('undecided', `monitoring stopped: ${String(this.#error)}`, { ...details, next }),
      );
    } else if (this.judged === 0) gaps.push(gap('nothing-checked', 'no step was checked', details));
    if (this.undecided > 0)
      gaps.push(
        gap('undecided-step', 'a step got no verdict', { ...details, count: this.undecided }),
      );
    return gaps;
  }

  see(before: S, after: S): void {
    this.seen += 1;
    if (this.#isBusy || this.#isStopped || performance.now() < this.#nextSampleMs) return;
    this.#isBusy = true;
    this.#checkStep(before, after).catch((error: unknown) => this.#stop(error as Error));
  }

  async #checkStep(before: S, after: S): Promise<void> {
    const { refused, summary, isUndecided = false, ms } = await this.#runInWorker(before, after);
    const { share = shareDefault, onRefused } = this.#options;
    this.#nextSampleMs = performance.now() + ms / share - ms;
    this.#isBusy = false;
    if (isUndecided) this.undecided += 1;
    else this.judged += 1;
    if (refused === undefined) return;
    this.refused += 1;
    this.#firstRefusal ??= summary;
    onRefused(refused);
  }

  /**
   * Checks a step in the worker. Once a check has succeeded, an error is attributed to the current
   * step, which counts as undecided. The pool replaces a worker that runs out of memory.
   */
  async #runInWorker(before: S, after: S): Promise<StepCheckResult> {
    const { view } = this.#binding;
    const startMs = performance.now();
    try {
      const step = { before: encodeView(view(before)), after: encodeView(view(after)) };
      const copyMs = performance.now() - startMs;
      const result = await this.#pool.run(step);
      this.#consecutiveFailures = 0;
      return { ...result, ms: result.ms + copyMs };
    } catch (error) {
      if (this.#options.isSkipped?.(error) === true)
        return { isUndecided: true, ms: performance.now() - startMs };
      if (this.judged === 0 || ++this.#consecutiveFailures > consecutiveFailuresMax) throw error;
      return { isUndecided: true, ms: failedStepCostMs };
    }
  }

  #stop(error: Error): void {
    if (this.#isStopped) return;
    this.#isStopped = true;
    this.#error = error;
    void this.close();
    // An error in the callback must not harm the monitored process either.
    attempt(() => this.#options.onEnded?.(error));
  }

  async close(): Promise<void> {
    this.#isStopped = true;
    await this.#pool.close().catch(() => undefined);
  }
}

/**
 * Monitors a running program by checking a sample of its steps against the spec in a worker thread.
 * Java is needed once per version of the spec.
 */
export function watchSteps<S>(binding: Judged<S>, options: WatchOptions): StepWatch<S> {
  rejectUnknownOptions('watchSteps', options, optionNames);
  const { share = shareDefault } = options;
  if (!(share > 0 && share <= 1))
    throw new UsageError(
      'share',
      `share is ${share}`,
      'Give a fraction of one core, such as 0.05, up to 1.',
    );
  return new StepMonitor(binding, options);
}
