/**
 * Finds the code that ran only within a binding's `start` or `init`, such as a constructor.
 *
 * A replay starts thousands of instances, and reading V8's counters takes milliseconds. So they are
 * read only around the first starts, and the rest is arithmetic: if a function ran twice in a measured
 * start, 500 starts followed, and it ran 1,000 more times, then nothing else called it. Code whose
 * count differs from start to start fails that test, and is judged like the code of an action.
 * So are the callbacks and loops that `start` leaves running, and a cluster's `start`, which also
 * recovers from crashes.
 */

/** What ran between two readings. `run` includes the starts that were not measured. */
export type Phase = 'load' | 'start' | 'run';

export interface PhaseCount {
  readonly phase: Phase;
  readonly count: number;
}

/** The first start may fill caches, so the second is the typical one. */
const measuredStartsMax = 2;

/** Like V8's counters, these belong to the thread. */
let endPhase: ((phase: Phase) => void) | undefined;
let startCount = 0;

/** Calls `onPhaseEnd` around the first starts. The result stops that, and counts the other starts. */
export function watchStarts(onPhaseEnd: (phase: Phase) => void): () => number {
  endPhase = onPhaseEnd;
  startCount = 0;
  return () => {
    endPhase = undefined;
    return Math.max(0, startCount - measuredStartsMax);
  };
}

/** Call it before a start, and its result afterwards. */
export function beginStart(): (() => void) | undefined {
  startCount += 1;
  if (endPhase === undefined || startCount > measuredStartsMax) return undefined;
  endPhase('run');
  return () => endPhase?.('start');
}

export function asStart<T>(start: () => T): T {
  const endStart = beginStart();
  try {
    return start();
  } finally {
    endStart?.();
  }
}

export function countIn(wanted: Phase, counts: readonly PhaseCount[]): number {
  return counts.reduce((sum, { phase, count }) => (phase === wanted ? sum + count : sum), 0);
}

/** Whether starts account for every time that a place in the code ran after it was loaded. */
export function isExplainedByStarts(
  counts: readonly PhaseCount[],
  unmeasuredStarts: number,
): boolean {
  const perStart = counts.findLast(({ phase }) => phase === 'start')?.count ?? 0;
  const inRun = countIn('run', counts);
  return inRun === 0 || inRun === perStart * unmeasuredStarts;
}
