/** Converts a history and the result of its check into the data of a timeline. */
import { operationAt, operationsOf, toColumns, type Columns } from './columns.ts';
import { Interner } from './interner.ts';
import { showValue } from '../../base/text/showValue.ts';
import type { HistoryResult } from './linearizability.ts';
import type { CompiledModel, Model, Partition } from './model.ts';
import { restartIfStale } from './models/fieldTracking.ts';
import { toModelOperation } from './models/bigInts.ts';
import { compileMachine } from './models/stepMachine.ts';
import { HistoryError } from '../../base/errors/historyError.ts';
import { type Operation } from '../../project/binding/operation.ts';
import { printable } from '../../base/text/printable.ts';
import { monitorOf, type Monitor } from './monitors/monitor.ts';
import { prefixSearchRowsMax } from './explain/elementViolation.ts';
import { PartitionDecision } from './search/decidePartition.ts';
import { splitPartitions } from './search/partition.ts';
import { partitionIds } from './search/partitionIds.ts';
import { allOn } from './search/switches.ts';
import { nowMs, runSync, type Coroutine } from './coroutine.ts';
import { nextCandidates, findFrontier } from './explain/frontier.ts';
import {
  callText,
  operationText,
  timesOf,
  withLocation,
} from '../../results/history/operationText.ts';
import type { Describe } from './explain/shortcutViolation.ts';
import {
  outcomes,
  type Band,
  type KeyOrder,
  type TimelineData,
} from '../../results/history/timeline.ts';
import { compileModel } from './models/compileModel.ts';
import { initialValue } from './models/initByKey.ts';
import { describerFor } from './explain/explainViolation.ts';
import type { HistoryView } from '../../results/history/evidence.ts';

/** Options for {@link timelineHtml}. */
export interface TimelineOptions {
  readonly title: string;
  readonly bands?: readonly Band[];
  /** The unit of the history's times, such as `ms`, for the label of the axis. */
  readonly timeUnit?: string | undefined;
  /** Formats an operation. */
  readonly describe?: Describe;
  /** The command that repeats the check. */
  readonly command?: string;
  /** The model of a linearizability check. Adds linearization points and states. */
  readonly model?: Model;
}

interface TimelineDataOptions {
  readonly bands?: readonly Band[];
  readonly describe?: Describe | undefined;
  readonly timeUnit?: string | undefined;
  /**
   * The model, if linearization points are wanted. It is used only for a history in columnar form.
   */
  readonly model?: Model | undefined;
  /** The time limit for finding linearization points. */
  readonly limitMs?: number;
  readonly operationsMax?: number;
}

export const orderLimitMs = 10_000;
/** This many operations produce about 30 MB of HTML. */
const defaultOperationsMax = 500_000;

export function timelineView(
  history: readonly Operation[],
  result: HistoryResult,
  options: TimelineOptions,
): HistoryView {
  const { title, command, model, describe = model?.describe && describerFor(model) } = options;
  const input = model === undefined ? history : toColumns(history);
  const timeline = runSync(timelineData(input, result, { ...options, describe }));
  const { verdict, reason, longestPrefix } = result;
  return { title, verdict, reason, longestPrefix, command, timeline };
}

export function* timelineData(
  history: Columns | readonly Operation[],
  result: HistoryResult,
  options: TimelineDataOptions,
): Coroutine<TimelineData> {
  const { model, limitMs = orderLimitMs, operationsMax = defaultOperationsMax } = options;
  const allOperations = 'table' in history ? operationsOf(history) : history;
  const table = 'table' in history ? history.table : new Interner();
  if (allOperations.length > operationsMax) {
    const shown = excerpt(allOperations, result, operationsMax);
    const data = assemble(shown, table, result, options);
    const note = `Only ${shown.length} of ${allOperations.length} operations are shown, without linearization points.`;
    return { ...data, notes: [note, ...data.notes] };
  }
  if (model === undefined || !('table' in history))
    return assemble(allOperations, table, result, options);
  const keyOrders = yield* findKeyOrders(history, compileModel(model), result, limitMs);
  return assemble(allOperations, table, result, { ...options, keyOrders });
}

/**
 * Selects the operations of the violation and those around its end. Without a violation, selects
 * the first operations. `refused` holds the operations that cannot extend the longest legal order.
 */
function excerpt(
  allOperations: readonly Operation[],
  result: HistoryResult,
  size: number,
): Operation[] {
  const refused = result.longestPrefix?.refused.map(({ operation }) => operation) ?? [];
  const rows = findRows(allOperations, [...(result.operationsInvolved ?? []), ...refused]);
  const centre = rows.reduce((a, b) => Math.max(a, b), 0);
  const from = Math.max(0, Math.min(centre - (size >> 1), allOperations.length - size));
  const requiredRows = new Set(rows.slice(-size));
  return allOperations.filter(
    (_, row) => requiredRows.has(row) || (row >= from && row < from + size),
  );
}

