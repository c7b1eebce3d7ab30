/**
 * Decodes a state graph from the streams of a saved graph. It mirrors savedGraphWriter.ts call by
 * call. As there, a step is the list of (variable, change) pairs that an edge applies, and a
 * label's rank is its position in coding order (see codingOrder.ts). Every number is validated
 * before it is used, so a corrupt file causes a `GraphError`.
 */
import { Int32List } from '../../value/int32List.ts';
import { ValueTable } from '../../value/table.ts';
import type { TlaValue } from '../../value/value.ts';
import { corruptGraphError, type ByteColumnReader } from './byteColumn.ts';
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
  streams: readonly ByteColumnReader[],
  counts: SavedGraphCounts,
): StateGraph {
  return new SavedGraphReader(streams, counts).read();
}

class SavedGraphReader {
  private readonly streams: readonly ByteColumnReader[];
  private readonly counts: SavedGraphCounts;
  private readonly values = new ValueTable();
  private readonly valueReader: ValueReader;
  private readonly changes = new ValueChanges(this.values);
  private readonly stepChanges: number[][] = [];
  private labelSteps: Int32List[] = [];
  private labelStepSets: Set<number>[] = [];
  private rows = new RowIndex(0);
  private readonly parents = new Int32List();
  /** The graph in coding order: nodes in order of discovery, and edges by label rank. */
  private readonly offsets = new Int32List();
  private readonly targets = new Int32List();
  private readonly labelAt = new Int32List();
  private readonly stepAt = new Int32List();
  private readonly rankAt = new Int32List();

  constructor(streams: readonly ByteColumnReader[], counts: SavedGraphCounts) {
    this.streams = streams;
    this.counts = counts;
    this.valueReader = new ValueReader(this.values, streams[valueStream]!);
  }

  read(): StateGraph {
    const head = this.streams[headStream]!;
    const variables = Array.from({ length: head.getBelow(10_000) }, () => head.getText());
    const labels = this.readLabels(head);
    const plan = readPlan(head, variables.length, labels.length, () => this.valueReader.get());
    this.rows = new RowIndex(variables.length);
    const initialCount = head.getBelow(this.counts.nodeCount + 1);
    for (let i = 0; i < initialCount; i++) {
      for (let v = 0; v < variables.length; v++) this.rows.row[v] = this.valueReader.get();
      this.internState(-1);
    }
    this.readSteps(plan);
    if (
      this.rows.count !== this.counts.nodeCount ||
      this.targets.length !== this.counts.edgeCount
    ) {
      throw corruptGraphError('the number of states or steps differs from its header');
    }
    return this.buildGraph(variables, labels, initialCount);
  }

  private readLabels(head: ByteColumnReader): EdgeLabel[] {
    // Labels may be unused, so their count is not bounded by the number of edges.
    const count = head.getCount();
    this.labelSteps = Array.from({ length: count }, () => new Int32List(16));
    this.labelStepSets = Array.from({ length: count }, () => new Set<number>());
    return Array.from({ length: count }, () => {
      const action = head.getText();
      const args: TlaValue[] = [];
      for (let remaining = head.getBelow(1000); remaining > 0; remaining--) {
        args.push(this.values.value(this.valueReader.get()));
      }
      return Object.freeze({ action, args: Object.freeze(args) });
    });
  }

  /**
   * Interns the state in `rows.row`, records its parent if it is new, and returns its node index.
   */
  private internState(parent: number): number {
    const node = this.rows.intern();
    if (node === this.parents.length) {
      if (node >= this.counts.nodeCount)
        throw corruptGraphError('it has more states than its header declares');
      this.parents.push(parent);
    }
    return node;
  }

  private readSteps(plan: StepPlan): void {
    const predictions = new Predictions(this.values, plan, this.counts.edgeCount);
    const counts = new OutcomeReader(this.streams, firstCountStream);
    const steps = new OutcomeReader(this.streams, firstStepStream);
    const width = this.rows.width;
    for (let node = 0; node < this.rows.count; node++) {
      this.offsets.push(this.targets.length);
      predictions.columns.load(this.rows.rows.items, node * width);
      if (this.getCount(counts, predictions, predictions.leafHash(), 0) === 1) continue;
      this.readNode(node, plan, predictions, counts, steps);
    }
    this.offsets.push(this.targets.length);
  }

  private readNode(
    node: number,
    plan: StepPlan,
    predictions: Predictions,
    counts: OutcomeReader,
    steps: OutcomeReader,
  ): void {
    const parent = this.parents.items[node]!;
    const parentEnd = parent < 0 ? 0 : this.offsets.items[parent + 1]!;
    let parentAt = parent < 0 ? 0 : this.offsets.items[parent]!;
    for (let rank = 0; rank < plan.labels.length; rank++) {
      const parentFrom = parentAt;
      while (parentAt < parentEnd && this.rankAt.items[parentAt] === rank) parentAt++;
      const hash = predictions.countHash(rank);
      const count = this.getCount(counts, predictions, hash, parentAt - parentFrom);
      if (this.targets.length + count > this.counts.edgeCount) {
        throw corruptGraphError('it has more steps than its header declares');
      }
      for (let i = 0; i < count; i++) {
        const guess = parentFrom + i < parentAt ? this.stepAt.items[parentFrom + i]! : -1;
        const label = plan.labels[rank]!.label;
        const step = this.getStep(steps, predictions, predictions.stepHash(rank, i), guess, label);
        this.applyStep(node, step, label, rank);
      }
    }
  }

