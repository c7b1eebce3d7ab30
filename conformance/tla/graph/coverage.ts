/**
 * Tracks which edges of a graph the code has taken: per action, per label (an action with its
 * arguments) and per edge.
 */
import type { StateGraph } from './graph.ts';
import { labelText } from './labelText.ts';

export interface ActionCoverage {
  readonly action: string;
  /** The number of edges with this action. */
  readonly edges: number;
  /** The number of those edges that the code took. */
  readonly replayed: number;
  /**
   * Set if the binding declares that the code does not implement the action, so its edges were not
   * run.
   */
  readonly ignored?: true;
}

/** Returns an array indexed by label, with 1 if the label's action is ignored. */
export function ignoredLabels({ labels }: StateGraph, ignored: readonly string[] = []): Uint8Array {
  return Uint8Array.from(labels, ({ action }) => Number(ignored.includes(action)));
}

/** Sums the rows of each action, in the order of `actions` and including those without a row. */
export function sumByAction(
  actions: Iterable<string>,
  rows: Iterable<ActionCoverage>,
  ignored: ReadonlySet<string>,
): ActionCoverage[] {
  const sums = new Map<string, { edges: number; replayed: number }>();
  for (const action of actions) sums.set(action, { edges: 0, replayed: 0 });
  for (const row of rows) {
    const sum = sums.get(row.action) ?? { edges: 0, replayed: 0 };
    sum.edges += row.edges;
    sum.replayed += row.replayed;
    sums.set(row.action, sum);
  }
  return [...sums].map(([action, sum]) => ({
    action,
    ...sum,
    ...(ignored.has(action) && { ignored: true as const }),
  }));
}

/** Records which edges the code has taken. */
export class EdgeCoverage {
  readonly #graph: StateGraph;
  /** Indexed by edge: 1 if the code took it. */
  readonly taken: Uint8Array;
  replayed = 0;
  readonly #ignored: ReadonlySet<string>;

  constructor(graph: StateGraph, ignored: readonly string[] = []) {
    this.#graph = graph;
    this.taken = new Uint8Array(graph.edgeCount);
    this.#ignored = new Set(ignored);
  }

  cover(edge: number): void {
    if (this.taken[edge] === 1) return;
    this.taken[edge] = 1;
    this.replayed += 1;
  }

  has(edge: number): boolean {
    return this.taken[edge] === 1;
  }

  /** The coverage of each label of the graph, including labels without edges. */
  labels(): ActionCoverage[] {
    const { labels, edgeLabel, edgeCount } = this.#graph;
    const edges = new Int32Array(labels.length);
    const replayed = new Int32Array(labels.length);
    for (let edge = 0; edge < edgeCount; edge += 1) {
      const label = edgeLabel[edge] as number;
      edges[label] = (edges[label] as number) + 1;
      replayed[label] = (replayed[label] as number) + (this.taken[edge] as number);
    }
    return labels.map((label, i) => ({
      action: label.action,
      edges: edges[i] as number,
      replayed: replayed[i] as number,
    }));
  }

  /**
   * Returns the coverage per action, in the order of `actions` and including actions without edges.
   */
  actions(actions: Iterable<string>): ActionCoverage[] {
    return sumByAction(actions, this.labels(), this.#ignored);
  }

  /** Adds the edges that another run on the same graph covered. */
  merge(taken: Uint8Array): void {
    for (let edge = 0; edge < taken.length; edge += 1) if (taken[edge] === 1) this.cover(edge);
  }

  /** The number of edges whose action the binding ignores. */
  get ignoredEdges(): number {
    if (this.#ignored.size === 0) return 0;
    return this.actions([]).reduce((sum, each) => sum + (each.ignored ? each.edges : 0), 0);
  }

  /** Returns up to `limit` distinct labels of edges that the code did not take. */
  uncoveredLabels(limit: number): string[] {
    const { edgeCount, edgeLabel } = this.#graph;
    const labelIndexes = new Set<number>();
    for (let edge = 0; edge < edgeCount && labelIndexes.size < limit; edge += 1)
      if (this.taken[edge] !== 1) labelIndexes.add(edgeLabel[edge] as number);
    return [...labelIndexes].sort((a, b) => a - b).map((label) => labelText(this.#graph, label));
  }
}
