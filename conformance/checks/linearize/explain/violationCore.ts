/**
 * Minimizes a linearizability violation to a core of a few operations that contradict each other.
 * Only the tail of the longest legal order is examined, starting from the state before that tail,
 * so a violation among 100,000 operations costs no more than one among a hundred.
 *
 * Operations are relaxed in a way that preserves linearizability: a read is dropped (status
 * `FAIL`), and a write may take effect at any time after its call, or never (status `INFO`). If the
 * history is still a violation, the operation was not needed. The operation with the wrong result
 * always remains in the core, because the others are legal without it.
 */
import { FAIL, INFO, OK, type Columns } from '../columns.ts';
import { PartitionDecision } from '../search/decidePartition.ts';
import { buildPartition, sortByTimeYielding } from '../search/partition.ts';
import { allOn } from '../search/switches.ts';
import type { SearchVerdict } from '../search/search.ts';
import type { CompiledModel, MachineOptions, Partition } from '../model.ts';
import { compileMachine } from '../models/stepMachine.ts';
import type { Coroutine } from '../coroutine.ts';
import type { Frontier } from './frontier.ts';

/** The number of operations at the end of the legal order that are re-examined. */
export const tailMax = 100;

/**
 * Only this many of the latest operations of unknown outcome are kept, as each can double the work.
 */
const unknownOutcomesMax = 20;

/**
 * The step limit of one attempt. If an attempt is inconclusive, its operations stay in the core.
 */
const attemptSteps = 5000;

export interface ViolationCore {
  /** The rows of the core, in call order. */
  readonly rows: readonly number[];
  /** The rows that may have a wrong result: relaxing any one of them makes the others legal. */
  readonly suspects: readonly number[];
}

export class CoreFinder {
  readonly #columns: Columns;
  readonly #frontier: Frontier;
  readonly #model: CompiledModel;
  readonly #machineOptions: MachineOptions;
  readonly #status: Uint8Array;
  /** A copy of the columns that uses the relaxed statuses. */
  readonly #relaxedColumns: Columns;
  readonly #readOnlyRows = new Set<number>();
  #rows: readonly number[] = [];
  #completedRows: readonly number[] = [];

  /** `init` is the state before the last `tailMax` operations of the order. */
  static *create(
    columns: Columns,
    frontier: Frontier,
    model: CompiledModel,
    init: unknown,
  ): Coroutine<CoreFinder> {
    const finder = new CoreFinder(columns, frontier, model, init);
    finder.#completedRows = yield* finder.#collectTail();
    return finder;
  }

  private constructor(columns: Columns, frontier: Frontier, model: CompiledModel, init: unknown) {
    this.#columns = columns;
    this.#frontier = frontier;
    this.#model = model;
    this.#machineOptions = { init };
    this.#status = columns.status.slice();
    this.#relaxedColumns = { ...columns, status: this.#status };
  }

