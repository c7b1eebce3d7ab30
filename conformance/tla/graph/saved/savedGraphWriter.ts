/**
 * Encodes a state graph by predictive coding, storing only the mispredictions. Only initial states
 * are stored in full, and each edge is stored as the changes that it makes.
 *
 * Most changes are predictable. A label (an action with its arguments) depends on a few columns,
 * which are variables or their fields. It usually does what it did the last time that those columns
 * had the same values. Such a combination of values is a context. A label's rank is its position in
 * coding order (see codingOrder.ts), and a leaf is a state without outgoing edges.
 */
import { ByteStreamWriter } from './byteColumn.ts';
import { candidateColumns, StateSample } from './contextChoice.ts';
import type { StateGraph } from '../graph.ts';
import { GraphError } from '../graphError.ts';
import { codingOrder, rankLabels, type CodingOrder } from './codingOrder.ts';
import {
  changeStream,
  firstCountStream,
  headStream,
  orderStream,
  OutcomeWriter,
  Predictions,
  firstStepStream,
  streamCount,
  valueStream,
  writePlan,
  type LabelPlan,
  type StepPlan,
} from './stepPlan.ts';
import { ValueChanges } from './valueChange.ts';
import { ValueWriter } from './valueCodec.ts';

export function writeStreams(graph: StateGraph, sampleSize: number): ByteStreamWriter[] {
  return new SavedGraphWriter(graph, sampleSize).write();
}

class SavedGraphWriter {
  readonly #graph: StateGraph;
  readonly #sampleSize: number;
  readonly #streams = Array.from({ length: streamCount }, () => new ByteStreamWriter());
  readonly #values: ValueWriter;
  readonly #changes: ValueChanges;
  readonly #order: CodingOrder;
  /** The step number of each edge. A step is a list of (variable, change) pairs. */
  readonly #steps: Int32Array;
  readonly #stepChanges: number[][] = [];
  /**
   * Maps each step that has been written to the number that the reader gives it. `labelSteps` maps
   * that number, for each label, to a smaller number that is local to the label.
   */
  readonly #writtenSteps = new Map<number, number>();
  readonly #labelSteps: Map<number, number>[];

  constructor(graph: StateGraph, sampleSize: number) {
    this.#graph = graph;
    this.#sampleSize = sampleSize;
    this.#values = new ValueWriter(graph.values, this.#streams[valueStream]!);
    this.#changes = new ValueChanges(graph.values);
    this.#order = codingOrder(graph, rankLabels(graph));
    this.#steps = this.#internSteps();
    this.#labelSteps = graph.labels.map(() => new Map<number, number>());
  }

  write(): ByteStreamWriter[] {
    const graph = this.#graph;
    const order = this.#order;
    if (order.nodes.length !== graph.nodeCount) {
      throw new GraphError(
        'unreachable',
        `${graph.nodeCount - order.nodes.length} states of the graph are unreachable from the initial states`,
        'record whole graphs, as TLC explored them',
      );
    }
    this.#writeLabels();
    const plan = this.#choosePlan();
    writePlan(plan, this.#streams[headStream]!, (id) => this.#values.put(id));
    this.#writeInitial();
    this.#writeSteps(plan);
    this.#writeOrder();
    return this.#streams;
  }

  #internSteps(): Int32Array {
    const graph = this.#graph;
    const width = graph.variables.length;
    const numbers = new Map<string, number>();
    const steps = new Int32Array(graph.edgeCount);
    for (let node = 0; node < graph.nodeCount; node++) {
      for (let e = graph.edgeOffset[node]!; e < graph.edgeOffset[node + 1]!; e++) {
        const changePairs: number[] = [];
        const target = graph.edgeTarget[e]! * width;
        for (let v = 0; v < width; v++) {
          const from = graph.states[node * width + v]!;
          const to = graph.states[target + v]!;
          if (from !== to) changePairs.push(v, this.#changes.diff(from, to));
        }
        const key = changePairs.join();
        let number = numbers.get(key);
        if (number === undefined) {
          number = this.#stepChanges.length;
          this.#stepChanges.push(changePairs);
          numbers.set(key, number);
        }
        steps[e] = number;
      }
    }
    return steps;
  }

  #writeLabels(): void {
    const graph = this.#graph;
    const header = this.#streams[headStream]!;
    header.put(graph.variables.length);
    for (const variable of graph.variables) header.putText(variable);
    header.put(graph.labels.length);
    for (const { action, args } of graph.labels) {
      header.putText(action);
      header.put(args.length);
      for (const argument of args) this.#values.put(graph.values.intern(argument));
    }
  }

