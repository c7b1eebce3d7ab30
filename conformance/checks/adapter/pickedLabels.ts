/**
 * Adds "picks", the values that actions choose with `\E`, to the labels (actions with their
 * arguments) of a graph or a trace. An adapter needs them as arguments, but TLC does not report
 * them. The engine finds them, and must find exactly the steps that TLC did.
 */
import { type BoundedLeaves, isOnBound } from '../../tla/graph/boundedLeaves.ts';
import { setImmediate } from 'node:timers/promises';
import { type Picks, unpickableArgumentsAdvice } from '../../tla/transitions/picks.ts';
import { ValueIds, type Value } from '../../tla/engine/entry/values.ts';
import type { EdgeLabel, StateGraph } from '../../tla/graph/graph.ts';
import type { Trace } from '../../tla/graph/traces/simulation.ts';
import { ModelUndecided } from '../../base/errors/modelUndecided.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import type { ValueTable } from '../../tla/value/table.ts';

const labelsMax = 100_000;
const nodesPerYield = 500;

export interface PickedGraph {
  readonly graph: StateGraph;
  /**
   * For each node, the labels whose arguments exist there, whether or not they are enabled. Only
   * these may be sent to the adapter.
   */
  readonly callableLabels: readonly Int32Array[];
}

/** A call that an action can make in one state, and the states to which it leads. */
interface CompletedCall {
  readonly label: number;
  readonly successors: () => Int32Array[];
}

export class PickedLabels {
  readonly #labels: EdgeLabel[] = [];
  readonly #labelIndexes = new Map<string, number>();
  readonly #ids: ValueIds;
  /** For each of the engine's variables, its column in a state row. */
  readonly #columns: readonly number[];
  readonly #picks: Picks;
  readonly #values: ValueTable;
  readonly #variables: readonly string[];

  constructor(picks: Picks, values: ValueTable, variables: readonly string[]) {
    this.#picks = picks;
    this.#values = values;
    this.#variables = variables;
    this.#ids = new ValueIds(values);
    this.#columns = picks.variables.map((name) => variables.indexOf(name));
  }

  async relabelGraph(
    original: StateGraph,
    boundedLeaves: BoundedLeaves,
    signal: AbortSignal,
  ): Promise<PickedGraph> {
    const edgeOffset = new Int32Array(original.nodeCount + 1);
    const edges: { readonly label: number; readonly target: number }[] = [];
    const callableLabels: Int32Array[] = [];
    for (let node = 0; node < original.nodeCount; node += 1) {
      if (node % nodesPerYield === 0) await setImmediate();
      if (signal.aborted) throw new ModelUndecided('interrupted');
      const [first, end] = [original.edgeOffset[node]!, original.edgeOffset[node + 1]!];
      const targets = original.labels.map((): number[] => []);
      for (let edge = first; edge < end; edge += 1)
        targets[original.edgeLabel[edge]!]!.push(original.edgeTarget[edge]!);
      // A leaf at the bound of a constraint has no edges, even if actions are enabled there.
      const labels = isOnBound(original, boundedLeaves, node) ? [] : original.labels;
      const completedEdges = labels.flatMap((label, i) =>
        this.#edgesOf(original, node, label, targets[i]!),
      );
      callableLabels.push(Int32Array.from(completedEdges, ({ label }) => label));
      for (const { label, targetNodes } of completedEdges)
        for (const target of targetNodes) edges.push({ label, target });
      edgeOffset[node + 1] = edges.length;
    }
    const relabelled: StateGraph = {
      ...original,
      labels: this.#labels,
      edgeOffset,
      edgeLabel: Int32Array.from(edges, ({ label }) => label),
      edgeTarget: Int32Array.from(edges, ({ target }) => target),
      edgeCount: edges.length,
      rawEdgeCount: edges.length,
    };
    return { graph: relabelled, callableLabels };
  }

