/**
 * Decides the verdict on a history, without explaining it, by deciding all of its partitions within
 * one budget. It imports no code for explanations or for other models, because most histories are
 * valid and come from a key-value store.
 */
import type { Columns } from '../columns.ts';
import type { CheckOptions } from '../linearizability.ts';
import type { Machine, Model, Partition } from '../model.ts';
import { HistoryError } from '../operation.ts';
import type { Turns } from '../turns.ts';
import { Decision } from './decide.ts';
import { partitions } from './partition.ts';
import { isSoonLegal } from './shortSearch.ts';
import type { Switches } from './switches.ts';
import { settledRows } from './timeOrder.ts';

export interface Decided {
  /**
   * The partitions that needed a decision. Keys that a fast path accepted are omitted, unless an
   * order was requested.
   */
  readonly parts: readonly Partition[];
  readonly outcome: Outcome;
  /** The deadline, on the clock of `performance.now()`. */
  readonly untilMs: number;
}

interface Means extends CheckOptions {
  readonly switches: Switches;
  /** The partition ID of each row, or undefined if the history is not split. */
  readonly rowPartitions: Int32Array | undefined;
  readonly machineOf: (columns: Columns, partition: Partition, model: Model) => Turns<Machine>;
}

export function* decidedTurns(columns: Columns, model: Model, means: Means): Turns<Decided> {
  const { rowPartitions, machineOf, switches, seed = 1, limitMs = Infinity } = means;
  const untilMs = performance.now() + limitMs;
  refuseUnknown(columns, model);
  const steps =
    switches.timeOrder && means.order !== true ? model.valueSteps?.(columns) : undefined;
  const settled = steps === undefined ? columns.eventual : yield* settledRows(columns, rowPartitions, steps);
  // If the sweep was skipped because keys have many operations, the short search is skipped too.
  const isShort = steps !== undefined && settled !== columns.eventual;
  const parts: Partition[] = [];
  for (const part of yield* partitions(columns, rowPartitions, settled)) {
    if (!isShort || !isSoonLegal(part, steps)) parts.push(part);
    yield;
  }
  const decisions = parts.map((partition) => {
    return function* (): Turns<Decision> {
      const machine = yield* machineOf(columns, partition, model);
      return yield* Decision.of(partition, machine, switches, seed);
    };
  });
  const { maxSteps = Infinity, maxMemoryBytes = Infinity } = means;
  const budget = { maxSteps, untilMs, maxMemoryBytes, rounds: switches.rounds };
  return { parts, untilMs, outcome: yield* inRounds(decisions, budget) };
}

function refuseUnknown(columns: Columns, model: Model): void {
  for (const name of columns.names) {
    if (model.operations.includes(name)) continue;
    throw new HistoryError(
      `operation "${name}" is unknown to the model ${model.name}, ` +
        `which has ${model.operations.join(', ')}`,
    );
  }
}

interface Budget {
  readonly maxSteps: number;
  /** The deadline, on the clock of `performance.now()`. */
  readonly untilMs: number;
  readonly maxMemoryBytes: number;
  readonly rounds: boolean;
}

export interface Outcome {
  readonly verdict: 'ok' | 'violation' | 'unknown';
  readonly steps: number;
  /** The decision that found a violation, or those that are still undecided. */
  readonly left: readonly Decision[];
  readonly spent?: 'steps' | 'time' | 'memory';
}

const sliceSteps = 1000;

/**
 * Shares one budget among the keys: each gets a small slice of search, those still open get one
 * twice as long, and so on. A violation in an easy key is thus found before a hard key exhausts the
 * budget, and at most half of the work exceeds what the deciding round needed. Yields between
 * slices.
 */
function* inRounds(decisions: Iterable<() => Turns<Decision>>, budget: Budget): Turns<Outcome> {
  let steps = 0;
  let open: Decision[] = [];
  const run = function* (decision: Decision, share: number): Turns<Outcome | undefined> {
    for (let used = 0; used < share; used += sliceSteps) {
      const before = decision.steps;
      const verdict = yield* decision.run(sliceSteps);
      steps += decision.steps - before;
      if (verdict === 'violation') return { verdict, steps, left: [decision] };
      if (verdict === 'ok') return undefined;
      const spent = exceeded(budget, steps, [...open, decision]);
      if (spent !== undefined) return { verdict: 'unknown', steps, left: [decision], spent };
      yield;
    }
    open.push(decision);
    return undefined;
  };
  for (const begin of decisions) {
    yield;
    const outcome = yield* run(yield* begin(), budget.rounds ? sliceSteps : Infinity);
    if (outcome !== undefined) return withOpen(outcome, open);
  }
  for (let share = 2 * sliceSteps; open.length > 0; share *= 2) {
    const round = open;
    open = [];
    for (let at = 0; at < round.length; at += 1) {
      const outcome = yield* run(round[at] as Decision, share);
      if (outcome !== undefined) return withOpen(outcome, [...open, ...round.slice(at + 1)]);
    }
  }
  return { verdict: 'ok', steps, left: [] };
}

function withOpen(outcome: Outcome, open: readonly Decision[]): Outcome {
  return outcome.verdict === 'unknown' ? { ...outcome, left: [...outcome.left, ...open] } : outcome;
}

function exceeded(budget: Budget, steps: number, open: readonly Decision[]): Outcome['spent'] {
  if (steps >= budget.maxSteps) return 'steps';
  if (performance.now() > budget.untilMs) return 'time';
  if (budget.maxMemoryBytes === Infinity) return undefined;
  const bytes = open.reduce((sum, each) => sum + each.memoryBytes, 0);
  return bytes > budget.maxMemoryBytes ? 'memory' : undefined;
}
