import type { Cache } from '../sources/cache.ts';
import type { ProofRequest } from './request.ts';
import type { Scopes } from './scope.ts';
import type { AnswerCache } from './solver/answerCache.ts';
import type { Solver } from './solver/solver.ts';

export interface ProofProgress {
  readonly isInstance: boolean;
  readonly proved: number;
  readonly total: number;
  readonly activity: string;
}

export interface ProofTools {
  readonly solver: Solver;
  readonly cache?: Cache | undefined;
  /** The solver's signal. A `TimeoutError` gives an undecided result; other reasons are thrown. */
  readonly signal?: AbortSignal;
  /** The maximum number of concurrent solver processes. The default is 1. */
  readonly workers?: number;
  readonly onProgress?: (progress: ProofProgress) => void;
}

/** The state that all parts of one proof share. */
export interface Run extends ProofTools {
  readonly request: ProofRequest;
  readonly scopes: Scopes;
  readonly answers: AnswerCache;
  readonly limits: readonly number[];
  /** If set, each query gets one attempt and is skipped if that attempt does not decide it. */
  readonly isPreliminary?: boolean;
  readonly startedMs: number;
}

/** Every WebAssembly process compiles Z3 again, which does not pay off in a short proof. */
const parallelAfterMs = 3_000;

export async function forEachInParallel<T>(
  run: Run,
  items: readonly T[],
  work: (item: T) => Promise<void>,
): Promise<void> {
  const running = new Set<Promise<void>>();
  try {
    for (const item of items) {
      const task: Promise<void> = work(item).then(() => void running.delete(task));
      running.add(task);
      const isLong = performance.now() - run.startedMs > parallelAfterMs;
      if (running.size >= (isLong ? (run.workers ?? 1) : 1)) await Promise.race(running);
    }
    await Promise.all(running);
  } finally {
    await Promise.allSettled(running);
  }
}
