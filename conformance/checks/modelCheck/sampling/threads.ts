/**
 * Runs independent sampling searches in threads. To stop them, it first lets each finish its step,
 * then has it abandon the step, and finally terminates the thread.
 *
 * Invariant: after a failure, the other searches continue to the same number of steps. With a budget
 * in steps, the earliest failure therefore does not depend on the speed of the threads.
 */
import { setMaxListeners } from 'node:events';
import { machine } from '../../../base/limits/machine.ts';
import { resolveWorkerPath, ThreadEnded, WorkerPool } from '../../../project/tasks/workerPool.ts';
import type {
  SamplingModel,
  SamplingOptions,
  SamplingStatistics,
} from '../../../tla/engine/entry/sampling.ts';
import type { TlcTraceStep } from '../../../tla/tlc/result.ts';
import type { GoalSpec } from '../../../tla/transitions/goals.ts';
import type { GoalResult } from '../../../tla/transitions/goalSchema.ts';
import type { CheckContext, SampleBudget } from '../checkTypes.ts';
import { progressReporter, type Finding } from '../engineSearch.ts';

export interface SamplingJob {
  readonly model: SamplingModel;
  readonly options: SamplingOptions;
  readonly steps: number;
  readonly paths: number;
  readonly goals: GoalSpec | undefined;
  /** One shared number, which is lowered to end all searches. */
  readonly stepLimit: Float64Array;
  /** One shared flag, which ends an evaluation. */
  readonly isAbandoned: Int32Array;
  /** A shared bit for each hash of a state. */
  readonly visited: Int32Array;
}

export interface ThreadReport extends Omit<SamplingStatistics, 'cells'> {
  /** The number of bits that this thread set in `visited`. */
  readonly states: number;
  readonly goals: readonly GoalResult[];
  readonly finding?: Finding;
  readonly shrunkFrom?: number;
  readonly hasNoInitialState?: boolean;
  /** For about how long an abandoned step had run. Infinite if the thread had to be terminated. */
  readonly stalledMs?: number;
  readonly paths?: readonly TlcTraceStep[][];
}

export interface ThreadsResult {
  readonly reports: readonly ThreadReport[];
  readonly workers: number;
  readonly restarts: number;
  readonly isOutOfTime: boolean;
}

/** When the search stops, a slow step gets this much longer. */
const abandonAfterMs = 1_000;
const terminateAfterMs = 5_000;
/** A search that fills its heap later has stored too many paths, and a new one takes its place. */
const restartStepsMin = 10_000;
/** One bit for each hash of a state, so the count of distinct states stops growing at 134 million. */
const visitedBytes = 2 ** 24;
/** The memory of the main thread, that of a worker besides its heap, and a worker's smallest heap. */
const mainThreadMb = 200;
const threadOverheadMb = 70;
const heapMbMin = 190;

const notStarted: ThreadReport = {
  steps: 0,
  depth: 0,
  states: 0,
  skipped: 0,
  actions: [],
  properties: [],
  exceptUpdates: [],
  goals: [],
};

export function totalsOf(
  reports: readonly ThreadReport[],
): Record<'generated' | 'distinct' | 'depth', number> {
  return {
    generated: reports.reduce((sum, { steps }) => sum + steps, 0),
    distinct: reports.reduce((sum, { states }) => sum + states, 0),
    depth: Math.max(...reports.map(({ depth }) => depth)),
  };
}

