/**
 * Where shards run: in worker threads, so that code which never gives its thread back can be ended,
 * and several shards run side by side; or in this thread, where the toolkit is not built.
 */
import type { AnyBinding, AnyRunningBinding } from '../../binding/loadBinding.ts';
import { builtWorker, WorkerPool } from '../../model/workerPool.ts';
import { closing } from '../running/closing.ts';
import { remoteOf } from '../running/remote.ts';
import { lastBegun, makeCells } from './lastBegun.ts';
import type { ShardResult, ShardJob } from './shard.ts';

export interface WorkerShard {
  readonly job: ShardJob;
  readonly noted: { readonly cells: Int32Array; readonly shard: number };
}

/** How far a shard is. */
export interface ShardProgress {
  readonly done: number;
  readonly total: number | undefined;
}

interface PoolOptions {
  readonly signal: AbortSignal;
  /** From now; the shards are told to end then, and ended soon after. */
  readonly timeoutMs: number;
  readonly onProgress: (shard: number, done: number, total: number | undefined) => void;
  /** The binding, where the shards may run in this thread. */
  readonly binding: AnyBinding | AnyRunningBinding;
  /** Run here though there are workers. */
  readonly here?: boolean;
}

/** The time limit passed, or the user ended the run, and the code did not give its thread back. */
export class ShardsEnded extends Error {
  override readonly name = 'ShardsEnded';
}

/** The answer of a run that was stopped before its shards answered. */
export function unfinished(reason: string): ShardResult {
  const none = { paths: 0, steps: 0, diverged: 0, failureCount: 0, seconds: 0 };
  return { verdict: 'unknown', reason, failures: [], knownBad: [], ...none };
}

/** What code gets to stop its subjects once it was told to. */
const graceMs = 1_500;

export async function runShards(jobs: readonly ShardJob[], o: PoolOptions): Promise<ShardResult[]> {
  const ending = new AbortController();
  const end = (): void => ending.abort();
  if (o.signal.aborted) end();
  o.signal.addEventListener('abort', end, { once: true });
  const timer = setTimeout(end, o.timeoutMs);
  try {
    // An adapter cannot block this thread, and has no file that a worker could load.
    const isHere = o.here === true || remoteOf(o.binding) !== undefined;
    const path = isHere ? undefined : builtWorker('./shardWorker.js', import.meta.url);
    if (path === undefined) return await closing(o.binding, () => here(jobs, o, ending.signal));
    return await threads(jobs, o, { path, signal: ending.signal });
  } finally {
    clearTimeout(timer);
    o.signal.removeEventListener('abort', end);
  }
}

async function here(
  jobs: readonly ShardJob[],
  { onProgress, binding }: PoolOptions,
  signal: AbortSignal,
): Promise<ShardResult[]> {
  const { runShard } = await import('./runShard.ts');
  const answers: ShardResult[] = [];
  for (const [i, job] of jobs.entries()) {
    const tools = {
      signal,
      onProgress: (done: number, total: number | undefined) => onProgress(i, done, total),
    };
    const answer = await runShard(job, tools, binding);
    // Race detectors and leak checkers report through the exit code.
    const failure = await remoteOf(binding)?.restart();
    const failed = failure && { failures: [{ failure }], failureCount: 1 };
    const isNews = failed !== undefined && answer.verdict === 'ok';
    answers.push(isNews ? { ...answer, ...failed, verdict: 'violation' } : answer);
  }
  return answers;
}

async function threads(
  jobs: readonly ShardJob[],
  { onProgress, binding }: PoolOptions,
  { path, signal }: { readonly path: string; readonly signal: AbortSignal },
): Promise<ShardResult[]> {
  const cells = makeCells(jobs.length);
  const open = new Set(jobs.keys());
  const options = { path, threads: jobs.length };
  const pool = new WorkerPool<WorkerShard, ShardResult, ShardProgress>(options);
  let grace: NodeJS.Timeout | undefined;
  const ended = new Promise<never>((_resolve, reject) => {
    const end = (): void => {
      grace = setTimeout(
        () => reject(new ShardsEnded(stuckText(binding, cells, [...open]))),
        graceMs,
      );
    };
    if (signal.aborted) end();
    else signal.addEventListener('abort', end, { once: true });
  });
  try {
    const running = jobs.map((job, i) => {
      const onTold = ({ done, total }: ShardProgress): void => onProgress(i, done, total);
      const shard = { job, noted: { cells, shard: i } };
      return pool.run(shard, { ending: signal, onTold }).finally(() => open.delete(i));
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
  shards: readonly number[],
): string {
  const names = lastBegun(binding, cells, shards);
  const last = names.length === 0 ? 'before any action began' : `last started: ${names.join(', ')}`;
  return `the code was still blocking its thread when the run was stopped (${last})`;
}
