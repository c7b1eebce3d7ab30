/**
 * Checks history files in worker threads. Results are in the order of the files, and the first
 * error stops the remaining checks.
 *
 * An abort terminates the threads instead of waiting for their searches. So does the time limit, if
 * a thread is stuck in one call of a slow model. The thread's last partial result is then reported.
 */
import type { FileResult } from '../history/linearizeFiles.ts';
import { HistoryError } from '../history/operation.ts';
import { WorkerPool } from '../model/workerPool.ts';
import type { FileJob } from './checkFiles.ts';

/**
 * A worker's result. An invalid history yields the error message `bad`, and is not a worker
 * failure.
 */
export type JobAnswer = { readonly results: FileResult[] } | { readonly bad: string };

interface Threads {
  readonly count: number;
  /** The path of the worker's module. */
  readonly path: string;
  readonly signal: AbortSignal;
}

/**
 * The worker reports partial results before it decides a file and before it explains a violation.
 */
type FilePool = WorkerPool<FileJob, JobAnswer, FileResult>;

export async function inThreads(
  jobs: readonly FileJob[],
  { count, path, signal }: Threads,
): Promise<FileResult[]> {
  signal.throwIfAborted();
  const pool: FilePool = new WorkerPool({ path, threads: count });
  const listening = new AbortController();
  const aborted = new Promise<never>((_resolve, reject) => {
    signal.addEventListener('abort', () => reject(signal.reason as Error), listening);
  });
  try {
    return await Promise.race([Promise.all(jobs.map((job) => resultsOf(pool, job))), aborted]).then(
      (all) => all.flat(),
    );
  } finally {
    listening.abort();
    await pool.close();
  }
}

/**
 * A thread is terminated after this multiple of the time limit, so that it has a grace period in
 * which to stop its own search. The grace period must stay below a tenth of the limit.
 */
const lateShare = 1.06;

/** Explaining a violation does not count towards the time limit, and has this separate limit. */
const explainMs = 2000;

async function resultsOf(pool: FilePool, job: FileJob): Promise<FileResult[]> {
  const { limitMs = Infinity } = job;
  const late = new AbortController();
  let timer: NodeJS.Timeout | undefined;
  let found: FileResult | undefined;
  const onTold = (known: FileResult): void => {
    const ms = lateShare * (known.verdict === 'unknown' ? limitMs : Math.min(limitMs, explainMs));
    // A violation in one history decides the file, even if a later one hangs.
    if (found?.verdict !== 'violation') found = { ...known, seconds: known.seconds + ms / 1000 };
    clearTimeout(timer);
    if (limitMs !== Infinity) timer = setTimeout(() => late.abort(), ms);
  };
  try {
    const answer = await pool.run(job, { onTold, stop: late.signal });
    if ('bad' in answer) throw new HistoryError(answer.bad);
    return answer.results;
  } catch (error) {
    if (late.signal.aborted && found !== undefined) return [found];
    throw error;
  } finally {
    clearTimeout(timer);
  }
}
