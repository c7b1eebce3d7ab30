// Tests paths through a state graph: shortest paths, and tours, which are paths from an initial
// state that together cover every edge.

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { StateGraph } from '../../../../conformance/tla/graph/graph.ts';
import {
  edgeTours,
  pathTree,
  shortestPath,
  type Path,
} from '../../../../conformance/tla/graph/tour.ts';
import { anyGraph, errorCodeOf, dumpHeader, edgeLine, nodeLine, readDump } from './graphs.ts';
import { isLong } from '../../../tier.ts';

/** Follows the path and returns its last node. Throws if it is not a path of the graph. */
function walk(graph: StateGraph, path: Path): number {
  let node = path.start;
  expect([...graph.initial]).toContain(node);
  for (const edge of path.edges) {
    expect(edge).toBeGreaterThanOrEqual(graph.edgeOffset[node]!);
    expect(edge).toBeLessThan(graph.edgeOffset[node + 1]!);
    node = graph.edgeTarget[edge]!;
  }
  return node;
}

describe('edgeTours', () => {
  it(
    'cover every edge of a graph, start at initial states and respect the maximum length',
    { tags: 'slow' },
    async () => {
      await fc.assert(
        fc.property(anyGraph, fc.integer({ min: 0, max: 30 }), fc.nat(), (graph, slack, seed) => {
          const depth = Math.max(...pathTree(graph).depth);
          const maxLength = depth + 1 + slack;
          const coveredEdges = new Set<number>();
          for (const tour of edgeTours(graph, { maxLength, seed })) {
            expect(tour.edges.length).toBeLessThanOrEqual(maxLength);
            expect(tour.edges.length).toBeGreaterThan(0);
            const coveredBefore = coveredEdges.size;
            walk(graph, tour);
            for (const edge of tour.edges) coveredEdges.add(edge);
            expect(coveredEdges.size).toBeGreaterThan(coveredBefore);
          }
          expect(coveredEdges.size).toBe(graph.edgeCount);
        }),
        { numRuns: isLong ? 300 : 100 },
      );
    },
  );

  it('are deterministic for a seed, and differ between seeds', async () => {
    const [graph] = await fc.sample(anyGraph, { numRuns: 1, seed: 5 });
    const tours = (seed: number): number[][] =>
      [...edgeTours(graph!, { maxLength: 60, seed })].map((tour) => [...tour.edges]);
    expect(tours(1)).toEqual(tours(1));
    expect(
      [2, 3, 4, 5].some((seed) => JSON.stringify(tours(seed)) !== JSON.stringify(tours(1))),
    ).toBe(true);
  });

  it('reject a maximum length that cannot reach the deepest edges', async () => {
    const chain = Array.from(
      { length: 9 },
      (_, i) => edgeLine(`${i}`, `${i + 1}`, 'A') + nodeLine(`${i + 1}`, `x = ${i + 1}`),
    );
    const graph = await readDump(
      `${dumpHeader}${nodeLine('0', 'x = 0', true)}${chain.join('')}}\n}`,
    );
    expect(await errorCodeOf(() => [...edgeTours(graph, { maxLength: 8 })])).toBe('unreachable');
    expect([...edgeTours(graph, { maxLength: 9 })].map((tour) => tour.edges.length)).toEqual([9]);
  });
});

describe('shortestPath', () => {
  it(
    'reaches a node in as many edges as its depth, and no shorter path exists',
    { tags: 'slow' },
    async () => {
      await fc.assert(
        fc.property(anyGraph, (graph) => {
          const { depth } = pathTree(graph);
          for (let node = 0; node < graph.nodeCount; node++) {
            const path = shortestPath(graph, node);
            expect(walk(graph, path)).toBe(node);
            expect(path.edges.length).toBe(depth[node]);
            for (let e = graph.edgeOffset[node]!; e < graph.edgeOffset[node + 1]!; e++) {
              expect(depth[graph.edgeTarget[e]!]!).toBeLessThanOrEqual(depth[node]! + 1);
            }
          }
        }),
      );
    },
  );

  it('rejects an unreachable node', async () => {
    const dump = `${dumpHeader}${nodeLine('0', 'x = 0', true)}${nodeLine('1', 'x = 1')}${edgeLine('1', '0', 'A')}}\n}`;
    const graph = await readDump(dump);
    expect(await errorCodeOf(() => shortestPath(graph, 1))).toBe('unreachable');
    expect(await errorCodeOf(() => shortestPath(graph, 99))).toBe('unreachable');
  });
});
