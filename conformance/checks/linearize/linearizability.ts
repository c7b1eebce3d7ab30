/**
 * The entry point of the linearizability checker. It decides whether the operations of a history
 * have an order that respects real time and that the model allows. An `unknown` verdict is never a
 * pass.
 */
import { operationAt, toColumnsYielding, type Columns } from './columns.ts';
import type { PartitionDecision } from './search/decidePartition.ts';
import { decideHistory, type HistoryDecision, type Outcome } from './search/decideHistory.ts';
import { modelAccounting, withFindings, type HistoryFindings } from './evidence.ts';
import { withinMemory } from './withinMemory.ts';
import { findInvalidEventualRead } from './weaker/eventualReads.ts';
import { monitorOf } from './monitors/monitor.ts';
import { describeElementViolation, prefixSearchRowsMax } from './explain/elementViolation.ts';
import { explain, explainPrefix, briefViolation } from './explain/explainViolation.ts';
import type { Explanation } from './explain/explainViolation.ts';
import { showValue } from '../../base/text/showValue.ts';
import { restartIfStale } from './models/fieldTracking.ts';
import type { CompiledModel, Model } from './model.ts';
import type { Operation } from '../../project/binding/operation.ts';
import { partitionIds } from './search/partitionIds.ts';
import { linearizedRows } from './search/findLinearization.ts';
import { compileMachine, withoutPartitions } from './models/stepMachine.ts';
import { allOn, type Switches } from './search/switches.ts';
import { runSync, runYielding, type Coroutine } from './coroutine.ts';
import { compileModel } from './models/compileModel.ts';

/** The result of a check. `unknown` means that it was inconclusive and is not a pass. */
export type HistoryVerdict = 'ok' | 'violation' | 'unknown';

/** Limits and output options for a history check. Reaching a limit gives the verdict `unknown`. */
export interface CheckOptions {
  /** Wall-clock limit in milliseconds, for the search and the explanation. Default: none. */
  readonly limitMs?: number;
  /** Maximum number of search steps across all keys. Default: none. */
  readonly maxSteps?: number;
  /** Limit on the estimated memory of the search, in bytes. Default: a quarter of the RAM. */
  readonly maxMemoryBytes?: number;
  /** Hash seed. A violation found by search is confirmed with a second seed. */
  readonly seed?: number;
  /** Disables individual optimizations. Default: all enabled. */
  readonly switches?: Partial<Switches>;
  /** Called as soon as a violation is found, before it is minimized and explained. */
  readonly onViolation?: (result: HistoryResult) => void;
  /** Called after `onViolation`, each time that a further part of the explanation is known. */
  readonly onPartialExplanation?: (result: HistoryResult) => void;
  /** Includes a valid order of the operations in an `ok` result. Default: false. */
  readonly order?: boolean;
  /** CPU milliseconds for explaining a violation; 0 reports only the key. Default: 5000. */
  readonly explainMs?: number;
}

/**
 * Progress on a key whose search did not finish. `placed` is the number of operations that the
 * search had put in order, and `of` is the key's total number of operations.
 */
export interface Undecided {
  readonly key: unknown;
  readonly placed: number;
  readonly of: number;
}

/** The verdict of a history check and its evidence. */
export interface HistoryResult extends Partial<Explanation> {
  readonly verdict: HistoryVerdict;
  /** Number of operations in the history. */
  readonly operations: number;
  /** Number of search steps taken. */
  readonly steps: number;
  /** Explains a `violation` or `unknown` verdict. */
  readonly reason?: string;
  /** The key that caused a `violation` or `unknown` verdict. */
  readonly key?: unknown;
  /** The operations that demonstrate a violation. */
  readonly operationsInvolved?: readonly Operation[];
  /** On `unknown`: the undecided keys, starting with the one that reached the limit. */
  readonly undecided?: readonly Undecided[];
  /** On `unknown`: which limit was reached. */
  readonly spent?: 'steps' | 'time' | 'memory';
  /** The name of the anomaly, for queues, sets and models other than linearizability. */
  readonly anomaly?: string;
  /** The element of a queue or a set that the anomaly concerns, or whose repeats cause `unknown`. */
  readonly element?: unknown;
  /** On `ok`, if requested: the operations that took effect, in a valid order. */
  readonly order?: readonly Operation[];
  /** Additional findings, such as observed staleness or further anomalies. */
  readonly notes?: readonly string[];
}

/** The result of a history check, with what it established and what it did not. */
export type CheckedHistory = HistoryResult & HistoryFindings;

/**
 * Searches synchronously for a linearization of `history` under `model`. The verdict is only the
 * search's answer, which for an empty history is `ok`, and `unknown` if a limit is reached.
 * @throws {@link HistoryError} if the history is malformed.
 */
export function searchLinearizable(
  history: readonly Operation[] | Columns,
  model: Model,
  options: CheckOptions = {},
): CheckedHistory {
  return runSync(searchLinearizableYielding(history, model, options));
}

/**
 * Like {@link searchLinearizable}, but yields to the event loop about every 10 ms and can be
 * aborted.
 */
export function searchLinearizableAsync(
  history: readonly Operation[] | Columns,
  model: Model,
  options: CheckOptions & { readonly signal?: AbortSignal } = {},
): Promise<CheckedHistory> {
  return runYielding(searchLinearizableYielding(history, model, options), options.signal);
}

/** Runs the check as a coroutine that yields every few milliseconds. */
export function* searchLinearizableYielding(
  history: readonly Operation[] | Columns,
  givenModel: Model,
  options: CheckOptions,
): Coroutine<CheckedHistory> {
  const model = compileModel(givenModel);
  const columns = 'table' in history ? history : yield* toColumnsYielding(history);
  const result = yield* decideLinearizability(columns, model, options);
  return yield* withFindings(result, columns, modelAccounting('linearizable', model));
}