  *find(): Coroutine<ViolationCore> {
    const completedRows = this.#completedRows;
    const blockedRow = this.#frontier.partition.rows[this.#frontier.blocked] as number;
    const otherRows = completedRows.filter((row) => row !== blockedRow);
    yield* this.#shrink(otherRows.filter((row) => this.#readOnlyRows.has(row)));
    yield* this.#shrink(otherRows.filter((row) => !this.#readOnlyRows.has(row)));
    const rows = completedRows.filter((row) => this.#status[row] === OK);
    const suspects: number[] = [];
    for (const row of rows.filter((each) => this.#hasResult(each)).slice(-suspectsMax)) {
      for (const each of completedRows) this.#status[each] = OK;
      this.#relax(row);
      if (row === blockedRow || (yield* this.#checkTail()) === 'ok') suspects.push(row);
    }
    for (const each of completedRows) this.#status[each] = OK;
    return { rows, suspects };
  }

  /** Whether the tail becomes legal if these failed operations may have taken effect. */
  *isLegalIfApplied(failedRows: readonly number[]): Coroutine<boolean> {
    const rows = this.#rows;
    for (const row of failedRows) this.#status[row] = INFO;
    const combinedRows = Int32Array.from([...rows, ...failedRows]);
    this.#rows = [...(yield* sortByTimeYielding(combinedRows.sort(), this.#columns.invoke))];
    const verdict = yield* this.#checkTail();
    for (const row of failedRows) this.#status[row] = FAIL;
    this.#rows = rows;
    return verdict === 'ok';
  }

  /**
   * Whether relaxing this row makes the whole key legal, including the operations after the
   * violation.
   */
  *isSoleCause(row: number): Coroutine<boolean> {
    const { rows, key } = this.#frontier.partition;
    const status = this.#columns.status.slice();
    status[row] = this.#readOnlyRows.has(row) ? FAIL : INFO;
    const columns = { ...this.#columns, status };
    const otherRows = rows.filter((each) => status[each] !== FAIL);
    const rowsByCall = yield* sortByTimeYielding(otherRows.sort(), columns.invoke);
    return (yield* checkRows(columns, { key, rows: rowsByCall }, this.#model)) === 'ok';
  }

  /**
   * Collects the rows up to the return of the blocked operation, the first that no legal order can
   * include. Returns the rows that had completed by then.
   *
   * A partition lists its `definite` operations, whose outcome is known, before those of unknown
   * outcome. `callEntry`, `returnEntry` and `infoAt` are positions in its time-ordered list of
   * calls and returns.
   */
  *#collectTail(): Coroutine<number[]> {
    const { partition, machine, order, blocked } = this.#frontier;
    const { rows, definite, callEntry, returnEntry, infoAt } = partition;
    const isInPrefix = new Uint8Array(rows.length);
    for (const op of order.subarray(0, Math.max(0, order.length - tailMax))) isInPrefix[op] = 1;
    const blockedReturnEntry = returnEntry[blocked] as number;
    const tail: number[] = [];
    const completedRows: number[] = [];
    for (let op = 0; op < definite; op += 1) {
      if (isInPrefix[op] === 1 || (callEntry[op] as number) > blockedReturnEntry) continue;
      const row = rows[op] as number;
      if (machine.pure[machine.effect[op] as number] === 1) this.#readOnlyRows.add(row);
      tail.push(row);
      if ((returnEntry[op] as number) <= blockedReturnEntry) completedRows.push(row);
      else this.#relax(row);
    }
    const unknownOutcomeRows: number[] = [];
    for (let op = definite; op < rows.length; op += 1) {
      if (isInPrefix[op] === 1 || (infoAt[op - definite] as number) > blockedReturnEntry) continue;
      unknownOutcomeRows.push(rows[op] as number);
    }
    const combinedRows = Int32Array.from([
      ...tail,
      ...unknownOutcomeRows.slice(-unknownOutcomesMax),
    ]);
    this.#rows = [...(yield* sortByTimeYielding(combinedRows.sort(), this.#columns.invoke))];
    return completedRows;
  }

  *#checkTail(): Coroutine<SearchVerdict> {
    const rows = Int32Array.from(this.#rows.filter((row) => this.#status[row] !== FAIL));
    const { key } = this.#frontier.partition;
    return yield* checkRows(this.#relaxedColumns, { key, rows }, this.#model, this.#machineOptions);
  }

  /**
   * Relaxes the rows that the violation does not need. It starts with the earliest, so the latest
   * remain.
   */
  *#shrink(rows: readonly number[]): Coroutine<void> {
    if (rows.length === 0) return;
    for (const row of rows) this.#relax(row);
    if ((yield* this.#checkTail()) === 'violation') return;
    for (const row of rows) this.#status[row] = OK;
    if (rows.length === 1) return;
    const middle = rows.length >> 1;
    yield* this.#shrink(rows.slice(0, middle));
    yield* this.#shrink(rows.slice(middle));
  }

  #relax(row: number): void {
    this.#status[row] = this.#readOnlyRows.has(row) ? FAIL : INFO;
  }

  /** Whether the operation returned a result to its client, which could be wrong. */
  #hasResult(row: number): boolean {
    return this.#readOnlyRows.has(row) || this.#columns.result[row] !== 0;
  }
}

/**
 * Checks some rows of one key, given in call order. Returns `paused` if the step limit is reached.
 */
export function* checkRows(
  columns: Columns,
  { key, rows }: Pick<Partition, 'key' | 'rows'>,
  model: CompiledModel,
  machineOptions: MachineOptions = {},
): Coroutine<SearchVerdict> {
  const partition = yield* buildPartition(columns, key, rows);
  const machine = yield* compileMachine(columns, partition, model, machineOptions);
  const decision = yield* PartitionDecision.create(partition, machine, allOn, 7);
  return yield* decision.run(attemptSteps + 4 * rows.length);
}

/** The most operations to test as suspects. */
const suspectsMax = 20;
