/**
 * Checks the linearization that a monitor has constructed, so that a pass does not rest on the
 * monitor's reasoning. These are the models `queue` and `set` on interned values. They update one
 * state in place, because `step` copies it, which takes quadratic time on a long history.
 */
import { INFO, type Columns } from '../columns.ts';
import { slowYieldMask, type Coroutine } from '../coroutine.ts';
import type { Partition } from '../model.ts';
import { membersAt, nameAt, resultAt } from './decision.ts';

export function isQueueLinearization(
  columns: Columns,
  partition: Partition,
  order: readonly number[],
): Coroutine<boolean> {
  const items: number[] = [];
  let head = 0;
  return replay(columns, partition, order, (row) => {
    const name = nameAt(columns, row);
    if (name === 'enqueue') {
      items.push(columns.value[row]!);
      return true;
    }
    if (name !== 'dequeue') return matchesSize(columns, row, items.length - head);
    const first = head < items.length ? items[head++] : 0;
    return columns.status[row] === INFO || columns.result[row] === first;
  });
}

export function isSetLinearization(
  columns: Columns,
  partition: Partition,
  order: readonly number[],
): Coroutine<boolean> {
  const members = new Set<number>();
  return replay(columns, partition, order, (row) => {
    const [name, element] = [nameAt(columns, row), columns.value[row]!];
    const result = columns.status[row] === INFO ? null : resultAt(columns, row);
    if (name === 'contains') return result === members.has(element);
    if (name === 'read') {
      const read = membersAt(columns, row);
      if (read?.length !== members.size) return false;
      return new Set(read).size === read.length && read.every((each) => members.has(each));
    }
    const sizeBefore = members.size;
    if (name === 'remove') members.delete(element);
    else if (name === 'add' || name === 'write') members.add(element);
    else return matchesSize(columns, row, sizeBefore);
    return typeof result !== 'boolean' || result === (members.size !== sizeBefore);
  });
}

function matchesSize(columns: Columns, row: number, size: number): boolean {
  const name = nameAt(columns, row);
  const result = resultAt(columns, row);
  return (name === 'size' && result === size) || (name === 'empty' && result === (size === 0));
}

/** Whether the order respects real time, has every completed operation once, and is legal. */
function* replay(
  { invoke, end }: Columns,
  { rows, definite }: Partition,
  order: readonly number[],
  apply: (row: number) => boolean,
): Coroutine<boolean> {
  const unplaced = new Set(rows);
  let time = -Infinity;
  for (let at = 0; at < order.length; at += 1) {
    if ((at & slowYieldMask) === slowYieldMask) yield;
    const row = order[at]!;
    time = Math.max(time, invoke[row]!);
    if (!unplaced.delete(row) || time > end[row]! || !apply(row)) return false;
  }
  return !rows.subarray(0, definite).some((row) => unplaced.has(row));
}
