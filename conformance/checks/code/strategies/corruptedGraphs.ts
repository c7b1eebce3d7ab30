/** Builds the deliberately wrong models of the negative controls. A variable is "visible" if the code exposes it. */
import type { BoundedLeaves } from '../../../tla/graph/boundedLeaves.ts';
import { edgeSource, type StateGraph } from '../../../tla/graph/graph.ts';
import { type Path, shortestPath } from '../../../tla/graph/tour.ts';
import type { Trace } from '../../../tla/graph/traces/simulation.ts';
import { edgesOf } from '../../../tla/graph/edgesOf.ts';
import { capabilitiesOf, type CodeBinding } from '../../../project/binding/capabilities.ts';
import { RowReader } from '../drivers/rows.ts';

/**
 * Returns a copy in which one visible variable of these states has a value that no code produces.
 */
export function corruptStates<T extends Pick<Trace, 'variables' | 'values' | 'states'>>(
  original: T,
  rows: readonly number[],
  hidden: readonly string[] = [],
): T | undefined {
  const { variables, values } = original;
  const column = variables.findIndex((name) => !hidden.includes(name));
  if (column < 0) return undefined;
  const states = original.states.slice();
  for (const row of rows)
    states[row * variables.length + column] = values.intern('bisim: corrupted');
  return { ...original, states };
}

/**
 * Returns two corrupted graphs. One lacks a step, so that the code does what the model forbids. In
 * the other that step is redirected, so that the model does what the code cannot. Either is omitted
 * if it cannot be built.
 */
export function corruptedGraphs(
  graph: StateGraph,
  binding: CodeBinding,
  boundedLeaves: BoundedLeaves,
): { readonly what: string; readonly graph: StateGraph }[] {
  const visibleGraph = new VisibleGraph(graph, binding);
  const removableEdge = visibleGraph.findEdge((edge) => visibleGraph.hasOtherSteps(edge));
  const edge = removableEdge ?? visibleGraph.findEdge(() => true);
  if (edge === undefined) return [];
  const action = visibleGraph.actionOf(edge);
  // Under a constraint, a state without edges is not expanded.
  const withoutEdge =
    (removableEdge !== undefined || !boundedLeaves) && visibleGraph.withoutEdge(edge);
  const redirected = visibleGraph.withRedirectedEdge(edge);
  return [
    ...(withoutEdge ? [{ what: `without one edge of ${action}`, graph: withoutEdge }] : []),
    ...(redirected ? [{ what: `with one edge of ${action} redirected`, graph: redirected }] : []),
  ];
}

/** A graph as seen by one binding, which ignores some actions and hides some variables. */
export class VisibleGraph {
  readonly #reader: RowReader;
  readonly #width: number;
  readonly #binding: CodeBinding;

  constructor(
    readonly graph: StateGraph,
    binding: CodeBinding,
  ) {
    this.#binding = binding;
    this.#reader = new RowReader(graph.values, graph.variables, binding.hidden);
    this.#width = graph.variables.length;
  }

  /**
   * Returns the edge nearest to an initial state that satisfies `predicate` and that the code must take.
   */
  findEdge(predicate: (edge: number) => boolean): number | undefined {
    const { initial, edgeTarget } = this.graph;
    const binding = this.#binding;
    // A binding with `decode` can start in any state, so the states behind ignored steps are
    // replayed too.
    const { decodes } = capabilitiesOf(binding);
    const nodes = new Set(initial);
    for (const node of nodes) {
      for (const edge of edgesOf(this, [node])) {
        const isImplemented = binding.ignored?.includes(this.actionOf(edge)) !== true;
        if (isImplemented || decodes) nodes.add(edgeTarget[edge]!);
        if (
          isImplemented &&
          !this.#changesOnlyProgramCounter(node, edgeTarget[edge]!) &&
          predicate(edge)
        )
          return edge;
      }
    }
    return undefined;
  }

  /** Whether the edge's source still has an outgoing edge once this step is removed. */
  hasOtherSteps(edge: number): boolean {
    return (
      this.#equivalentEdges(edge).length < edgesOf(this, [edgeSource(this.graph, edge)]).length
    );
  }

  withoutEdge(edge: number): StateGraph {
    const { graph } = this;
    const source = edgeSource(graph, edge);
    const equivalent = this.#equivalentEdges(edge);
    const { length } = equivalent;
    const [first, end] = [graph.edgeOffset[source]!, graph.edgeOffset[source + 1]!];
    const without = (edges: Int32Array): Int32Array => {
      const retained = new Int32Array(edges.length - length);
      retained.set(edges.subarray(0, first));
      retained.set(
        edges.subarray(first, end).filter((_, i) => !equivalent.includes(first + i)),
        first,
      );
      retained.set(edges.subarray(end), end - length);
      return retained;
    };
    return {
      ...graph,
      edgeOffset: graph.edgeOffset.map((offset, node) =>
        node > source ? offset - length : offset,
      ),
      edgeTarget: without(graph.edgeTarget),
      edgeLabel: without(graph.edgeLabel),
      edgeCount: graph.edgeCount - length,
      rawEdgeCount: graph.rawEdgeCount - length,
    };
  }

  /**
   * Disables one call in one state. Running code is tested for refusal only on calls that have no
   * edge at all.
   */
  withDisabledStep(): { graph: StateGraph; path: Path; action: string } | undefined {
    const isLoop = (edge: number): boolean =>
      this.graph.edgeTarget[edge] === edgeSource(this.graph, edge);
    const edge = this.findEdge(
      (each) =>
        this.hasOtherSteps(each) && this.#edgesOfSameCall(each).length === 1 && !isLoop(each),
    );
    if (edge === undefined) return undefined;
    const graph = this.withoutEdge(edge);
    const path = shortestPath(graph, edgeSource(this.graph, edge));
    return { graph, path, action: this.actionOf(edge) };
  }

  /**
   * Redirects the edge to a node whose visible state differs from every result of the same call.
   * Returns undefined if there is no such node.
   */
  withRedirectedEdge(edge: number): StateGraph | undefined {
    const { graph } = this;
    const source = edgeSource(graph, edge);
    const targets = this.#edgesOfSameCall(edge).map((other) => graph.edgeTarget[other]!);
    for (let node = 0; node < graph.nodeCount; node += 1) {
      if (targets.some((target) => this.#hasSameView(target, node))) continue;
      if (this.#changesOnlyProgramCounter(source, node)) continue;
      return { ...graph, edgeTarget: graph.edgeTarget.with(edge, node) };
    }
    return undefined;
  }

  actionOf(edge: number): string {
    return this.graph.labels[this.graph.edgeLabel[edge]!]!.action;
  }

  /**
   * Returns the edges that the code cannot tell from this one, because they differ only in hidden
   * variables.
   */
  #equivalentEdges(edge: number): number[] {
    const { edgeTarget } = this.graph;
    return this.#edgesOfSameCall(edge).filter((other) =>
      this.#hasSameView(edgeTarget[other]!, edgeTarget[edge]!),
    );
  }

  #edgesOfSameCall(edge: number): number[] {
    return edgesOf(this, [edgeSource(this.graph, edge)], this.graph.edgeLabel[edge]);
  }

  #hasSameView(a: number, b: number): boolean {
    const { states } = this.graph;
    return this.#reader.equal(states.subarray(a * this.#width), states, b * this.#width);
  }

  #changesOnlyProgramCounter(from: number, to: number): boolean {
    return this.#reader.isControlOnly(this.graph.states, from * this.#width, to * this.#width);
  }
}
