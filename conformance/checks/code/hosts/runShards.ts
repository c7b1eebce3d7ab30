/**
 * Runs the shards (parallel parts) of a replay in such a way that they can always be stopped. They
 * normally run in worker threads, which are terminated if the code under test blocks them. A
 * binding that no worker can load runs in this thread, under a watchdog.
 */
import { setMaxListeners } from 'node:events';
import { loadAnyBinding } from '../../../project/binding/loadBinding.ts';
import { findBuiltWorker, prestartPool, WorkerPool } from '../../../project/tasks/workerPool.ts';
import { realTimers } from '../../../base/runtime/realTimers.ts';
import { TimeLimitError, withWatchdog } from '../../../base/userCode/watchdog.ts';
import type { CodeBinding } from '../../../project/binding/capabilities.ts';
import { errorOf } from '../../../results/errorOf.ts';
import { adapterOf } from '../../adapter/adapterOf.ts';
import { withConsequences } from '../shard/consequences.ts';
import { closeError, runThenTryClose } from '../../../project/binding/closeBinding.ts';
import { activityCells, blockedReason, graceMs, activitiesOf, withActivity } from './timeLimit.ts';
import { type ShardJob, jobsOf } from '../shard/shardJob.ts';
import {
  hasShardFailed,
  isShardClean,
  shardResult,
  type ShardResult,
} from '../shard/shardResult.ts';
import { emptyPart } from '../strategies/part.ts';
import type { OnProgress } from '../strategies/strategy.ts';
import type { CodeCheck } from '../settings/codeCheck.ts';
import type { Target } from '../../targets/target.ts';
import { type WorkerShard, type ShardMessage, packTarget } from './workerMessages.ts';
import { Progress } from './progress.ts';
import { sum } from '../../../base/collections/sum.ts';
import { sharedNowMs } from '../settings/timeBudget.ts';
import { cacheFolder } from '../../../base/cache/cacheFolder.ts';

export interface ShardsRun {
  readonly shards: readonly ShardResult[];
  /** How far the check had got when it last reported its progress, such as `12 of 40`. */
  readonly progress: string | undefined;
}

const ticksPerTimeout = 10;
/** Beginning a limit anew costs more than a quick tour, so it waits for this share of the limit. */
const restartShare = 0.01;

/** A violation that a shard has found is returned, whatever fails in any shard afterwards. */
export async function runShards(check: CodeCheck, target: Target): Promise<ShardsRun> {
  // An adapter cannot block this thread, and has no file that a worker could load.
  const isLoadable = check.path !== undefined && adapterOf(check.binding) === undefined;
  const worker = isLoadable ? findBuiltWorker('./shardWorker.js', import.meta.url) : undefined;
  const run = new ShardRun(check, jobsOf(check, target), worker !== undefined);
  try {
    const results = await (worker === undefined ? run.runInThisThread() : run.runInWorkers(worker));
    const { closeProblem } = results.find((each) => each.closeProblem !== undefined) ?? {};
    if (closeProblem !== undefined && !results.some(hasShardFailed)) throw closeError(closeProblem);
    const shards = results.map((result) =>
      run.isTimedOut && !hasShardFailed(result) && !isShardClean(result)
        ? { ...result, timedOut: true }
        : result,
    );
    return { shards, progress: run.progress.done };
  } catch (error) {
    const shards = run.violationsDespite(errorOf(error).message);
    if (shards === undefined) throw error;
    return { shards, progress: run.progress.done };
  } finally {
    run.release();
  }
}

/**
 * Stops the adapter's processes and checks how they exit, because race detectors and leak checkers report
 * through the exit code. That matters unless the result has a failure that will stand.
 */
async function withAdapterExit(result: ShardResult, binding: CodeBinding): Promise<ShardResult> {
  const adapter = adapterOf(binding);
  const failure = await adapter?.restart();
  if (failure === undefined || !isShardClean(result)) return result;
  return { ...result, parts: [...result.parts, { ...emptyPart, failures: [failure] }] };
}

type ShardWorkers = WorkerPool<WorkerShard, ShardResult, ShardMessage>;

type Restart = (timeoutMs: number) => void;

const threadsMax = 256;

export function prestartShardWorker(): void {
  const path = findBuiltWorker('./shardWorker.js', import.meta.url);
  if (path !== undefined) prestartPool({ path, threads: threadsMax });
}

