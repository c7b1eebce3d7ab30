/**
 * Finds an order for each key, which the check itself avoids wherever it has a shortcut. Every order
 * is validated against real time and the model's `step` before it is shown.
 */
import { operationAt } from '../columns.ts';
import type { Columns } from '../columns.ts';
import { showValue } from '../interner.ts';
import type { HistoryResult } from '../linearizability.ts';
import type { Model, Partition } from '../model.ts';
import { guarded } from '../models/guardedModel.ts';
import { distinguishing } from '../models/lookedAt.ts';
import { seenByModel } from '../models/seenByModel.ts';
import { machineOf } from '../models/stepMachine.ts';
import { HistoryError } from '../operation.ts';
import { Decision } from '../search/decide.ts';
import { partitions } from '../search/partition.ts';
import { partitionIds } from '../search/partitionIds.ts';
import { allOn } from '../search/switches.ts';
import { nowMs } from '../turns.ts';
import type { Turns } from '../turns.ts';
import { candidates, frontierOf } from '../why/frontier.ts';
import type { KeyOrder } from './data.ts';

export interface KeyOrders {
  /** The interned partition of each row; undefined if the model has only one. */
  readonly partitionOf: Int32Array | undefined;
  /** By interned partition. */
  readonly orders: ReadonlyMap<number, KeyOrder>;
  readonly notes: readonly string[];
}

const sliceSteps = 1000;
const refusalsMax = 20;
const stateLengthMax = 500;
const timeIsUp = 'the time limit for drawing was reached';

export function* keyOrders(
  history: Columns,
  given: Model,
  result: HistoryResult,
  limitMs: number,
): Turns<KeyOrders> {
  // Machines keep scratch space per object, which an abandoned search would leave dirty.
  const columns = { ...history };
  const partitionOf = partitionIds(columns, given);
  const parts = yield* partitions(columns, partitionOf, columns.eventual);
  const undecided = new Set(result.undecided?.map(({ key }) => columns.table.intern(key)));
  const reported = columns.table.intern(result.key);
  const cost = ({ key, rows }: Partition): number => (key === reported ? 0 : rows.length);
  const queue = parts.filter(({ key }) => !undecided.has(key)).sort((a, b) => cost(a) - cost(b));

  const deadline = nowMs() + limitMs;
  const checkTime = (): void => {
    if (nowMs() >= deadline) throw new HistoryError(timeIsUp);
  };
  const model = interruptible(given, checkTime);
  const orders = new Map<number, KeyOrder>();
  let reason = 'the check was inconclusive';
  try {
    for (const partition of queue) {
      const work = distinguishing(() => orderOf(columns, partition, model));
      let turn;
      do {
        checkTime();
        yield;
        turn = work.next();
      } while (turn.done !== true);
      orders.set(partition.key, turn.value);
    }
  } catch (error) {
    // This tries steps that the check did not. A model that fails on one must not cost the verdict.
    reason = nowMs() >= deadline ? timeIsUp : String(error);
  }
  const missing = parts.length - orders.size;
  const note = `No linearization points for ${missing} of ${parts.length} keys: ${reason}.`;
  return { partitionOf, orders, notes: missing === 0 ? [] : [note] };
}

/** A custom model can be too slow to wait for the end of a slice. */
function interruptible(model: Model, checkTime: () => void): Model {
  const { registers } = model;
  return {
    ...guarded(model),
    ...(registers && { registers }),
    ...(model.compile && { compile: model.compile.bind(model) }),
    ...(model.whyNot && { whyNot: model.whyNot.bind(model) }),
    step: (state, operation) => {
      checkTime();
      return model.step(state, operation);
    },
  };
}

function* orderOf(columns: Columns, partition: Partition, model: Model): Turns<KeyOrder> {
  const machine = yield* machineOf(columns, partition, model);
  let decision = yield* Decision.of(partition, machine, allOn, 1);
  let isComplete = yield* isLinearizable(decision);
  if (isComplete && decision.search === undefined) {
    decision = yield* Decision.of(partition, machine, { ...allOn, uniqueValues: false }, 1);
    isComplete = yield* isLinearizable(decision);
  }
  if (isComplete) {
    const operations = decision.bestRows();
    const { states } = yield* replay(columns, operations, model);
    return { isComplete, operations, states, refusals: [] };
  }
  const { order } = yield* frontierOf(columns, decision, model);
  const rowOf = (op: number): number => partition.rows[op] as number;
  const operations = Array.from(order, rowOf);
  const { states, last } = yield* replay(columns, operations, model);
  const next = candidates(partition, order).slice(0, refusalsMax).map(rowOf);
  const refusals = next.map((row) => {
    const operation = seenByModel(operationAt(columns, row));
    const why =
      model.step(last, operation) === undefined
        ? (model.whyNot?.(last, operation) ?? `impossible while the state is ${states.at(-1)}`)
        : 'the model allows it, but the order cannot be completed after it';
    return { operation: row, why };
  });
  return { isComplete, operations, states, refusals };
}

function* isLinearizable(decision: Decision): Turns<boolean> {
  for (;;) {
    const verdict = yield* decision.run(sliceSteps);
    if (verdict !== 'paused') return verdict === 'ok';
    yield;
  }
}

function* replay(
  columns: Columns,
  rows: readonly number[],
  model: Model,
): Turns<{ states: string[]; last: unknown }> {
  const describe = (state: unknown): string => {
    const text = model.describeState?.(state) ?? showValue(state);
    return text.length > stateLengthMax ? `${text.slice(0, stateLengthMax)}…` : text;
  };
  let last = model.init;
  let time = -Infinity;
  const states = [describe(last)];
  for (const row of rows) {
    const operation = operationAt(columns, row);
    const next = model.step(last, seenByModel(operation));
    time = Math.max(time, operation.invoke);
    if (next === undefined || time > (operation.return ?? Infinity)) {
      throw new HistoryError('the order found could not be replayed on the model');
    }
    states.push(next === last ? (states.at(-1) as string) : describe(next));
    last = next;
    if (states.length % 64 === 0) yield;
  }
  return { states, last };
}
