/**
 * Histories checked side by side: worker threads that take one file after the other. What must
 * hold: results come in the order of the files, the first error ends the rest, and whoever aborts
 * waits for no search, as threads are terminated. So is a thread that stays within one call of a
 * slow model when the limit has passed: what it had found by then is the result.
 */
import type { FileResult } from '../history/linearizeFiles.ts';
import { HistoryError } from '../history/operation.ts';
import { WorkerPool } from '../model/workerPool.ts';
import type { FileJob } from './checkFiles.ts';

/** What a worker answers; that a history is none is no error of the worker. */
export type JobAnswer = { readonly results: FileResult[] } | { readonly bad: string };

interface Threads {
  readonly count: number;
  /** The module of a worker. */
  readonly path: string;
  readonly signal: AbortSignal;
}

/** It tells what is known so far, before the file is decided and before its violation is explained. */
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

/** A thread needs a moment to end a search by itself; more than a tenth of the limit it never gets. */
const lateShare = 1.06;

/** Explaining a violation is no part of the limit, and takes so long at most. */
const explainMs = 2000;

async function resultsOf(pool: FilePool, job: FileJob): Promise<FileResult[]> {
  const { limitMs = Infinity } = job;
  const late = new AbortController();
  let timer: NodeJS.Timeout | undefined;
  let found: FileResult | undefined;
  const onTold = (known: FileResult): void => {
    const ms = lateShare * (known.verdict === 'unknown' ? limitMs : Math.min(limitMs, explainMs));
    // Of several histories in the file one that violates decides, whatever hangs after it.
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