class ShardRun {
  isTimedOut = false;
  readonly progress: Progress;
  #startedAtMs: number;
  readonly #limitsEachCall: boolean;
  readonly #stopRequest = new AbortController();
  readonly #requestStop = (): void => this.#stopRequest.abort();
  readonly #activityCounters: readonly Int32Array[];
  /**
   * For each unfinished shard, the descriptions of what its code can be doing. The shard's first
   * shared integer is an index into this list.
   */
  readonly #activitiesByUnfinishedShard: Map<number, readonly string[]>;
  /** By shard, its latest result. */
  readonly #results = new Map<number, ShardResult>();
  #timer: NodeJS.Timeout | undefined;
  readonly #check: CodeCheck;
  readonly #jobs: readonly ShardJob[];

  constructor(check: CodeCheck, jobs: readonly ShardJob[], hasWorkers: boolean) {
    this.#check = check;
    this.#jobs = jobs;
    const { signal } = check.graphSettings;
    this.progress = new Progress(check);
    this.#startedAtMs = check.limit.startedAtMs;
    this.#limitsEachCall = hasWorkers && check.limit.appliesTo === 'call';
    this.#activityCounters = jobs.map(activityCells);
    this.#activitiesByUnfinishedShard = new Map(
      jobs.map((_, i) => [i, ['while the binding was loaded']]),
    );
    if (signal.aborted) this.#requestStop();
    signal.addEventListener('abort', this.#requestStop, { once: true });
    this.#startTimer();
  }

  /** With a limit per call, the timer ticks several times per limit, and any new call resets the count. */
  #startTimer(): void {
    const ticksMax = this.#limitsEachCall ? ticksPerTimeout : 1;
    const tickMs = this.#remainingMs / ticksMax;
    let calls = 0;
    let idleTicks = 0;
    const tick = (): void => {
      const previousCalls = calls;
      if (this.#limitsEachCall) calls = sum(this.#activityCounters, (cells) => cells[1]!);
      idleTicks = calls === previousCalls ? idleTicks + 1 : 0;
      this.isTimedOut = idleTicks >= ticksMax;
      if (this.isTimedOut) this.#requestStop();
      else this.#timer = realTimers.setTimeout(tick, tickMs);
    };
    realTimers.clearTimeout(this.#timer);
    this.#timer = realTimers.setTimeout(tick, tickMs);
  }

  get #remainingMs(): number {
    return Math.max(1, this.#startedAtMs + this.#check.limit.ms - sharedNowMs());
  }

  get #stopsAtMs(): number {
    const { appliesTo, ms } = this.#check.limit;
    return appliesTo === 'call' ? Infinity : this.#startedAtMs + ms;
  }

