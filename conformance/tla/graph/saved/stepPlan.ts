/**
 * The code that the writer and the reader of a saved state graph share: the plan, the predictions,
 * and the layout of the byte streams. The writer and the reader make the same calls in the same
 * order, so only mispredicted outcomes need to be stored.
 *
 * An outcome is a number to predict: whether a state has edges, how many edges of one label it has,
 * or which changes (the "step") an edge makes. The plan says which columns predict which outcome,
 * and the values of those columns are the outcome's context.
 */
import type { ValueTable } from '../../value/table.ts';
import { corruptGraphError, type ByteStreamWriter, type ByteStreamReader } from './byteColumn.ts';
import { OutcomeCache, StateColumns, type StateColumn } from './stateColumn.ts';

export interface StepPlan {
  readonly columns: readonly StateColumn[];
  /** The columns that predict whether a state has no outgoing edges. */
  readonly leaf: readonly number[];
  /**
   * For each label, in coding order: the columns that predict its number of edges (`count`) and the
   * changes that they make (`step`).
   */
  readonly labels: readonly LabelPlan[];
}

export interface LabelPlan {
  readonly label: number;
  readonly count: readonly number[];
  readonly step: readonly number[];
}

/**
 * The number of streams in a saved graph, and their indexes. Counts and steps each use three
 * consecutive streams.
 */
export const streamCount = 10;
export const [valueStream, changeStream, headStream, orderStream] = [0, 1, 2, 3] as const;
export const firstCountStream = 4;
export const firstStepStream = 7;

/**
 * Bounds on log2 of the number of cache slots. At the upper bound a context is rarely evicted, and
 * more slots would only cost memory.
 */
const slotBitsMin = 10;
const slotBitsMax = 21;

export class Predictions {
  readonly columns: StateColumns;
  readonly lastOutcomes: OutcomeCache;
  readonly #plan: StepPlan;

  constructor(values: ValueTable, plan: StepPlan, edgeCount: number) {
    this.#plan = plan;
    const bits = 2 + Math.ceil(Math.log2(edgeCount + 1));
    this.lastOutcomes = new OutcomeCache(Math.min(slotBitsMax, Math.max(slotBitsMin, bits)));
    this.columns = new StateColumns(values, plan.columns);
  }

  leafHash(): number {
    return this.columns.hash(this.#plan.leaf, 0);
  }

  countHash(rank: number): number {
    return this.columns.hash(this.#plan.labels[rank]!.count, 1 + 2 * rank);
  }

  stepHash(rank: number, ordinal: number): number {
    const hash = this.columns.hash(this.#plan.labels[rank]!.step, 2 + 2 * rank);
    return ordinal === 0 ? hash : Math.imul(hash ^ ordinal, 0xc2b2ae35);
  }
}

/**
 * Writes outcomes to three streams: the lengths of the runs of correct predictions, the
 * mispredicted outcomes in known contexts, and those in new contexts.
 */
export class OutcomeWriter {
  readonly #runLengths: ByteStreamWriter;
  readonly #knownContextMisses: ByteStreamWriter;
  readonly #newContextMisses: ByteStreamWriter;
  #runLength = 0;

  constructor(streams: readonly ByteStreamWriter[], firstStream: number) {
    this.#runLengths = streams[firstStream]!;
    this.#knownContextMisses = streams[firstStream + 1]!;
    this.#newContextMisses = streams[firstStream + 2]!;
  }

  /**
   * Records a prediction. Returns true if it was correct, in which case the caller writes nothing
   * else.
   */
  writePrediction(predicted: number, outcome: number): boolean {
    if (predicted === outcome) {
      this.#runLength++;
      return true;
    }
    this.#runLengths.put(this.#runLength);
    this.#runLength = 0;
    return false;
  }

  missStream(isKnownContext: boolean): ByteStreamWriter {
    return isKnownContext ? this.#knownContextMisses : this.#newContextMisses;
  }

  end(): void {
    this.#runLengths.put(this.#runLength);
  }
}

export class OutcomeReader {
  readonly #runLengths: ByteStreamReader;
  readonly #knownContextMisses: ByteStreamReader;
  readonly #newContextMisses: ByteStreamReader;
  #runLength: number;

  constructor(streams: readonly ByteStreamReader[], firstStream: number) {
    this.#runLengths = streams[firstStream]!;
    this.#knownContextMisses = streams[firstStream + 1]!;
    this.#newContextMisses = streams[firstStream + 2]!;
    this.#runLength = this.#runLengths.get();
  }

  readIsPredicted(): boolean {
    if (this.#runLength > 0) {
      this.#runLength--;
      return true;
    }
    this.#runLength = this.#runLengths.get();
    return false;
  }

  missStream(isKnownContext: boolean): ByteStreamReader {
    return isKnownContext ? this.#knownContextMisses : this.#newContextMisses;
  }
}

export function writePlan(
  plan: StepPlan,
  header: ByteStreamWriter,
  putValue: (id: number) => void,
): void {
  const putColumns = (chosenColumns: readonly number[]): void => {
    header.put(chosenColumns.length);
    for (const column of chosenColumns) header.put(column);
  };
  header.put(plan.columns.length);
  for (const { variable, key } of plan.columns) {
    header.put(variable);
    header.put(key < 0 ? 0 : 1);
    if (key >= 0) putValue(key);
  }
  putColumns(plan.leaf);
  header.put(plan.labels.length);
  for (const { label, count, step } of plan.labels) {
    header.put(label);
    putColumns(count);
    putColumns(step);
  }
}

export function readPlan(
  header: ByteStreamReader,
  variableCount: number,
  labelCount: number,
  getValue: () => number,
): StepPlan {
  const columns: StateColumn[] = [];
  for (let remaining = header.getBelow(1 << 20); remaining > 0; remaining--) {
    const variable = header.getBelow(variableCount);
    columns.push({ variable, key: header.getBelow(2) === 0 ? -1 : getValue() });
  }
  const getColumns = (): number[] =>
    Array.from({ length: header.getBelow(columns.length + 1) }, () =>
      header.getBelow(columns.length),
    );
  const leaf = getColumns();
  if (header.get() !== labelCount)
    throw corruptGraphError('its plan has the wrong number of labels');
  const plans = Array.from({ length: labelCount }, () => {
    const label = header.getBelow(labelCount);
    return { label, count: getColumns(), step: getColumns() };
  });
  return { columns, leaf, labels: plans };
}
