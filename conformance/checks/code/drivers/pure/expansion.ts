/**
 * Expands one state of pure code at one node of the model's graph: calls every label (an action
 * with its arguments), and compares the results with the node's edges. States are compared as rows:
 * arrays with one interned value ID per variable. This is the hot loop of replay, so scratch arrays
 * are reused.
 *
 * Invariants:
 * - Every result matches an edge with the same label. Otherwise the failure is `forbidden`.
 * - Every edge is matched by a result. Otherwise the failure is `missing`.
 * - The actions leave the input state unchanged.
 */
import { serialize } from 'node:v8';
import { attempt } from '../../../../base/errors/attempt.ts';
import type { StateGraph } from '../../../../tla/graph/graph.ts';
import { labelText } from '../../../../tla/graph/labelText.ts';
import { forbiddenStep, missingEdge, type RejectedStep, failureOf } from '../compare.ts';
import { BindingCallError, type ResultVisitor } from '../actionInvoker.ts';
import { seal } from './seal.ts';
import type { LazyLocation, PureReplayContext } from './pureReplayContext.ts';
import type { ClientStep } from '../../../targets/takenSteps.ts';
import { resultSelector } from './resultSelector.ts';

/** Called for each result that matches an edge. */
type OnMatch<S> = (step: ClientStep, result: S) => void;

/**
 * To detect nondeterminism, a label is called twice in its first 16 expansions, and then in every
 * 16th.
 */
const repeatEvery = 16;
const repeatFirst = 16;

/**
 * Sealing does not stop an action from changing a private field of its input, so the input is viewed
 * again after the first 256 expansions, and then after every 64th.
 */
const rereadFirst = 256;
const rereadEvery = 64;

export class Expansion<S> {
  /** Whether the model has enabled an action that the binding ignores. */
  hasMetIgnoredStep = false;
  readonly #graph: StateGraph;
  /**
   * The node's edges as one linked list per label: the first edge of each label, and the next edge
   * with the same label. -1 ends a list.
   */
  readonly #firstEdgeOfLabel: Int32Array;
  #nextEdge = new Int32Array(0);
  /** For each edge of the node, the number of results that have matched it. */
  #matchCounts = new Int32Array(0);
  /** For each label, the last expansion in which it threw, was nondeterministic or was skipped. */
  readonly #failedInExpansion: Int32Array;
  readonly #repeatCounts: Uint8Array;
  readonly #row: Int32Array;
  #state: S | undefined;
  #node = 0;
  #firstEdge = 0;
  #label = 0;
  #expansionCount = 0;
  #resultsHash = 0;
  #location: LazyLocation = () => ({});
  readonly #context: PureReplayContext<S>;
  readonly #onMatch: OnMatch<S> | undefined;

  constructor(context: PureReplayContext<S>, onMatch?: OnMatch<S>) {
    this.#context = context;
    this.#onMatch = onMatch;
    const { graph } = context;
    this.#graph = graph;
    this.#firstEdgeOfLabel = new Int32Array(graph.labels.length).fill(-1);
    this.#failedInExpansion = new Int32Array(graph.labels.length).fill(-1);
    this.#repeatCounts = new Uint8Array(graph.labels.length);
    this.#row = new Int32Array(context.width).fill(-1);
  }