export async function sampleInThreads(
  model: SamplingModel,
  { seed, steps = Infinity, budgetMs, paths = 0 }: SampleBudget,
  { options, model: { cfg }, goals }: CheckContext,
): Promise<ThreadsResult> {
  const { signal, timeoutMs, memoryMb } = options;
  const fitting = Math.floor((memoryMb - mainThreadMb) / (heapMbMin + threadOverheadMb));
  const threads =
    typeof options.workers === 'number'
      ? options.workers
      : Math.max(1, Math.min(machine().cores, fitting));
  const shareOf = (total: number, parts: number, i: number): number =>
    Math.floor((total + parts - 1 - i) / parts);
  const shares =
    typeof steps === 'number'
      ? Array.from({ length: threads }, (_, i) => shareOf(steps, threads, i))
      : steps;
  const workers = Math.min(threads, shares.filter((share) => share > 0).length);
  const pool = new WorkerPool<SamplingJob, ThreadReport, ThreadReport>({
    path: resolveWorkerPath('./worker.js', import.meta.url),
    threads: workers,
    memoryMb: Math.max(heapMbMin, (memoryMb - mainThreadMb) / workers - threadOverheadMb),
  });
  const stepLimit = new Float64Array(new SharedArrayBuffer(8)).fill(Infinity);
  const isAbandoned = new Int32Array(new SharedArrayBuffer(4));
  const visited = new Int32Array(new SharedArrayBuffer(visitedBytes));
  const shared = { model, goals, stepLimit, isAbandoned, visited };
  const termination = new AbortController();
  setMaxListeners(0, termination.signal);
  const timers: NodeJS.Timeout[] = [];
  const stop = (): void => {
    stepLimit[0] = 0;
    timers.push(setTimeout(() => Atomics.store(isAbandoned, 0, 1), abandonAfterMs));
    timers.push(setTimeout(() => termination.abort(), terminateAfterMs));
  };
  let isOutOfTime = false;
  const onTimeUp = (): void => {
    isOutOfTime = true;
    stop();
  };
  let deadline = setTimeout(onTimeUp, timeoutMs);
  const reports = shares.map(() => notStarted);
  const showProgress = progressReporter(options.onProgress, 'sampling');
  const run = async (share: number, stream: number, pathCount: number): Promise<void> => {
    if (share === 0) return;
    const onMessage = (report: ThreadReport): void => {
      // The budget starts with the first step, so that a slow start cannot use it up.
      if (budgetMs !== undefined && reports.every((each) => each === notStarted)) {
        clearTimeout(deadline);
        deadline = setTimeout(onTimeUp, budgetMs);
      }
      reports[stream] = report;
      if (report.finding) stepLimit[0] = Math.min(stepLimit[0]!, report.steps);
      if (report.steps > 0) showProgress(() => ({ ...totalsOf(reports), queue: 0 }));
    };
    const search = { seed, stream, checkDeadlock: cfg.checkDeadlock ?? true };
    const job = { ...shared, options: search, steps: share, paths: pathCount };
    const onError = (error: unknown): ThreadReport =>
      afterEnd(reports[stream]!, error, termination.signal.aborted);
    const last = await pool.run(job, { onMessage, stop: termination.signal }).catch(onError);
    if (last.finding?.kind !== 'memory' || last.steps < restartStepsMin) return onMessage(last);
    return run(share - last.steps, reports.push(notStarted) - 1, pathCount);
  };
  signal?.addEventListener('abort', stop);
  try {
    signal?.throwIfAborted();
    await Promise.all(shares.map((share, i) => run(share, i, shareOf(paths, shares.length, i))));
    return { reports, workers, restarts: reports.length - shares.length, isOutOfTime };
  } finally {
    signal?.removeEventListener('abort', stop);
    await pool.close();
    for (const timer of [deadline, ...timers]) clearTimeout(timer);
  }
}

/** Completes the last report of a thread that ended without a result. */
function afterEnd(last: ThreadReport, error: unknown, isTerminated: boolean): ThreadReport {
  if (!(error instanceof ThreadEnded)) throw error;
  if (isTerminated) return last === notStarted ? last : { ...last, stalledMs: Infinity };
  if ((error.cause as NodeJS.ErrnoException).code !== 'ERR_WORKER_OUT_OF_MEMORY') throw error;
  const message = 'A worker needs more than its share of the memory.';
  return { ...last, finding: { verdict: 'unknown', kind: 'memory', message } };
}
