/** The longest legal beginning as people read it, and the states it goes through. */
import { operationAt, type Columns } from '../columns.ts';
import { showValue } from '../interner.ts';
import type { Model } from '../model.ts';
import { seenByModel } from '../models/seenByModel.ts';
import type { Operation } from '../operation.ts';
import { betweenYields, type Turns } from '../turns.ts';
import { tailMax } from './contradiction.ts';
import type { LongestPrefix, Refused } from './explain.ts';
import { candidates, type Frontier } from './frontier.ts';
import type { Describe } from './sentence.ts';

export interface Beginning {
  readonly prefix: LongestPrefix;
  /** The state before its last `tailMax` operations. */
  readonly earlier: unknown;
  /** The row that left the state it ends in; absent where that is the first one. */
  readonly last?: number;
}

/** Of a long beginning so many operations are kept, the last ones. */
const prefixShownMax = 100;

const refusedMax = 5;

export function* beginningOf(
  columns: Columns,
  frontier: Frontier,
  model: Model,
  describe: Describe,
): Turns<Beginning> {
  const { partition, machine, order } = frontier;
  const rowOf = (op: number): number => partition.rows[op] as number;
  let value: unknown = model.init;
  let earlier: unknown = model.init;
  let state = machine.initial;
  let changed: number | undefined;
  for (let at = 0; at < order.length; at += 1) {
    if ((at & betweenYields) === betweenYields) yield;
    if (at === order.length - tailMax) earlier = value;
    const op = order[at] as number;
    value = model.step(value, seenByModel(operationAt(columns, rowOf(op))));
    const after = machine.next(state, machine.effect[op] as number);
    if (after !== state) changed = rowOf(op);
    state = after;
  }
  const shown = model.describeState?.(value) ?? showValue(value);
  const next = candidates(partition, order).slice(0, refusedMax);
  const refused = next.map((op): Refused => {
    const operation = operationAt(columns, rowOf(op));
    const text = describe(operation);
    const why =
      machine.next(state, machine.effect[op] as number) === -1
        ? (model.whyNot?.(value, seenByModel(operation)) ??
          `impossible while the state is ${shown}`)
        : `possible here, but nothing legal can follow ${text}`;
    return { operation, ...(model.describe && { told: text }), why };
  });
  const operations = yield* operationsAt(columns, order.slice(-prefixShownMax).map(rowOf));
  const told = model.describe === undefined ? {} : { told: operations.map(describe) };
  const prefix = { operations, placed: order.length, ...told, state: shown, refused };
  return { prefix, earlier, ...(changed === undefined ? {} : { last: changed }) };
}

/** Yields regularly, because it allocates an object for each row. */
export function* operationsAt(columns: Columns, rows: ArrayLike<number>): Turns<Operation[]> {
  const operations: Operation[] = [];
  for (let at = 0; at < rows.length; at += 1) {
    if ((at & betweenYields) === betweenYields) yield;
    operations.push(operationAt(columns, rows[at] as number));
  }
  return operations;
}
