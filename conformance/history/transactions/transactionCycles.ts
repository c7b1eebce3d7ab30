// Finds shortest cycles in a graph of transactions, operations or versions, by breadth-first search
// in each strongly connected component.

import { adjacency, components, type Arc } from '../../value/components.ts';

/** The most nodes of one component from which a search starts. */
const startsMax = 100;

/**
 * Returns the edges of the shortest cycle found, in order, or undefined if the graph is acyclic.
 */
export function shortestCycle<E extends Arc>(size: number, edges: readonly E[]): E[] | undefined {
  let best: E[] | undefined;
  const out = adjacency(size, edges);
  for (const members of components(size, edges)) {
    for (const start of members.slice(0, startsMax)) {
      const cycle = cycleFrom(start, out);
      if (cycle !== undefined && cycle.length < (best?.length ?? Infinity)) best = cycle;
      if (best?.length === 2) return best;
    }
  }
  return best;
}

/** Returns the shortest path from `start` back to itself. */
function cycleFrom<E extends Arc>(start: number, out: readonly (readonly E[])[]): E[] | undefined {
  return pathBetween(start, (node) => node === start, out);
}

/** Returns the shortest non-empty path from `start` to a node that satisfies `isEnd`. */
export function pathBetween<E extends Arc>(
  start: number,
  isEnd: (node: number) => boolean,
  out: readonly (readonly E[])[],
): E[] | undefined {
  const came = new Map<number, E>();
  const queue = [start];
  for (const node of queue) {
    for (const edge of out[node] ?? []) {
      if (isEnd(edge.to)) {
        const path = [edge];
        for (let back = edge.from; back !== start; back = (path.at(-1) as E).from) {
          path.push(came.get(back) as E);
        }
        return path.reverse();
      }
      if (came.has(edge.to) || edge.to === start) continue;
      came.set(edge.to, edge);
      queue.push(edge.to);
    }
  }
  return undefined;
}

/**
 * Returns the shortest cycle that has exactly one edge from `single` and the rest from `others`.
 */
export function cycleWithOne<E extends Arc>(
  size: number,
  single: readonly E[],
  others: readonly E[],
): E[] | undefined {
  const out = adjacency(size, others);
  const together = new Map<number, number>();
  components(size, [...single, ...others]).forEach((members, id) => {
    for (const member of members) together.set(member, id);
  });
  let best: E[] | undefined;
  let starts = 0;
  for (const edge of single) {
    const component = together.get(edge.from);
    if (component === undefined || component !== together.get(edge.to)) continue;
    starts += 1;
    if (starts > 10 * startsMax) break;
    const back = pathBetween(edge.to, (node) => node === edge.from, out);
    if (back === undefined || back.length + 1 >= (best?.length ?? Infinity)) continue;
    best = [edge, ...back];
  }
  return best;
}
