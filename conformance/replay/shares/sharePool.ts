/**
 * Where shares run: in worker threads, so that code which never gives its thread back can be ended,
 * and several shares run side by side; or in this thread, where the toolkit is not built.
 */
import type { AnyBinding, AnyRunningBinding } from '../../binding/loadBinding.ts';
import { builtWorker, WorkerPool } from '../../model/workerPool.ts';
import { closing } from '../running/closing.ts';
import { remoteOf } from '../running/remote.ts';
import { lastBegun, makeCells } from './lastBegun.ts';
import type { ShareAnswer, ShareJob } from './share.ts';

export interface WorkerShare {
  readonly job: ShareJob;
  readonly noted: { readonly cells: Int32Array; readonly share: number };
}

/** How far a share is. */
export interface ShareProgress {
  readonly done: number;
  readonly total: number | undefined;
}

interface PoolOptions {
  readonly signal: AbortSignal;
  /** From now; the shares are told to end then, and ended soon after. */
  readonly timeoutMs: number;
  readonly onProgress: (share: number, done: number, total: number | undefined) => void;
  /** The binding, where the shares may run in this thread. */
  readonly binding: AnyBinding | AnyRunningBinding;
  /** Run here though there are workers. */
  readonly here?: boolean;
}

/** The time limit passed, or the user ended the run, and the code did not give its thread back. */
export class SharesEnded extends Error {
  override readonly name = 'SharesEnded';
}

/** The answer of a run that was stopped before its shares answered. */
export function unfinished(reason: string): ShareAnswer {
  const none = { paths: 0, steps: 0, diverged: 0, failureCount: 0, seconds: 0 };
  return { verdict: 'unknown', reason, failures: [], knownBad: [], ...none };
}

/** What code gets to stop its subjects once it was told to. */
const graceMs = 1_500;

export async function runShares(jobs: readonly ShareJob[], o: PoolOptions): Promise<ShareAnswer[]> {
  const ending = new AbortController();
  const end = (): void => ending.abort();
  if (o.signal.aborted) end();
  o.signal.addEventListener('abort', end, { once: true });
  const timer = setTimeout(end, o.timeoutMs);
  try {
    // An adapter cannot block this thread, and has no file that a worker could load.
    const isHere = o.here === true || remoteOf(o.binding) !== undefined;
    const path = isHere ? undefined : builtWorker('./shareWorker.js', import.meta.url);
    if (path === undefined) return await closing(o.binding, () => here(jobs, o, ending.signal));
    return await threads(jobs, o, { path, signal: ending.signal });
  } finally {
    clearTimeout(timer);
    o.signal.removeEventListener('abort', end);
  }
}

async function here(
  jobs: readonly ShareJob[],
  { onProgress, binding }: PoolOptions,
  signal: AbortSignal,
): Promise<ShareAnswer[]> {
  const { runShare } = await import('./runShare.ts');
  const answers: ShareAnswer[] = [];
  for (const [i, job] of jobs.entries()) {
    const tools = {
      signal,
      onProgress: (done: number, total: number | undefined) => onProgress(i, done, total),
    };
    const answer = await runShare(job, tools, binding);
    // Race detectors and leak checkers report through the exit code.
    const failure = await remoteOf(binding)?.restart();
    const failed = failure && { failures: [{ failure }], failureCount: 1 };
    const isNews = failed !== undefined && answer.verdict === 'ok';
    answers.push(isNews ? { ...answer, ...failed, verdict: 'violation' } : answer);
  }
  return answers;
}

async function threads(
  jobs: readonly ShareJob[],
  { onProgress, binding }: PoolOptions,
  { path, signal }: { readonly path: string; readonly signal: AbortSignal },
): Promise<ShareAnswer[]> {
  const cells = makeCells(jobs.length);
  const open = new Set(jobs.keys());
  const options = { path, threads: jobs.length };
  const pool = new WorkerPool<WorkerShare, ShareAnswer, ShareProgress>(options);
  let grace: NodeJS.Timeout | undefined;
  const ended = new Promise<never>((_resolve, reject) => {
    const end = (): void => {
      grace = setTimeout(
        () => reject(new SharesEnded(stuckText(binding, cells, [...open]))),
        graceMs,
      );
    };
    if (signal.aborted) end();
    else signal.addEventListener('abort', end, { once: true });
  });
  try {
    const running = jobs.map((job, i) => {
      const onTold = ({ done, total }: ShareProgress): void => onProgress(i, done, total);
      const share = { job, noted: { cells, share: i } };
      return pool.run(share, { ending: signal, onTold }).finally(() => open.delete(i));
    });
    return await Promise.race([Promise.all(running), ended]);
  } finally {
    clearTimeout(grace);
    await pool.close();
  }
}

function stuckText(
  binding: PoolOptions['binding'],
  cells: Int32Array,
  shares: readonly number[],
): string {
  const names = lastBegun(binding, cells, shares);
  const last = names.length === 0 ? 'before any action began' : `last started: ${names.join(', ')}`;
  return `the code was still blocking its thread when the run was stopped (${last})`;
}