  release(): void {
    realTimers.clearTimeout(this.#timer);
    this.#check.graphSettings.signal.removeEventListener('abort', this.#requestStop);
  }

  /** The results of a run that has ended with `problem`, if a shard had found a violation. */
  violationsDespite(problem: string): ShardResult[] | undefined {
    if (![...this.#results.values()].some(hasShardFailed)) return undefined;
    const warning = `after the violation was found: ${problem}`;
    return this.#jobs.map((_, i) => {
      const result = this.#results.get(i) ?? shardResult([]);
      return { ...result, warnings: [...result.warnings, warning] };
    });
  }

  async runInThisThread(): Promise<ShardResult[]> {
    const { path, isSupervised, keepsOpen, binding: preloaded, limit } = this.#check;
    const loaded = preloaded ?? (await loadAnyBinding(path!, cacheFolder('transpiled')));
    const run = async (binding: CodeBinding, restart?: Restart): Promise<ShardResult[]> => {
      const runAll = (): Promise<ShardResult[]> => this.#runSequentially(binding, restart);
      if (keepsOpen && preloaded !== undefined) return runAll();
      const { result, closeProblem } = await runThenTryClose(binding, runAll);
      return result.map((each) => ({ ...each, closeProblem }));
    };
    if (isSupervised || adapterOf(loaded) !== undefined) return run(loaded);
    const activity = this.#activityCounters[0]!;
    const activities = activitiesOf(loaded);
    const watch = { timeoutMs: this.#remainingMs + graceMs, activities, activity };
    try {
      return await withWatchdog((restart) => run(withActivity(loaded, activity), restart), watch);
    } catch (error) {
      if (!(error instanceof TimeLimitError)) throw error;
      // After an interruption, the run calls the binding's `stop`, which overwrites the cells.
      const last = error.interrupted ?? activities[activity[0]!]!;
      return this.#stoppedResults(blockedReason(limit.ms, last));
    }
  }

  async #runSequentially(binding: CodeBinding, restart?: Restart): Promise<ShardResult[]> {
    const { runShard } = await import('../shard/runShard.ts');
    const { signal } = this.#stopRequest;
    const { appliesTo, ms } = this.#check.limit;
    const beginPart = (): void => {
      const isDue = sharedNowMs() - this.#startedAtMs > restartShare * ms;
      if (appliesTo !== 'part' || !isDue || signal.aborted) return;
      this.#startedAtMs = sharedNowMs();
      deadline.atMs = this.#stopsAtMs;
      this.#startTimer();
      restart?.(ms + graceMs);
    };
    const deadline = { atMs: this.#stopsAtMs, beginPart };
    const results: ShardResult[] = [];
    for (const [i, job] of this.#jobs.entries()) {
      const onInterim = (interim: ShardResult): void => void this.#results.set(i, interim);
      const onProgress: OnProgress = (...progress) => this.progress.update(i, ...progress);
      const compared = await runShard(job, binding, { signal, deadline, onProgress, onInterim });
      const onStates = this.progress.updateSearch;
      const result = results.some(({ consequences }) => consequences !== undefined)
        ? compared
        : await withConsequences(compared, job, binding, { signal, onInterim, onStates });
      results.push(await withAdapterExit(result, binding));
    }
    return results;
  }

  async runInWorkers(worker: string): Promise<ShardResult[]> {
    const { signal: stopRequested } = this.#stopRequest;
    const pool: ShardWorkers = new WorkerPool({ path: worker, threads: threadsMax });
    const terminate = new AbortController();
    setMaxListeners(0, stopRequested, terminate.signal);
    const terminateAfterGrace = (): void => {
      realTimers.clearTimeout(this.#timer);
      this.#timer = realTimers.setTimeout(() => terminate.abort(), graceMs);
    };
    if (stopRequested.aborted) terminateAfterGrace();
    stopRequested.addEventListener('abort', terminateAfterGrace, { once: true });
    const target = packTarget(this.#jobs[0]!.target);
    const runOne = async (job: ShardJob, i: number): Promise<ShardResult> => {
      const onMessage = (message: ShardMessage): void => {
        if ('activities' in message) this.#activitiesByUnfinishedShard.set(i, message.activities);
        else if ('interim' in message) this.#results.set(i, message.interim);
        else if ('searchedStates' in message) this.progress.updateSearch(message.searchedStates);
        else this.progress.update(i, ...message.progress);
      };
      const shard = {
        job: { ...job, target },
        path: this.#check.path!,
        transpiled: cacheFolder('transpiled'),
        stopsAtMs: this.#stopsAtMs,
        activityCounters: this.#activityCounters[i]!,
      };
      const result = await pool.run(shard, {
        cancel: stopRequested,
        stop: terminate.signal,
        showsLostOutput: !job.settings.firstFailureOnly,
        onMessage,
      });
      this.#activitiesByUnfinishedShard.delete(i);
      this.#results.set(i, result);
      return result;
    };
    try {
      return await Promise.all(this.#jobs.map(runOne));
    } catch (error) {
      if (!terminate.signal.aborted) throw error;
      const activities = new Set(
        [...this.#activitiesByUnfinishedShard].map(
          ([i, texts]) => texts[this.#activityCounters[i]![0]!] ?? texts[0],
        ),
      );
      const activity = [...activities].join('; ');
      return this.#stoppedResults(blockedReason(this.#check.limit.ms, activity), activity);
    } finally {
      await pool.close();
    }
  }

  #stoppedResults(blockedMessage: string, activity?: string): ShardResult[] {
    const blocked =
      activity === undefined ? '' : ` while the code was blocking its thread (${activity})`;
    const reason = this.#check.graphSettings.signal.aborted
      ? `interrupted${blocked}`
      : blockedMessage;
    return (
      this.violationsDespite(reason) ?? [shardResult([{ ...emptyPart, unfinished: { reason } }])]
    );
  }
}