  /**
   * Completes each label with picked values that explain its step. `modelLabels` lists the model's labels
   * with their constant arguments, for steps that the trace does not label in full.
   */
  relabelTrace(
    original: Trace,
    modelLabels: readonly EdgeLabel[],
    arity: (action: string) => number,
  ): Trace {
    const labels = original.labels.map((traceLabel, stepIndex) => {
      if (traceLabel !== undefined && !this.hasPicks(traceLabel)) return traceLabel;
      if (traceLabel !== undefined && traceLabel.args.length === arity(traceLabel.action))
        return traceLabel;
      const [now, next] = [
        this.#row(original.states, stepIndex),
        this.#row(original.states, stepIndex + 1),
      ];
      const candidates = modelLabels.filter(
        ({ action }) => traceLabel === undefined || action === traceLabel.action,
      );
      const hasExplicitArgs = traceLabel && (traceLabel.args.length > 0 || candidates.length === 0);
      const choice = (hasExplicitArgs ? [traceLabel] : candidates)
        .filter((label) => this.hasPicks(label))
        .flatMap((label) => this.#completedCalls(label, now))
        .find(({ successors }) => successors().some((row) => isSameRow(row, next)));
      if (choice !== undefined) return this.#labels[choice.label];
      if (traceLabel === undefined) return undefined;
      const message = `step ${stepIndex + 1} of a trace is not a step of ${traceLabel.action}`;
      throw new UsageError('exec-picks', message, 'Check the trace with bisim validate.');
    });
    return { ...original, labels };
  }

  hasPicks({ action }: EdgeLabel): boolean {
    return Object.hasOwn(this.#picks.names, action);
  }

  /**
   * Returns each way to complete the label with picked values in one state, and the states to which
   * that call leads.
   */
  completions(base: EdgeLabel, row: Int32Array): { label: EdgeLabel; rows: Int32Array[] }[] {
    return this.#completedCalls(base, row).map(({ label, successors }) => ({
      label: this.#labels[label]!,
      rows: successors(),
    }));
  }

  /** Distributes the targets of one label among the values that its action picks. */
  #edgesOf(
    { states }: StateGraph,
    node: number,
    label: EdgeLabel,
    targets: readonly number[],
  ): { readonly label: number; readonly targetNodes: readonly number[] }[] {
    if (!this.hasPicks(label))
      return [{ label: this.#labelIndexOf(label, []), targetNodes: targets }];
    const completedEdges = this.#completedCalls(label, this.#row(states, node)).map((choice) => {
      const targetNodes = choice
        .successors()
        .map((row) => targets.find((target) => isSameRow(row, this.#row(states, target))) ?? -1);
      return { label: choice.label, targetNodes: [...new Set(targetNodes)] };
    });
    const reachedTargets = new Set(completedEdges.flatMap(({ targetNodes }) => targetNodes));
    if (!reachedTargets.has(-1) && reachedTargets.size === targets.length) return completedEdges;
    const message = `the arguments of ${label.action} cannot be determined: Bisim's evaluator and TLC find different steps`;
    throw new UsageError('exec-picks', message, unpickableArgumentsAdvice);
  }

  #completedCalls(base: EdgeLabel, row: Int32Array): CompletedCall[] {
    const picks = this.#picks;
    const values = this.#values;
    const now = this.#columns.map((column) => this.#ids.value(row[column]!));
    const args = base.args.map((arg) => this.#ids.value(values.intern(arg)));
    const byLabel = new Map<number, readonly Value[]>();
    for (const picked of picks.candidates(base.action, args, now))
      byLabel.set(this.#labelIndexOf(base, picked), picked);
    const rowOf = (next: readonly Value[]): Int32Array => {
      const result = new Int32Array(row.length);
      next.forEach((value, i) => (result[this.#columns[i]!] = this.#ids.idOf(value)));
      return result;
    };
    return [...byLabel].map(([label, picked]) => ({
      label,
      successors: () => picks.successors(base.action, [...args, ...picked], now).map(rowOf),
    }));
  }

  #labelIndexOf({ action, args }: EdgeLabel, picked: readonly Value[]): number {
    const values = this.#values;
    const labels = this.#labels;
    const ids = [...args.map((arg) => values.intern(arg)), ...picked.map((v) => this.#ids.idOf(v))];
    const key = `${action} ${ids.join(' ')}`;
    const existingIndex = this.#labelIndexes.get(key);
    if (existingIndex !== undefined) return existingIndex;
    if (labels.length >= labelsMax) {
      const message = `${action} picks among too many values: the model has over ${labelsMax} different calls`;
      throw new UsageError('exec-picks', message, unpickableArgumentsAdvice);
    }
    this.#labelIndexes.set(key, labels.length);
    return labels.push({ action, args: ids.map((id) => values.value(id)) }) - 1;
  }

  #row(states: Int32Array, index: number): Int32Array {
    const width = this.#variables.length;
    return states.subarray(index * width, (index + 1) * width);
  }
}

const isSameRow = (a: Int32Array, b: Int32Array): boolean => a.every((id, i) => id === b[i]);
