/**
 * The order in which a state graph is traversed when it is saved to a file: states breadth first,
 * and the edges of each state by the rank of their label (the action and its arguments). Graphs
 * from TLC are already in this order, and any other graph is sorted into it.
 */
import type { StateGraph } from '../graph.ts';

export interface CodingOrder {
  /**
   * Label indexes, in the order in which a state's edges are visited. A label's position here is
   * its rank.
   */
  readonly labelsByRank: readonly number[];
  /** The reachable nodes, in the order in which the traversal discovers them. */
  readonly nodes: readonly number[];
  readonly edgesByRank: readonly (readonly number[])[];
  /** Edge indexes in visiting order. Each node's edges occupy the same range as in the graph. */
  readonly sortedEdges: Int32Array;
  /** For each position in `sortedEdges`, the rank of that edge's label. */
  readonly rankAt: Int32Array;
  /** The source node of each edge. */
  readonly sources: Int32Array;
  /**
   * For each node, the node from which the traversal first reached it, or -1 for an initial node.
   */
  readonly parents: Int32Array;
}

/**
 * Sorts the labels topologically, so that each state's edges are already in label order wherever
 * that is possible.
 */
export function rankLabels(graph: StateGraph): number[] {
  const count = graph.labels.length;
  const successors = graph.labels.map(() => new Set<number>());
  for (let node = 0; node < graph.nodeCount; node++) {
    for (let e = graph.edgeOffset[node]! + 1; e < graph.edgeOffset[node + 1]!; e++) {
      const previousLabel = graph.edgeLabel[e - 1]!;
      if (previousLabel !== graph.edgeLabel[e]!)
        successors[previousLabel]!.add(graph.edgeLabel[e]!);
    }
  }
  const inDegree = new Int32Array(count);
  for (const laterLabels of successors) for (const label of laterLabels) inDegree[label]!++;
  const labelsByRank: number[] = [];
  const isRanked = new Uint8Array(count);
  while (labelsByRank.length < count) {
    let nextLabel = -1;
    for (let label = 0; label < count; label++) {
      if (isRanked[label] === 0 && (nextLabel < 0 || inDegree[label]! < inDegree[nextLabel]!))
        nextLabel = label;
    }
    isRanked[nextLabel] = 1;
    labelsByRank.push(nextLabel);
    for (const label of successors[nextLabel]!) inDegree[label]!--;
  }
  return labelsByRank;
}

export function codingOrder(graph: StateGraph, labelsByRank: readonly number[]): CodingOrder {
  const rankOf = new Int32Array(labelsByRank.length);
  labelsByRank.forEach((label, rank) => (rankOf[label] = rank));
  const sortedEdges = new Int32Array(graph.edgeCount);
  const rankAt = new Int32Array(graph.edgeCount);
  const sources = new Int32Array(graph.edgeCount);
  const edgesByRank: number[][] = labelsByRank.map(() => []);
  // -2 marks a node that has not been discovered yet.
  const parents = new Int32Array(graph.nodeCount).fill(-2);
  const nodes: number[] = [];
  const discover = (node: number, parent: number): void => {
    if (parents[node] !== -2) return;
    parents[node] = parent;
    nodes.push(node);
  };
  for (const node of graph.initial) discover(node, -1);
  for (let i = 0; i < nodes.length; i++) {
    const node = nodes[i]!;
    const from = graph.edgeOffset[node]!;
    const edges = Array.from({ length: graph.edgeOffset[node + 1]! - from }, (_, k) => from + k);
    edges.sort((a, b) => rankOf[graph.edgeLabel[a]!]! - rankOf[graph.edgeLabel[b]!]! || a - b);
    edges.forEach((edge, k) => {
      const rank = rankOf[graph.edgeLabel[edge]!]!;
      sortedEdges[from + k] = edge;
      rankAt[from + k] = rank;
      sources[edge] = node;
      edgesByRank[rank]!.push(edge);
      discover(graph.edgeTarget[edge]!, node);
    });
  }
  return { labelsByRank, nodes, edgesByRank, sortedEdges, rankAt, sources, parents };
}
