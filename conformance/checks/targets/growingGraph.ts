/**
 * The part of a state graph that one guided walk has seen: its path, and the successors of the
 * states on that path. A guided walk evaluates the model on demand instead of using a stored graph.
 * This is a valid `StateGraph` at every moment, so walks share the comparison and the failure
 * reports of ordinary replay.
 *
 * A `Visit` is a state together with the step that led to it, so it describes both a node and an
 * edge. A node has no outgoing edges until the walk "enters" it, that is, moves to its state and
 * adds the steps from there.
 */
import { ValueIds } from '../../tla/engine/entry/values.ts';
import type { EdgeLabel, StateGraph } from '../../tla/graph/graph.ts';
import { ValueTable } from '../../tla/value/table.ts';
import type { TlaValue } from '../../tla/value/value.ts';
import { isSameState } from './steppedModel.ts';
import type { ModelCall, SteppedModel, Successors, Visit } from './steppedModel.ts';

/** What a graph needs to know about a state in order to enter it. */
export type Expansion = Pick<Successors, 'steps' | 'calls'>;

/** Receives each distinct value that a variable has in the states of a graph. */
export type ValueListener = (variable: string, value: TlaValue) => void;

function withCapacity(array: Int32Array, length: number): Int32Array {
  if (length <= array.length) return array;
  const grown = new Int32Array(2 * length);
  grown.set(array);
  return grown;
}

export class GrowingGraph implements StateGraph {
  readonly variables: readonly string[];
  readonly values: ValueTable;
  /** The model's labels, followed by those with picked arguments, in the order of their discovery. */
  readonly labels: EdgeLabel[];
  /** The initial states. Node i is `starts[i]`. */
  readonly starts: readonly Visit[];
  readonly initial: Int32Array;
  nodeCount = 0;
  edgeCount = 0;
  states: Int32Array = new Int32Array(0);
  edgeOffset: Int32Array = new Int32Array(1);
  edgeTarget: Int32Array = new Int32Array(0);
  edgeLabel: Int32Array = new Int32Array(0);
  readonly #ids: ValueIds;
  readonly #visitByNode: Visit[] = [];
  readonly #visitByEdge: Visit[] = [];
  readonly #enteredStarts: number[] = [];
  readonly #callByLabel: ModelCall[];
  readonly #labelByPicks = new Map<string, number>();
  readonly #callableLabelsByNode = new Map<number, Int32Array>();
  /** For each variable, the IDs of the values that the listener has received. */
  readonly #reportedIds: readonly Set<number>[];
  readonly #onValue: ValueListener | undefined;

  constructor(
    { variables, labels }: SteppedModel,
    starts: readonly Visit[],
    onValue?: ValueListener,
  ) {
    this.#onValue = onValue;
    this.#callByLabel = labels.map((_, label) => ({ label }));
    this.#reportedIds = variables.map(() => new Set());
    const values = new ValueTable();
    this.values = values;
    this.#ids = new ValueIds(values);
    this.variables = variables;
    this.labels = labels.map(({ action, args }) => ({
      action,
      args: args.map((text) => values.value(values.parse(text))),
    }));
    this.starts = starts;
    this.initial = Int32Array.from(starts, (start) => this.#addNode(start));
  }

  get rawEdgeCount(): number {
    return this.edgeCount;
  }

  visitAt(node: number): Visit {
    return this.#visitByNode[node]!;
  }

  stepOf(edge: number): Visit {
    return this.#visitByEdge[edge]!;
  }

  callOf(label: number): ModelCall {
    return this.#callByLabel[label]!;
  }

  /** Returns the call's index in `labels`, and adds it if it is new. */
  labelOf({ label, picked }: ModelCall): number {
    if (picked === undefined) return label;
    const ids = picked.map((value) => this.#ids.idOf(value));
    const key = `${label} ${ids.join(' ')}`;
    if (!this.#labelByPicks.has(key)) {
      const { action, args } = this.labels[label]!;
      this.#labelByPicks.set(key, this.labels.length);
      this.labels.push({ action, args: [...args, ...ids.map((id) => this.values.value(id))] });
      this.#callByLabel.push({ label, picked });
    }
    return this.#labelByPicks.get(key)!;
  }

  /** The labels whose arguments exist at an entered node; undefined if all do. */
  callableLabels(node: number): Int32Array | undefined {
    return this.#callableLabelsByNode.get(node);
  }

  /** Removes everything but the initial states. */
  reset(): void {
    this.#callableLabelsByNode.clear();
    for (const start of this.#enteredStarts.splice(0)) this.initial[start] = start;
    this.nodeCount = this.#visitByNode.length = this.starts.length;
    this.edgeCount = this.#visitByEdge.length = 0;
  }

  /** Enters initial state number `start`, with its steps as edges. Returns its node. */
  enterInitial(start: number, expansion: Expansion): number {
    this.#enteredStarts.push(start);
    return (this.initial[start] = this.#addNodeWithEdges(this.starts[start]!, expansion));
  }

  /** Enters the common target of `edges`, with its steps as edges. Returns its node. */
  enter(edges: readonly number[], expansion: Expansion): number {
    const node = this.#addNodeWithEdges(this.stepOf(edges[0]!), expansion);
    for (const edge of edges) this.edgeTarget[edge] = node;
    return node;
  }

  /**
   * Adds a path, but not the other steps that are enabled along it. Returns the path's edges. The
   * target of the last edge is not entered.
   */
  addPath(start: number, steps: readonly Visit[]): number[] {
    const edges: number[] = [];
    for (const step of steps) {
      const only = { steps: [step] };
      const node =
        edges.length === 0 ? this.enterInitial(start, only) : this.enter(edges.slice(-1), only);
      edges.push(this.edgeOffset[node]!);
    }
    return edges;
  }

  /** Edges are stored in the order of their sources, so an entered state becomes a new last node. */
  #addNodeWithEdges(visit: Visit, { steps, calls }: Expansion): number {
    const firstEdge = this.edgeCount;
    const node = this.#addNode(visit);
    if (calls !== undefined)
      this.#callableLabelsByNode.set(
        node,
        Int32Array.from(calls, (call) => this.labelOf(call)),
      );
    this.edgeOffset[node + 1] = this.edgeCount += steps.length;
    this.edgeTarget = withCapacity(this.edgeTarget, this.edgeCount);
    this.edgeLabel = withCapacity(this.edgeLabel, this.edgeCount);
    steps.forEach((step, i) => {
      this.#visitByEdge.push(step);
      this.edgeLabel[firstEdge + i] = this.labelOf(step);
      this.edgeTarget[firstEdge + i] = isSameState(step, visit) ? node : this.#addNode(step);
    });
    return node;
  }

  #addNode(visit: Visit): number {
    const node = this.nodeCount++;
    const width = this.variables.length;
    this.#visitByNode.push(visit);
    this.states = withCapacity(this.states, this.nodeCount * width);
    for (let i = 0; i < width; i++) {
      const id = (this.states[node * width + i] = this.#ids.idOf(visit.state[i]!));
      if (this.#onValue === undefined || this.#reportedIds[i]!.has(id)) continue;
      this.#reportedIds[i]!.add(id);
      this.#onValue(this.variables[i]!, this.values.value(id));
    }
    this.edgeOffset = withCapacity(this.edgeOffset, this.nodeCount + 1);
    this.edgeOffset[node + 1] = this.edgeCount;
    return node;
  }
}
