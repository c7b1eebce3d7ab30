/**
 * Decides a FIFO queue with unique values in O(n log n). For example, in
 *
 *     enqueue a [1,2]    enqueue b [3,4]    dequeue = b [5,6]    dequeue = a [7,8]
 *
 * a is certainly in the queue from 2 to 7. That covers the whole life of b, from 3 to 6, so b has
 * overtaken a.
 *
 * Henzinger, Sezgin and Vafeiadis ("Aspect-oriented linearizability proofs") show that a complete
 * history is linearizable unless a dequeue returns an element that was not enqueued (VFresh) or
 * was already returned (VRepet), an element overtakes another (VOrd), or a dequeue finds the queue
 * empty although it never is during the call (VWit). The linearization is built by repeatedly
 * taking an element that may be the first, as in Lee and Mathur's decrease-and-conquer monitor.
 *
 * Calls of unknown outcome are first completed in the most favourable way. An enqueue took effect
 * only if its element was returned. A dequeue may have removed an element that nobody returned, and
 * the earliest such dequeue gets the element whose enqueue completed first. Any other assignment
 * keeps elements in the queue at more points in time, which can only add to VOrd and VWit.
 */
import { MinHeap } from '../../../base/collections/minHeap.ts';
import { partitionPoint } from '../../../base/collections/partitionPoint.ts';
import { noteRetained } from '../../../base/limits/heapLimit.ts';
import { INFO, type Columns } from '../columns.ts';
import { yieldMask, type Coroutine } from '../coroutine.ts';
import type { Partition } from '../model.ts';
import { sortByTimeYielding } from '../search/partition.ts';
import { nameAt, noRow, phantom, resultAt, violation } from './decision.ts';
import type { Decision, ElementViolation, Wording } from './decision.ts';

/** The rows of one key by their role, each in call order. */
interface Calls {
  /** By interned element. Those of unknown outcome come last. */
  readonly enqueues: Map<number, number>;
  readonly dequeues: number[];
  readonly unknownDequeues: number[];
  /** The operations that found the queue empty. */
  readonly empties: number[];
  /** Other queries, which the algorithm does not cover. The replay tests a guess of their place. */
  readonly sizes: number[];
}

/** The elements that entered the queue, in the order of `enqueuedBy`. */
interface Elements {
  readonly enqueue: Int32Array;
  /** It has an unknown outcome, or is `noRow`, if the element was never returned. */
  readonly dequeue: Int32Array;
  /** An element is certainly in the queue after `enqueuedBy` and before `dequeuedFrom`. */
  readonly enqueuedBy: Float64Array;
  readonly dequeuedFrom: Float64Array;
}

export function* decideQueue(
  columns: Columns,
  partition: Partition,
): Coroutine<Decision | undefined> {
  const calls = yield* classify(columns, partition);
  if (calls === undefined) return undefined;
  const dequeueOf = yield* matchDequeues(columns, calls);
  if (!(dequeueOf instanceof Map)) return dequeueOf;
  const elements = yield* complete(columns, calls, dequeueOf);
  const found = yield* findOverlooked(columns, calls, elements);
  return found ?? { verdict: 'ok', order: yield* linearize(columns, calls, elements) };
}

/** Returns undefined if a value repeats, or is null, which a dequeue cannot tell from "empty". */
function* classify(columns: Columns, { rows }: Partition): Coroutine<Calls | undefined> {
  const enqueues = new Map<number, number>();
  const calls: Calls = { enqueues, dequeues: [], unknownDequeues: [], empties: [], sizes: [] };
  for (let at = 0; at < rows.length; at += 1) {
    if ((at & yieldMask) === yieldMask) yield;
    noteRetained(64);
    const row = rows[at]!;
    const name = nameAt(columns, row);
    if (name === 'enqueue') {
      const element = columns.value[row]!;
      if (element === 0 || enqueues.has(element)) return undefined;
      enqueues.set(element, row);
    } else if (name !== 'dequeue' && name !== 'size' && name !== 'empty') return undefined;
    else if (columns.status[row] === INFO) {
      if (name === 'dequeue') calls.unknownDequeues.push(row);
    } else if (name === 'dequeue')
      (columns.result[row] === 0 ? calls.empties : calls.dequeues).push(row);
    else {
      const isEmpty = resultAt(columns, row) === (name === 'size' ? 0 : true);
      (isEmpty ? calls.empties : calls.sizes).push(row);
    }
  }
  return calls;
}

