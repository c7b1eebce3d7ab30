/**
 * Runs jobs concurrently, within the threads and the memory of a run. Jobs may be added at any time.
 * Among those that can start, or among the urgent ones if there are any, it chooses in this order:
 *
 * 1. a step of a series, which may be of any length: each series gets a thread, and together they
 *    get at least half of all threads;
 * 2. the longest of the jobs that might otherwise end alone;
 * 3. any other job, by rank, and the longest of a rank first;
 * 4. a further step of a series, because each thread that it uses must first load its code.
 *
 * Invariants:
 * - Every job runs exactly once, unless its signal is aborted first.
 * - A failed job does not block the others.
 */
import { realTimers } from '../../base/runtime/realTimers.ts';

export interface Job {
  readonly id: string;
  /** Lower ranks start first. */
  readonly rank: number;
  /** Set for the jobs that the first result needs. */
  readonly isUrgent?: boolean;
  /** A rough estimate of its duration. */
  readonly seconds: number;
  /** An estimate of the most memory that it needs. */
  readonly memoryMb: number;
  /** The IDs of the jobs that must finish first. Those that were never added are ignored. */
  readonly after?: readonly string[];
  /** Jobs that name the same resource never run at the same time. */
  readonly exclusiveResource?: string;
  /** Names the larger piece of work of which this job is one step. */
  readonly series?: string;
}

export interface Scheduled<T> extends Job {
  readonly task: T;
}

export interface Capacity {
  readonly threads: number;
  /** A job that needs more than this runs alone. */
  readonly memoryMb: number;
}

interface WaitingJob extends Job {
  readonly signal: AbortSignal;
  readonly wake: () => void;
}

/** A job is started as early as if it took this many times its estimate. */
const estimateMargin = 2;

export class Scheduler {
  readonly capacity: Capacity;
  readonly #waiting = new Set<WaitingJob>();
  readonly #running = new Set<Job>();
  readonly #unfinishedIds = new Set<string>();
  #isChoicePending = false;

  constructor(capacity: Capacity) {
    this.capacity = capacity;
  }

  /** Calls `work` when it is the job's turn. Rejects without doing so if `signal` is aborted first. */
  async run<T>(job: Job, signal: AbortSignal, work: () => Promise<T>): Promise<T> {
    this.#unfinishedIds.add(job.id);
    // A signal keeps only one copy of a listener, however many jobs share it.
    signal.addEventListener('abort', this.#chooseSoon, { once: true });
    const woken = await new Promise<Job>((resolve) => {
      const waiting: WaitingJob = { ...job, signal, wake: () => resolve(waiting) };
      this.#waiting.add(waiting);
      this.#chooseSoon();
    });
    try {
      signal.throwIfAborted();
      return await work();
    } finally {
      this.#running.delete(woken);
      this.#unfinishedIds.delete(job.id);
      this.#chooseSoon();
    }
  }

  /** The delay lets the caller add all of its jobs, or the next step of a series, before a choice. */
  readonly #chooseSoon = (): void => {
    if (this.#isChoicePending) return;
    this.#isChoicePending = true;
    realTimers.setImmediate(() => {
      this.#isChoicePending = false;
      this.#startJobs();
    });
  };

  #startJobs(): void {
    for (const job of this.#waiting) if (job.signal.aborted) this.#wake(job);
    while (this.#running.size < this.capacity.threads) {
      const job = this.#choose();
      // Smaller jobs do not overtake one that lacks memory, or it would start last.
      if (job === undefined || !this.#hasMemoryFor(job)) return;
      this.#running.add(job);
      this.#wake(job);
    }
  }

  #wake(job: WaitingJob): void {
    this.#waiting.delete(job);
    job.wake();
  }

  #choose(): WaitingJob | undefined {
    const running = [...this.#running];
    const startable = [...this.#waiting]
      .filter((job) => this.#canStart(job, running))
      .sort((a, b) => a.rank - b.rank);
    const urgent = startable.filter(({ isUrgent }) => isUrgent);
    const ready = urgent.length > 0 ? urgent : startable;
    const busySeries = running.flatMap(({ series }) => series ?? []);
    const steps = ready.filter(({ series }) => series !== undefined);
    const stepOfIdleSeries = steps.find(({ series }) => !busySeries.includes(series!));
    if (stepOfIdleSeries !== undefined) return stepOfIdleSeries;
    if (steps.length > 0 && busySeries.length + 1 <= this.capacity.threads / 2) return steps[0];
    const others = ready.filter(({ series }) => series === undefined);
    return this.#chooseByLength(others) ?? steps[0];
  }

  #canStart({ after = [], exclusiveResource }: Job, running: readonly Job[]): boolean {
    if (after.some((id) => this.#unfinishedIds.has(id))) return false;
    if (exclusiveResource === undefined) return true;
    return running.every((job) => job.exclusiveResource !== exclusiveResource);
  }

  #hasMemoryFor(job: Job): boolean {
    const neededMb = [job, ...this.#running].reduce((sum, { memoryMb }) => sum + memoryMb, 0);
    return this.#running.size === 0 || neededMb <= this.capacity.memoryMb;
  }

  /** `ready` must be sorted by rank. */
  #chooseByLength(ready: readonly WaitingJob[]): WaitingJob | undefined {
    const waiting = [...this.#waiting].filter(({ series }) => series === undefined);
    const chains = ready
      .map((job) => ({ job, seconds: chainSeconds(job, waiting) }))
      .sort((a, b) => b.seconds - a.seconds || b.job.seconds - a.job.seconds);
    const [longest] = chains;
    if (longest === undefined) return undefined;
    // It would end alone if the remaining work could not keep the other threads busy meanwhile.
    const otherThreads = this.capacity.threads - 1;
    const remainingSeconds = totalSeconds(waiting) - longest.seconds;
    if (remainingSeconds < estimateMargin * longest.seconds * otherThreads) return longest.job;
    return chains.find(({ job }) => job.rank === ready[0]!.rank)!.job;
  }
}

const totalSeconds = (jobs: readonly Job[]): number =>
  jobs.reduce((sum, { seconds }) => sum + seconds, 0);

/** The time from a job's start until the jobs that must follow it, or share its resource, have ended. */
function chainSeconds(job: Job, waiting: readonly Job[]): number {
  const { id, seconds, exclusiveResource } = job;
  if (exclusiveResource !== undefined)
    return totalSeconds(waiting.filter((each) => each.exclusiveResource === exclusiveResource));
  const dependents = waiting.filter(({ after }) => after?.includes(id));
  return seconds + Math.max(0, ...dependents.map((each) => chainSeconds(each, waiting)));
}
