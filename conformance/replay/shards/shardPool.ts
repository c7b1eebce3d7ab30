/**
 * Runs shards in such a way that they can always be stopped. They normally run in worker threads,
 * which are terminated if the code blocks them. A binding that no worker can load runs in this
 * thread, under a watchdog.
 */
import { setMaxListeners } from 'node:events';
import { loadAnyBinding } from '../../binding/loadBinding.ts';
import { builtWorker, WorkerPool } from '../../model/workerPool.ts';
import { real } from '../../runtime/realTimers.ts';
import { TimeLimitError, timerMsMax } from '../../sources/watchdog.ts';
import type { CodeBinding } from '../driver.ts';
import { adapterOf } from '../exec/adapterDriver.ts';
import { closing } from '../running/instance.ts';
import { activityCells, blockedReason, graceMs, ThreadGuard } from '../timeLimit.ts';
import type { ReplayPart } from './runShard.ts';
import { emptyResult, type ShardJob, type ShardResult, sumResults } from './shard.ts';
import { packGraph, type PackedGraph } from './packedTraces.ts';

export interface WorkerShard {
  readonly job: ShardJob;
  readonly graph: PackedGraph | undefined;
  readonly path: string;
  readonly cells: Int32Array;
}

export type ShardMessage =
  | { readonly done: number; readonly total: number | undefined }
  | { readonly activities: readonly string[] };

export interface PoolOptions {
  /** The file that exports the binding. Without it, the code runs in this thread. */
  readonly path?: string | undefined;
  /** The binding, if it is already loaded. */
  readonly binding?: CodeBinding | undefined;
  readonly signal: AbortSignal;
  /** After this time the shards are asked to stop, and are terminated after a grace period. */
  readonly timeoutMs: number;
  /** The part of `timeoutMs` that has already been used. */
  readonly spentMs?: number;
  /** In a worker, applies `timeoutMs` to each call of the code instead of the whole run. */
  readonly limitsEachCall?: boolean;
  /** Keeps the worker for later runs. Only safe for pure code, which leaves nothing running. */
  readonly reusesThread?: boolean;
  /** The caller's thread is itself terminated at the time limit, so it needs no watchdog. */
  readonly isSupervised?: boolean;
  /** Leaves it to the caller to close `binding`. */
  readonly keepsOpen?: boolean;
  readonly part?: ReplayPart;
  readonly onProgress?: (shard: number, done: number, total: number | undefined) => void;
}

const ticksPerLimit = 10;

export async function runShards(jobs: readonly ShardJob[], o: PoolOptions): Promise<ShardResult[]> {
  // An adapter cannot block this thread, and has no file that a worker could load.
  const isLoadable = o.path !== undefined && adapterOf(o.binding) === undefined;
  const worker = isLoadable ? builtWorker('./shardWorker.js', import.meta.url) : undefined;
  const run = new ShardRun(jobs, o, worker !== undefined && o.limitsEachCall === true);
  try {
    const results = await (worker === undefined ? run.here() : run.inWorkers(worker));
    return results.map((result) =>
      result.verdict === 'unknown' && run.isLate ? { ...result, timedOut: true } : result,
    );
  } finally {
    run.release();
  }
}

type ShardWorkers = WorkerPool<WorkerShard, ShardResult, ShardMessage>;

/** Idle threads do not keep the process alive. */
let reusedWorkers: ShardWorkers | undefined;

class ShardRun {
  isLate = false;
  readonly #ending = new AbortController();
  readonly #end = (): void => this.#ending.abort();
  readonly #cells: readonly Int32Array[];
  /** For each unfinished shard, the activity descriptions that its shared cell indexes. */
  readonly #open: Map<number, readonly string[]>;
  #timer: NodeJS.Timeout | undefined;

