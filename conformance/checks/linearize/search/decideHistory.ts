/**
 * Decides whether a history is linearizable, without explaining the verdict, by deciding all of its
 * partitions (the operations of each key) within one budget. It imports no code for explanations or
 * for other models, because most histories are valid and come from a key-value store.
 */
import type { Columns } from '../columns.ts';
import { defaultSearchBytesMax } from '../../../base/limits/heapLimit.ts';
import type { CheckOptions } from '../linearizability.ts';
import type { CompiledModel, Machine, Partition } from '../model.ts';
import { HistoryError } from '../../../base/errors/historyError.ts';
import type { Coroutine } from '../coroutine.ts';
import type { ElementViolation } from '../monitors/decision.ts';
import type { Monitor } from '../monitors/monitor.ts';
import { PartitionDecision } from './decidePartition.ts';
import { splitPartitions } from './partition.ts';
import { passesShortSearch } from './shortSearch.ts';
import type { Switches } from './switches.ts';
import { settledRows } from './timeOrder.ts';
import { valueStepsOf } from '../models/kv.ts';

export interface HistoryDecision {
  /**
   * The partitions that needed a decision. Keys that a fast path accepted are omitted, unless an
   * order was requested.
   */
  readonly partitions: readonly Partition[];
  readonly outcome: Outcome;
  /** The deadline, on the clock of `performance.now()`. */
  readonly deadlineMs: number;
}

interface DecideOptions extends CheckOptions {
  readonly switches: Switches;
  /** The partition ID of each row, or undefined if the history is not split. */
  readonly rowPartitions: Int32Array | undefined;
  /** Decides keys without a machine, if the model has such an algorithm. */
  readonly monitor?: Monitor | undefined;
  readonly machineOf: (
    columns: Columns,
    partition: Partition,
    model: CompiledModel,
  ) => Coroutine<Machine>;
}

export function* decideHistory(
  columns: Columns,
  model: CompiledModel,
  options: DecideOptions,
): Coroutine<HistoryDecision> {
  const { rowPartitions, machineOf, monitor, switches, seed = 1, limitMs = Infinity } = options;
  const deadlineMs = performance.now() + limitMs;
  checkOperationNames(columns, model);
  const { registers } = model.shortcuts;
  const valueSteps =
    switches.timeOrder && options.order !== true
      ? registers && valueStepsOf(columns, registers)
      : undefined;
  const settled =
    valueSteps === undefined
      ? columns.eventual
      : yield* settledRows(columns, rowPartitions, valueSteps);
  // `settledRows` is a fast path that marks the rows that need no search. If keys have too many
  // operations for it, it marks only the eventually consistent reads, by returning
  // `columns.eventual` itself. The short search, a second fast path, is then skipped too.
  const useShortSearch = valueSteps !== undefined && settled !== columns.eventual;
  const partitions: Partition[] = [];
  for (const partition of yield* splitPartitions(columns, rowPartitions, settled)) {
    if (!useShortSearch || !passesShortSearch(partition, valueSteps)) partitions.push(partition);
    yield;
  }
  const unmonitored = new Map<Partition, number | undefined>();
  for (const partition of partitions) {
    const decision = monitor && (yield* monitor(columns, partition, deadlineMs));
    if (decision?.verdict === 'violation') {
      const refuted = { partition, violation: decision };
      const outcome = { verdict: 'violation', steps: 0, unresolved: [], refuted } as const;
      return { partitions, deadlineMs, outcome };
    } else if (decision?.verdict === 'ok') yield;
    else unmonitored.set(partition, decision?.repeated);
  }
  const decisionFactories = [...unmonitored.keys()].map((partition) => {
    return function* (): Coroutine<PartitionDecision> {
      const machine = yield* machineOf(columns, partition, model);
      return yield* PartitionDecision.create(partition, machine, switches, seed);
    };
  });
  const { maxSteps = Infinity, maxMemoryBytes } = options;
  const budget = { maxSteps, deadlineMs, maxMemoryBytes, rounds: switches.rounds };
  const outcome = yield* decideInRounds(decisionFactories, budget);
  const repeated = outcome.unresolved[0] && unmonitored.get(outcome.unresolved[0].partition);
  return { partitions, deadlineMs, outcome: { ...outcome, repeated } };
}

