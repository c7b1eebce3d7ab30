// What evaluations may take, looked at now and then from within them: one expression may go on for ever. One at a time
// runs in a thread, so that there is one budget.

import { LimitReached } from '../refused.ts';

export interface Budget {
  /** By performance.now(). */
  readonly until: number;
  readonly heapMax: number;
}

export interface Allowance {
  readonly timeoutMs: number;
  readonly memoryMb: number;
}

/** Of what V8 allows: at its own limit it ends the process, with all that goes on beside. */
const heapPart = 0.7;

/** Undefined in a browser, where only time is limited. */
const node = globalThis.process as Partial<NodeJS.Process> | undefined;
const heapUsed = (): number => node?.memoryUsage?.().heapUsed ?? 0;
const heapLimit = (): number =>
  node?.getBuiltinModule?.('node:v8').getHeapStatistics().heap_size_limit ?? Infinity;

/** From now on. */
export function budgetOf({ timeoutMs, memoryMb }: Allowance): Budget {
  const heapMax = Math.min(heapUsed() + memoryMb * 2 ** 20, heapLimit() * heapPart);
  return { until: performance.now() + timeoutMs, heapMax };
}

/** Elements and calls between looks at the clock: some milliseconds of them. */
const stepsATurn = 100_000;
const endless: Budget = { until: Infinity, heapMax: Infinity };

let current = endless;
/** Of what has no budget yet. */
let allowed: Allowance | undefined;
let left = stepsATurn;

/** Called before a loop over so many elements, and by operators that call themselves. */
export function spend(steps: number): void {
  left -= steps;
  if (left < 0) nextTurn();
}

function nextTurn(): void {
  left = stepsATurn;
  look();
}

function look(): void {
  if (current === endless) {
    if (allowed !== undefined) current = budgetOf(allowed);
    return;
  }
  if (performance.now() > current.until)
    throw new LimitReached('the search takes more time than it has');
  if (heapUsed() > current.heapMax)
    throw new LimitReached('the search takes more memory than it has');
}

export function within<T>(budget: Budget, work: () => T): T {
  const outer = current;
  current = budget;
  try {
    look();
    return work();
  } finally {
    current = outer;
  }
}

/** For what mostly takes less than a look at the heap: its budget begins with the first look, unless it has one. */
export function withinLate<T>(allowance: Allowance, work: () => T): T {
  if (current !== endless) return work();
  allowed = allowance;
  try {
    return work();
  } finally {
    allowed = undefined;
    current = endless;
  }
}
