/**
 * Decides whether replay kills a mutant of the code. Mutants run in worker threads, so that one
 * that never returns can be stopped.
 *
 * Invariants:
 * - A timeout counts as a kill only during the mutant's first replay, and only if the unchanged
 *   code is much faster. A timeout while a survivor is being classified is an error.
 * - Nothing counts as a kill unless an unchanged copy of the code passes.
 */
import type { StateGraph } from '../../../tla/graph/graph.ts';
import { encodeGraph } from '../../../tla/graph/saved/savedGraph.ts';
import {
  prestartPool,
  ThreadEnded,
  resolveWorkerPath,
  WorkerPool,
} from '../../../project/tasks/workerPool.ts';
import { defaultLimits } from '../../../base/limits/limits.ts';
import { UsageError } from '../../../base/errors/usageError.ts';
import type { CodeJob, CodeResult, CodeStage, CodeTarget } from './codeWorker.ts';
import { firstLine, killed } from './verdict.ts';

/**
 * The startup timeout. A worker decodes the graph and loads the toolkit before its first mutant.
 */
const startupTimeoutMs = 120_000;
/**
 * Scales the timeout for classifying a mutant that survived. That takes two more replays: one to
 * see whether the mutated code is reached, and one side by side with the original, where every call
 * runs twice.
 */
const survivorTimeoutFactor = 5;
/** A mutant that takes this many times as long as the original counts as not terminating. */
const nonTerminatingFactor = 3;
const pairsFactor = 20;
const pairsMargin = 2_000;
const timerMsMax = 2 ** 31 - 1;

/**
 * The idle judges, by memory limit. Their workers are reused from model to model, so that the
 * transpiler is loaded once. Idle workers do not keep the process alive.
 */
const idleJudges = new Map<number, CodeJudge[]>();

export function withIdleJudge<T>(
  { memoryMb }: { readonly memoryMb: number },
  use: (judge: CodeJudge) => Promise<T>,
): Promise<T> {
  const idle = idleJudges.get(memoryMb) ?? [];
  idleJudges.set(memoryMb, idle);
  const judge = idle.pop() ?? new CodeJudge({ threads: 1, memoryMb });
  return use(judge).finally(() => idle.push(judge));
}

export function prestartJudge(): void {
  prestartPool({ path: workerPath(), threads: 1, memoryMb: defaultLimits.memoryMb });
}

const workerPath = (): string => resolveWorkerPath('./codeWorker.js', import.meta.url);

let lastTargetId = 0;

export function createCodeTarget(
  graph: StateGraph | undefined,
  fields: Omit<CodeTarget, 'id' | 'graph'>,
): CodeTarget {
  lastTargetId += 1;
  const encoded = graph && encodeGraph(graph, { hash: '', effort: 'fast' });
  return { ...fields, id: lastTargetId, graph: encoded };
}

export class CodeJudge {
  readonly #pool: WorkerPool<CodeJob, CodeResult, CodeStage>;

  constructor(options: { readonly threads: number; readonly memoryMb: number }) {
    this.#pool = new WorkerPool({ ...options, path: workerPath() });
  }

  /**
   * Replays one mutant. `originalMs` is how long the unchanged code took. If it is omitted, a
   * timeout is an error instead of a kill.
   */
  async judge(job: CodeJob, signal: AbortSignal, originalMs?: number): Promise<CodeResult> {
    const { timeoutMs } = job.target;
    let stage: CodeStage | undefined;
    const timeout = new AbortController();
    let timer = setTimeout(() => timeout.abort(), startupTimeoutMs);
    const onStage = (newStage: CodeStage): void => {
      stage = newStage;
      clearTimeout(timer);
      const limitMs = timeoutMs * (newStage === 'started' ? 1 : survivorTimeoutFactor);
      timer = setTimeout(() => timeout.abort(), Math.min(limitMs, timerMsMax));
    };
    try {
      return await this.#pool.run(job, {
        onMessage: onStage,
        stop: AbortSignal.any([timeout.signal, signal]),
      });
    } catch (cause) {
      if (!(cause instanceof ThreadEnded) || signal.aborted) throw cause;
      if (stage === undefined)
        throw new Error(`the thread for code mutants did not start: ${cause.message}`, { cause });
      const timedOut = timeout.signal.aborted;
      if (stage === 'survived') {
        const problem = timedOut ? 'the time ran out; raise --timeout' : cause.message;
        throw new Error(`the mutant survived the replay, but could not be classified: ${problem}`, {
          cause,
        });
      }
      if (!timedOut) return killed('limit', 'it ended its thread');
      const reason = `the replay does not end within ${timeoutMs / 1_000} s`;
      if (originalMs === undefined) throw new Error(reason, { cause });
      if (timeoutMs >= nonTerminatingFactor * originalMs) return killed('limit', reason);
      const originalDuration = `${(originalMs / 1_000).toFixed(1)} s`;
      throw new Error(`${reason}, but the real code takes ${originalDuration}: raise --timeout`, {
        cause,
      });
    } finally {
      clearTimeout(timer);
    }
  }

  /**
   * Throws unless an unchanged copy of the code passes. Mutants run in a copy that contains only
   * the imported files, so code that reads other files can fail there, and every mutant would then
   * seem killed. Returns the `pairsMax` for mutants, which is far above the copy's own count.
   */
  async assertCopyPasses(job: Omit<CodeJob, 'mutant'>, signal: AbortSignal): Promise<number> {
    const { verdict, reason, pairs = 0 } = await this.judge(job, signal);
    if (verdict !== 'killed' && verdict !== 'invalid') return pairsFactor * pairs + pairsMargin;
    throw new UsageError(
      'not-conforming',
      `a copy of the code fails without any mutant: ${firstLine(reason)}`,
      'Mutants run in a copy of what the binding imports: import the files that the code reads.',
    );
  }

  close(): Promise<void> {
    return this.#pool.close();
  }
}
