/**
 * Subgraphs that omit some edges of a state graph. States keep their indexes, and each remaining
 * edge can be mapped back to its index in the full graph.
 */
import type { StateGraph } from './graph.ts';
import type { Path } from './tour.ts';

interface Subgraph {
  readonly graph: StateGraph;
  /** For each edge of the subgraph, its index in the full graph. */
  readonly edges: Int32Array;
}

/** Removes the edges of every label whose entry in `isExcluded` is 1. */
export function withoutLabels(graph: StateGraph, isExcluded: Uint8Array): Subgraph {
  const remainingEdges: number[] = [];
  const edgeOffset = new Int32Array(graph.nodeCount + 1);
  for (let node = 0; node < graph.nodeCount; node += 1) {
    const end = graph.edgeOffset[node + 1]!;
    for (let edge = graph.edgeOffset[node]!; edge < end; edge += 1)
      if (isExcluded[graph.edgeLabel[edge]!] !== 1) remainingEdges.push(edge);
    edgeOffset[node + 1] = remainingEdges.length;
  }
  const edges = Int32Array.from(remainingEdges);
  const reduced: StateGraph = {
    ...graph,
    edgeOffset,
    edgeTarget: edges.map((edge) => graph.edgeTarget[edge]!),
    edgeLabel: edges.map((edge) => graph.edgeLabel[edge]!),
    edgeCount: edges.length,
    rawEdgeCount: edges.length,
  };
  return { graph: reduced, edges };
}

/** Removes the matching actions from the graph, including their labels. */
export function withoutActions(
  graph: StateGraph,
  isExcluded: (action: string) => boolean,
): StateGraph {
  const excludedLabels = graph.labels.map(({ action }) => isExcluded(action));
  const { graph: reduced } = withoutLabels(graph, Uint8Array.from(excludedLabels, Number));
  let nextIndex = 0;
  const newIndexes = excludedLabels.map((isRemoved) => (isRemoved ? -1 : nextIndex++));
  return {
    ...reduced,
    labels: graph.labels.filter((_, label) => !excludedLabels[label]),
    edgeLabel: reduced.edgeLabel.map((label) => newIndexes[label]!),
  };
}

/** Converts a path in the subgraph to the same path in the full graph. */
export function toFullGraphPath({ edges }: Subgraph, path: Path): Path {
  return { start: path.start, edges: path.edges.map((edge) => edges[edge]!) };
}
