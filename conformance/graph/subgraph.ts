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

/** Removes the edges of every label whose entry in `isLeft` is 1. */
export function withoutLabels(graph: StateGraph, isLeft: Uint8Array): Subgraph {
  const kept: number[] = [];
  const edgeOffset = new Int32Array(graph.nodeCount + 1);
  for (let node = 0; node < graph.nodeCount; node += 1) {
    const end = graph.edgeOffset[node + 1]!;
    for (let edge = graph.edgeOffset[node]!; edge < end; edge += 1)
      if (isLeft[graph.edgeLabel[edge]!] !== 1) kept.push(edge);
    edgeOffset[node + 1] = kept.length;
  }
  const edges = Int32Array.from(kept);
  const part: StateGraph = {
    ...graph,
    edgeOffset,
    edgeTarget: edges.map((edge) => graph.edgeTarget[edge]!),
    edgeLabel: edges.map((edge) => graph.edgeLabel[edge]!),
    edgeCount: edges.length,
    rawEdgeCount: edges.length,
  };
  return { graph: part, edges };
}

/** Removes the matching actions from the graph, including their labels. */
export function withoutActions(graph: StateGraph, isLeft: (action: string) => boolean): StateGraph {
  const left = graph.labels.map(({ action }) => isLeft(action));
  const { graph: part } = withoutLabels(graph, Uint8Array.from(left, Number));
  let number = 0;
  const numbers = left.map((isGone) => (isGone ? -1 : number++));
  return {
    ...part,
    labels: graph.labels.filter((_, label) => !left[label]),
    edgeLabel: part.edgeLabel.map((label) => numbers[label]!),
  };
}

/** Converts a path in the subgraph to the same path in the full graph. */
export function inWhole({ edges }: Subgraph, path: Path): Path {
  return { start: path.start, edges: path.edges.map((edge) => edges[edge]!) };
}
