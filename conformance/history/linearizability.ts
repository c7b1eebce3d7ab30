/**
 * Is there an order of the operations, consistent with real time, that the model allows? The
 * entry of the room: columns or operations in, one verdict out. `unknown` is never a pass.
 */
import { columnTurns } from './columns.ts';
import type { Columns } from './columns.ts';
import type { Decision } from './search/decide.ts';
import { decidedTurns } from './search/decided.ts';
import type { Decided } from './search/decided.ts';
import { eventualReads } from './weaker/eventualReads.ts';
import { explain, unexplained } from './why/explain.ts';
import type { Explanation } from './why/explain.ts';
import { showValue } from './interner.ts';
import { distinguishing } from './models/lookedAt.ts';
import type { Model } from './model.ts';
import type { Operation } from './operation.ts';
import { partitionIds } from './search/partitionIds.ts';
import { orderFound } from './search/orderFound.ts';
import type { Outcome } from './search/rounds.ts';
import { machineOf, unsplit } from './models/stepMachine.ts';
import { allOn } from './search/switches.ts';
import type { Switches } from './search/switches.ts';
import { inOneGo, inTurns } from './turns.ts';
import type { Turns } from './turns.ts';

export type HistoryVerdict = 'ok' | 'violation' | 'unknown';

export interface CheckOptions {
  /** Wall time after which what is undecided is unknown. Default: none. */
  readonly limitMs?: number;
  /** Steps of search over all keys. Default: none. */
  readonly maxSteps?: number;
  /** Memory of the searches, estimated. Default: none. */
  readonly maxMemoryBytes?: number;
  /** Of the hash; a violation is always confirmed under a second one. */
  readonly seed?: number;
  readonly switches?: Partial<Switches>;
  /** Called with a violation before it is explained, which takes a while. */
  readonly onViolation?: (result: HistoryResult) => void;
  /** Gives the order found where the verdict is ok. */
  readonly order?: boolean;
  /** Time to make a violation small. Default 2000; 0 gives the verdict and the key only. */
  readonly explainMs?: number;
}

/** How far the check came on a key it could not decide. */
export interface Undecided {
  readonly key: unknown;
  readonly placed: number;
  readonly of: number;
}

export interface HistoryResult extends Partial<Explanation> {
  readonly verdict: HistoryVerdict;
  readonly operations: number;
  readonly steps: number;
  /** On violation and unknown: one sentence. */
  readonly reason?: string;
  /** On violation and unknown: the key. */
  readonly key?: unknown;
  /** On violation: operations that are on their own no linearizable history. */
  readonly operationsInvolved?: readonly Operation[];
  /** On unknown: every key left open, the one that spent the budget first. */
  readonly undecided?: readonly Undecided[];
  readonly spent?: 'steps' | 'time' | 'memory';
  /** On violation of another consistency model: the name of the anomaly. */
  readonly anomaly?: string;
  /** On ok, where it was asked for: the operations that took effect, in an order that is legal. */
  readonly order?: readonly Operation[];
  /** Facts that are no verdict, one a line: how stale reads were, what else was broken. */
  readonly notes?: readonly string[];
}

/** Decides in one go. */
export function checkLinearizable(
  history: readonly Operation[] | Columns,
  model: Model,
  options: CheckOptions = {},
): HistoryResult {
  return inOneGo(checkingTurns(history, model, options));
}

/** The same, but lets others run every 20 ms of search; `signal` ends it early. */
export function checkLinearizableAsync(
  history: readonly Operation[] | Columns,
  model: Model,
  options: CheckOptions & { readonly signal?: AbortSignal } = {},
): Promise<HistoryResult> {
  return inTurns(checkingTurns(history, model, options), options.signal);
}

/** The check as a generator that yields every few milliseconds. */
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
  // An object of its own: what models keep beside the columns is of this check alone.
  const columns = { ...history };
  const strange = columns.eventual.includes(1) ? eventualReads(columns, model.init) : undefined;
  if (strange !== undefined) return { ...strange, operations: columns.count, steps: 0 };
  yield;
  const by = switches.splitByKey ? partitionIds(columns, model) : undefined;
  const decided = yield* decidedTurns(columns, model, { ...options, switches, by, machineOf });
  return yield* toldTurns(columns, model, decided, options);
}

/** What a decision says, with the reason where it is no ok. */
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