function checkOperationNames(columns: Columns, model: CompiledModel): void {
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
  readonly deadlineMs: number;
  readonly maxMemoryBytes: number | undefined;
  /** If false, each key is searched to the end before the next one starts. */
  readonly rounds: boolean;
}

export interface Outcome {
  readonly verdict: 'ok' | 'violation' | 'unknown';
  readonly steps: number;
  /** The decision that found a violation, or those that are still undecided. */
  readonly unresolved: readonly PartitionDecision[];
  /** The key in which a monitor found a violation. `unresolved` is then empty. */
  readonly refuted?: { readonly partition: Partition; readonly violation: ElementViolation };
  /** For the verdict `unknown`: the limit that was reached. */
  readonly spent?: 'steps' | 'time' | 'memory';
  /** The interned value whose repetition kept a monitor from deciding the first unresolved key. */
  readonly repeated?: number | undefined;
}

/** The number of search steps between two yields. */
const sliceSteps = 1000;

/**
 * Shares one budget among the keys, in rounds. Each key first gets a small number of search steps,
 * and each further round doubles that number for the keys that are still undecided. A violation in
 * an easy key is thus found before a hard key exhausts the budget. Because of the doubling, all
 * earlier rounds together allow a key fewer steps than the current one.
 */
function* decideInRounds(
  decisionFactories: Iterable<() => Coroutine<PartitionDecision>>,
  budget: Budget,
): Coroutine<Outcome> {
  let steps = 0;
  let undecided: PartitionDecision[] = [];
  const runDecision = function* (
    decision: PartitionDecision,
    allowance: number,
  ): Coroutine<Outcome | undefined> {
    for (let usedSteps = 0; usedSteps < allowance; usedSteps += sliceSteps) {
      const stepsBefore = decision.steps;
      const verdict = yield* decision.run(sliceSteps);
      steps += decision.steps - stepsBefore;
      if (verdict === 'violation') return { verdict, steps, unresolved: [decision] };
      if (verdict === 'ok') return undefined;
      const spent = exceededLimit(budget, steps, [...undecided, decision]);
      if (spent !== undefined) return { verdict: 'unknown', steps, unresolved: [decision], spent };
      yield;
    }
    undecided.push(decision);
    return undefined;
  };
  for (const startDecision of decisionFactories) {
    yield;
    const outcome = yield* runDecision(
      yield* startDecision(),
      budget.rounds ? sliceSteps : Infinity,
    );
    if (outcome !== undefined) return withUndecided(outcome, undecided);
  }
  for (let allowance = 2 * sliceSteps; undecided.length > 0; allowance *= 2) {
    const round = undecided;
    undecided = [];
    for (let at = 0; at < round.length; at += 1) {
      const outcome = yield* runDecision(round[at] as PartitionDecision, allowance);
      if (outcome !== undefined)
        return withUndecided(outcome, [...undecided, ...round.slice(at + 1)]);
    }
  }
  return { verdict: 'ok', steps, unresolved: [] };
}

function withUndecided(outcome: Outcome, undecided: readonly PartitionDecision[]): Outcome {
  return outcome.verdict === 'unknown'
    ? { ...outcome, unresolved: [...outcome.unresolved, ...undecided] }
    : outcome;
}

function exceededLimit(
  budget: Budget,
  steps: number,
  undecided: readonly PartitionDecision[],
): Outcome['spent'] {
  if (steps >= budget.maxSteps) return 'steps';
  if (performance.now() > budget.deadlineMs) return 'time';
  const bytes = undecided.reduce((sum, each) => sum + each.memoryBytes, 0);
  const { maxMemoryBytes = bytes < smallSearchBytes ? Infinity : defaultSearchBytesMax() } = budget;
  return bytes > maxMemoryBytes ? 'memory' : undefined;
}

/** A search below this size fits any machine. */
const smallSearchBytes = 64 * 2 ** 20;