function assemble(
  operations: readonly Operation[],
  table: Interner,
  result: HistoryResult,
  {
    bands = [],
    describe = callText,
    timeUnit,
    keyOrders,
  }: TimelineDataOptions & { readonly keyOrders?: KeyOrders },
): TimelineData {
  const keyIds = operations.map(({ key }, row) =>
    keyOrders === undefined ? table.intern(key) : (keyOrders.partitionOf?.[row] ?? 0),
  );
  const keys = enumerate(keyIds, (id) => showValue(table.value(id)));
  const processes = operations.map(({ process }) => process);
  const clients = enumerate(processes, String);
  const involved = findRows(operations, result.operationsInvolved ?? []).filter((row) => row >= 0);
  const reportedKey = result.key === undefined ? -1 : table.intern(result.key);
  const involvesOneKey = involved.every((row) => keyIds[row] === reportedKey);
  const refused = result.longestPrefix?.refused ?? [];
  const refusedOperations = refused.map(({ operation }) => operation);
  const refusals = findRows(operations, refusedOperations)
    .map((operation, index) => ({ operation, why: refused[index]?.why ?? '' }))
    .filter(({ operation }) => operation >= 0);
  return {
    clients: clients.entries.map(({ name }) => name),
    keys: keys.entries.map(({ value, name }) => {
      const order = keyOrders?.orders.get(value);
      return { name, ...(order && { order }) };
    }),
    label: operations.map((operation) => describe(operation)),
    client: processes.map((process) => clients.index.get(process) as number),
    key: keyIds.map((id) => keys.index.get(id) as number),
    outcome: operations.map(({ status, eventual }) =>
      outcomes.indexOf(status === 'ok' && eventual === true ? 'eventual' : status),
    ),
    invoke: operations.map(({ invoke }) => invoke),
    end: operations.map((operation) => (operation.status === 'info' ? null : operation.return)),
    ...(operations[0]?.sourceLocation && {
      source: operations.map((each) => withLocation(timesOf(each).join(' to '), each)),
    }),
    involved,
    refusals: keyOrders?.orders.get(reportedKey)?.refusals ?? refusals,
    firstKey: involvesOneKey ? keys.index.get(reportedKey) : undefined,
    timeUnit,
    // JSON has no infinity.
    bands: bands.map(({ from, to, label }) => ({
      from: Math.max(from, -Number.MAX_VALUE),
      to: Math.min(to, Number.MAX_VALUE),
      label,
    })),
    notes: [...(result.notes ?? []), ...(keyOrders?.notes ?? [])],
  };
}

/** Numbers the distinct values in the natural order of their names. */
function enumerate<T>(
  values: readonly T[],
  nameOf: (value: T) => string,
): { entries: { value: T; name: string }[]; index: Map<T, number> } {
  const collator = new Intl.Collator('en', { numeric: true });
  const entries = [...new Set(values)]
    .map((value) => ({ value, name: printable(nameOf(value)) }))
    .sort((a, b) => collator.compare(a.name, b.name));
  return { entries, index: new Map(entries.map(({ value }, index) => [value, index])) };
}

/**
 * Returns the row of each wanted operation, or -1. Operations are matched by content, because a
 * result holds copies of them in which retries are merged.
 */
function findRows(allOperations: readonly Operation[], wanted: readonly Operation[]): number[] {
  const times = new Set(wanted.map(({ invoke }) => invoke));
  const callKey = ({ process, invoke, op }: Operation): string =>
    JSON.stringify([process, invoke, op]);
  const fullKey = (operation: Operation): string =>
    `${callKey(operation)} ${operation.status} ${operationText(operation)}`;
  const rows = new Map<string, number>();
  allOperations.forEach((operation, row) => {
    if (times.has(operation.invoke)) rows.set(callKey(operation), row).set(fullKey(operation), row);
  });
  return wanted.map(
    (operation) => rows.get(fullKey(operation)) ?? rows.get(callKey(operation)) ?? -1,
  );
}

interface KeyOrders {
  /** The interned partition of each row; undefined if the model has only one. */
  readonly partitionOf: Int32Array | undefined;
  /** Keyed by interned partition ID. */
  readonly orders: ReadonlyMap<number, KeyOrder>;
  readonly notes: readonly string[];
}

const stepsPerYield = 1000;
const rejectedOperationsMax = 20;
const stateLengthMax = 500;
const timeoutReason = 'the time limit for drawing was reached';

/**
 * Finds a linearization for each key. The check does not provide one, because it often reaches its
 * verdict without a search. Every order is validated against real time and the model's `step`
 * before it is shown.
 */
