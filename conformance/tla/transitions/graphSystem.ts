// A stored state graph as a transition system. Its states are converted only when they are visited.

import { isSame, StateTable, ValueIds, type Value } from '../engine/entry/values.ts';
import { rowOf, type StateGraph } from '../graph/graph.ts';
import type { ParameterNames } from '../spec/parameterNames.ts';
import type { TlaValue } from '../value/value.ts';
import type {
  Call,
  PartialState,
  State,
  Transition,
  TransitionSystem,
} from './transitionSystem.ts';

export interface GraphTransition extends Transition {
  readonly edge: number;
}

const passesFilters = ({ args }: Pick<Transition, 'args'>, call: Call): boolean =>
  [...args].every(([name, value]) => call.args.get(name)?.accepts(() => value, true) !== false);

export class GraphSystem implements TransitionSystem {
  readonly variables: readonly string[];
  readonly #labels: readonly Omit<Transition, 'state'>[];
  readonly #ids: ValueIds;
  /** The states that have been converted, and the node of each. */
  readonly #table: StateTable;
  readonly #nodes: number[] = [];
  readonly #states = new Map<number, State>();

  constructor(
    readonly graph: StateGraph,
    readonly parameterNames: ParameterNames,
  ) {
    this.variables = graph.variables;
    this.#ids = new ValueIds(graph.values);
    this.#table = new StateTable(graph.variables.length);
    this.#labels = graph.labels.map(({ action, args }) => ({
      action,
      args: new Map(
        args.map((arg, i) => [parameterNames[action]?.[i] ?? String(i), this.valueOf(arg)]),
      ),
    }));
  }

  /** Converts a value for the engine. Throws `ValueError` if it is not a TLA+ value. */
  valueOf(value: TlaValue): Value {
    return this.#ids.value(this.graph.values.intern(value));
  }

  stateOf(node: number): State {
    let state = this.#states.get(node);
    if (state === undefined) {
      const row = rowOf(this.graph, node);
      this.#states.set(node, (state = Array.from(row, (id) => this.#ids.value(id))));
      this.#nodes[this.#table.findOrAdd(state)] = node;
    }
    return state;
  }

  /** Undefined if the state is not in the graph. */
  nodeOf(state: State): number | undefined {
    const stateIndex = this.#table.findOrAdd(state);
    const { nodeCount } = this.graph;
    if (this.#nodes[stateIndex] === undefined && this.#states.size < nodeCount)
      for (let node = 0; node < nodeCount; node++) this.stateOf(node);
    return this.#nodes[stateIndex];
  }

  initial(knownValues: PartialState = []): readonly State[] {
    return Array.from(this.graph.initial, (node) => this.stateOf(node)).filter((state) =>
      knownValues.every((value, i) => value === undefined || isSame(state[i]!, value)),
    );
  }

  successors(state: State, call?: Call): readonly State[] {
    return this.transitions(state, call).map((transition) => transition.state);
  }

  transitions(state: State, call?: Call): readonly GraphTransition[] {
    const { edgeOffset, edgeLabel, edgeTarget } = this.graph;
    const node = this.nodeOf(state);
    if (node === undefined) return [];
    const found: GraphTransition[] = [];
    for (let edge = edgeOffset[node]!; edge < edgeOffset[node + 1]!; edge++) {
      const label = this.#labels[edgeLabel[edge]!]!;
      if (call && (label.action !== call.action || !passesFilters(label, call))) continue;
      found.push({ ...label, edge, state: this.stateOf(edgeTarget[edge]!) });
    }
    return found;
  }
}