  constructor(
    private readonly jobs: readonly ShardJob[],
    private readonly options: PoolOptions,
    limitsEachCall: boolean,
  ) {
    this.#cells = jobs.map(activityCells);
    this.#open = new Map(jobs.map((_, i) => [i, ['while the binding was loaded']]));
    if (options.signal.aborted) this.#end();
    options.signal.addEventListener('abort', this.#end, { once: true });
    const ticksMax = limitsEachCall ? ticksPerLimit : 1;
    const tickMs = Math.min(this.#leftMs / ticksMax, timerMsMax);
    let [calls, ticks] = [0, 0];
    const tick = (): void => {
      const before = calls;
      if (limitsEachCall) calls = this.#cells.reduce((sum, cells) => sum + cells[1]!, 0);
      ticks = calls === before ? ticks + 1 : 0;
      this.isLate = ticks >= ticksMax;
      if (this.isLate) this.#end();
      else this.#timer = real.setTimeout(tick, tickMs);
    };
    this.#timer = real.setTimeout(tick, tickMs);
  }

  get #leftMs(): number {
    return Math.max(1, this.options.timeoutMs - (this.options.spentMs ?? 0));
  }

  release(): void {
    real.clearTimeout(this.#timer);
    this.options.signal.removeEventListener('abort', this.#end);
  }

  async here(): Promise<ShardResult[]> {
    const { path, isSupervised, keepsOpen, binding: given } = this.options;
    const loaded = given ?? (await loadAnyBinding(path!, this.jobs[0]!.transpiled));
    const run = (binding: CodeBinding): Promise<ShardResult[]> =>
      keepsOpen === true && given !== undefined
        ? this.#inTurn(binding)
        : closing(binding, () => this.#inTurn(binding));
    if (isSupervised === true || adapterOf(loaded) !== undefined) return run(loaded);
    const guard = new ThreadGuard(loaded, Math.min(this.options.timeoutMs, timerMsMax));
    try {
      return await guard.run(() => run(guard.binding), this.#leftMs);
    } catch (error) {
      if (error instanceof TimeLimitError) return [this.#stopped(error.message)];
      throw error;
    }
  }

  async #inTurn(binding: CodeBinding): Promise<ShardResult[]> {
    const { runShard } = await import('./runShard.ts');
    const { onProgress, part } = this.options;
    const results: ShardResult[] = [];
    for (const [i, job] of this.jobs.entries()) {
      const result = await runShard(job, binding, {
        signal: this.#ending.signal,
        onProgress: (done, total) => onProgress?.(i, done, total),
        part,
      });
      // Race detectors and leak checkers report through the adapter's exit code.
      const failure = await adapterOf(binding)?.restart();
      const atExit: ShardResult[] =
        failure && result.verdict === 'ok'
          ? [{ ...emptyResult, verdict: 'violation', failures: [{ failure }] }]
          : [];
      results.push(sumResults([result, ...atExit]));
    }
    return results;
  }

  async inWorkers(worker: string): Promise<ShardResult[]> {
    const { path, onProgress, reusesThread } = this.options;
    const { signal: ending } = this.#ending;
    const newPool = (): ShardWorkers => new WorkerPool({ path: worker, threads: 256 });
    const pool = reusesThread === true ? (reusedWorkers ??= newPool()) : newPool();
    const stop = new AbortController();
    setMaxListeners(0, ending, stop.signal);
    const stopSoon = (): void => {
      real.clearTimeout(this.#timer);
      this.#timer = real.setTimeout(() => stop.abort(), graceMs);
    };
    if (ending.aborted) stopSoon();
    ending.addEventListener('abort', stopSoon, { once: true });
    const { graph } = this.jobs[0]!;
    const packed = graph && packGraph(graph);
    const runOne = async (job: ShardJob, i: number): Promise<ShardResult> => {
      const onTold = (message: ShardMessage): void =>
        'activities' in message
          ? void this.#open.set(i, message.activities)
          : onProgress?.(i, message.done, message.total);
      const shard = {
        job: { ...job, graph: undefined },
        graph: packed,
        path: path!,
        cells: this.#cells[i]!,
      };
      const result = await pool.run(shard, { ending, stop: stop.signal, onTold });
      this.#open.delete(i);
      return result;
    };
    try {
      return await Promise.all(this.jobs.map(runOne));
    } catch (error) {
      if (!stop.signal.aborted) throw error;
      const doing = new Set(
        [...this.#open].map(([i, texts]) => texts[this.#cells[i]![0]!] ?? texts[0]),
      );
      return [this.#stopped(blockedReason(this.options.timeoutMs, [...doing].join('; ')))];
    } finally {
      if (pool !== reusedWorkers) await pool.close();
    }
  }

  #stopped(blocked: string): ShardResult {
    const reason = this.options.signal.aborted ? 'interrupted' : blocked;
    return { ...emptyResult, verdict: 'unknown', reason };
  }
}