  #writeInitial(): void {
    const graph = this.#graph;
    const width = graph.variables.length;
    this.#streams[headStream]!.put(graph.initial.length);
    for (const node of graph.initial) {
      for (let v = 0; v < width; v++) this.#values.put(graph.states[node * width + v]!);
    }
  }

  #choosePlan(): StepPlan {
    const graph = this.#graph;
    const order = this.#order;
    const columns = candidateColumns(graph);
    const nonLeafNodes = order.nodes.filter((n) => graph.edgeOffset[n] !== graph.edgeOffset[n + 1]);
    const nodeSample = middleSlice(order.nodes, this.#sampleSize);
    const leafFlags = Int32Array.from(nodeSample, (n) =>
      graph.edgeOffset[n] === graph.edgeOffset[n + 1] ? 1 : 0,
    );
    const nodes = middleSlice(nonLeafNodes, this.#sampleSize);
    const countSample = new StateSample(graph, columns, nodes);
    const labels = order.labelsByRank.map((label, rank): LabelPlan => {
      const outcomes = Int32Array.from(nodes, (node) => this.#countEdgesWithRank(node, rank));
      const edges = middleSlice(order.edgesByRank[rank]!, this.#sampleSize);
      const sources = edges.map((edge) => order.sources[edge]!);
      const steps = Int32Array.from(edges, (edge) => this.#steps[edge]!);
      const step = isConstant(steps)
        ? []
        : new StateSample(graph, columns, sources).chooseColumns(steps);
      return {
        label,
        count: isConstant(outcomes) ? [] : countSample.chooseColumns(outcomes),
        step,
      };
    });
    const leaf = isConstant(leafFlags)
      ? []
      : new StateSample(graph, columns, nodeSample).chooseColumns(leafFlags);
    return compactPlan(columns, leaf, labels);
  }

  #countEdgesWithRank(node: number, rank: number): number {
    const { edgeOffset } = this.#graph;
    return this.#order.rankAt
      .subarray(edgeOffset[node], edgeOffset[node + 1])
      .filter((r) => r === rank).length;
  }

  #writeSteps(plan: StepPlan): void {
    const graph = this.#graph;
    const order = this.#order;
    const predictions = new Predictions(graph.values, plan, graph.edgeCount);
    const countWriter = new OutcomeWriter(this.#streams, firstCountStream);
    const stepWriter = new OutcomeWriter(this.#streams, firstStepStream);
    for (const node of order.nodes) {
      predictions.columns.load(graph.states, node * graph.variables.length);
      const leaf = graph.edgeOffset[node] === graph.edgeOffset[node + 1] ? 1 : 0;
      this.#putCount(countWriter, predictions, predictions.leafHash(), leaf, 0);
      if (leaf === 0) this.#writeNode(node, predictions, countWriter, stepWriter);
    }
    countWriter.end();
    stepWriter.end();
  }

  /**
   * Writes the edges of a node. It walks the parent node's edges in parallel, and uses them as the
   * prediction in contexts that have not been seen before.
   */
  #writeNode(
    node: number,
    predictions: Predictions,
    countWriter: OutcomeWriter,
    stepWriter: OutcomeWriter,
  ): void {
    const { edgeOffset } = this.#graph;
    const { sortedEdges, rankAt, labelsByRank: ranks } = this.#order;
    const parent = this.#order.parents[node]!;
    const end = edgeOffset[node + 1]!;
    const parentEnd = parent < 0 ? 0 : edgeOffset[parent + 1]!;
    let at = edgeOffset[node]!;
    let parentAt = parent < 0 ? 0 : edgeOffset[parent]!;
    for (let rank = 0; rank < ranks.length; rank++) {
      const from = at;
      const parentFrom = parentAt;
      while (at < end && rankAt[at] === rank) at++;
      while (parentAt < parentEnd && rankAt[parentAt] === rank) parentAt++;
      this.#putCount(
        countWriter,
        predictions,
        predictions.countHash(rank),
        at - from,
        parentAt - parentFrom,
      );
      for (let i = from; i < at; i++) {
        const parentPosition = parentFrom + i - from;
        const parentGuess =
          parentPosition < parentAt ? this.#steps[sortedEdges[parentPosition]!]! : -1;
        const contextHash = predictions.stepHash(rank, i - from);
        this.#putStep(
          stepWriter,
          predictions,
          contextHash,
          this.#steps[sortedEdges[i]!]!,
          parentGuess,
          ranks[rank]!,
        );
      }
    }
  }

  #putCount(
    writer: OutcomeWriter,
    predictions: Predictions,
    contextHash: number,
    count: number,
    parentGuess: number,
  ): void {
    const lastInContext = predictions.lastOutcomes.get(contextHash);
    if (lastInContext !== count) predictions.lastOutcomes.set(contextHash, count);
    if (!writer.writePrediction(lastInContext < 0 ? parentGuess : lastInContext, count))
      writer.missStream(lastInContext >= 0).put(count);
  }

  #putStep(
    writer: OutcomeWriter,
    predictions: Predictions,
    contextHash: number,
    step: number,
    parentGuess: number,
    label: number,
  ): void {
    const lastInContext = predictions.lastOutcomes.get(contextHash);
    // The reader numbers steps in the order in which it sees them, so predictions use its numbers.
    // A step that is not yet written gets -2, which matches no prediction.
    const readerNumber = this.#writtenSteps.get(step) ?? -2;
    const parentGuessNumber = parentGuess < 0 ? -1 : this.#writtenSteps.get(parentGuess)!;
    const isPredicted = writer.writePrediction(
      lastInContext < 0 ? parentGuessNumber : lastInContext,
      readerNumber,
    );
    const number = isPredicted
      ? readerNumber
      : this.#putStepNumber(writer.missStream(lastInContext >= 0), step, label);
    if (isPredicted) this.#addLabelStep(label, number);
    if (lastInContext !== number) predictions.lastOutcomes.set(contextHash, number);
  }

  /**
   * Writes the step's number within its label plus 1, if the label has used it before. Otherwise
   * writes 0 and then the step's global number plus 1, or, if the step is new, another 0 and its
   * definition.
   */
  #putStepNumber(stream: ByteStreamWriter, step: number, label: number): number {
    let number = this.#writtenSteps.get(step);
    const labelLocalNumber =
      number === undefined ? undefined : this.#labelSteps[label]!.get(number);
    stream.put(labelLocalNumber === undefined ? 0 : labelLocalNumber + 1);
    if (labelLocalNumber !== undefined) return number!;
    stream.put(number === undefined ? 0 : number + 1);
    if (number === undefined) {
      number = this.#writtenSteps.size;
      this.#writtenSteps.set(step, number);
      const changes = this.#streams[changeStream]!;
      const changePairs = this.#stepChanges[step]!;
      changes.put(changePairs.length / 2);
      for (let i = 0; i < changePairs.length; i += 2) {
        changes.put(changePairs[i]!);
        this.#changes.write(changePairs[i + 1]!, changes, this.#values);
      }
    }
    this.#addLabelStep(label, number);
    return number;
  }

  #addLabelStep(label: number, number: number): void {
    const localNumbers = this.#labelSteps[label]!;
    if (!localNumbers.has(number)) localNumbers.set(number, localNumbers.size);
  }

  /**
   * Writes the graph's node numbering and edge order wherever they differ from the coding order.
   */
  #writeOrder(): void {
    const graph = this.#graph;
    const order = this.#order;
    const stream = this.#streams[orderStream]!;
    const isIdentityOrder = order.nodes.every((node, i) => node === i);
    stream.put(isIdentityOrder ? 0 : 1);
    if (!isIdentityOrder) for (const node of order.nodes) stream.put(node);
    let previous = 0;
    order.nodes.forEach((node, position) => {
      const first = graph.edgeOffset[node]!;
      const codedEdges = order.sortedEdges.subarray(first, graph.edgeOffset[node + 1]);
      if (codedEdges.every((edge, i) => edge === first + i)) return;
      stream.put(position - previous + 1);
      for (const edge of codedEdges) stream.put(edge - first);
      previous = position;
    });
    stream.put(0);
  }
}

function isConstant(outcomes: Int32Array): boolean {
  return outcomes.every((outcome) => outcome === outcomes[0]);
}

/**
 * Returns up to `size` consecutive items from the middle. The sample is contiguous because
 * predictions rely on repetition among nearby states.
 */
function middleSlice(items: readonly number[], size: number): number[] {
  const from = Math.max(0, Math.floor((items.length - size) / 2));
  return items.slice(from, from + size);
}

/** Builds a plan that contains only the columns that some context uses, renumbered. */
function compactPlan(
  columns: StepPlan['columns'],
  leaf: readonly number[],
  labels: readonly LabelPlan[],
): StepPlan {
  const usedColumns = [
    ...new Set([leaf, ...labels.flatMap((labelPlan) => [labelPlan.count, labelPlan.step])].flat()),
  ];
  const renumber = (chosenColumns: readonly number[]): number[] =>
    chosenColumns.map((c) => usedColumns.indexOf(c));
  return {
    columns: usedColumns.map((c) => columns[c]!),
    leaf: renumber(leaf),
    labels: labels.map((labelPlan) => ({
      label: labelPlan.label,
      count: renumber(labelPlan.count),
      step: renumber(labelPlan.step),
    })),
  };
}
