/**
 * Expands one code state at one node of the graph: calls every action, and compares the results
 * with the node's edges. This is the hot loop of replay, so scratch arrays are reused.
 *
 * Invariants:
 * - Every result matches an edge with the same label. Otherwise the failure is `forbidden`.
 * - Every edge is matched by a result. Otherwise the failure is `missing`.
 * - The actions leave the input state unchanged.
 */
import { serialize } from 'node:v8';
import type { StateGraph } from '../../graph/graph.ts';
import { labelText } from '../coverage.ts';
import { forbiddenStep, missingEdge, type Rejection, reportOf } from '../compare.ts';
import { Thrown, type Visit } from '../actionInvoker.ts';
import { seal } from './seal.ts';
import type { Place, Subject } from './subject.ts';

/** Called for each result that matches an edge. */
type OnMatch<S> = (edge: number, result: S, choice: unknown) => void;

/**
 * To detect nondeterminism, a label is called twice in its first 16 expansions, and then in every
 * 16th.
 */
const repeatEvery = 16;
const repeatFirst = 16;

export class Expansion<S> {
  private readonly subject: Subject<S>;
  private readonly graph: StateGraph;
  /**
   * The node's edges as one linked list per label: the first edge of each label, and the next edge
   * with the same label. -1 ends a list.
   */
  private readonly head: Int32Array;
  private next = new Int32Array(0);
  private hit = new Uint8Array(0);
  private readonly threwAt: Int32Array;
  private readonly repeated: Uint8Array;
  /** 1 for each label that the binding ignores. Its edges are neither run nor reported missing. */
  private readonly ignored: Uint8Array;
  private readonly row: Int32Array;
  private readonly onResult: Visit<S>;
  private readonly onRepeat: Visit<S>;
  private readonly onMatch: OnMatch<S> | undefined;
  private node = 0;
  private first = 0;
  private label = 0;
  private expansions = 0;
  private print = 0;
  private place: Place = () => ({});

  constructor(subject: Subject<S>, onMatch?: OnMatch<S>) {
    const { graph } = subject;
    this.subject = subject;
    this.graph = graph;
    this.head = new Int32Array(graph.labels.length).fill(-1);
    this.threwAt = new Int32Array(graph.labels.length).fill(-1);
    this.repeated = new Uint8Array(graph.labels.length);
    this.ignored = subject.ignored;
    this.row = new Int32Array(subject.width).fill(-1);
    this.onMatch = onMatch;
    this.onResult = (result, choice) => this.matchResult(result, choice);
    this.onRepeat = (result) => this.mix(result);
  }

  /**
   * `state` must correspond to `node`, and the caller must have read its view as the reader's base.
   */
  expand(state: S, node: number, place: Place): void {
    const { subject } = this;
    this.place = place;
    this.node = node;
    this.expansions += 1;
    const before = seal(state) ? undefined : contentOf(state);
    this.enter();
    for (let label = 0; label < this.head.length; label += 1) {
      if (this.ignored[label] === 1) continue;
      this.label = label;
      this.print = 0;
      try {
        subject.offers.visit(state, label, this.onResult);
        if (this.isRepeated(label)) this.repeat(state, this.print);
      } catch (error) {
        if (!(error instanceof Thrown)) throw error;
        this.threwAt[label] = this.expansions;
        subject.threw(error, label, place);
      }
    }
    this.leave(state);
    if (before !== undefined && contentOf(state)?.equals(before) === false) this.changed();
  }

  /** Groups the node's edges by label. */
  private enter(): void {
    const { edgeOffset, edgeLabel } = this.graph;
    this.first = edgeOffset[this.node]!;
    const end = edgeOffset[this.node + 1]!;
    if (end - this.first > this.next.length) {
      this.next = new Int32Array(2 * (end - this.first));
      this.hit = new Uint8Array(this.next.length);
    }
    for (let edge = end - 1; edge >= this.first; edge -= 1) {
      const label = edgeLabel[edge]!;
      this.next[edge - this.first] = this.head[label]!;
      this.head[label] = edge;
      this.hit[edge - this.first] = 0;
    }
  }

  /** Reports the edges that no result matched, and clears the lists for the next node. */
  private leave(state: S): void {
    const { edgeOffset, edgeLabel } = this.graph;
    const end = edgeOffset[this.node + 1]!;
    for (let edge = this.first; edge < end; edge += 1) {
      const label = edgeLabel[edge]!;
      this.head[label] = -1;
      if (this.ignored[label] === 1) continue;
      if (this.hit[edge - this.first] !== 0 || this.threwAt[label] === this.expansions) continue;
      if (this.isControlOnly(edge)) this.stay(state, edge);
      else this.missing(state, edge);
    }
  }

