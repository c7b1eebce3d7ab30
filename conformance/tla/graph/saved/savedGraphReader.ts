/**
 * Decodes a state graph from the byte streams of a saved graph. It mirrors savedGraphWriter.ts call
 * by call. Every number is validated before it is used, so a corrupt file causes a `GraphError`.
 *
 * An edge is stored as a step, which is the list of (variable, change) pairs that it applies. A
 * label's rank is its position in coding order (see codingOrder.ts). Each edge count and step is
 * predicted to equal the last one in the same context (the values of a few parts of the state), or
 * else the parent state's. The file stores only the mispredictions.
 */
import { Int32List } from '../../../base/collections/int32List.ts';
import { ValueTable } from '../../value/table.ts';
import type { TlaValue } from '../../value/value.ts';
import { corruptGraphError, type ByteStreamReader } from './byteColumn.ts';
import type { EdgeLabel, StateGraph } from '../graph.ts';
import { RowIndex } from './rowIndex.ts';
import {
  changeStream,
  firstCountStream,
  headStream,
  orderStream,
  OutcomeReader,
  Predictions,
  readPlan,
  firstStepStream,
  valueStream,
  type StepPlan,
} from './stepPlan.ts';
import { ValueChanges } from './valueChange.ts';
import { ValueReader } from './valueCodec.ts';

/** The counts stored in the header of a saved graph. */
export interface SavedGraphCounts {
  readonly nodeCount: number;
  readonly edgeCount: number;
  readonly rawEdgeCount: number;
}

export function readStreams(
  streams: readonly ByteStreamReader[],
  counts: SavedGraphCounts,
): StateGraph {
  return new SavedGraphReader(streams, counts).read();
}

class SavedGraphReader {
  readonly #streams: readonly ByteStreamReader[];
  readonly #counts: SavedGraphCounts;
  readonly #values = new ValueTable();
  readonly #valueReader: ValueReader;
  readonly #changes = new ValueChanges(this.#values);
  /** The flattened (variable, change) pairs of each step, by step number. */
  readonly #stepChanges: number[][] = [];
  /** For each label, the steps that it has used, in order of first use. */
  #labelSteps: Int32List[] = [];
  #labelStepSets: Set<number>[] = [];
  #rows = new RowIndex(0);
  readonly #parents = new Int32List();
  /** The graph in coding order: nodes in order of discovery, and edges by label rank. */
  readonly #offsets = new Int32List();
  readonly #targets = new Int32List();
  readonly #labelAt = new Int32List();
  readonly #stepAt = new Int32List();
  readonly #rankAt = new Int32List();

  constructor(streams: readonly ByteStreamReader[], counts: SavedGraphCounts) {
    this.#streams = streams;
    this.#counts = counts;
    this.#valueReader = new ValueReader(this.#values, streams[valueStream]!);
  }