function* findKeyOrders(
  history: Columns,
  baseModel: CompiledModel,
  result: HistoryResult,
  limitMs: number,
): Coroutine<KeyOrders> {
  // Copy the columns: a compiled model caches a scratch array per `Columns` object, and an aborted
  // search would leave stale data in it.
  const columns = { ...history };
  const partitionOf = partitionIds(columns, baseModel);
  const partitions = yield* splitPartitions(columns, partitionOf, columns.eventual);
  const undecided = new Set(result.undecided?.map(({ key }) => columns.table.intern(key)));
  const reportedKey = columns.table.intern(result.key);
  const searchRank = ({ key, rows }: Partition): number => (key === reportedKey ? 0 : rows.length);
  const queue = partitions
    .filter(({ key }) => !undecided.has(key))
    .sort((a, b) => searchRank(a) - searchRank(b));

  const deadline = nowMs() + limitMs;
  const checkTime = (): void => {
    if (nowMs() >= deadline) throw new HistoryError(timeoutReason);
  };
  const model = withDeadlineCheck(baseModel, checkTime);
  const monitor = monitorOf(baseModel);
  const orders = new Map<number, KeyOrder>();
  let reason = 'the check was inconclusive';
  try {
    for (const partition of queue) {
      const work = restartIfStale(() => findKeyOrder(columns, partition, model, monitor));
      let iteration;
      do {
        checkTime();
        yield;
        iteration = work.next();
      } while (iteration.done !== true);
      if (iteration.value !== undefined) orders.set(partition.key, iteration.value);
      else reason = 'the violation needs no search';
    }
  } catch (error) {
    // This search tries steps that the check did not. If the model throws on one, the verdict must
    // still be reported.
    reason = nowMs() >= deadline ? timeoutReason : String(error);
  }
  const unorderedKeyCount = partitions.length - orders.size;
  const note = `No linearization points for ${unorderedKeyCount} of ${partitions.length} keys: ${reason}.`;
  return { partitionOf, orders, notes: unorderedKeyCount === 0 ? [] : [note] };
}

/**
 * Checks the deadline before each step, because a custom model may be too slow to wait for the
 * search to yield.
 */
function withDeadlineCheck(model: CompiledModel, checkTime: () => void): CompiledModel {
  return {
    ...model,
    step: (state, operation) => {
      checkTime();
      return model.step(state, operation);
    },
  };
}

/** Returns undefined for a long key that a monitor refutes. */
function* findKeyOrder(
  columns: Columns,
  partition: Partition,
  model: CompiledModel,
  monitor: Monitor | undefined,
): Coroutine<KeyOrder | undefined> {
  const monitored = monitor && (yield* monitor(columns, partition));
  if (monitored?.verdict === 'ok') {
    const { states } = yield* replay(columns, partition, monitored.order, model);
    return { isComplete: true, operations: monitored.order, states, refusals: [] };
  }
  const isRefuted = monitored?.verdict === 'violation';
  if (isRefuted && partition.rows.length > prefixSearchRowsMax) return undefined;
  const machine = yield* compileMachine(columns, partition, model);
  let decision = yield* PartitionDecision.create(partition, machine, allOn, 1);
  let isComplete = !isRefuted && (yield* isLinearizable(decision));
  if (isComplete && decision.search === undefined) {
    // The shortcut for unique values decides without producing an order, so search without it.
    decision = yield* PartitionDecision.create(
      partition,
      machine,
      { ...allOn, uniqueValues: false },
      1,
    );
    isComplete = yield* isLinearizable(decision);
  }
  if (isComplete) {
    const operations = decision.bestRows();
    const { states } = yield* replay(columns, partition, operations, model);
    return { isComplete, operations, states, refusals: [] };
  }
  const { order } = yield* findFrontier(columns, decision, model);
  const rowOf = (op: number): number => partition.rows[op] as number;
  const operations = Array.from(order, rowOf);
  const { states, last: finalState } = yield* replay(columns, partition, operations, model);
  const candidateRows = nextCandidates(partition, order).slice(0, rejectedOperationsMax).map(rowOf);
  const refusals = candidateRows.map((row) => {
    const operation = toModelOperation(operationAt(columns, row));
    const why =
      model.step(finalState, operation) === undefined
        ? (model.whyNot?.(finalState, operation) ??
          `impossible while the state is ${states.at(-1)}`)
        : 'the model allows it, but the order cannot be completed after it';
    return { operation: row, why };
  });
  return { isComplete, operations, states, refusals };
}

function* isLinearizable(decision: PartitionDecision): Coroutine<boolean> {
  for (;;) {
    const verdict = yield* decision.run(stepsPerYield);
    if (verdict !== 'paused') return verdict === 'ok';
    yield;
  }
}

function* replay(
  columns: Columns,
  { key }: Partition,
  rows: readonly number[],
  model: CompiledModel,
): Coroutine<{ states: string[]; last: unknown }> {
  const describe = (state: unknown): string => {
    const text = model.describeState?.(state) ?? showValue(state);
    return text.length > stateLengthMax ? `${text.slice(0, stateLengthMax)}…` : text;
  };
  let finalState = initialValue(model.init, columns.table.value(key));
  let time = -Infinity;
  const states = [describe(finalState)];
  for (const row of rows) {
    const operation = operationAt(columns, row);
    const next = model.step(finalState, toModelOperation(operation));
    time = Math.max(time, operation.invoke);
    if (next === undefined || time > (operation.return ?? Infinity)) {
      throw new HistoryError('the order found could not be replayed on the model');
    }
    states.push(next === finalState ? (states.at(-1) as string) : describe(next));
    finalState = next;
    if (states.length % 64 === 0) yield;
  }
  return { states, last: finalState };
}