  private isControlOnly(edge: number): boolean {
    const { reader, width } = this.subject;
    const { states, edgeTarget } = this.graph;
    return reader.isControlOnly(states, this.node * width, edgeTarget[edge]! * width);
  }

  /** Covers an edge on which only the model moves, while the code keeps its state. */
  private stay(state: S, edge: number): void {
    this.subject.coverage.cover(edge);
    this.onMatch?.(edge, state, undefined);
  }

  private matchResult(result: S, choice: unknown): void {
    const { subject, row } = this;
    if (!subject.readRow(result, row, this.placeOfStep)) return;
    this.print = mixed(this.print, row);
    const { edgeTarget, states } = this.graph;
    let matched = false;
    for (let edge = this.head[this.label]!; edge >= 0; edge = this.next[edge - this.first]!) {
      if (!subject.reader.equal(row, states, edgeTarget[edge]! * subject.width)) continue;
      matched = true;
      this.hit[edge - this.first] = 1;
      subject.coverage.cover(edge);
      this.onMatch?.(edge, result, choice);
    }
    if (!matched) this.forbidden(choice);
  }

  private readonly placeOfStep: Place = () => ({
    ...this.subject.where.label(this.label),
    ...this.place(),
  });

  private isRepeated(label: number): boolean {
    if (this.repeated[label]! < repeatFirst) {
      this.repeated[label] = this.repeated[label]! + 1;
      return true;
    }
    return (this.expansions + label) % repeatEvery === 0;
  }

  private repeat(state: S, print: number): void {
    this.print = 0;
    this.subject.offers.visit(state, this.label, this.onRepeat);
    if (this.print !== print) this.unstable();
  }

  private unstable(): void {
    // Report each label once per node, and do not also report its edges as missing.
    if (this.threwAt[this.label] === this.expansions) return;
    this.threwAt[this.label] = this.expansions;
    const { action } = this.subject.where.label(this.label);
    this.subject.log.add('unstable', action, () => ({
      kind: 'unstable',
      summary: `${labelText(this.graph, this.label)} is nondeterministic: a second call with the same state and arguments returned different results`,
      differences: [],
      ...this.placeOfStep(),
    }));
  }

  private mix(result: S): void {
    if (this.subject.readRow(result, this.row, this.placeOfStep))
      this.print = mixed(this.print, this.row);
  }

  private forbidden(choice: unknown): void {
    const { graph, row, label } = this;
    const step = { choice, row, isEnabled: this.head[label]! >= 0 };
    this.reject('forbidden', label, () => forbiddenStep(graph, graph.labels[label]!, step));
  }

  private reject(kind: 'missing' | 'forbidden', label: number, rejection: () => Rejection): void {
    const { subject, node } = this;
    const { where, log } = subject;
    log.add(kind, this.graph.labels[label]!.action, () =>
      reportOf(where, { place: this.place(), nodes: [node], row: where.row(node) }, rejection()),
    );
  }

  private missing(state: S, edge: number): void {
    const { subject, graph } = this;
    const label = graph.edgeLabel[edge]!;
    const offered = this.resultRows(state, label);
    // If this second call reaches the target that the first call missed, the code is unstable.
    if (offered.some((row) => subject.isNode(row, graph.edgeTarget[edge]!))) {
      this.label = label;
      this.unstable();
      return;
    }
    this.reject('missing', label, () => missingEdge(graph, edge, offered));
  }

  /**
   * Returns the rows of all results of a label. Exceptions and invalid views are swallowed, because
   * the first call has already reported them.
   */
  private resultRows(state: S, label: number): Int32Array[] {
    const { binding, offers, reader, width } = this.subject;
    const rows: Int32Array[] = [];
    try {
      offers.visit(state, label, (result) => {
        const row = new Int32Array(width).fill(-1);
        reader.read(binding.view(result), row);
        rows.push(row);
      });
    } catch {
      return rows;
    }
    return rows;
  }

  changed(): void {
    this.subject.log.add('mutated', undefined, () => ({
      kind: 'mutated',
      summary: 'an action mutated its input state; each must return a new one',
      differences: [],
      ...this.place(),
    }));
  }
}

function mixed(print: number, row: Int32Array): number {
  let hash = print;
  for (let i = 0; i < row.length; i += 1) hash = Math.imul(hash ^ row[i]!, 0x85ebca6b) + 0x7f4a7c15;
  return hash | 0;
}

/** Serializes a state that cannot be sealed, to detect mutation. Undefined if that fails too. */
function contentOf(state: unknown): Buffer | undefined {
  try {
    return serialize(state);
  } catch {
    return undefined;
  }
}
