/**
 * Runs the paths that a replay strategy chose, on a driver (which executes the code and compares it
 * with the model), concurrently if the code allows it. A "lane" is one of the concurrent loops,
 * each of which runs one path at a time.
 *
 * Invariant: a run that was stopped early is unfinished.
 */
import { performance } from 'node:perf_hooks';
import { setImmediate } from 'node:timers/promises';
import type { Driver, DriverOptions, PathResult } from '../drivers/driver.ts';
import type { ReplayFailure } from '../../../results/replay/failure.ts';
import type { Awaitable } from '../../../base/userCode/callTimeLimit.ts';
import type { CodeHistories } from './histories/codeHistories.ts';
import type { DistinctFailures } from '../triage/distinct/distinctFailures.ts';
import type { Detours } from '../triage/distinct/detours.ts';
import type { Waivers } from '../triage/waivers/waivers.ts';
import { type PartOfType, emptyPart } from './part.ts';

export interface RunnerOptions extends DriverOptions {
  /**
   * How many paths may run at once, each on its own instance of the code. Default: the binding's
   * `subjects`, or 1.
   */
  readonly lanes?: number | undefined;
  /** No further path begins after this many have failed. Default: 10. */
  readonly maxFailures?: number;
  readonly onProgress?: ((done: number) => void) | undefined;
  /** Receives a failure as soon as it is found, in case the code then blocks or ends its thread. */
  readonly onFailure?: ((failure: ReplayFailure) => void) | undefined;
  readonly histories?: CodeHistories | undefined;
  /** Both are present if the replay continues after a failure. */
  readonly distinct?: DistinctFailures | undefined;
  readonly detours?: Detours | undefined;
  /** The binding's known bugs. */
  readonly waivers?: Waivers | undefined;
}

const maxFailuresDefault = 10;
/** Pure code never yields by itself, so the runner yields to the event loop at this interval. */
export const yieldEveryMs = 50;

export class ConcurrentRunner {
  steps = 0;
  readonly lanes: number;
  /** `number` is the path's position in the input. */
  readonly #failed: { readonly number: number; readonly failure: ReplayFailure }[] = [];
  #paths = 0;
  #diverged = 0;
  #undecided = 0;
  #yieldedAt = performance.now();
  readonly #driver: Driver;
  readonly #options: RunnerOptions;

  constructor(driver: Driver, options: RunnerOptions) {
    this.#driver = driver;
    this.#options = options;
    this.lanes = options.lanes ?? driver.instancesMax;
  }

  get shouldStop(): boolean {
    const { maxFailures = maxFailuresDefault } = this.#options;
    const failed = this.#failed;
    if (this.#driver.isStopped || failed.length >= maxFailures) return true;
    if (failed.length > 0 && this.#driver.isBroken) return true;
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
  async runToResult(work: () => Promise<void>): Promise<PartOfType<'paths'>> {
    const driver = this.#driver;
    await work().finally(() => driver.release());
    const reason = this.#inconclusiveReason();
    return {
      ...emptyPart,
      type: 'paths',
      unfinished: reason === undefined ? undefined : { reason },
      failures: this.#failed.sort((a, b) => a.number - b.number).map(({ failure }) => failure),
      paths: this.#paths,
      steps: this.steps,
      diverged: this.#diverged,
      taken: driver.coverage.taken,
    };
  }

  #recordResult(number: number, { verdict, steps, failure }: PathResult): void {
    this.#options.onProgress?.(this.#paths);
    this.steps += steps;
    // `distinct` keeps the others, of which there may be very many.
    const isKept =
      !this.#options.distinct || this.#failed.length === 0 || failure?.kind === 'no-answer';
    if (failure !== undefined && isKept) this.#failed.push({ number, failure });
    if (failure !== undefined) this.#options.onFailure?.(failure);
    if (verdict === 'diverged') this.#diverged += 1;
    if (verdict === 'unknown') this.#undecided += 1;
  }

  #inconclusiveReason(): string | undefined {
    if (this.#driver.isStopped) return `the run was stopped after ${this.#paths} paths`;
    if (this.#undecided === 0) return undefined;
    return `${this.#undecided} paths could not be followed within the restart limit`;
  }
}

export function runPaths<P>(
  driver: Driver,
  options: RunnerOptions,
  paths: Iterable<P>,
  run: (path: P) => Awaitable<PathResult>,
): Promise<PartOfType<'paths'>> {
  const runner = new ConcurrentRunner(driver, options);
  return runner.runToResult(() => runner.run(paths, run));
}
