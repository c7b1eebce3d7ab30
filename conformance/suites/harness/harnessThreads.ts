/**
 * The threads in which one harness is loaded. A job gets the thread that was used last, whose code
 * is the most optimized, or a new one if all are busy.
 */
import { UsageError } from '../../base/errors/usageError.ts';
import { realTimers } from '../../base/runtime/realTimers.ts';
import type { RunContext } from '../../project/tasks/runContext.ts';
import { ThreadEnded, WorkerPool, resolveWorkerPath } from '../../project/tasks/workerPool.ts';
import type { HarnessJob, HarnessSetup } from './worker.ts';

type Thread = WorkerPool<HarnessJob, unknown>;

/** Thrown when a thread of the harness exits or does not respond within the time limit. */
export class NoResponseError extends Error {}

/** All threads but one give back their memory if they have had no job for this long. */
const idleMsMax = 10_000;

export class HarnessThreads {
  readonly #setup: HarnessSetup;
  readonly #limits: RunContext['limits'];
  readonly #signal: AbortSignal;
  readonly #all: Thread[] = [];
  readonly #idle: { readonly thread: Thread; readonly timer: NodeJS.Timeout }[] = [];
  #errorBetweenJobs: NoResponseError | undefined;

  constructor(path: string, { transpiled, limits }: RunContext, signal: AbortSignal) {
    this.#setup = { path, transpiled };
    this.#limits = limits;
    this.#signal = signal;
  }

  async run<T>(title: string, job: HarnessJob): Promise<T> {
    const idle = this.#idle.pop();
    realTimers.clearTimeout(idle?.timer);
    const thread = idle?.thread ?? this.#createThread();
    // Loading has a time limit of its own, so that a run has the same time in every thread.
    if (idle === undefined && job.kind !== 'describe')
      await this.#runOn(thread, 'loading', { kind: 'describe' });
    const result = await this.#runOn(thread, title, job);
    const timer = realTimers.setTimeout(() => this.#retire(thread), idleMsMax).unref();
    this.#idle.push({ thread, timer });
    return result as T;
  }

  /** Throws if something that a run left behind, such as a timer, has ended an idle thread. */
  throwIfCrashed(): void {
    if (this.#errorBetweenJobs !== undefined) throw this.#errorBetweenJobs;
  }

  async close(): Promise<void> {
    for (const { timer } of this.#idle) realTimers.clearTimeout(timer);
    await Promise.all(this.#all.map((thread) => thread.close()));
  }

  #createThread(): Thread {
    const thread: Thread = new WorkerPool({
      path: resolveWorkerPath('./worker.js', import.meta.url),
      threads: 1,
      setup: this.#setup,
      memoryMb: this.#limits.memoryMb,
      onThreadEnded: (reason) => {
        const message = `the harness ended its thread between two runs: ${reason}`;
        this.#errorBetweenJobs ??= new NoResponseError(message);
      },
    });
    this.#all.push(thread);
    return thread;
  }

  #retire(thread: Thread): void {
    if (this.#idle.length <= 1) return;
    const index = this.#idle.findIndex((idle) => idle.thread === thread);
    this.#idle.splice(index, 1);
    void thread.close();
  }

  async #runOn(thread: Thread, title: string, job: HarnessJob): Promise<unknown> {
    const { timeoutMs } = this.#limits;
    const timeoutSignal = AbortSignal.timeout(timeoutMs);
    try {
      const stop = AbortSignal.any([this.#signal, timeoutSignal]);
      return await thread.run(job, { stop, showsLostOutput: job.kind !== 'control' });
    } catch (error) {
      // A thread whose job has failed is not used again.
      void thread.close();
      this.#signal.throwIfAborted();
      if (error instanceof UsageError) throw error;
      if (!(error instanceof ThreadEnded)) {
        const advice =
          'Have the run return a failure, or correct the harness; --debug shows where it threw.';
        throw new UsageError('harness-threw', `${title} threw ${String(error)}`, advice, error);
      }
      const reason = timeoutSignal.aborted
        ? `did not end within timeoutMs (${timeoutMs})`
        : `ended its thread: ${error.message}`;
      throw new NoResponseError(`${title} ${reason}`);
    }
  }
}
