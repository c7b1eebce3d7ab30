/**
 * Decides the verdict on a history, without explaining it, by deciding all of its partitions within
 * one budget. It imports no code for explanations or for other models, because most histories are
 * valid and come from a key-value store.
 */
import type { Columns } from '../columns.ts';
import type { CheckOptions } from '../linearizability.ts';
import type { Machine, Model, Partition } from '../model.ts';
import { HistoryError } from '../operation.ts';
import type { Coroutine } from '../coroutine.ts';
import { Decision } from './decidePartition.ts';
import { splitPartitions } from './partition.ts';
import { passesShortSearch } from './shortSearch.ts';
import type { Switches } from './switches.ts';
import { settledRows } from './timeOrder.ts';

export interface HistoryDecision {
  /**
   * The partitions that needed a decision. Keys that a fast path accepted are omitted, unless an
   * order was requested.
   */
  readonly parts: readonly Partition[];
  readonly outcome: Outcome;
  /** The deadline, on the clock of `performance.now()`. */
  readonly untilMs: number;
}

interface DecideOptions extends CheckOptions {
  readonly switches: Switches;
  /** The partition ID of each row, or undefined if the history is not split. */
  readonly rowPartitions: Int32Array | undefined;
  readonly machineOf: (columns: Columns, partition: Partition, model: Model) => Coroutine<Machine>;
}

export function* decideHistory(
  columns: Columns,
  model: Model,
  options: DecideOptions,
): Coroutine<HistoryDecision> {
  const { rowPartitions, machineOf, switches, seed = 1, limitMs = Infinity } = options;
  const untilMs = performance.now() + limitMs;
  checkOperationNames(columns, model);
  const steps =
    switches.timeOrder && options.order !== true ? model.valueSteps?.(columns) : undefined;
  const settled =
    steps === undefined ? columns.eventual : yield* settledRows(columns, rowPartitions, steps);
  // `settledRows` is a fast path that marks the rows that need no search. It returns
  // `columns.eventual` itself if keys have too many operations for it, and the short search, a
  // second fast path, is then skipped too.
  const useShortSearch = steps !== undefined && settled !== columns.eventual;
  const parts: Partition[] = [];
  for (const part of yield* splitPartitions(columns, rowPartitions, settled)) {
    if (!useShortSearch || !passesShortSearch(part, steps)) parts.push(part);
    yield;
  }
  const decisions = parts.map((partition) => {
    return function* (): Coroutine<Decision> {
      const machine = yield* machineOf(columns, partition, model);
      return yield* Decision.create(partition, machine, switches, seed);
    };
  });
  const { maxSteps = Infinity, maxMemoryBytes = Infinity } = options;
  const budget = { maxSteps, untilMs, maxMemoryBytes, rounds: switches.rounds };
  return { parts, untilMs, outcome: yield* decideInRounds(decisions, budget) };
}

function checkOperationNames(columns: Columns, model: Model): void {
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
  readonly unresolved: readonly Decision[];
  readonly spent?: 'steps' | 'time' | 'memory';
}

const sliceSteps = 1000;

/**
 * Shares one budget among the keys, in rounds. Each key first gets a small number of search steps,
 * and each further round doubles that number for the keys that are still undecided. A violation in
 * an easy key is thus found before a hard key exhausts the budget. Because of the doubling, all
 * earlier rounds together allow a key fewer steps than the current one. Yields between slices.
 */
function* decideInRounds(
  decisions: Iterable<() => Coroutine<Decision>>,
  budget: Budget,
): Coroutine<Outcome> {
  let steps = 0;
  let undecided: Decision[] = [];
  const run = function* (decision: Decision, allowance: number): Coroutine<Outcome | undefined> {
    for (let used = 0; used < allowance; used += sliceSteps) {
      const before = decision.steps;
      const verdict = yield* decision.run(sliceSteps);
      steps += decision.steps - before;
      if (verdict === 'violation') return { verdict, steps, unresolved: [decision] };
      if (verdict === 'ok') return undefined;
      const spent = exceededLimit(budget, steps, [...undecided, decision]);
      if (spent !== undefined) return { verdict: 'unknown', steps, unresolved: [decision], spent };
      yield;
    }
    undecided.push(decision);
    return undefined;
  };
  for (const startDecision of decisions) {
    yield;
    const outcome = yield* run(yield* startDecision(), budget.rounds ? sliceSteps : Infinity);
    if (outcome !== undefined) return withUndecided(outcome, undecided);
  }
  for (let allowance = 2 * sliceSteps; undecided.length > 0; allowance *= 2) {
    const round = undecided;
    undecided = [];
    for (let at = 0; at < round.length; at += 1) {
      const outcome = yield* run(round[at] as Decision, allowance);
      if (outcome !== undefined)
        return withUndecided(outcome, [...undecided, ...round.slice(at + 1)]);
    }
  }
  return { verdict: 'ok', steps, unresolved: [] };
}

function withUndecided(outcome: Outcome, undecided: readonly Decision[]): Outcome {
  return outcome.verdict === 'unknown'
    ? { ...outcome, unresolved: [...outcome.unresolved, ...undecided] }
    : outcome;
}

function exceededLimit(
  budget: Budget,
  steps: number,
  undecided: readonly Decision[],
): Outcome['spent'] {
  if (steps >= budget.maxSteps) return 'steps';
  if (performance.now() > budget.untilMs) return 'time';
  if (budget.maxMemoryBytes === Infinity) return undefined;
  const bytes = undecided.reduce((sum, each) => sum + each.memoryBytes, 0);
  return bytes > budget.maxMemoryBytes ? 'memory' : undefined;
}
