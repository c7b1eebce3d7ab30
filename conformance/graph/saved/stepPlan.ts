/**
 * The code that the writer and the reader of a saved graph share: the plan (which columns predict
 * which outcome), the predictions, and the layout of the streams. The writer and the reader make
 * the same calls in the same order, so only mispredicted outcomes need to be stored.
 */
import type { ValueTable } from '../../value/table.ts';
import type { ByteColumn } from './byteColumn.ts';
import { corruptGraphError, type ByteColumnReader } from './byteColumn.ts';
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
 * Bounds on log2 of the number of cache slots. With this many, a context is rarely evicted, and
 * more would only cost memory.
 */
const slotBitsMin = 10;
const slotBitsMax = 21;

export class Predictions {
  readonly columns: StateColumns;
  readonly lastOutcomes: OutcomeCache;
  private readonly plan: StepPlan;

  constructor(values: ValueTable, plan: StepPlan, edgeCount: number) {
    this.plan = plan;
    const bits = 2 + Math.ceil(Math.log2(edgeCount + 1));
    this.lastOutcomes = new OutcomeCache(Math.min(slotBitsMax, Math.max(slotBitsMin, bits)));
    this.columns = new StateColumns(values, plan.columns);
  }

  leafHash(): number {
    return this.columns.hash(this.plan.leaf, 0);
  }

  countHash(rank: number): number {
    return this.columns.hash(this.plan.labels[rank]!.count, 1 + 2 * rank);
  }

  stepHash(rank: number, ordinal: number): number {
    const hash = this.columns.hash(this.plan.labels[rank]!.step, 2 + 2 * rank);
    return ordinal === 0 ? hash : Math.imul(hash ^ ordinal, 0xc2b2ae35);
  }
}

/**
 * Writes outcomes to three streams: the lengths of the runs of correct predictions, the
 * mispredicted outcomes in known contexts, and those in new contexts.
 */
export class OutcomeWriter {
  private readonly runLengths: ByteColumn;
  private readonly knownContextMisses: ByteColumn;
  private readonly newContextMisses: ByteColumn;
  private runLength = 0;

  constructor(streams: readonly ByteColumn[], first: number) {
    this.runLengths = streams[first]!;
    this.knownContextMisses = streams[first + 1]!;
    this.newContextMisses = streams[first + 2]!;
  }

  /**
   * Records a prediction. Returns true if it was correct, in which case the caller writes nothing
   * else.
   */
  writePrediction(predicted: number, outcome: number): boolean {
    if (predicted === outcome) {
      this.runLength++;
      return true;
    }
    this.runLengths.put(this.runLength);
    this.runLength = 0;
    return false;
  }

  missColumn(isKnownContext: boolean): ByteColumn {
    return isKnownContext ? this.knownContextMisses : this.newContextMisses;
  }

  end(): void {
    this.runLengths.put(this.runLength);
  }
}

export class OutcomeReader {
  private readonly runLengths: ByteColumnReader;
  private readonly knownContextMisses: ByteColumnReader;
  private readonly newContextMisses: ByteColumnReader;
  private runLength: number;

  constructor(streams: readonly ByteColumnReader[], first: number) {
    this.runLengths = streams[first]!;
    this.knownContextMisses = streams[first + 1]!;
    this.newContextMisses = streams[first + 2]!;
    this.runLength = this.runLengths.get();
  }

  readIsPredicted(): boolean {
    if (this.runLength > 0) {
      this.runLength--;
      return true;
    }
    this.runLength = this.runLengths.get();
    return false;
  }

  missColumn(isKnownContext: boolean): ByteColumnReader {
    return isKnownContext ? this.knownContextMisses : this.newContextMisses;
  }
}

export function writePlan(plan: StepPlan, head: ByteColumn, putValue: (id: number) => void): void {
  const putColumns = (chosen: readonly number[]): void => {
    head.put(chosen.length);
    for (const column of chosen) head.put(column);
  };
  head.put(plan.columns.length);
  for (const { variable, key } of plan.columns) {
    head.put(variable);
    head.put(key < 0 ? 0 : 1);
    if (key >= 0) putValue(key);
  }
  putColumns(plan.leaf);
  head.put(plan.labels.length);
  for (const { label, count, step } of plan.labels) {
    head.put(label);
    putColumns(count);
    putColumns(step);
  }
}

export function readPlan(
  head: ByteColumnReader,
  variables: number,
  labels: number,
  getValue: () => number,
): StepPlan {
  const columns: StateColumn[] = [];
  for (let remaining = head.getBelow(1 << 20); remaining > 0; remaining--) {
    const variable = head.getBelow(variables);
    columns.push({ variable, key: head.getBelow(2) === 0 ? -1 : getValue() });
  }
  const getColumns = (): number[] =>
    Array.from({ length: head.getBelow(columns.length + 1) }, () => head.getBelow(columns.length));
  const leaf = getColumns();
  if (head.get() !== labels) throw corruptGraphError('its plan has the wrong number of labels');
  const plans = Array.from({ length: labels }, () => {
    const label = head.getBelow(labels);
    return { label, count: getColumns(), step: getColumns() };
  });
  return { columns, leaf, labels: plans };
}
