/**
 * Narrows the time span in which each transaction took effect, by constraint propagation.
 *
 * A transaction takes effect between its call and its return, and after its dependencies. On one
 * key, a write and its readers form a group that no other write can interrupt, so of any two
 * groups, one lies entirely before the other's write. If the spans allow only one order of two
 * groups, the spans of both are narrowed. This repeats until nothing changes. It is valid only for
 * orders in which transactions take effect one at a time.
 */
import type { Arc } from '../../value/components.ts';
import type { Operation } from '../operation.ts';
import { orderOf } from './serialOrder.ts';
import type { KeyWriters } from './keyWriters.ts';

/** The most rounds of narrowing. Most histories need only a few. */
const roundsMax = 30;

/** The earliest and the latest time at which each transaction can take effect. */
export interface Spans {
  readonly from: Float64Array;
  readonly to: Float64Array;
}

/** Returns the narrowed spans, or undefined if no order respects real time. */
export function narrowedSpans(
  transactions: readonly Operation[],
  edges: readonly Arc[],
  keys: readonly KeyWriters[],
): Spans | undefined {
  const from = Float64Array.from(transactions, (o) => o.invoke);
  const to = Float64Array.from(transactions, (o) => o.return ?? Infinity);
  const order = orderOf(to, edges);
  if (order.length < transactions.length) return undefined;
  const moments = { from, to };
  const sorted = inOrder(order, edges);
  const groups = keys.filter(({ writers }) => writers.length > 1);
  for (let round = 0; round < roundsMax; round += 1) {
    let changed = alongEdges(moments, sorted);
    for (const key of groups) if (apart(moments, key)) changed = true;
    if (from.some((when, at) => when > (to[at] as number))) return undefined;
    if (!changed) break;
  }
  return moments;
}

/**
 * Sorts edges by the topological position of their source, so that one pass propagates bounds along
 * whole chains. The result holds `from` and `to` alternately.
 */
function inOrder(order: readonly number[], edges: readonly Arc[]): Int32Array {
  const place = new Int32Array(order.length);
  order.forEach((at, index) => {
    place[at] = index;
  });
  const sorted = [...edges].sort((a, b) => (place[a.from] as number) - (place[b.from] as number));
  return Int32Array.from(sorted.flatMap((edge) => [edge.from, edge.to]));
}

function alongEdges({ from, to }: Spans, edges: Int32Array): boolean {
  let changed = false;
  for (let at = 0; at < edges.length; at += 2) {
    const [before, after] = [edges[at] as number, edges[at + 1] as number];
    if ((from[before] as number) <= (from[after] as number)) continue;
    from[after] = from[before] as number;
    changed = true;
  }
  for (let at = edges.length - 2; at >= 0; at -= 2) {
    const [before, after] = [edges[at] as number, edges[at + 1] as number];
    if ((to[after] as number) >= (to[before] as number)) continue;
    to[before] = to[after] as number;
    changed = true;
  }
  return changed;
}

/**
 * The latest start among the current spans of a write and its readers. The group cannot be complete
 * before that time.
 */
function lastOf({ from }: Spans, writer: number, readers: readonly number[]): number {
  let last = from[writer] as number;
  for (const reader of readers) last = Math.max(last, from[reader] as number);
  return last;
}

/**
 * Narrows the spans so that the groups of one key do not interleave, and returns whether any
 * changed. Group a must precede group c if a's write ends before c's last member begins. In that
 * case c's write starts after all members of a have started, and all members of a end by the end of
 * c's write.
 */
function apart(moments: Spans, { writers, readers }: KeyWriters): boolean {
  const { from, to } = moments;
  const last = writers.map((writer, at) => lastOf(moments, writer, readers[at] as number[]));
  const end = writers.map((writer) => to[writer] as number);
  const byEnd = [...writers.keys()].sort((a, b) => compare(end, a, b));
  const byLast = [...writers.keys()].sort((a, b) => compare(last, a, b));
  let changed = false;
  const latest = new Two(-Infinity, (a, b) => a > b);
  let passed = 0;
  for (const c of byLast) {
    for (; passed < byEnd.length; passed += 1) {
      const a = byEnd[passed] as number;
      if ((end[a] as number) >= (last[c] as number)) break;
      latest.add(a, last[a] as number);
    }
    const when = latest.without(c);
    const writer = writers[c] as number;
    if (when <= (from[writer] as number)) continue;
    from[writer] = when;
    changed = true;
  }
  const soonest = new Two(Infinity, (a, b) => a < b);
  passed = byLast.length - 1;
  for (const a of byEnd.toReversed()) {
    for (; passed >= 0; passed -= 1) {
      const c = byLast[passed] as number;
      if ((last[c] as number) <= (end[a] as number)) break;
      soonest.add(c, end[c] as number);
    }
    const when = soonest.without(a);
    for (const member of [writers[a] as number, ...(readers[a] as number[])]) {
      if (when >= (to[member] as number)) continue;
      to[member] = when;
      changed = true;
    }
  }
  return changed;
}

/** Tracks the two best values, so that it can return the best value without a given contributor. */
class Two {
  readonly #none: number;
  readonly #better: (a: number, b: number) => boolean;
  #who = -1;
  #best: number;
  #second: number;

  constructor(none: number, better: (a: number, b: number) => boolean) {
    this.#none = none;
    this.#better = better;
    this.#best = this.#second = none;
  }

  add(who: number, value: number): void {
    if (this.#better(value, this.#best)) {
      this.#second = this.#best;
      [this.#who, this.#best] = [who, value];
    } else if (this.#better(value, this.#second)) this.#second = value;
  }

  without(who: number): number {
    return who === this.#who && this.#best !== this.#none ? this.#second : this.#best;
  }
}

/** Compares two indexes by their values, which may be infinite. */
function compare(values: readonly number[], a: number, b: number): number {
  const [one, other] = [values[a] as number, values[b] as number];
  return one < other ? -1 : one > other ? 1 : 0;
}