/** The check without its findings, for checkers that use it as one step. */
export function decideLinearizability(
  columns: Columns,
  model: CompiledModel,
  options: CheckOptions,
): Coroutine<HistoryResult> {
  // The check restarts if the model turns out to read a field, such as `process`, that it was
  // assumed to ignore.
  const work = restartIfStale(() => checkColumns(columns, model, options));
  return withinMemory(columns.count, work);
}

function* checkColumns(
  history: Columns,
  originalModel: CompiledModel,
  options: CheckOptions,
): Coroutine<HistoryResult> {
  const switches: Switches = { ...allOn, ...options.switches };
  const model = switches.splitByKey ? originalModel : withoutPartitions(originalModel);
  // Models cache data by the identity of the columns, so a shallow copy keeps that data private to
  // this check.
  const columns = { ...history };
  const eventualReadViolation = columns.eventual.includes(1)
    ? findInvalidEventualRead(columns, originalModel.init)
    : undefined;
  if (eventualReadViolation !== undefined)
    return { ...eventualReadViolation, operations: columns.count, steps: 0 };
  yield;
  const rowPartitions = switches.splitByKey ? partitionIds(columns, model) : undefined;
  const decision = yield* decideHistory(columns, model, {
    ...options,
    switches,
    rowPartitions,
    machineOf: compileMachine,
    monitor: switches.uniqueValues ? monitorOf(model) : undefined,
  });
  return yield* buildResult(columns, model, decision, options);
}

/** Turns a decision into a result, with an explanation unless the verdict is `ok`. */
export function* buildResult(
  columns: Columns,
  model: CompiledModel,
  { partitions, outcome, deadlineMs }: HistoryDecision,
  options: CheckOptions,
): Coroutine<HistoryResult> {
  const counts = { operations: columns.count, steps: outcome.steps };
  if (outcome.verdict === 'ok') {
    if (options.order !== true) return { verdict: 'ok', ...counts };
    const rows = yield* linearizedRows(columns, model, partitions, deadlineMs);
    const order = rows?.map((row) => operationAt(columns, row));
    const orderFields = order === undefined ? { notes: [orderTimeoutNote] } : { order };
    return { verdict: 'ok', ...counts, ...orderFields };
  }
  if (outcome.verdict === 'unknown') return { ...undecidedResult(columns, outcome), ...counts };
  if (outcome.refuted !== undefined) {
    const { partition, violation } = outcome.refuted;
    const description = describeElementViolation(columns, model, partition, violation);
    const result = { verdict: 'violation', ...counts, ...description } as const;
    options.onViolation?.(result);
    if (options.explainMs === 0 || partition.rows.length > prefixSearchRowsMax) return result;
    const isOutOfTime = explanationTimer(deadlineMs, options);
    return { ...result, ...(yield* explainPrefix(columns, partition, model, isOutOfTime)) };
  }
  const violatingDecision = outcome.unresolved[0] as PartitionDecision;
  const violation = {
    verdict: 'violation',
    ...counts,
    ...briefViolation(columns, violatingDecision),
  } as const;
  options.onViolation?.(violation);
  if (options.explainMs === 0) return violation;
  const isOutOfTime = explanationTimer(deadlineMs, options);
  const explanation = yield* explain(columns, violatingDecision, model, isOutOfTime, (found) =>
    options.onPartialExplanation?.({ ...violation, ...found }),
  );
  return { ...violation, ...explanation };
}

export const explainMsDefault = 5000;

/**
 * An explanation has what is left of the check's time, up to its own limit. That limit counts CPU
 * time, so that a busy machine gives the same explanation.
 */
function explanationTimer(
  deadlineMs: number,
  { explainMs = explainMsDefault }: CheckOptions,
): () => boolean {
  const [startMs, startUsage] = [performance.now(), process.cpuUsage()];
  return () => {
    const timeMs = performance.now();
    if (timeMs > deadlineMs) return true;
    return timeMs - startMs > explainMs && process.cpuUsage(startUsage).user / 1000 > explainMs;
  };
}

const orderTimeoutNote =
  'the history is valid, but the time limit was reached before an order was produced: raise the limit';

function undecidedResult(
  columns: Columns,
  outcome: Outcome,
): Omit<HistoryResult, 'operations' | 'steps'> {
  const undecidedKeys = outcome.unresolved.map(({ partition, search }) => ({
    key: columns.table.value(partition.key),
    placed: search?.placedCount ?? 0,
    of: partition.rows.length,
  }));
  const firstUndecided = undecidedKeys[0] as Undecided;
  const moreKeysText =
    undecidedKeys.length === 1 ? '' : `, and ${undecidedKeys.length - 1} more keys`;
  const { key } = firstUndecided;
  const subject = key === null ? 'the history' : `key ${showValue(key)}`;
  const repeat = outcome.repeated === undefined ? undefined : columns.table.value(outcome.repeated);
  const causeText =
    repeat === undefined ? '' : `. The value ${showValue(repeat)} is inserted more than once`;
  const exhaustedLimit = outcome.spent as 'steps' | 'time' | 'memory';
  return {
    verdict: 'unknown',
    key,
    ...(repeat !== undefined && { element: repeat }),
    spent: exhaustedLimit,
    undecided: undecidedKeys,
    reason:
      `${exhaustedLimit} limit reached: ${subject} is undecided, ` +
      `${firstUndecided.placed} of ${firstUndecided.of} operations placed${moreKeysText}${causeText}`,
  };
}
