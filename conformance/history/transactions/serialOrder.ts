/**
 * Topological sorting of transactions. Among the transactions that may come next, the one that
 * ended first is chosen, because databases usually commit in that order.
 */
import type { Operation } from '../operation.ts';
import { momentsOf } from './isolation.ts';
import type { Arc } from '../../value/components.ts';
import type { Edge } from './transactionEdges.ts';

/**
 * Sorts the nodes topologically, breaking ties by `ends`. The result omits some nodes if the edges
 * are cyclic.
 */
export function orderOf(ends: Float64Array, edges: Iterable<Arc>): number[] {
  const waits = new Int32Array(ends.length);
  const after: number[][] = Array.from({ length: ends.length }, () => []);
  for (const { from, to } of edges) {
    (after[from] as number[]).push(to);
    waits[to] = (waits[to] as number) + 1;
  }
  const ready = new Ready(ends);
  waits.forEach((count, at) => {
    if (count === 0) ready.add(at);
  });
  const order: number[] = [];
  for (let at = ready.take(); at !== undefined; at = ready.take()) {
    order.push(at);
    for (const next of after[at] as number[]) {
      waits[next] = (waits[next] as number) - 1;
      if (waits[next] === 0) ready.add(next);
    }
  }
  return order;
}

/** A min-heap of transactions, ordered by end time. */
class Ready {
  readonly #ends: Float64Array;
  readonly #heap: number[] = [];

  constructor(ends: Float64Array) {
    this.#ends = ends;
  }

  add(item: number): void {
    const heap = this.#heap;
    let at = heap.push(item) - 1;
    while (at > 0) {
      const up = (at - 1) >> 1;
      if (!this.#before(item, heap[up] as number)) break;
      heap[at] = heap[up] as number;
      at = up;
    }
    heap[at] = item;
  }

  take(): number | undefined {
    const heap = this.#heap;
    const [first] = heap;
    const last = heap.pop();
    if (last === undefined || heap.length === 0) return first;
    let at = 0;
    for (;;) {
      let down = 2 * at + 1;
      if (down >= heap.length) break;
      const right = heap[down + 1];
      if (right !== undefined && this.#before(right, heap[down] as number)) down += 1;
      if (!this.#before(heap[down] as number, last)) break;
      heap[at] = heap[down] as number;
      at = down;
    }
    heap[at] = last;
    return first;
  }

  #before(a: number, b: number): boolean {
    return (this.#ends[a] as number) < (this.#ends[b] as number);
  }
}

/**
 * Each transaction's position in a likely commit order for snapshot isolation, from which
 * `repairedOrder` starts. The order respects the edges between begins and commits, and otherwise
 * follows time.
 */
export function likelyCommits(
  transactions: readonly Operation[],
  edges: readonly Edge[],
): Int32Array {
  const times = new Float64Array(2 * transactions.length);
  transactions.forEach((transaction, at) => {
    times[2 * at] = transaction.invoke;
    times[2 * at + 1] = transaction.return ?? Infinity;
  });
  const place = new Int32Array(transactions.length);
  orderOf(times, momentsOf(transactions.length, edges)).forEach((node, index) => {
    if (node % 2 === 1) place[node >> 1] = index;
  });
  return place;
}
