/**
 * Narrows the time span in which each transaction took effect, by constraint propagation.
 *
 * A transaction takes effect between its call and its return, and after its dependencies. On one
 * key, a write and its readers form a group that no other write can interrupt, so of any two
 * groups, one lies entirely before the other's write. If the spans allow only one order of two
 * groups, the spans of both are narrowed. This repeats until nothing changes. It is valid only for
 * orders in which transactions take effect one at a time.
 */
import type { Arc } from '../../../base/collections/components.ts';
import type { Operation } from '../../../project/binding/operation.ts';
import { topologicalOrder } from './serialOrder.ts';
import type { KeyWriters } from './keyWriters.ts';

/** The most rounds of narrowing. Most histories need only a few. */
const roundsMax = 30;

/** The earliest and the latest time at which each transaction can take effect. */
export interface Spans {
  readonly from: Float64Array;
  readonly to: Float64Array;
}

/** Returns the narrowed spans, or undefined if no order respects real time. */
export function narrowSpans(
  transactions: readonly Operation[],
  edges: readonly Arc[],
  keys: readonly KeyWriters[],
): Spans | undefined {
  const from = Float64Array.from(transactions, (transaction) => transaction.invoke);
  const to = Float64Array.from(transactions, (transaction) => transaction.return ?? Infinity);
  const order = topologicalOrder(to, edges);
  if (order.length < transactions.length) return undefined;
  const spans = { from, to };
  const sortedEdges = sortEdgesBySource(order, edges);
  const multiWriterKeys = keys.filter(({ writers }) => writers.length > 1);
  for (let round = 0; round < roundsMax; round += 1) {
    let hasChanged = propagateAlongEdges(spans, sortedEdges);
    for (const key of multiWriterKeys) if (separateGroups(spans, key)) hasChanged = true;
    if (from.some((time, index) => time > (to[index] as number))) return undefined;
    if (!hasChanged) break;
  }
  return spans;
}

/**
 * Sorts edges by the topological position of their source, so that one pass propagates bounds along
 * whole chains. The result holds `from` and `to` alternately.
 */
function sortEdgesBySource(order: readonly number[], edges: readonly Arc[]): Int32Array {
  const position = new Int32Array(order.length);
  order.forEach((node, index) => {
    position[node] = index;
  });
  const sortedEdges = [...edges].sort(
    (a, b) => (position[a.from] as number) - (position[b.from] as number),
  );
  return Int32Array.from(sortedEdges.flatMap((edge) => [edge.from, edge.to]));
}

function propagateAlongEdges({ from, to }: Spans, edges: Int32Array): boolean {
  let hasChanged = false;
  for (let index = 0; index < edges.length; index += 2) {
    const [before, after] = [edges[index] as number, edges[index + 1] as number];
    if ((from[before] as number) <= (from[after] as number)) continue;
    from[after] = from[before] as number;
    hasChanged = true;
  }
  for (let index = edges.length - 2; index >= 0; index -= 2) {
    const [before, after] = [edges[index] as number, edges[index + 1] as number];
    if ((to[after] as number) >= (to[before] as number)) continue;
    to[before] = to[after] as number;
    hasChanged = true;
  }
  return hasChanged;
}

/**
 * The latest start among the current spans of a write and its readers. The group cannot be complete
 * before that time.
 */
function latestStart({ from }: Spans, writer: number, readers: readonly number[]): number {
  let latestTime = from[writer] as number;
  for (const reader of readers) latestTime = Math.max(latestTime, from[reader] as number);
  return latestTime;
}

/**
 * Narrows the spans so that the groups of one key do not interleave, and returns whether any
 * changed. Group a must precede group c if a's write ends before c's last member begins. In that
 * case c's write starts after all members of a have started, and all members of a end by the end of
 * c's write.
 */
function separateGroups(spans: Spans, { writers, readers }: KeyWriters): boolean {
  const { from, to } = spans;
  const groupStart = writers.map((writer, index) =>
    latestStart(spans, writer, readers[index] as number[]),
  );
  const writeEnd = writers.map((writer) => to[writer] as number);
  const byEnd = [...writers.keys()].sort((a, b) => compare(writeEnd, a, b));
  const byGroupStart = [...writers.keys()].sort((a, b) => compare(groupStart, a, b));
  let hasChanged = false;
  const latestGroupStarts = new BestTwoValues(-Infinity, (a, b) => a > b);
  let cursor = 0;
  for (const c of byGroupStart) {
    for (; cursor < byEnd.length; cursor += 1) {
      const a = byEnd[cursor] as number;
      if ((writeEnd[a] as number) >= (groupStart[c] as number)) break;
      latestGroupStarts.add(a, groupStart[a] as number);
    }
    const time = latestGroupStarts.bestExcluding(c);
    const writer = writers[c] as number;
    if (time <= (from[writer] as number)) continue;
    from[writer] = time;
    hasChanged = true;
  }
  const earliestWriteEnds = new BestTwoValues(Infinity, (a, b) => a < b);
  cursor = byGroupStart.length - 1;
  for (const a of byEnd.toReversed()) {
    for (; cursor >= 0; cursor -= 1) {
      const c = byGroupStart[cursor] as number;
      if ((groupStart[c] as number) <= (writeEnd[a] as number)) break;
      earliestWriteEnds.add(c, writeEnd[c] as number);
    }
    const time = earliestWriteEnds.bestExcluding(a);
    for (const member of [writers[a] as number, ...(readers[a] as number[])]) {
      if (time >= (to[member] as number)) continue;
      to[member] = time;
      hasChanged = true;
    }
  }
  return hasChanged;
}

/** Tracks the two best values, so that it can return the best value without a given contributor. */
class BestTwoValues {
  readonly #emptyValue: number;
  readonly #isBetter: (a: number, b: number) => boolean;
  #bestId = -1;
  #best: number;
  #second: number;

  constructor(emptyValue: number, isBetter: (a: number, b: number) => boolean) {
    this.#emptyValue = emptyValue;
    this.#isBetter = isBetter;
    this.#best = this.#second = emptyValue;
  }

  add(id: number, value: number): void {
    if (this.#isBetter(value, this.#best)) {
      this.#second = this.#best;
      this.#bestId = id;
      this.#best = value;
    } else if (this.#isBetter(value, this.#second)) this.#second = value;
  }

  bestExcluding(id: number): number {
    return id === this.#bestId && this.#best !== this.#emptyValue ? this.#second : this.#best;
  }
}

/** Compares two indexes by their values, which may be infinite. */
function compare(values: readonly number[], a: number, b: number): number {
  const [one, other] = [values[a] as number, values[b] as number];
  return one < other ? -1 : one > other ? 1 : 0;
}