  read(): StateGraph {
    const header = this.#streams[headStream]!;
    const variables = Array.from({ length: header.getBelow(10_000) }, () => header.getText());
    const labels = this.#readLabels(header);
    const plan = readPlan(header, variables.length, labels.length, () => this.#valueReader.get());
    this.#rows = new RowIndex(variables.length);
    const initialCount = header.getBelow(this.#counts.nodeCount + 1);
    for (let i = 0; i < initialCount; i++) {
      for (let v = 0; v < variables.length; v++) this.#rows.row[v] = this.#valueReader.get();
      this.#internState(-1);
    }
    this.#readSteps(plan);
    if (
      this.#rows.count !== this.#counts.nodeCount ||
      this.#targets.length !== this.#counts.edgeCount
    ) {
      throw corruptGraphError('the number of states or steps differs from its header');
    }
    return this.#buildGraph(variables, labels, initialCount);
  }

  #readLabels(header: ByteStreamReader): EdgeLabel[] {
    // Labels may be unused, so their count is not bounded by the number of edges.
    const count = header.getCount();
    this.#labelSteps = Array.from({ length: count }, () => new Int32List(16));
    this.#labelStepSets = Array.from({ length: count }, () => new Set<number>());
    return Array.from({ length: count }, () => {
      const action = header.getText();
      const args: TlaValue[] = [];
      for (let remaining = header.getBelow(1000); remaining > 0; remaining--) {
        args.push(this.#values.value(this.#valueReader.get()));
      }
      return Object.freeze({ action, args: Object.freeze(args) });
    });
  }

  /**
   * Interns the state in `rows.row`, records its parent if it is new, and returns its node index.
   */
  #internState(parent: number): number {
    const node = this.#rows.intern();
    if (node === this.#parents.length) {
      if (node >= this.#counts.nodeCount)
        throw corruptGraphError('it has more states than its header declares');
      this.#parents.push(parent);
    }
    return node;
  }

  #readSteps(plan: StepPlan): void {
    const predictions = new Predictions(this.#values, plan, this.#counts.edgeCount);
    const countReader = new OutcomeReader(this.#streams, firstCountStream);
    const stepReader = new OutcomeReader(this.#streams, firstStepStream);
    const width = this.#rows.width;
    for (let node = 0; node < this.#rows.count; node++) {
      this.#offsets.push(this.#targets.length);
      predictions.columns.load(this.#rows.rows.items, node * width);
      // The first number says whether the node is a leaf, that is, has no outgoing edges.
      if (this.#getCount(countReader, predictions, predictions.leafHash(), 0) === 1) continue;
      this.#readNode(node, plan, predictions, countReader, stepReader);
    }
    this.#offsets.push(this.#targets.length);
  }

  #readNode(
    node: number,
    plan: StepPlan,
    predictions: Predictions,
    countReader: OutcomeReader,
    stepReader: OutcomeReader,
  ): void {
    const parent = this.#parents.items[node]!;
    const parentEnd = parent < 0 ? 0 : this.#offsets.items[parent + 1]!;
    let parentAt = parent < 0 ? 0 : this.#offsets.items[parent]!;
    for (let rank = 0; rank < plan.labels.length; rank++) {
      const parentFrom = parentAt;
      while (parentAt < parentEnd && this.#rankAt.items[parentAt] === rank) parentAt++;
      const contextHash = predictions.countHash(rank);
      const count = this.#getCount(countReader, predictions, contextHash, parentAt - parentFrom);
      if (this.#targets.length + count > this.#counts.edgeCount) {
        throw corruptGraphError('it has more steps than its header declares');
      }
      for (let i = 0; i < count; i++) {
        const parentGuess = parentFrom + i < parentAt ? this.#stepAt.items[parentFrom + i]! : -1;
        const label = plan.labels[rank]!.label;
        const step = this.#getStep(
          stepReader,
          predictions,
          predictions.stepHash(rank, i),
          parentGuess,
          label,
        );
        this.#applyStep(node, step, label, rank);
      }
    }
  }

  #applyStep(node: number, step: number, label: number, rank: number): void {
    this.#rows.load(node);
    const changePairs = this.#stepChanges[step]!;
    const { row } = this.#rows;
    for (let i = 0; i < changePairs.length; i += 2) {
      const variable = changePairs[i]!;
      row[variable] = this.#changes.apply(row[variable]!, changePairs[i + 1]!);
    }
    this.#targets.push(this.#internState(node));
    this.#labelAt.push(label);
    this.#stepAt.push(step);
    this.#rankAt.push(rank);
  }

  #getCount(
    reader: OutcomeReader,
    predictions: Predictions,
    contextHash: number,
    parentGuess: number,
  ): number {
    const lastInContext = predictions.lastOutcomes.get(contextHash);
    const predicted = lastInContext < 0 ? parentGuess : lastInContext;
    const count = reader.readIsPredicted()
      ? predicted
      : reader.missStream(lastInContext >= 0).get();
    if (lastInContext !== count) predictions.lastOutcomes.set(contextHash, count);
    return count;
  }

  #getStep(
    reader: OutcomeReader,
    predictions: Predictions,
    contextHash: number,
    parentGuess: number,
    label: number,
  ): number {
    const lastInContext = predictions.lastOutcomes.get(contextHash);
    const predicted = lastInContext < 0 ? parentGuess : lastInContext;
    const isPredicted = reader.readIsPredicted();
    const step = isPredicted
      ? predicted
      : this.#getStepNumber(reader.missStream(lastInContext >= 0), label);
    if (step < 0 || step >= this.#stepChanges.length)
      throw corruptGraphError('a step is used before it is defined');
    if (!this.#labelStepSets[label]!.has(step)) {
      this.#labelStepSets[label]!.add(step);
      this.#labelSteps[label]!.push(step);
    }
    if (lastInContext !== step) predictions.lastOutcomes.set(contextHash, step);
    return step;
  }

  #getStepNumber(stream: ByteStreamReader, label: number): number {
    const labelLocalNumber = stream.getBelow(this.#labelSteps[label]!.length + 1);
    if (labelLocalNumber > 0) return this.#labelSteps[label]!.items[labelLocalNumber - 1]!;
    const globalNumber = stream.getBelow(this.#stepChanges.length + 1);
    if (globalNumber > 0) return globalNumber - 1;
    const changes = this.#streams[changeStream]!;
    const changePairs: number[] = [];
    for (let remaining = changes.getBelow(this.#rows.width + 1); remaining > 0; remaining--) {
      changePairs.push(
        changes.getBelow(this.#rows.width),
        this.#changes.read(changes, this.#valueReader),
      );
    }
    this.#stepChanges.push(changePairs);
    return this.#stepChanges.length - 1;
  }

  /** Builds the graph, restoring the original numbering of its nodes and edges. */
  #buildGraph(variables: readonly string[], labels: EdgeLabel[], initialCount: number): StateGraph {
    const { nodeCount, edgeCount, rawEdgeCount } = this.#counts;
    const stream = this.#streams[orderStream]!;
    const nodes = Int32Array.from({ length: nodeCount }, (_, i) => i);
    if (stream.getBelow(2) === 1)
      for (let i = 0; i < nodeCount; i++) nodes[i] = stream.getBelow(nodeCount);
    const codingPosition = new Int32Array(nodeCount).fill(-1);
    nodes.forEach((node, i) => (codingPosition[node] = i));
    if (codingPosition.includes(-1)) throw corruptGraphError('two states have the same number');
    const edgePositions = this.#readEdgePositions(stream);
    const states = new Int32Array(nodeCount * this.#rows.width);
    const edgeOffset = new Int32Array(nodeCount + 1);
    const edgeTarget = new Int32Array(edgeCount);
    const edgeLabel = new Int32Array(edgeCount);
    for (let node = 0, at = 0; node < nodeCount; node++) {
      this.#rows.load(codingPosition[node]!);
      states.set(this.#rows.row, node * this.#rows.width);
      const from = this.#offsets.items[codingPosition[node]!]!;
      const to = this.#offsets.items[codingPosition[node]! + 1]!;
      for (let i = from; i < to; i++) {
        edgeTarget[at + edgePositions[i]!] = nodes[this.#targets.items[i]!]!;
        edgeLabel[at + edgePositions[i]!] = this.#labelAt.items[i]!;
      }
      at += to - from;
      edgeOffset[node + 1] = at;
    }
    return {
      variables: Object.freeze([...variables]),
      values: this.#values,
      nodeCount,
      states,
      initial: nodes.slice(0, initialCount),
      edgeOffset,
      edgeTarget,
      edgeLabel,
      labels: Object.freeze(labels),
      edgeCount,
      rawEdgeCount,
    };
  }

  /**
   * Returns, for each edge in coding order, its original position among the edges of its source
   * node.
   */
  #readEdgePositions(stream: ByteStreamReader): Int32Array {
    const edgePositions = new Int32Array(this.#counts.edgeCount);
    const { nodeCount } = this.#counts;
    for (let node = 0; node < nodeCount; node++) {
      const from = this.#offsets.items[node]!;
      for (let i = from; i < this.#offsets.items[node + 1]!; i++) edgePositions[i] = i - from;
    }
    let node = 0;
    for (let nodeGap = stream.get(); nodeGap !== 0; nodeGap = stream.get()) {
      node += nodeGap - 1;
      if (node >= nodeCount)
        throw corruptGraphError('an edge order refers to a state that does not exist');
      const from = this.#offsets.items[node]!;
      const degree = this.#offsets.items[node + 1]! - from;
      const isPositionUsed = new Uint8Array(degree);
      for (let i = 0; i < degree; i++) {
        const edgePosition = stream.getBelow(degree);
        if (isPositionUsed[edgePosition] === 1)
          throw corruptGraphError('two steps of a state have the same position');
        isPositionUsed[edgePosition] = 1;
        edgePositions[from + i] = edgePosition;
      }
    }
    return edgePositions;
  }
}
