/**
 * Splits a history by key, and arranges the calls and returns of each partition in time order. If
 * keys are independent, a history is linearizable exactly when every partition is (Herlihy and
 * Wing's locality). On a tie, calls come before returns, so operations whose intervals touch are
 * concurrent.
 *
 * A definite operation completed successfully, and an info operation has an unknown outcome. An
 * entry is the call or the return of a definite operation.
 */
import { partitionPoint } from '../../../base/collections/partitionPoint.ts';
import { FAIL, INFO, type Columns } from '../columns.ts';
import type { Partition } from '../model.ts';
import { yieldMask, runSync, type Coroutine } from '../coroutine.ts';

/** Returns the indexes of `times`, sorted by time. */
export function sortedIndexes(times: Float64Array): Coroutine<Int32Array> {
  const order = new Int32Array(times.length);
  for (let at = 0; at < order.length; at += 1) order[at] = at;
  return sortByTimeYielding(order, times);
}

/**
 * Sorts indexes by their time, stably and in place. Histories are nearly sorted, since a return is
 * displaced by at most the number of other clients, so insertion sort is fastest. If that needs too
 * many moves, it falls back to merge sort.
 */
export function sortByTime(order: Int32Array, time: Float64Array): Int32Array {
  return runSync(sortByTimeYielding(order, time));
}

export function* sortByTimeYielding(order: Int32Array, time: Float64Array): Coroutine<Int32Array> {
  let movesLeft = 64 * order.length + 64;
  for (let at = 1; at < order.length; at += 1) {
    const item = order[at] as number;
    const itemTime = time[item] as number;
    let to = at;
    while (to > 0 && (time[order[to - 1] as number] as number) > itemTime) {
      order[to] = order[to - 1] as number;
      to -= 1;
    }
    order[to] = item;
    movesLeft -= at - to;
    if (movesLeft < 0) return yield* mergeSort(order, time);
    if ((at & yieldMask) === 0) yield;
  }
  return order;
}

/** A bottom-up merge sort, by time and then by index. */
function* mergeSort(order: Int32Array, time: Float64Array): Coroutine<Int32Array> {
  const size = order.length;
  const runLength = yieldMask + 1;
  for (let from = 0; from < size; from += runLength) {
    order
      .subarray(from, Math.min(size, from + runLength))
      .sort((a, b) => (time[a] as number) - (time[b] as number) || a - b);
    yield;
  }
  let source = order;
  let target: Int32Array = new Int32Array(size);
  for (let width = runLength; width < size; width *= 2) {
    for (let from = 0; from < size; from += 2 * width) {
      const middle = Math.min(size, from + width);
      const end = Math.min(size, from + 2 * width);
      let [left, right] = [from, middle];
      for (let at = from; at < end; at += 1) {
        const one = source[left] as number;
        const other = source[right] as number;
        const takesLeft =
          left < middle &&
          (right >= end ||
            (time[one] as number) < (time[other] as number) ||
            (time[one] === time[other] && one < other));
        target[at] = takesLeft ? one : other;
        if (takesLeft) left += 1;
        else right += 1;
        if ((at & yieldMask) === 0) yield;
      }
    }
    [source, target] = [target, source];
  }
  if (source !== order) order.set(source);
  return order;
}

/**
 * Returns the partitions of a history in order of first appearance. Failed operations and the rows
 * marked in `skip` are omitted.
 */