/** Maps each enqueue to the dequeue that returned its element, or finds VFresh or VRepet. */
function* matchDequeues(
  { result, invoke, end }: Columns,
  { enqueues, dequeues }: Calls,
): Coroutine<Map<number, number> | ElementViolation> {
  const dequeueOf = new Map<number, number>();
  for (const dequeue of dequeues) {
    if ((dequeueOf.size & yieldMask) === yieldMask) yield;
    const element = result[dequeue]!;
    const enqueue = enqueues.get(element) ?? noRow;
    if (enqueue === noRow || end[dequeue]! < invoke[enqueue]!)
      return phantom(element, dequeue, enqueue);
    const earlier = dequeueOf.get(enqueue);
    if (earlier !== undefined) {
      const evidence = ({ operation }: Wording): string =>
        `it was enqueued once, but ${operation(earlier)} and ${operation(dequeue)} both returned it`;
      return violation('duplicated', element, [enqueue, earlier, dequeue], evidence);
    }
    dequeueOf.set(enqueue, dequeue);
  }
  return dequeueOf;
}

function* complete(
  { status, invoke, end }: Columns,
  { enqueues, unknownDequeues }: Calls,
  dequeueOf: ReadonlyMap<number, number>,
): Coroutine<Elements> {
  const rows = Int32Array.from(enqueues.values()).filter(
    (row) => status[row] !== INFO || dequeueOf.has(row),
  );
  yield;
  const returnedBy = rows.map((row) => dequeueOf.get(row) ?? noRow);
  const deadlines = Float64Array.from(rows, (row, at) =>
    Math.min(end[row]!, timeOf(end, returnedBy[at]!)),
  );
  const order = yield* sortedIndexes(deadlines);
  const enqueue = order.map((at) => rows[at]!);
  let used = 0;
  const dequeue = order.map((at) =>
    returnedBy[at] === noRow ? (unknownDequeues[used++] ?? noRow) : returnedBy[at]!,
  );
  return {
    enqueue,
    dequeue,
    enqueuedBy: Float64Array.from(order, (at) => deadlines[at]!),
    dequeuedFrom: Float64Array.from(dequeue, (row, at) =>
      Math.max(invoke[enqueue[at]!]!, timeOf(invoke, row)),
    ),
  };
}

const timeOf = (times: Float64Array, row: number): number =>
  row === noRow ? Infinity : times[row]!;

function sortedIndexes(times: Float64Array): Coroutine<Int32Array> {
  return sortByTimeYielding(
    new Int32Array(times.length).map((_, at) => at),
    times,
  );
}

/** Finds VOrd or VWit: an operation that overlooked an element that was certainly in the queue. */
function* findOverlooked(
  columns: Columns,
  { empties }: Calls,
  elements: Elements,
): Coroutine<ElementViolation | undefined> {
  const { invoke, end } = columns;
  const { enqueue, dequeue, enqueuedBy, dequeuedFrom } = elements;
  // For each prefix of the elements, the one that certainly stays longest.
  const longest = new Int32Array(enqueue.length);
  for (let at = 1; at < longest.length; at += 1)
    longest[at] = dequeuedFrom[at]! > dequeuedFrom[longest[at - 1]!]! ? at : longest[at - 1]!;
  const holderAt = (time: number): number | undefined => {
    const count = partitionPoint(enqueuedBy, (each) => each < time);
    const holder = count === 0 ? undefined : longest[count - 1]!;
    return holder !== undefined && dequeuedFrom[holder]! > time ? holder : undefined;
  };
  for (let at = 0; at < enqueue.length; at += 1) {
    if ((at & yieldMask) === yieldMask) yield;
    const holder = holderAt(invoke[enqueue[at]!]!);
    if (holder !== undefined && dequeuedFrom[holder]! > timeOf(end, dequeue[at]!))
      return overtaken(columns, elements, holder, at);
  }
  let steps = 0;
  for (const empty of empties) {
    const holders: number[] = [];
    for (let time = invoke[empty]!; ; time = dequeuedFrom[holders.at(-1)!]!) {
      if ((steps++ & yieldMask) === yieldMask) yield;
      if (time > end[empty]!) return neverEmpty(columns, elements, holders, empty);
      const holder = holderAt(time);
      if (holder === undefined) break;
      holders.push(holder);
    }
  }
  return undefined;
}

const wasReturned = ({ status }: Columns, { dequeue }: Elements, at: number): boolean =>
  dequeue[at] !== noRow && status[dequeue[at]!] !== INFO;

