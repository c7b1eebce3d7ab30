// The tools and the state that all parts of one inductive proof share, and their parallel
// execution.

import type { Cache } from '../../base/cache/cache.ts';
import type { ModelCheck } from './counterexample/shortModelCheck.ts';
import type { FoundHints } from './portfolio.ts';
import type { ProofRequest } from './request.ts';
import type { Scopes } from './scope.ts';
import type { AnswerCache } from './solver/answerCache.ts';
import type { Solver } from './solver/solver.ts';

export interface ProofProgress {
  /** Counts the obligations of the proof that the report describes, and not those of a side search. */
  readonly proved: number;
  readonly total: number;
  readonly activity: string;
}

export interface ProofTools {
  readonly solver: Solver;
  readonly cache?: Cache | undefined;
  /**
   * The signal that also stops the solver. Aborting with a `TimeoutError` gives an undecided
   * result; other reasons are thrown.
   */
  readonly signal?: AbortSignal;
  /** The maximum number of concurrent solver processes. The default is 1. */
  readonly workers?: number;
  readonly onProgress?: (progress: ProofProgress) => void;
  /** Receives the hints of the widest scope when its proof ends, even by an interrupt or an error. */
  readonly onHints?: ((found: FoundHints) => void) | undefined;
}

/** The state that all parts of one proof share. */
export interface ProofRun extends ProofTools {
  readonly request: ProofRequest;
  /** The spec's translation for each choice of which constants are arbitrary. */
  readonly scopes: Scopes;
  readonly answers: AnswerCache;
  /** A run for each of the request's imports, which solves only the queries that are reused. */
  readonly imports: readonly { readonly name: string; readonly run: ProofRun }[];
  /** The short model checks, by the text of their cfg. */
  readonly modelChecks: Map<string, Promise<ModelCheck>>;
  /** The solver's resource limit for each round, in increasing order. */
  readonly limits: readonly number[];
  /** If set, each query gets one attempt and is skipped if that attempt does not decide it. */
  readonly isPreliminary?: boolean;
  readonly startedMs: number;
}

/** Returns the state for a search beside the main proof, whose `counts` the progress keeps showing. */
export function sideRun(
  run: ProofRun,
  counts: Omit<ProofProgress, 'activity'>,
  label: string,
): ProofRun {
  const onProgress = ({ activity }: ProofProgress): void =>
    run.onProgress?.({ ...counts, activity: `${label}: ${activity}` });
  return { ...run, onProgress, onHints: undefined };
}

/**
 * A proof uses a single solver process for this long. Every further WebAssembly process must
 * compile Z3 again, which does not pay off in a short proof.
 */
const parallelAfterMs = 3_000;

export async function forEachInParallel<T>(
  run: ProofRun,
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
