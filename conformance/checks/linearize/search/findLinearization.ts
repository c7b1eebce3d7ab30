/**
 * Finds a linearization of a history that is already known to be valid, for callers that request
 * the order. Each key is decided again, because most shortcuts do not produce an order.
 * Every operation gets the earliest linearization point that its key's order allows, and the orders
 * of all keys are merged by those points.
 */
import type { Columns } from '../columns.ts';
import type { CompiledModel, Partition } from '../model.ts';
import { compileMachine } from '../models/stepMachine.ts';
import type { Coroutine } from '../coroutine.ts';
import { monitorOf } from '../monitors/monitor.ts';
import { LinearizationSearch } from './search.ts';
import { allOn } from './switches.ts';

const stepsPerYield = 1000;

/** Returns the rows in a valid order, or undefined if the deadline passes first. */
export function* linearizedRows(
  columns: Columns,
  model: CompiledModel,
  partitions: readonly Partition[],
  deadlineMs: number,
): Coroutine<number[] | undefined> {
  const rows: number[] = [];
  const points: number[] = [];
  const monitor = monitorOf(model);
  for (const partition of partitions) {
    const decision = monitor && (yield* monitor(columns, partition));
    const keyOrder =
      decision?.verdict === 'ok'
        ? decision.order
        : yield* searchOrder(columns, model, partition, deadlineMs);
    if (keyOrder === undefined) return undefined;
    let point = -Infinity;
    for (const row of keyOrder) {
      point = Math.max(point, columns.invoke[row] as number);
      rows.push(row);
      points.push(point);
    }
  }
  const order = [...rows.keys()].sort((a, b) => (points[a] as number) - (points[b] as number));
  return order.map((at) => rows[at] as number);
}

function* searchOrder(
  columns: Columns,
  model: CompiledModel,
  partition: Partition,
  deadlineMs: number,
): Coroutine<number[] | undefined> {
  const machine = yield* compileMachine(columns, partition, model);
  // An order exists, so a violation comes from a hash collision. Retry with another seed.
  for (let seed = 17; ; seed += 1) {
    const search = yield* LinearizationSearch.create(partition, machine, allOn, seed);
    for (let verdict = 'paused'; verdict === 'paused';) {
      verdict = search.run(stepsPerYield);
      if (verdict === 'ok') return Array.from(search.best, (op) => partition.rows[op] as number);
      if (performance.now() > deadlineMs) return undefined;
      yield;
    }
  }
}