export function* splitPartitions(
  columns: Columns,
  rowPartitions: Int32Array | undefined,
  skip: Uint8Array,
): Coroutine<Partition[]> {
  const order = yield* sortedIndexes(columns.invoke.subarray(0, columns.count));
  const indexByKey = new Map<number, number>();
  const counts: number[] = [];
  const partitionIndexByRow = new Int32Array(columns.count).fill(-1);
  let previousKey = -1;
  let currentIndex = -1;
  for (let at = 0; at < order.length; at += 1) {
    if ((at & yieldMask) === 0) yield;
    const row = order[at] as number;
    if (columns.status[row] === FAIL || skip[row] === 1) continue;
    const key = rowPartitions === undefined ? 0 : (rowPartitions[row] as number);
    if (key !== previousKey) {
      previousKey = key;
      currentIndex = indexByKey.get(key) ?? -1;
      if (currentIndex === -1) {
        currentIndex = counts.push(0) - 1;
        indexByKey.set(key, currentIndex);
      }
    }
    partitionIndexByRow[row] = currentIndex;
    counts[currentIndex] = (counts[currentIndex] as number) + 1;
  }
  const rowsByPartition = counts.map((count) => new Int32Array(count));
  const filled = new Int32Array(counts.length);
  for (let at = 0; at < order.length; at += 1) {
    if ((at & yieldMask) === 0) yield;
    const row = order[at] as number;
    const partitionIndex = partitionIndexByRow[row] as number;
    if (partitionIndex === -1) continue;
    (rowsByPartition[partitionIndex] as Int32Array)[filled[partitionIndex] as number] = row;
    filled[partitionIndex] = (filled[partitionIndex] as number) + 1;
  }
  const partitions: Partition[] = [];
  for (const [key, partitionIndex] of indexByKey) {
    partitions.push(
      yield* buildPartition(columns, key, rowsByPartition[partitionIndex] as Int32Array),
    );
    yield;
  }
  return partitions;
}

/** Builds the partition of one key. `rows` must be in call order and exclude failed operations. */
export function* buildPartition(
  columns: Columns,
  key: number,
  rows: Int32Array,
): Coroutine<Partition> {
  const ordered = new Int32Array(rows.length);
  let definite = 0;
  for (let at = 0; at < rows.length; at += 1) {
    if (columns.status[rows[at] as number] !== INFO) {
      ordered[definite] = rows[at] as number;
      definite += 1;
    }
    if ((at & yieldMask) === yieldMask) yield;
  }
  for (let from = 0, to = definite; to < rows.length; from += 1) {
    if (columns.status[rows[from] as number] !== INFO) continue;
    ordered[to] = rows[from] as number;
    to += 1;
  }
  return { key, rows: ordered, definite, ...(yield* buildEntries(columns, ordered, definite)) };
}

/**
 * Numbers the calls and returns in time order. `rows` must list the definite operations first, and
 * each kind in call order.
 */
export function* buildEntries(
  columns: Pick<Columns, 'invoke' | 'end'>,
  rows: Int32Array,
  definite: number,
): Coroutine<Pick<Partition, 'callEntry' | 'returnEntry' | 'entryOp' | 'infoAt'>> {
  const { invoke, end } = columns;
  const ends = new Float64Array(definite).map((_, op) => end[rows[op]!]!);
  const byEnd = yield* sortedIndexes(ends);
  const callEntry = new Int32Array(definite);
  const returnEntry = new Int32Array(definite);
  const entryOp = new Int32Array(2 * definite);
  let callIndex = 0;
  let entry = 0;
  for (let returnIndex = 0; returnIndex < definite; returnIndex += 1) {
    if ((returnIndex & yieldMask) === yieldMask) yield;
    const returningOp = byEnd[returnIndex] as number;
    const returnTime = ends[returningOp] as number;
    while (callIndex < definite && (invoke[rows[callIndex] as number] as number) <= returnTime) {
      callEntry[callIndex] = entry;
      entryOp[entry] = callIndex;
      entry += 1;
      callIndex += 1;
    }
    returnEntry[returningOp] = entry;
    entryOp[entry] = ~returningOp;
    entry += 1;
  }
  const timeOf = (op: number): number => (op < 0 ? ends[~op]! : invoke[rows[op]!]!);
  const infoAt = rows
    .subarray(definite)
    .map((row) => partitionPoint(entryOp, (op) => timeOf(op) < invoke[row]!));
  return { callEntry, returnEntry, entryOp, infoAt };
}
