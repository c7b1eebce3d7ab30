/**
 * Converts a state graph to the data that the HTML report shows. Every graph gets its edge counts
 * by action and its distribution of out-degrees. A small graph also gets all its states and edges.
 */
import { type EdgeLabel, type StateGraph, stateText } from '../tla/graph/graph.ts';
import { edgesByAction } from '../tla/graph/graphSummary.ts';

/** A state graph. The page draws a small graph, and summarises a large one. */
export interface GraphView {
  readonly name: string;
  readonly states: number;
  readonly edges: number;
  readonly actions: readonly { readonly action: string; readonly edges: number }[];
  /** The number of states with each out-degree. */
  readonly degrees?: readonly { readonly degree: number; readonly states: number }[];
  /** Present only for graphs of at most 300 states and 1,200 edges. */
  readonly nodes?: readonly GraphNode[];
  readonly arrows?: readonly {
    readonly from: number;
    readonly to: number;
    readonly label: string;
  }[];
}

export interface GraphNode {
  readonly id: number;
  readonly initial: boolean;
  readonly state: Readonly<Record<string, string>>;
}

/** Graphs with more states or edges than this are summarised instead of drawn. */
export const drawnStatesMax = 300;
const drawnEdgesMax = 1_200;

export function toGraphView(name: string, graph: StateGraph): GraphView {
  const { nodeCount, edgeCount } = graph;
  const isSmall = nodeCount <= drawnStatesMax && edgeCount <= drawnEdgesMax;
  return {
    name,
    states: nodeCount,
    edges: edgeCount,
    actions: edgesByAction(graph)
      .filter(({ edges }) => edges > 0)
      .sort((a, b) => (a.action < b.action ? -1 : 1)),
    degrees: degreesOf(graph),
    ...(isSmall ? { nodes: nodesOf(graph), arrows: arrowsOf(graph) } : {}),
  };
}

function degreesOf({ nodeCount, edgeOffset }: StateGraph): NonNullable<GraphView['degrees']> {
  const byDegree = new Map<number, number>();
  for (let node = 0; node < nodeCount; node += 1) {
    const degree = (edgeOffset[node + 1] ?? 0) - (edgeOffset[node] ?? 0);
    byDegree.set(degree, (byDegree.get(degree) ?? 0) + 1);
  }
  return [...byDegree].sort(([a], [b]) => a - b).map(([degree, states]) => ({ degree, states }));
}

function nodesOf(graph: StateGraph): GraphNode[] {
  const initialNodes = new Set(graph.initial);
  const nodeOf = (id: number): GraphNode => ({
    id,
    initial: initialNodes.has(id),
    state: stateText(graph, id),
  });
  return Array.from({ length: graph.nodeCount }, (_, id) => nodeOf(id));
}

function arrowsOf(graph: StateGraph): NonNullable<GraphView['arrows']> {
  const { nodeCount, edgeOffset, edgeTarget, edgeLabel, labels, values } = graph;
  const texts = labels.map((label) => labelText(label, values));
  const arrows: { from: number; to: number; label: string }[] = [];
  for (let from = 0; from < nodeCount; from += 1) {
    for (let edge = edgeOffset[from] ?? 0; edge < (edgeOffset[from + 1] ?? 0); edge += 1) {
      const label = texts[edgeLabel[edge] ?? 0] ?? '';
      arrows.push({ from, to: edgeTarget[edge] ?? 0, label });
    }
  }
  return arrows;
}

function labelText({ action, args }: EdgeLabel, values: StateGraph['values']): string {
  if (args.length === 0) return action;
  return `${action}(${args.map((value) => values.format(values.intern(value))).join(', ')})`;
}