  private applyStep(node: number, step: number, label: number, rank: number): void {
    this.rows.load(node);
    const parts = this.stepChanges[step]!;
    const { row } = this.rows;
    for (let i = 0; i < parts.length; i += 2) {
      const variable = parts[i]!;
      row[variable] = this.changes.apply(row[variable]!, parts[i + 1]!);
    }
    this.targets.push(this.internState(node));
    this.labelAt.push(label);
    this.stepAt.push(step);
    this.rankAt.push(rank);
  }

  private getCount(
    reader: OutcomeReader,
    predictions: Predictions,
    hash: number,
    guess: number,
  ): number {
    const last = predictions.lastOutcomes.get(hash);
    const predicted = last < 0 ? guess : last;
    const count = reader.readIsPredicted() ? predicted : reader.missColumn(last >= 0).get();
    if (last !== count) predictions.lastOutcomes.set(hash, count);
    return count;
  }

  private getStep(
    reader: OutcomeReader,
    predictions: Predictions,
    hash: number,
    guess: number,
    label: number,
  ): number {
    const last = predictions.lastOutcomes.get(hash);
    const predicted = last < 0 ? guess : last;
    const isPredicted = reader.readIsPredicted();
    const step = isPredicted ? predicted : this.getStepNumber(reader.missColumn(last >= 0), label);
    if (step < 0 || step >= this.stepChanges.length)
      throw corruptGraphError('a step is used before it is defined');
    if (!this.labelStepSets[label]!.has(step)) {
      this.labelStepSets[label]!.add(step);
      this.labelSteps[label]!.push(step);
    }
    if (last !== step) predictions.lastOutcomes.set(hash, step);
    return step;
  }

  private getStepNumber(column: ByteColumnReader, label: number): number {
    const labelLocalNumber = column.getBelow(this.labelSteps[label]!.length + 1);
    if (labelLocalNumber > 0) return this.labelSteps[label]!.items[labelLocalNumber - 1]!;
    const globalNumber = column.getBelow(this.stepChanges.length + 1);
    if (globalNumber > 0) return globalNumber - 1;
    const changes = this.streams[changeStream]!;
    const parts: number[] = [];
    for (let remaining = changes.getBelow(this.rows.width + 1); remaining > 0; remaining--) {
      parts.push(changes.getBelow(this.rows.width), this.changes.read(changes, this.valueReader));
    }
    this.stepChanges.push(parts);
    return this.stepChanges.length - 1;
  }

  /** Builds the graph, restoring the original numbering of its nodes and edges. */
  private buildGraph(
    variables: readonly string[],
    labels: EdgeLabel[],
    initialCount: number,
  ): StateGraph {
    const { nodeCount, edgeCount, rawEdgeCount } = this.counts;
    const column = this.streams[orderStream]!;
    const nodes = Int32Array.from({ length: nodeCount }, (_, i) => i);
    if (column.getBelow(2) === 1)
      for (let i = 0; i < nodeCount; i++) nodes[i] = column.getBelow(nodeCount);
    const position = new Int32Array(nodeCount).fill(-1);
    nodes.forEach((node, i) => (position[node] = i));
    if (position.includes(-1)) throw corruptGraphError('two states have the same number');
    const edgePositions = this.readEdgePositions(column);
    const states = new Int32Array(nodeCount * this.rows.width);
    const edgeOffset = new Int32Array(nodeCount + 1);
    const edgeTarget = new Int32Array(edgeCount);
    const edgeLabel = new Int32Array(edgeCount);
    for (let node = 0, at = 0; node < nodeCount; node++) {
      this.rows.load(position[node]!);
      states.set(this.rows.row, node * this.rows.width);
      const from = this.offsets.items[position[node]!]!;
      const to = this.offsets.items[position[node]! + 1]!;
      for (let i = from; i < to; i++) {
        edgeTarget[at + edgePositions[i]!] = nodes[this.targets.items[i]!]!;
        edgeLabel[at + edgePositions[i]!] = this.labelAt.items[i]!;
      }
      at += to - from;
      edgeOffset[node + 1] = at;
    }
    return {
      variables: Object.freeze([...variables]),
      values: this.values,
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
  private readEdgePositions(column: ByteColumnReader): Int32Array {
    const edgePositions = new Int32Array(this.counts.edgeCount);
    const { nodeCount } = this.counts;
    for (let node = 0; node < nodeCount; node++) {
      const from = this.offsets.items[node]!;
      for (let i = from; i < this.offsets.items[node + 1]!; i++) edgePositions[i] = i - from;
    }
    let node = 0;
    for (let nodeGap = column.get(); nodeGap !== 0; nodeGap = column.get()) {
      node += nodeGap - 1;
      if (node >= nodeCount)
        throw corruptGraphError('an edge order refers to a state that does not exist');
      const from = this.offsets.items[node]!;
      const degree = this.offsets.items[node + 1]! - from;
      const taken = new Uint8Array(degree);
      for (let i = 0; i < degree; i++) {
        const edgePosition = column.getBelow(degree);
        if (taken[edgePosition] === 1)
          throw corruptGraphError('two steps of a state have the same position');
        taken[edgePosition] = 1;
        edgePositions[from + i] = edgePosition;
      }
    }
    return edgePositions;
  }
}
