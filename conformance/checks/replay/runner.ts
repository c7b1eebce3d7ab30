/**
 * Runs the paths that a replay strategy chose, on a driver (which executes the code and compares it
 * with the model), concurrently if the code allows it. A "lane" is one of the concurrent loops,
 * each of which runs one path at a time.
 *
 * Invariants: a run without any path fails, and a run that was stopped early never passes.
 */
import { performance } from 'node:perf_hooks';
import { setImmediate } from 'node:timers/promises';
import type { HistoryEvent } from '../../project/binding/operation.ts';
import type { ActionCoverage, EdgeCoverage } from './coverage.ts';
import type { Driver, DriverOptions, PathResult } from './driver.ts';
import { emptyFailure, type ReplayFailure } from '../../results/replay/failure.ts';
import type { Awaitable } from './running/callTimeLimit.ts';

export interface RunnerOptions extends DriverOptions {
  /**
   * How many paths may run at once, each on its own instance of the code. Default: the binding's
   * `subjects`, or 1.
   */
  readonly lanes?: number;
  /** No further path begins after this many have failed. Default: 10. */
  readonly maxFailures?: number;
  readonly onProgress?: (done: number) => void;
  /** Called when a path has ended. */
  readonly onPath?: (path: number, result: PathResult) => void;
}

export interface GraphRun<Failure = ReplayFailure> {
  readonly verdict: 'ok' | 'violation' | 'unknown';
  readonly reason?: string;
  readonly paths: number;
  readonly steps: number;
  /**
   * The number of paths from which the code legitimately departed, which hidden variables allow.
   * They count as not run.
   */
  readonly diverged: number;
  /** The paths that failed. `number` is the path's position in the input. */
  readonly failed: readonly { readonly number: number; readonly failure: Failure }[];
  /** The client-visible events of each path that had any. */
  readonly histories: readonly (readonly HistoryEvent[])[];
  readonly coverage: EdgeCoverage;
  readonly perAction: readonly ActionCoverage[];
  readonly seconds: number;
}

const maxFailuresDefault = 10;
const historiesMax = 100_000;
/** Pure code never yields by itself, so the runner yields to the event loop at this interval. */
export const yieldEveryMs = 50;

export class ConcurrentRunner {
  steps = 0;
  readonly lanes: number;
  readonly #startedMs = performance.now();
  readonly #failed: GraphRun['failed'][number][] = [];
  readonly #histories: (readonly HistoryEvent[])[] = [];
  #paths = 0;
  #diverged = 0;
  #undecided = 0;
  #yieldedAt = this.#startedMs;

  constructor(
    private readonly driver: Driver,
    private readonly options: RunnerOptions,
  ) {
    this.lanes = options.lanes ?? driver.instancesMax;
  }

  get shouldStop(): boolean {
    const { maxFailures = maxFailuresDefault } = this.options;
    const failed = this.#failed;
    if (this.driver.isStopped || failed.length >= maxFailures) return true;
    if (failed.length > 0 && this.driver.isBroken) return true;
    // An instance that timed out may still be running, so if only one may exist at a time, no other
    // can start.
    return this.lanes === 1 && failed.some(({ failure }) => failure.kind === 'no-answer');
  }

  /** Resolves when every path that was started has finished. */
  async run<P>(paths: Iterable<P>, run: (path: P) => Awaitable<PathResult>): Promise<void> {
    const queue = paths[Symbol.iterator]();
    const runLane = async (): Promise<void> => {
      while (!this.shouldStop) {
        const next = queue.next();
        if (next.done === true) return;
        this.#recordResult(this.#paths++, await run(next.value));
        if (performance.now() - this.#yieldedAt < yieldEveryMs) continue;
        await setImmediate();
        this.#yieldedAt = performance.now();
      }
    };
    await Promise.all(Array.from({ length: this.lanes }, runLane));
    queue.return?.();
  }

  /** Runs `work`, releases the driver and returns the combined result. */
  async runToResult(work: () => Promise<void>): Promise<GraphRun> {
    const { driver } = this;
    await work().finally(() => driver.release());
    const paths = this.#paths;
    const failed =
      paths === 0 && !driver.isStopped
        ? [{ number: 0, failure: emptyFailure('there is no path to run') }]
        : this.#failed.sort((a, b) => a.number - b.number);
    const reason = this.#inconclusiveReason();
    return {
      verdict: failed.length > 0 ? 'violation' : reason === undefined ? 'ok' : 'unknown',
      ...(reason !== undefined && { reason }),
      paths,
      steps: this.steps,
      diverged: this.#diverged,
      failed,
      histories: this.#histories,
      coverage: driver.coverage,
      perAction: driver.coverage.actions(Object.keys(this.options.parameterNames)),
      seconds: (performance.now() - this.#startedMs) / 1000,
    };
  }

  #recordResult(number: number, pathResult: PathResult): void {
    const { verdict, steps, events, failure } = pathResult;
    this.options.onPath?.(number, pathResult);
    this.options.onProgress?.(this.#paths);
    this.steps += steps;
    // `distinct` keeps the others, of which there may be very many.
    const isKept =
      !this.options.distinct || this.#failed.length === 0 || failure?.kind === 'no-answer';
    if (failure !== undefined && isKept) this.#failed.push({ number, failure });
    if (failure !== undefined) this.options.onFailure?.(failure);
    if (verdict === 'diverged') this.#diverged += 1;
    if (verdict === 'unknown') this.#undecided += 1;
    if (events.length > 0 && this.#histories.length < historiesMax) this.#histories.push(events);
  }

  #inconclusiveReason(): string | undefined {
    if (this.driver.isStopped) return `the run was stopped after ${this.#paths} paths`;
    if (this.#undecided === 0) return undefined;
    return `${this.#undecided} paths could not be followed within the restart limit`;
  }
}

export function runPaths<P>(
  driver: Driver,
  options: RunnerOptions,
  paths: Iterable<P>,
  run: (path: P) => Awaitable<PathResult>,
): Promise<GraphRun> {
  const runner = new ConcurrentRunner(driver, options);
  return runner.runToResult(() => runner.run(paths, run));
}
