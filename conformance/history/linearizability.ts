/**
 * The entry point of the linearizability checker. It decides whether the operations of a history
 * have an order that respects real time and that the model allows. An `unknown` verdict is never a
 * pass.
 */
import { columnTurns } from './columns.ts';
import type { Columns } from './columns.ts';
import type { Decision } from './search/decide.ts';
import { decidedTurns, type Decided, type Outcome } from './search/decided.ts';
import { eventualReads } from './weaker/eventualReads.ts';
import { explain, unexplained } from './why/explain.ts';
import type { Explanation } from './why/explain.ts';
import { showValue } from './interner.ts';
import { distinguishing } from './models/lookedAt.ts';
import type { Model } from './model.ts';
import type { Operation } from './operation.ts';
import { partitionIds } from './search/partitionIds.ts';
import { orderFound } from './search/orderFound.ts';
import { machineOf, unsplit } from './models/stepMachine.ts';
import { allOn } from './search/switches.ts';
import type { Switches } from './search/switches.ts';
import { inOneGo, inTurns } from './turns.ts';
import type { Turns } from './turns.ts';

/** The result of a check. `unknown` means that it was inconclusive and is not a pass. */
export type HistoryVerdict = 'ok' | 'violation' | 'unknown';

/** Limits and output options for a history check. Reaching a limit gives the verdict `unknown`. */
export interface CheckOptions {
  /** Wall-clock limit in milliseconds. Default: none. */
  readonly limitMs?: number;
  /** Maximum number of search steps across all keys. Default: none. */
  readonly maxSteps?: number;
  /** Limit on the estimated memory of the search, in bytes. Default: none. */
  readonly maxMemoryBytes?: number;
  /** Hash seed. A violation found by search is confirmed with a second seed. */
  readonly seed?: number;
  /** Disables individual optimizations. Default: all enabled. */
  readonly switches?: Partial<Switches>;
  /** Called as soon as a violation is found, before it is minimized and explained. */
  readonly onViolation?: (result: HistoryResult) => void;
  /** Includes a valid order of the operations in an `ok` result. Default: false. */
  readonly order?: boolean;
  /** Milliseconds to spend minimizing a violation; 0 reports only the key. Default: 2000. */
  readonly explainMs?: number;
}

/** Progress on a key that was not decided: `placed` out of `of` operations were ordered. */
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
  /** The name of the anomaly, for models other than linearizability. */
  readonly anomaly?: string;
  /** On `ok`, if requested: the operations that took effect, in a valid order. */
  readonly order?: readonly Operation[];
  /** Additional findings, such as observed staleness or further anomalies. */
  readonly notes?: readonly string[];
}

/**
 * Checks synchronously whether `history` is linearizable under `model`. The verdict is `unknown` if
 * a limit is reached.
 * @throws {@link HistoryError} if the history is malformed.
 */
export function checkLinearizable(
  history: readonly Operation[] | Columns,
  model: Model,
  options: CheckOptions = {},
): HistoryResult {
  return inOneGo(checkingTurns(history, model, options));
}

/**
 * Like {@link checkLinearizable}, but yields to the event loop about every 10 ms and can be
 * aborted.
 */
export function checkLinearizableAsync(
  history: readonly Operation[] | Columns,
  model: Model,
  options: CheckOptions & { readonly signal?: AbortSignal } = {},
): Promise<HistoryResult> {
  return inTurns(checkingTurns(history, model, options), options.signal);
}

/** Runs the check as a coroutine that yields every few milliseconds. */
export function* checkingTurns(
  history: readonly Operation[] | Columns,
  model: Model,
  options: CheckOptions,
): Turns<HistoryResult> {
  const columns = 'table' in history ? history : yield* columnTurns(history);
  return yield* distinguishing(() => checkedTurns(columns, model, options));
}

function* checkedTurns(
  history: Columns,
  given: Model,
  options: CheckOptions,
): Turns<HistoryResult> {
  const switches: Switches = { ...allOn, ...options.switches };
  const model = switches.splitByKey ? given : unsplit(given);
  // Models cache data by the identity of the columns, so a shallow copy keeps that data private to
  // this check.
  const columns = { ...history };
  const strange = columns.eventual.includes(1) ? eventualReads(columns, model.init) : undefined;
  if (strange !== undefined) return { ...strange, operations: columns.count, steps: 0 };
  yield;
  const rowPartitions = switches.splitByKey ? partitionIds(columns, model) : undefined;
  const decided = yield* decidedTurns(columns, model, { ...options, switches, rowPartitions, machineOf });
  return yield* toldTurns(columns, model, decided, options);
}

/** Turns a decision into a result, with an explanation unless the verdict is `ok`. */
export function* toldTurns(
  columns: Columns,
  model: Model,
  { parts, outcome, untilMs }: Decided,
  options: CheckOptions,
): Turns<HistoryResult> {
  const counts = { operations: columns.count, steps: outcome.steps };
  if (outcome.verdict === 'ok') {
    if (options.order !== true) return { verdict: 'ok', ...counts };
    const order = yield* orderFound(columns, model, parts, untilMs);
    const told = order === undefined ? { notes: [noOrder] } : { order };
    return { verdict: 'ok', ...counts, ...told };
  }
  if (outcome.verdict === 'unknown') return { ...undecided(columns, outcome), ...counts };
  const failed = outcome.left[0] as Decision;
  options.onViolation?.({
    verdict: 'violation',
    ...counts,
    ...unexplained(columns, failed),
  });
  return {
    verdict: 'violation',
    ...counts,
    ...(yield* explain(columns, failed, model, options.explainMs ?? 2000)),
  };
}

const noOrder =
  'the history is valid, but the time limit was reached before an order was produced: raise the limit';

function undecided(
  columns: Columns,
  outcome: Outcome,
): Omit<HistoryResult, 'operations' | 'steps'> {
  const open = outcome.left.map(({ partition, search }) => ({
    key: columns.table.value(partition.key),
    placed: search?.deepest ?? 0,
    of: partition.rows.length,
  }));
  const first = open[0] as Undecided;
  const others = open.length === 1 ? '' : `, and ${open.length - 1} more keys`;
  const spent = outcome.spent as 'steps' | 'time' | 'memory';
  return {
    verdict: 'unknown',
    key: first.key,
    spent,
    undecided: open,
    reason:
      `${spent} limit reached: key ${showValue(first.key)} is undecided, ` +
      `${first.placed} of ${first.of} operations placed${others}`,
  };
}
