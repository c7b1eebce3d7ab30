/**
 * Checks history files in worker threads. Results are in the order of the files, and the first
 * error stops the remaining checks.
 *
 * An abort terminates the threads instead of waiting for their searches. So does the time limit, if
 * a thread is stuck in one call of a slow model. The thread's last partial result is then reported.
 */
import { unfinishedResult } from './evidence.ts';
import { collectResults, forFile, type CheckedFile } from './linearizeFiles.ts';
import { HistoryError } from '../../base/errors/historyError.ts';
import { ThreadEnded, WorkerPool } from '../../project/tasks/workerPool.ts';
import type { FileJob } from './checkFiles.ts';

/** A worker's result. An invalid history yields an error message, and is not a worker failure. */
export type FileJobResult = { readonly results: CheckedFile[] } | { readonly historyError: string };

interface ThreadOptions {
  readonly count: number;
  /** The path of the worker's module. */
  readonly path: string;
  readonly signal: AbortSignal;
}

/**
 * The worker reports a partial result before it starts to check a file, and again before and
 * after each part of a violation's explanation.
 */
type FilePool = WorkerPool<FileJob, FileJobResult, CheckedFile>;

export async function checkInWorkerThreads(
  jobs: readonly FileJob[],
  { count, path, signal }: ThreadOptions,
): Promise<CheckedFile[]> {
  signal.throwIfAborted();
  const pool: FilePool = new WorkerPool({ path, threads: count });
  try {
    return await runFileJobs(pool, jobs, signal);
  } finally {
    await pool.close();
  }
}

async function runFileJobs(
  pool: FilePool,
  jobs: readonly FileJob[],
  signal: AbortSignal,
): Promise<CheckedFile[]> {
  const checks = jobs.map((job) => runFileJob(pool, job, signal));
  const settled = Promise.allSettled(checks);
  const results: CheckedFile[] = [];
  const isViolation = ({ verdict }: CheckedFile): boolean => verdict === 'violation';
  // Each error is handled in the order of the files, so that it cannot hide an earlier violation.
  // An abort ends all checks at once, and must not hide the violation of a later file either.
  for (const [at, { file }] of jobs.entries()) {
    const [{ status }] = await Promise.allSettled([checks[at]!]);
    const known =
      status === 'rejected' && signal.aborted
        ? (await settled).flatMap((each) => (each.status === 'fulfilled' ? each.value : []))
        : results;
    await collectResults(results, file, checks[at]!, known.some(isViolation));
  }
  return results;
}

/**
 * A thread is terminated after this multiple of the time limit, so that it has a grace period in
 * which to stop its own search. The grace period must stay below a tenth of the limit.
 */
const graceFactor = 1.06;

/**
 * For each part of an explanation, and for the timeline, a thread has what is left of the time
 * limit, within these bounds. It ends both by itself before that, unless the model hangs.
 */
const explainMs = { min: 2000, max: 20_000 };

async function runFileJob(
  pool: FilePool,
  job: FileJob,
  signal: AbortSignal,
): Promise<CheckedFile[]> {
  const { limitMs = Infinity } = job;
  const timeout = new AbortController();
  let timer: NodeJS.Timeout | undefined;
  let partialResult: CheckedFile | undefined;
  let reportedAtMs = 0;
  let deadlineMs = Infinity;
  let isSettled = false;
  const onMessage = (partial: CheckedFile): void => {
    const isViolation = partial.verdict === 'violation';
    if (!isViolation) deadlineMs = performance.now() + limitMs;
    const leftMs = Math.max(deadlineMs - performance.now(), Math.min(limitMs, explainMs.min));
    const timeoutMs = graceFactor * (isViolation ? Math.min(leftMs, explainMs.max) : limitMs);
    // A violation in one history decides the file's verdict, even if the check of a later history
    // hangs.
    isSettled ||= partialResult?.verdict === 'violation' && !isViolation;
    if (!isSettled) {
      partialResult = partial;
      reportedAtMs = performance.now();
    }
    clearTimeout(timer);
    if (timeoutMs !== Infinity) timer = setTimeout(() => timeout.abort(), timeoutMs);
  };
  try {
    const result = await pool.run(job, {
      onMessage,
      stop: AbortSignal.any([timeout.signal, signal]),
    });
    if ('historyError' in result) throw new HistoryError(result.historyError);
    return result.results;
  } catch (error) {
    if (partialResult?.verdict !== 'violation') signal.throwIfAborted();
    if (partialResult === undefined || !(error instanceof ThreadEnded)) throw error;
    const seconds = partialResult.seconds + (performance.now() - reportedAtMs) / 1000;
    if (timeout.signal.aborted || partialResult.verdict === 'violation')
      return [{ ...partialResult, seconds }];
    if ((error.cause as NodeJS.ErrnoException).code !== 'ERR_WORKER_OUT_OF_MEMORY') throw error;
    const { operations, model } = partialResult;
    const reason = 'memory limit reached inside a call to the model';
    const result = unfinishedResult(job.consistency, { operations, reason, spent: 'memory' });
    return [{ ...forFile(result, job.file), model, seconds }];
  } finally {
    clearTimeout(timer);
  }
}