  /**
   * Expands `state`, which must correspond to `node`. The caller must already have read the state
   * as the row reader's base, so that the reader can skip the variables that a result leaves
   * unchanged.
   */
  expand(state: S, node: number, location: LazyLocation): void {
    const context = this.#context;
    this.#location = location;
    this.#state = state;
    this.#node = node;
    this.#expansionCount += 1;
    const serializedBefore = seal(state) ? undefined : trySerialize(state);
    const earlierFailures = context.log.total;
    this.#groupEdgesByLabel();
    for (let label = 0; label < this.#firstEdgeOfLabel.length; label += 1) {
      const isSkipped =
        context.shouldStop ||
        context.options.detours?.avoids(
          this.#graph,
          [node],
          label,
          this.#firstEdgeOfLabel[label]! >= 0,
        );
      if (isSkipped) this.#failedInExpansion[label] = this.#expansionCount;
      if (context.ignored[label] === 1 && this.#firstEdgeOfLabel[label]! >= 0)
        this.hasMetIgnoredStep = true;
      if (isSkipped || context.ignored[label] === 1) continue;
      if (context.options.followsModel && this.#firstEdgeOfLabel[label]! < 0) continue;
      this.#label = label;
      this.#resultsHash = 0;
      try {
        context.invoker.visitResults(state, label, this.#matchResult);
        if (this.#shouldRepeat(label)) this.#checkDeterminism(state, this.#resultsHash);
      } catch (error) {
        if (!(error instanceof BindingCallError)) throw error;
        this.#failedInExpansion[label] = this.#expansionCount;
        context.reportException(error, label, location);
      }
    }
    this.#reportUnmatchedEdges(state);
    if (serializedBefore !== undefined && trySerialize(state)?.equals(serializedBefore) === false)
      this.reportMutation();
    else if (context.log.total === earlierFailures) this.#checkInputOnSample(state);
  }

  #checkInputOnSample(state: S): void {
    const context = this.#context;
    const row = this.#row;
    const expansionCount = this.#expansionCount;
    if (expansionCount > rereadFirst && expansionCount % rereadEvery !== 0) return;
    if (context.readRow(state, row, this.#location) && !context.matchesNode(row, this.#node))
      this.reportMutation();
  }

  #groupEdgesByLabel(): void {
    const { edgeOffset, edgeLabel } = this.#graph;
    this.#firstEdge = edgeOffset[this.#node]!;
    const end = edgeOffset[this.#node + 1]!;
    if (end - this.#firstEdge > this.#nextEdge.length) {
      this.#nextEdge = new Int32Array(2 * (end - this.#firstEdge));
      this.#matchCounts = new Int32Array(this.#nextEdge.length);
    }
    for (let edge = end - 1; edge >= this.#firstEdge; edge -= 1) {
      const label = edgeLabel[edge]!;
      this.#nextEdge[edge - this.#firstEdge] = this.#firstEdgeOfLabel[label]!;
      this.#firstEdgeOfLabel[label] = edge;
      this.#matchCounts[edge - this.#firstEdge] = 0;
    }
  }

  /** Reports the edges that no result matched, and clears the lists for the next node. */
  #reportUnmatchedEdges(state: S): void {
    const { edgeOffset, edgeLabel } = this.#graph;
    const end = edgeOffset[this.#node + 1]!;
    for (let edge = this.#firstEdge; edge < end; edge += 1) {
      const label = edgeLabel[edge]!;
      this.#firstEdgeOfLabel[label] = -1;
      if (this.#context.ignored[label] === 1) continue;
      if (
        this.#matchCounts[edge - this.#firstEdge] !== 0 ||
        this.#failedInExpansion[label] === this.#expansionCount
      )
        continue;
      if (this.#changesOnlyProgramCounter(edge)) this.#coverStutter(state, edge);
      else this.#reportMissing(state, edge);
    }
  }

  #changesOnlyProgramCounter(edge: number): boolean {
    const { reader, width } = this.#context;
    const { states, edgeTarget } = this.#graph;
    return reader.isControlOnly(states, this.#node * width, edgeTarget[edge]! * width);
  }

  /** Covers an edge on which only the model moves, while the code keeps its state. */
  #coverStutter(state: S, edge: number): void {
    try {
      this.#cover(edge, state, undefined);
    } catch (error) {
      if (!(error instanceof BindingCallError)) throw error;
      this.#context.reportException(error, this.#graph.edgeLabel[edge], this.#location);
    }
  }

  #cover(edge: number, result: S, choice: unknown): void {
    const { coverage, invoker } = this.#context;
    const earlierCount = this.#matchCounts[edge - this.#firstEdge]!++;
    coverage.cover(edge);
    if (this.#onMatch === undefined) return;
    const events = invoker.eventsOf(this.#graph.edgeLabel[edge]!, this.#state as S, result, choice);
    this.#onMatch({ edge, choice, events, selector: resultSelector(earlierCount) }, result);
  }

  readonly #matchResult: ResultVisitor<S> = (result, choice) => {
    const context = this.#context;
    const row = this.#row;
    if (!context.readRow(result, row, this.#stepLocation)) return;
    this.#resultsHash = mixRow(this.#resultsHash, row);
    const { edgeTarget, states } = this.#graph;
    let matched = false;
    for (
      let edge = this.#firstEdgeOfLabel[this.#label]!;
      edge >= 0;
      edge = this.#nextEdge[edge - this.#firstEdge]!
    ) {
      if (!context.reader.equal(row, states, edgeTarget[edge]! * context.width)) continue;
      matched = true;
      this.#cover(edge, result, choice);
    }
    if (!matched && !context.options.followsModel) this.#reportForbidden(choice);
  };

  readonly #stepLocation: LazyLocation = () => ({
    ...this.#context.locator.label(this.#label),
    ...this.#location(),
  });

  #shouldRepeat(label: number): boolean {
    if (this.#repeatCounts[label]! < repeatFirst) {
      this.#repeatCounts[label] = this.#repeatCounts[label]! + 1;
      return true;
    }
    return (this.#expansionCount + label) % repeatEvery === 0;
  }

  #checkDeterminism(state: S, resultsHash: number): void {
    this.#resultsHash = 0;
    this.#context.invoker.visitResults(state, this.#label, this.#hashResult);
    if (this.#resultsHash !== resultsHash) this.#reportUnstable();
  }

  #reportUnstable(): void {
    // Report each label once per node, and do not also report its edges as missing.
    if (this.#failedInExpansion[this.#label] === this.#expansionCount) return;
    this.#failedInExpansion[this.#label] = this.#expansionCount;
    const { action } = this.#context.locator.label(this.#label);
    this.#context.log.add('unstable', action, () => ({
      kind: 'unstable',
      summary: `${labelText(this.#graph, this.#label)} is nondeterministic: a second call with the same state and arguments returned different results`,
      differences: [],
      ...this.#stepLocation(),
    }));
  }

  readonly #hashResult: ResultVisitor<S> = (result) => {
    if (this.#context.readRow(result, this.#row, this.#stepLocation))
      this.#resultsHash = mixRow(this.#resultsHash, this.#row);
  };

  #reportForbidden(choice: unknown): void {
    const graph = this.#graph;
    const row = this.#row;
    const label = this.#label;
    const step = { choice, row, isEnabled: this.#firstEdgeOfLabel[label]! >= 0 };
    this.#reject('forbidden', label, () => forbiddenStep(graph, graph.labels[label]!, step));
  }

  #reject(kind: 'missing' | 'forbidden', label: number, rejection: () => RejectedStep): void {
    const node = this.#node;
    const { locator, log } = this.#context;
    log.add(kind, this.#graph.labels[label]!.action, () =>
      failureOf(
        locator,
        { location: this.#location(), nodes: [node], row: locator.row(node) },
        rejection(),
      ),
    );
  }

  #reportMissing(state: S, edge: number): void {
    const context = this.#context;
    const graph = this.#graph;
    const label = graph.edgeLabel[edge]!;
    const rows = this.#resultRows(state, label);
    // If this second call reaches the target that the first call missed, the code is
    // nondeterministic, which is reported as `unstable`.
    if (rows.some((row) => context.matchesNode(row, graph.edgeTarget[edge]!))) {
      this.#label = label;
      this.#reportUnstable();
      return;
    }
    this.#reject('missing', label, () => missingEdge(graph, edge, rows));
  }

  /**
   * Returns the rows of all results of a label. Exceptions and invalid views are swallowed, because
   * the first call has already reported them.
   */
  #resultRows(state: S, label: number): Int32Array[] {
    const { invoker, reader, width } = this.#context;
    const rows: Int32Array[] = [];
    try {
      invoker.visitResults(state, label, (result) => {
        const row = new Int32Array(width).fill(-1);
        reader.readState(result, row);
        rows.push(row);
      });
    } catch {
      return rows;
    }
    return rows;
  }

  reportMutation(): void {
    this.#context.log.add('mutated', undefined, () => ({
      kind: 'mutated',
      summary: 'an action mutated its input state; each must return a new one',
      differences: [],
      ...this.#location(),
    }));
  }
}

function mixRow(resultsHash: number, row: Int32Array): number {
  let hash = resultsHash;
  for (let i = 0; i < row.length; i += 1) hash = Math.imul(hash ^ row[i]!, 0x85ebca6b) + 0x7f4a7c15;
  return hash | 0;
}

/**
 * Serializes a state that cannot be deep-frozen (sealed), so that a mutation can be detected by
 * comparison. Returns undefined if serialization fails too.
 */
function trySerialize(state: unknown): Buffer | undefined {
  return attempt(() => serialize(state));
}