function overtaken(
  columns: Columns,
  elements: Elements,
  first: number,
  second: number,
): ElementViolation {
  const { enqueue, dequeue } = elements;
  const rows = [enqueue[first]!, enqueue[second]!, dequeue[second]!] as const;
  const overtaking = ({ operation }: Wording): string =>
    `${operation(rows[0])} completed before ${operation(rows[1])} was called, ` +
    `but ${operation(rows[2])} completed`;
  if (wasReturned(columns, elements, first)) {
    const evidence = (text: Wording): string =>
      `${overtaking(text)} before ${text.operation(dequeue[first]!)} was called`;
    return violation('reordered', columns.value[rows[1]]!, [...rows, dequeue[first]!], evidence);
  }
  const element = columns.value[rows[0]]!;
  const evidence = (text: Wording): string =>
    `${overtaking(text)}, and no dequeue returned ${text.element(element)}` +
    unknownDequeuesText(columns, elements, first);
  return violation('lost', element, rows, evidence);
}

/** `holders` are in the queue one after another, and together during the whole of `empty`. */
function neverEmpty(
  columns: Columns,
  elements: Elements,
  holders: readonly number[],
  empty: number,
): ElementViolation {
  const { enqueue, dequeue } = elements;
  const returned = holders.filter((at) => wasReturned(columns, elements, at));
  const rows = [...holders.map((at) => enqueue[at]!), ...returned.map((at) => dequeue[at]!), empty];
  const last = holders.at(-1)!;
  const element = columns.value[enqueue[last]!]!;
  const isLost = !wasReturned(columns, elements, last);
  const evidence = (text: Wording): string => {
    const relay =
      holders.length === 1 ? '' : ', which is before the elements ahead of it could have left';
    const fate = isLost
      ? `no dequeue returned ${text.element(element)}${unknownDequeuesText(columns, elements, last)}`
      : `${text.operation(dequeue[last]!)} was called only later`;
    return (
      `${text.operation(empty)} found the queue empty, ` +
      `but ${text.operation(enqueue[last]!)} had completed${relay}, and ${fate}`
    );
  };
  return violation(isLost ? 'lost' : 'stale', element, rows, evidence);
}

/** If dequeues of unknown outcome excuse earlier elements, the lost one may be any of those. */
function unknownDequeuesText(columns: Columns, elements: Elements, lost: number): string {
  const earlier = elements.dequeue.subarray(0, lost);
  if (!earlier.some((row) => row !== noRow && columns.status[row] === INFO)) return '';
  return (
    '. Earlier elements are missing too, and the dequeues of unknown outcome ' +
    'that were called in time are too few to have removed them all'
  );
}

/**
 * Orders the elements, and gives each operation the earliest point that this order allows. An
 * element may be next if no other must be enqueued before it. Of those, the one that can leave
 * first is taken, so the queue becomes empty as early and as often as possible.
 */
function* linearize(
  { invoke }: Columns,
  { empties, sizes }: Calls,
  { enqueue, dequeue, enqueuedBy, dequeuedFrom }: Elements,
): Coroutine<number[]> {
  const rows: number[] = [];
  const points: number[] = [];
  const place = (row: number, point: number): void => {
    if (point === Infinity) return;
    rows.push(row);
    points.push(point);
  };
  const enqueuedFrom = Float64Array.from(enqueue, (row) => invoke[row]!);
  const byCall = yield* sortedIndexes(enqueuedFrom);
  const candidates = new MinHeap(dequeuedFrom);
  const isPlaced = new Uint8Array(enqueue.length);
  let [urgent, called, emptyCount] = [0, 0, 0];
  let [enqueuePoint, dequeuePoint] = [-Infinity, -Infinity];
  for (let step = 0; ; step += 1) {
    if ((step & yieldMask) === yieldMask) yield;
    while (isPlaced[urgent] === 1) urgent += 1;
    const deadline = enqueuedBy[urgent] ?? Infinity;
    for (; emptyCount < empties.length; emptyCount += 1) {
      const point = Math.max(dequeuePoint, invoke[empties[emptyCount]!]!);
      if (point > deadline) break;
      enqueuePoint = dequeuePoint = point;
      place(empties[emptyCount]!, point);
    }
    for (; called < byCall.length && enqueuedFrom[byCall[called]!]! <= deadline; called += 1)
      candidates.push(byCall[called]!);
    const next = candidates.pop();
    if (next === undefined) break;
    isPlaced[next] = 1;
    enqueuePoint = Math.max(enqueuePoint, enqueuedFrom[next]!);
    dequeuePoint = Math.max(dequeuePoint, dequeuedFrom[next]!);
    place(enqueue[next]!, enqueuePoint);
    place(dequeue[next]!, dequeuePoint);
  }
  for (const row of sizes) place(row, invoke[row]!);
  return Array.from(yield* sortedIndexes(Float64Array.from(points)), (at) => rows[at]!);
}
