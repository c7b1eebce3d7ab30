/**
 * Where in the graph a subject can be, as far as what it shows tells: one node, or several where
 * variables are hidden. What must hold: the node it is at, if it obeys the model, is always among them.
 */
import type { Call } from './calls.ts';
import { remoteOf } from './remote.ts';
import type { RunningContext } from './runningContext.ts';

export type Nodes = readonly number[];

export function initialNodes<S>(context: RunningContext<S>, row: Int32Array): Nodes {
  return Array.from(context.graph.initial).filter((node) => context.shows(row, node));
}

/** Edges of that label from any of the nodes; all labels where it is undefined. */
export function edgesOf<S>(
  { graph }: RunningContext<S>,
  nodes: Nodes,
  label: number | undefined,
): number[] {
  const edges: number[] = [];
  for (const node of nodes) {
    const end = graph.edgeOffset[node + 1]!;
    for (let edge = graph.edgeOffset[node]!; edge < end; edge += 1)
      if (label === undefined || graph.edgeLabel[edge] === label) edges.push(edge);
  }
  return edges;
}

/** The bound calls that the model allows in none of the nodes, which the code must refuse. */
export function disabledCalls<S>(context: RunningContext<S>, nodes: Nodes): Call<S>[] {
  const { graph } = context;
  const allowed = new Set(edgesOf(context, nodes, undefined).map((edge) => graph.edgeLabel[edge]));
  const disabled: Call<S>[] = [];
  for (const label of offerable(context, nodes)) {
    if (allowed.has(label)) continue;
    const call = context.call(label);
    if (call.action !== undefined && !context.isOneCall(call, allowed)) disabled.push(call);
  }
  return disabled;
}

/** An adapter is never offered an argument that may not exist, such as a message never sent. */
function offerable<S>({ binding, graph }: RunningContext<S>, nodes: Nodes): Iterable<number> {
  const remote = remoteOf(binding);
  const [first, ...others] = nodes.map((node) => remote?.offerable(node));
  if (first === undefined) return graph.labels.keys();
  return first.filter((label) => others.every((labels) => labels!.includes(label)));
}

/** The edges that lead to what is shown. */
export function matching<S>(
  context: RunningContext<S>,
  edges: readonly number[],
  row: Int32Array,
): number[] {
  return edges.filter((edge) => context.shows(row, context.graph.edgeTarget[edge]!));
}

export function targets<S>({ graph }: RunningContext<S>, edges: readonly number[]): Nodes {
  if (edges.length === 1) return [graph.edgeTarget[edges[0]!]!];
  return [...new Set(edges.map((edge) => graph.edgeTarget[edge]!))].sort((a, b) => a - b);
}

/** Whether each of the nodes has an edge of that label that leads to what `target` shows. */
export function allLead<S>(
  context: RunningContext<S>,
  nodes: Nodes,
  o: { readonly label: number; readonly target: number },
): boolean {
  return nodes.every((node) =>
    edgesOf(context, [node], o.label).some((edge) =>
      context.sameView(context.graph.edgeTarget[edge]!, o.target),
    ),
  );
}
