/**
 * Describes a node of a state graph for a failure report: its state, the path to it, and the calls
 * that the model enables there. A "label" is an action with its arguments.
 */
import { inspect } from 'node:util';
import { attempt } from '../../../base/errors/attempt.ts';
import {
  type EdgeLabel,
  edgeSource,
  rowOf,
  type StateGraph,
  stateText,
} from '../../../tla/graph/graph.ts';
import { pathTree } from '../../../tla/graph/tour.ts';
import type { NamedArgument, StateText } from '../../../tla/value/stepText.ts';
import type { TlaValue } from '../../../tla/value/value.ts';
import { edgesOf, type Nodes } from '../../../tla/graph/edgesOf.ts';
import { argumentTexts, labelText } from '../../../tla/graph/labelText.ts';
import {
  nearest,
  type PartDifference,
  rowDifferences,
  type VariableDifference,
} from '../../../tla/value/rowDifference.ts';
import type { FailureStep, FailureLocation } from '../../../results/replay/failure.ts';
import type { ParameterNames } from '../../../tla/spec/parameterNames.ts';
import type { PathEdge } from '../../targets/takenSteps.ts';

export class FailureLocator {
  readonly #parameterNames: ParameterNames;
  readonly #columns: Int32Array;

  /** `columns` holds the indexes of the variables that the code exposes. The others are hidden. */
  constructor(
    readonly graph: StateGraph,
    parameterNames: ParameterNames,
    columns: Int32Array,
  ) {
    this.#parameterNames = parameterNames;
    this.#columns = columns;
  }

  row(node: number): Int32Array {
    return rowOf(this.graph, node);
  }

  isSameView(a: Int32Array, b: Int32Array): boolean {
    return this.#columns.every((column) => a[column] === b[column]);
  }

  state(node: number): StateText {
    return stateText(this.graph, node);
  }

  /** Formats the variables that the code exposes, omitting hidden ones. */
  formatView(row: Int32Array): Record<string, string> {
    const { variables, values } = this.graph;
    const entries = Array.from(this.#columns, (i) => [variables[i]!, values.format(row[i]!)]);
    return Object.fromEntries(entries) as Record<string, string>;
  }

  /** The action and its arguments, for a report. */
  label(labelOrIndex: number | EdgeLabel): { action: string; args: readonly NamedArgument[] } {
    const label =
      typeof labelOrIndex === 'number' ? this.graph.labels[labelOrIndex]! : labelOrIndex;
    const names = this.#parameterNames[label.action] ?? [];
    const args = argumentTexts(this.graph, label).map((value, i) => ({
      name: names[i] ?? '?',
      value,
    }));
    return { action: label.action, args };
  }

  /**
   * Reports the node, its state, the path to it and its enabled calls. Without `steps`, uses a
   * shortest path.
   */
  describeNode(node: number, steps?: readonly PathEdge[]): FailureLocation {
    const path = steps ?? this.#shortestPath(node);
    const first = path?.[0];
    const initial = first === undefined ? node : edgeSource(this.graph, first.edge);
    return {
      node,
      state: this.state(node),
      initial: this.state(initial),
      ...(path !== undefined && {
        path: path.map((pathEdge) => this.#describeStep(pathEdge)),
        failing: { start: initial, edges: path.map(({ edge }) => edge) },
      }),
      enabled: this.enabledCalls([node]),
    };
  }

  enabledCalls(nodes: Nodes): string[] {
    const labels = new Set(edgesOf(this, nodes).map((edge) => this.graph.edgeLabel[edge]!));
    return [...labels].map((label) => labelText(this.graph, label));
  }

  /**
   * Returns a step's changes. In each, `code` is the value after the step, and `model` the value
   * before.
   */
  changes(before: Int32Array, after: Int32Array): readonly PartDifference[] {
    return this.differences(after, before).flatMap(({ parts }) => parts);
  }

  differences(code: Int32Array, model: Int32Array): VariableDifference[] {
    return rowDifferences({ ...this.graph, columns: this.#columns }, code, model);
  }

  /** Returns the element of `rows` that differs least from `row`. */
  nearest(row: Int32Array, rows: readonly Int32Array[]): Int32Array | undefined {
    return rows[nearest({ ...this.graph, columns: this.#columns }, row, rows)];
  }

  /** Formats a choice, which can be any JavaScript value, as TLA+ if possible. */
  choice(choice: unknown): string {
    const { values } = this.graph;
    return (
      attempt(() => values.format(values.intern(choice as TlaValue))) ??
      inspect(choice, { depth: 4, breakLength: Infinity, sorted: true })
    );
  }

  /** Undefined if no initial state leads to the node. */
  #shortestPath(node: number): PathEdge[] | undefined {
    const tree = pathTree(this.graph);
    if (tree.depth[node] === -1) return undefined;
    return Array.from(tree.pathTo(node).edges, (edge) => ({ edge }));
  }

  #describeStep({ edge, choice }: PathEdge): FailureStep {
    const label = this.graph.edgeLabel[edge] as number;
    const source = edgeSource(this.graph, edge);
    const target = this.graph.edgeTarget[edge] as number;
    const hiddenChanges = this.#hiddenChanges(this.row(source), this.row(target));
    return {
      label: labelText(this.graph, label),
      ...this.label(label),
      ...(choice !== undefined && { choice: this.choice(choice) }),
      changes: this.changes(this.row(source), this.row(target)),
      ...(hiddenChanges.length > 0 && { hiddenChanges }),
      state: this.state(target),
    };
  }

  #hiddenChanges(before: Int32Array, after: Int32Array): readonly PartDifference[] {
    const allColumns = Int32Array.from(this.graph.variables.keys());
    const columns = allColumns.filter((column) => !this.#columns.includes(column));
    return rowDifferences({ ...this.graph, columns }, after, before).flatMap(({ parts }) => parts);
  }
}
