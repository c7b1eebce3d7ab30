/**
 * Topological sorting of transactions. Among the transactions that may come next, the one that
 * ended first is chosen, because databases usually commit in that order.
 */
import type { Operation } from '../../../project/binding/operation.ts';
import { beginCommitGraph } from './isolation.ts';
import type { Arc } from '../../../base/collections/components.ts';
import { MinHeap } from '../../../base/collections/minHeap.ts';
import type { Edge } from './transactionEdges.ts';

/**
 * Sorts the nodes topologically, breaking ties by `endTimes`. The result omits some nodes if the edges
 * are cyclic.
 */
export function topologicalOrder(endTimes: Float64Array, edges: Iterable<Arc>): number[] {
  const inDegree = new Int32Array(endTimes.length);
  const successors: number[][] = Array.from({ length: endTimes.length }, () => []);
  for (const { from, to } of edges) {
    (successors[from] as number[]).push(to);
    inDegree[to] = (inDegree[to] as number) + 1;
  }
  const ready = new MinHeap(endTimes);
  inDegree.forEach((count, node) => {
    if (count === 0) ready.push(node);
  });
  const order: number[] = [];
  for (let node = ready.pop(); node !== undefined; node = ready.pop()) {
    order.push(node);
    for (const next of successors[node] as number[]) {
      inDegree[next] = (inDegree[next] as number) - 1;
      if (inDegree[next] === 0) ready.push(next);
    }
  }
  return order;
}

/**
 * Returns each transaction's position in a likely commit order for snapshot isolation, which
 * `repairVersionOrder` uses as its first guess. Transaction n has a begin node 2n and a commit node
 * 2n + 1. The order respects the edges between those nodes, and otherwise follows time.
 */
export function likelyCommitOrder(
  transactions: readonly Operation[],
  edges: readonly Edge[],
): Int32Array {
  const times = new Float64Array(2 * transactions.length);
  transactions.forEach((transaction, id) => {
    times[2 * id] = transaction.invoke;
    times[2 * id + 1] = transaction.return ?? Infinity;
  });
  const position = new Int32Array(transactions.length);
  topologicalOrder(times, beginCommitGraph(transactions.length, edges)).forEach((node, index) => {
    if (node % 2 === 1) position[node >> 1] = index;
  });
  return position;
}
