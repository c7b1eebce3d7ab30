/**
 * Decides a FIFO queue, in O(n log n) if its values are unique. For example, in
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
 *
 * If a value is enqueued again, each of its dequeues has a choice of enqueues. Every linearization
 * defines such a matching, and a matching makes the elements unique. So the history is linearizable
 * exactly if some matching has no violation, and only the matchings are searched (choices.ts).
 * A violation rules out just the matchings that agree on the choices it depends on.
 */
import { MinHeap } from '../../../base/collections/minHeap.ts';
import { partitionPoint } from '../../../base/collections/partitionPoint.ts';
import { noteRetained } from '../../../base/limits/heapLimit.ts';
import { INFO, type Columns } from '../columns.ts';
import { yieldMask, type Coroutine } from '../coroutine.ts';
import type { Partition } from '../model.ts';
import { sortedIndexes } from '../search/partition.ts';
import { backtrack, type MonitorChoice, type Conflict } from './choices.ts';
import { nameAt, noRow, phantom, repeatsMax, resultAt, violation } from './decision.ts';
import type { Decision, ElementViolation, Wording } from './decision.ts';

/** The rows of one key by their role, in call order unless stated. */
interface Calls {
  /** By interned element. These and `dequeues` are in the order of their returns. */
  readonly enqueues: Map<number, number[]>;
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

/** Beyond this limit, a key is left to the general search. */
const matchingsMax = 200;

export function* decideQueue(
  columns: Columns,
  partition: Partition,
  deadlineMs: number,
): Coroutine<Decision> {
  const calls = yield* classify(columns, partition);
  if ('verdict' in calls) return calls;
  const choices = new Map<number, MonitorChoice[]>();
  for (let matchings = 1; ; matchings += 1) {
    const dequeueOf = yield* matchDequeues(columns, calls, choices);
    if ('verdict' in dequeueOf) return dequeueOf;
    const elements = yield* complete(columns, calls, dequeueOf);
    const causesOf = causeFinder(columns, calls, choices, dequeueOf);
    const conflicts = yield* findOverlooked(columns, calls, elements, causesOf);
    if (conflicts[0] === undefined)
      return { verdict: 'ok', order: yield* linearize(columns, calls, elements) };
    const proof = backtrack([...choices.values()].flat(), conflicts);
    if (proof !== undefined) return withCopies(columns, calls, proof);
    if (matchings === matchingsMax || performance.now() > deadlineMs)
      return { verdict: 'unknown', repeated: columns.result[conflicts[0].causes[0]!.row] };
  }
}

/** Gives up if null is enqueued, which a dequeue cannot tell from "empty". */
function* classify(columns: Columns, { rows }: Partition): Coroutine<Calls | Decision> {
  const enqueues = new Map<number, number[]>();
  const byReturn = (a: number, b: number): number => columns.end[a]! - columns.end[b]! || 0;
  const calls: Calls = { enqueues, dequeues: [], unknownDequeues: [], empties: [], sizes: [] };
  for (let at = 0; at < rows.length; at += 1) {
    if ((at & yieldMask) === yieldMask) yield;
    noteRetained(96);
    const row = rows[at]!;
    const name = nameAt(columns, row);
    if (name === 'enqueue') {
      const element = columns.value[row]!;
      const earlier = enqueues.get(element);
      if (element === 0) return { verdict: 'unknown' };
      if (earlier?.length === repeatsMax) return { verdict: 'unknown', repeated: element };
      enqueues.set(element, earlier?.concat(row).sort(byReturn) ?? [row]);
    } else if (columns.status[row] === INFO) {
      if (name === 'dequeue') calls.unknownDequeues.push(row);
    } else if (name === 'dequeue')
      (columns.result[row] === 0 ? calls.empties : calls.dequeues).push(row);
    else {
      const isEmpty = resultAt(columns, row) === (name === 'size' ? 0 : true);
      (isEmpty ? calls.empties : calls.sizes).push(row);
    }
  }
  calls.dequeues.sort(byReturn);
  return calls;
}

/**
 * Maps each enqueue to the dequeue that returned its element, or finds VFresh or VRepet. A dequeue
 * could take whatever an earlier one took, so its number of options is the same in every matching.
 */
function* matchDequeues(
  { result, invoke, end }: Columns,
  { enqueues, dequeues }: Calls,
  choices: Map<number, MonitorChoice[]>,
): Coroutine<Map<number, number> | ElementViolation> {
  const dequeueOf = new Map<number, number>();
  for (const dequeue of dequeues) {
    if ((dequeueOf.size & yieldMask) === yieldMask) yield;
    const element = result[dequeue]!;
    const copies = enqueues.get(element) ?? [];
    const options = copies.filter((row) => invoke[row]! <= end[dequeue]! && !dequeueOf.has(row));
    if (options.length === 0) {
      const earlier = copies.flatMap((row) => dequeueOf.get(row) ?? []);
      if (earlier.length === 0) return phantom(element, dequeue, copies[0] ?? noRow);
      const [times, all] =
        earlier.length > 1 ? [`${earlier.length} times`, 'all'] : ['once', 'both'];
      const evidence = ({ operation }: Wording): string =>
        `it was enqueued ${times}${earlier.length < copies.length ? ' by then' : ''}, ` +
        `but ${earlier.map(operation).join(', ')} and ${operation(dequeue)} ${all} returned it`;
      return violation('duplicated', element, [...copies, ...earlier, dequeue], evidence);
    }
    const known = choices.get(element) ?? [];
    const choice = known.find(({ row }) => row === dequeue);
    if (choice === undefined && options.length > 1)
      choices.set(element, [...known, { row: dequeue, optionCount: options.length, rejected: [] }]);
    dequeueOf.set(options[choice?.rejected.length ?? 0]!, dequeue);
  }
  return dequeueOf;
}

/**
 * Finds the choices on which a row's part in a violation depends. For a dequeue, those are the ones
 * up to its own. An unreturned element competes with the earlier ones for the dequeues of unknown
 * outcome. A value with only first options is no cause of that: at any time, they leave the fewest.
 */
function causeFinder(
  columns: Columns,
  { enqueues }: Calls,
  choices: ReadonlyMap<number, MonitorChoice[]>,
  dequeueOf: ReadonlyMap<number, number>,
): (row: number) => MonitorChoice[] {
  const { value, result, status, end } = columns;
  const rivals = [...choices]
    .filter(([, ofValue]) => ofValue.some(({ rejected }) => rejected.length > 0))
    .flatMap(([element]) => enqueues.get(element)!)
    .filter((row) => status[row] !== INFO && !dequeueOf.has(row));
  return (row) => {
    if (nameAt(columns, row) === 'dequeue')
      return choices.get(result[row]!)?.filter((each) => end[each.row]! <= end[row]!) ?? [];
    if (nameAt(columns, row) !== 'enqueue' || dequeueOf.has(row)) return [];
    return rivals.flatMap((rival) => (end[rival]! <= end[row]! ? choices.get(value[rival]!)! : []));
  };
}

/** Words one violation of a proof. If it has a repeated value, adds the rows of the others. */
function withCopies(columns: Columns, calls: Calls, proof: Conflict['proof']): ElementViolation {
  const isRepeated = (id: number): boolean => (calls.enqueues.get(id)?.length ?? 0) > 1;
  const repeatedIn = ({ rows }: ElementViolation): number[] =>
    rows.map((row) => columns.value[row]!).filter(isRepeated);
  const repeated = [...new Set(proof.flatMap(repeatedIn))];
  const rows = [
    ...proof.flatMap((each) => each.rows),
    ...repeated.flatMap((id) => calls.enqueues.get(id)!),
    ...calls.dequeues.filter((row) => repeated.includes(columns.result[row]!)),
  ];
  const prefixOf = (id: number): string => (isRepeated(id) ? 'that copy of ' : '');
  const evidence = ({ operation, element }: Wording): string =>
    proof[0]!.evidence({ operation, element: (id) => prefixOf(id) + element(id) }) +
    `. No other matching of dequeues to the repeated enqueues of ` +
    `${repeated.map(element).join(', ')} is legal either`;
  return proof.find((each) => repeatedIn(each).length === 0) ?? { ...proof[0]!, rows, evidence };
}

function* complete(
  { status, invoke, end }: Columns,
  { enqueues, unknownDequeues }: Calls,
  dequeueOf: ReadonlyMap<number, number>,
): Coroutine<Elements> {
  const rows = Int32Array.from([...enqueues.values()].flat()).filter(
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

/** Finds VOrd and VWit: operations that overlooked an element that was certainly in the queue. */
function* findOverlooked(
  columns: Columns,
  { empties }: Calls,
  elements: Elements,
  causesOf: (row: number) => MonitorChoice[],
): Coroutine<Conflict[]> {
  const conflicts: Conflict[] = [];
  const note = (found: ElementViolation): number =>
    conflicts.push({ causes: found.rows.flatMap(causesOf), proof: [found] });
  const isRefuted = (): boolean => conflicts.at(-1)?.causes.length === 0;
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
  for (let at = 0; at < enqueue.length && !isRefuted(); at += 1) {
    if ((at & yieldMask) === yieldMask) yield;
    const holder = holderAt(invoke[enqueue[at]!]!);
    if (holder !== undefined && dequeuedFrom[holder]! > timeOf(end, dequeue[at]!))
      note(overtaken(columns, elements, holder, at));
  }
  let steps = 0;
  for (const empty of empties) {
    const holders: number[] = [];
    for (let time = invoke[empty]!; !isRefuted(); time = dequeuedFrom[holders.at(-1)!]!) {
      if ((steps++ & yieldMask) === yieldMask) yield;
      if (time > end[empty]!) note(neverEmpty(columns, elements, holders, empty));
      const holder = holderAt(time);
      if (holder === undefined || time > end[empty]!) break;
      holders.push(holder);
    }
  }
  return conflicts;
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
