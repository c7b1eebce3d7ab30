// Finds shortest cycles in a graph of transactions, operations or versions, by breadth-first search
// in each strongly connected component.

import { adjacency, components, type Arc } from '../../../base/collections/components.ts';

/**
 * The most nodes of one component that are tried as the start of a cycle. In a larger component,
 * the cycle found may not be the shortest.
 */
const startsMax = 100;

/**
 * Returns the edges of the shortest cycle found, in order, or undefined if the graph is acyclic.
 */
export function shortestCycle<E extends Arc>(
  nodeCount: number,
  edges: readonly E[],
): E[] | undefined {
  let best: E[] | undefined;
  const outgoing = adjacency(nodeCount, edges);
  for (const members of components(nodeCount, edges)) {
    for (const start of members.slice(0, startsMax)) {
      const cycle = cycleFrom(start, outgoing);
      if (cycle !== undefined && cycle.length < (best?.length ?? Infinity)) best = cycle;
      if (best?.length === 2) return best;
    }
  }
  return best;
}

/** Returns the shortest path from `start` back to itself. */
function cycleFrom<E extends Arc>(
  start: number,
  outgoing: readonly (readonly E[])[],
): E[] | undefined {
  return pathBetween(start, (node) => node === start, outgoing);
}

/** Returns the shortest non-empty path from `start` to a node that satisfies `isEnd`. */
export function pathBetween<E extends Arc>(
  start: number,
  isEnd: (node: number) => boolean,
  outgoing: readonly (readonly E[])[],
): E[] | undefined {
  const parentEdge = new Map<number, E>();
  const queue = [start];
  for (const node of queue) {
    for (const edge of outgoing[node] ?? []) {
      if (isEnd(edge.to)) {
        const path = [edge];
        for (let current = edge.from; current !== start; current = (path.at(-1) as E).from) {
          path.push(parentEdge.get(current) as E);
        }
        return path.reverse();
      }
      if (parentEdge.has(edge.to) || edge.to === start) continue;
      parentEdge.set(edge.to, edge);
      queue.push(edge.to);
    }
  }
  return undefined;
}

/**
 * Returns the shortest cycle that has exactly one edge from `singleUseEdges` and the rest from `otherEdges`.
 */
export function cycleWithExactlyOne<E extends Arc>(
  nodeCount: number,
  singleUseEdges: readonly E[],
  otherEdges: readonly E[],
): E[] | undefined {
  const outgoing = adjacency(nodeCount, otherEdges);
  const componentOf = new Map<number, number>();
  components(nodeCount, [...singleUseEdges, ...otherEdges]).forEach((members, id) => {
    for (const member of members) componentOf.set(member, id);
  });
  let best: E[] | undefined;
  let startCount = 0;
  for (const edge of singleUseEdges) {
    const component = componentOf.get(edge.from);
    if (component === undefined || component !== componentOf.get(edge.to)) continue;
    startCount += 1;
    if (startCount > 10 * startsMax) break;
    const returnPath = pathBetween(edge.to, (node) => node === edge.from, outgoing);
    if (returnPath === undefined || returnPath.length + 1 >= (best?.length ?? Infinity)) continue;
    best = [edge, ...returnPath];
  }
  return best;
}
