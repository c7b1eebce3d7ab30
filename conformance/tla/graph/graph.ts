/**
 * The state graph that TLC explored, stored compactly in typed arrays.
 *
 * Invariants:
 * - Each (source, label, target) triple occurs once. Edges are grouped by source, and self-loops
 *   are included.
 * - Every node index is less than `nodeCount`.
 * - Equal states have the same node index.
 */
import type { TlaValue } from '../value/value.ts';
import type { StateText } from '../value/stepText.ts';
import type { ValueTable } from '../value/table.ts';
import { GraphError } from './graphError.ts';

/** The action and arguments of a transition. */
export interface EdgeLabel {
  readonly action: string;
  readonly args: readonly TlaValue[];
}

/** The reachable states and transitions of a model, in compressed sparse row form. */
export interface StateGraph {
  readonly variables: readonly string[];
  readonly values: ValueTable;
  readonly nodeCount: number;
  /**
   * The states, as `nodeCount` rows of value IDs with one ID per variable. `values` maps the IDs to
   * values.
   */
  readonly states: Int32Array;
  /** Node indexes of the initial states. */
  readonly initial: Int32Array;
  /** nodeCount + 1 offsets: the edges of node n are edgeOffset[n] up to edgeOffset[n + 1]. */
  readonly edgeOffset: Int32Array;
  readonly edgeTarget: Int32Array;
  /** For each edge, the index of its label in `labels`. */
  readonly edgeLabel: Int32Array;
  readonly labels: readonly EdgeLabel[];
  readonly edgeCount: number;
  /** Number of edges in TLC's dump, including duplicates. */
  readonly rawEdgeCount: number;
}

/** The statistics reported by TLC that a complete graph must match. */
export interface GraphCounts {
  /** The number of distinct states. */
  readonly distinct: number;
  /** The number of states generated, including initial states and duplicates. */
  readonly generated: number;
  /** The number of states that were still unexplored when TLC stopped. */
  readonly queue: number;
  /** The number of initial states that TLC generated. Default: the number in the graph. */
  readonly initial?: number | undefined;
  /**
   * True if the cfg has a CONSTRAINT or an ACTION_CONSTRAINT. TLC counts the successors that these
   * exclude, but does not dump them.
   */
  readonly constrained?: boolean | undefined;
}

/**
 * Throws unless the graph contains everything that TLC explored. TLC reports success and exits with
 * 0 even if a full disk or a dead reader truncated its dump, so only the counts reveal the loss.
 */
export function assertComplete(graph: StateGraph, counts: GraphCounts): void {
  const advice =
    'free some disk space and run TLC again; the graph of a stopped or failed run is incomplete';
  if (counts.queue !== 0) {
    throw new GraphError(
      'wrong-count',
      `TLC stopped with ${counts.queue} states on its queue`,
      advice,
    );
  }
  if (graph.nodeCount !== counts.distinct) {
    throw new GraphError(
      'wrong-count',
      `the dump has ${graph.nodeCount} states, TLC found ${counts.distinct}`,
      advice,
    );
  }
  const expectedEdgeCount = counts.generated - (counts.initial ?? graph.initial.length);
  const isEdgeCountWrong = counts.constrained
    ? graph.rawEdgeCount > expectedEdgeCount
    : graph.rawEdgeCount !== expectedEdgeCount;
  if (isEdgeCountWrong) {
    throw new GraphError(
      'wrong-count',
      `the dump has ${graph.rawEdgeCount} edges, TLC generated ${expectedEdgeCount} successor states`,
      advice,
    );
  }
}

/**
 * Returns the source node of an edge. This is a binary search, so use it for reports and not in hot
 * loops.
 */
export function edgeSource(graph: StateGraph, edge: number): number {
  let low = 0;
  let high = graph.nodeCount;
  while (high - low > 1) {
    const middle = (low + high) >> 1;
    if (graph.edgeOffset[middle]! <= edge) low = middle;
    else high = middle;
  }
  return low;
}

/** The states of a graph or of a trace. */
export type StateRows = Pick<StateGraph, 'variables' | 'values' | 'states'>;

/** The value IDs of one state, without a copy. */
export function rowOf({ variables: { length }, states }: StateRows, index: number): Int32Array {
  return states.subarray(index * length, (index + 1) * length);
}

/** Formats a state, given by its index or by its value IDs. */
export function stateText(rows: StateRows, state: number | Int32Array): StateText {
  const row = typeof state === 'number' ? rowOf(rows, state) : state;
  return Object.fromEntries(rows.variables.map((name, i) => [name, rows.values.format(row[i]!)]));
}

/** The state of a node as a record of frozen JavaScript values. */
export function stateOf(graph: StateGraph, node: number): Record<string, TlaValue> {
  const width = graph.variables.length;
  const state: Record<string, TlaValue> = {};
  for (let i = 0; i < width; i++) {
    state[graph.variables[i]!] = graph.values.value(graph.states[node * width + i]!);
  }
  return state;
}
