/**
 * A fast path of the linearizability check, which tries one likely order for all keys in a single
 * sweep. Operations take effect in the order of their returns, each preceded if necessary by a
 * pending write that makes it legal, and a read takes effect as soon as it is legal. A key whose
 * operations are all legal in this order is linearizable. It then needs no search, whose setup
 * dominates the cost of keys with few operations. The sweep proves nothing about the other keys.
 */
import { FAIL, INFO, type Columns } from '../columns.ts';
import type { ValueSteps } from '../model.ts';
import { yieldMask, type Coroutine } from '../coroutine.ts';
import { sortByTimeYielding } from './partition.ts';

const none = -1;

/**
 * If keys have more operations than this on average, the setup of the full search is worthwhile and
 * the sweep is skipped.
 */
const operationsMax = 100;

/**
 * Returns 1 for each row that needs no further check, because its key is legal in this order or it
 * is an eventually consistent read.
 */
export function* settledRows(
  columns: Columns,
  rowPartitions: Int32Array | undefined,
  transitions: ValueSteps,
): Coroutine<Uint8Array> {
  const { invoke, end, status, eventual, count } = columns;
  if (count > operationsMax * countKeys(columns, rowPartitions)) return eventual;
  const byCall = new Int32Array(count);
  let size = 0;
  for (let row = 0; row < count; row += 1) {
    if (status[row] === FAIL || eventual[row] === 1) continue;
    byCall[size] = row;
    size += 1;
  }
  const calls = yield* sortByTimeYielding(byCall.subarray(0, size), invoke);
  // Info operations, whose outcome is unknown, are excluded. They never return, so the insertion
  // sort would move each past all other rows.
  const returns = yield* sortByTimeYielding(
    calls.filter((row) => status[row] !== INFO),
    end,
  );
  const sweep = new Sweep(columns, rowPartitions, transitions);
  let call = 0;
  for (let at = 0; at < returns.length; at += 1) {
    if ((at & yieldMask) === yieldMask) yield;
    const row = returns[at] as number;
    for (; call < size; call += 1) {
      const calledRow = calls[call] as number;
      if ((invoke[calledRow] as number) > (end[row] as number)) break;
      sweep.onCall(calledRow);
    }
    sweep.onReturn(row);
  }
  const settled = Uint8Array.from(eventual);
  for (let at = 0; at < size; at += 1) {
    const row = calls[at] as number;
    if (sweep.isLegal(row)) settled[row] = 1;
  }
  return settled;
}

function countKeys({ table }: Columns, rowPartitions: Int32Array | undefined): number {
  if (rowPartitions === undefined) return 1;
  const seen = new Uint8Array(table.size);
  let keyCount = 0;
  for (const key of rowPartitions) {
    if (seen[key] === 0) keyCount += 1;
    seen[key] = 1;
  }
  return keyCount;
}

class Sweep {
  readonly #status: Uint8Array;
  readonly #end: Float64Array;
  readonly #rowPartitions: Int32Array | undefined;
  readonly #transitions: ValueSteps;
  /** The current value of each key, or `none` if this order has failed for the key. */
  readonly #state: Int32Array;
  /**
   * Linked lists of the operations that were called but have not taken effect: the head for each
   * key, and the successor of each row.
   */
  readonly #pendingHead: Int32Array;
  readonly #pendingNext: Int32Array;
  readonly #hasTakenEffect: Uint8Array;
  /**
   * The remaining budget of visits to pending operations. Keys with many concurrent operations are
   * left to the search.
   */
  #visitsLeft: number;

  constructor(
    { status, end, count, table }: Columns,
    rowPartitions: Int32Array | undefined,
    transitions: ValueSteps,
  ) {
    const keyCount = rowPartitions === undefined ? 1 : table.size;
    this.#status = status;
    this.#end = end;
    this.#rowPartitions = rowPartitions;
    this.#transitions = transitions;
    this.#state = new Int32Array(keyCount).fill(transitions.initial);
    if (transitions.initialOf !== undefined)
      for (const key of new Set(rowPartitions)) this.#state[key] = transitions.initialOf(key);
    this.#pendingHead = new Int32Array(keyCount).fill(none);
    this.#pendingNext = new Int32Array(count);
    this.#hasTakenEffect = new Uint8Array(count);
    this.#visitsLeft = 64 * count;
  }

  isLegal(row: number): boolean {
    return this.#state[this.#keyOf(row)] !== none;
  }

  onCall(row: number): void {
    const key = this.#keyOf(row);
    const state = this.#state[key] as number;
    if (state === none) return;
    if (this.#transitions.reads(row)) {
      if (this.#status[row] === INFO) return;
      if (this.#transitions.after(state, row) !== none) {
        this.#hasTakenEffect[row] = 1;
        return;
      }
    }
    this.#pendingNext[row] = this.#pendingHead[key] as number;
    this.#pendingHead[key] = row;
  }

  onReturn(row: number): void {
    const key = this.#keyOf(row);
    if (this.#hasTakenEffect[row] === 1 || this.#state[key] === none) return;
    if (this.#transitions.after(this.#state[key] as number, row) === none) {
      const producer = this.#producerFor(row, key);
      if (producer !== none) this.#apply(producer, key);
      if (this.#hasTakenEffect[row] === 1) return;
    }
    this.#apply(row, key);
  }

  #keyOf(row: number): number {
    return this.#rowPartitions === undefined ? 0 : (this.#rowPartitions[row] as number);
  }

  /** Among the pending writes that would make `row` legal, returns the one that returns first. */
  #producerFor(row: number, key: number): number {
    const state = this.#state[key] as number;
    let best = none;
    for (
      let pendingRow = this.#pendingHead[key] as number;
      pendingRow !== none;
      pendingRow = this.#pendingNext[pendingRow] as number
    ) {
      this.#visitsLeft -= 1;
      if (pendingRow === row || this.#transitions.reads(pendingRow)) continue;
      const intermediate = this.#transitions.after(state, pendingRow);
      if (intermediate === none || this.#transitions.after(intermediate, row) === none) continue;
      if (best === none || (this.#end[pendingRow] as number) < (this.#end[best] as number))
        best = pendingRow;
    }
    return best;
  }

  /** Applies an operation, and then every pending read that has become legal. */
  #apply(row: number, key: number): void {
    const state =
      this.#visitsLeft < 0 ? none : this.#transitions.after(this.#state[key] as number, row);
    this.#state[key] = state;
    this.#hasTakenEffect[row] = 1;
    if (state === none) return;
    let previous = none;
    for (
      let pendingRow = this.#pendingHead[key] as number;
      pendingRow !== none;
      pendingRow = this.#pendingNext[pendingRow] as number
    ) {
      this.#visitsLeft -= 1;
      if (this.#hasTakenEffect[pendingRow] === 0 && this.#transitions.reads(pendingRow)) {
        if (this.#transitions.after(state, pendingRow) !== none)
          this.#hasTakenEffect[pendingRow] = 1;
      }
      if (this.#hasTakenEffect[pendingRow] === 0) previous = pendingRow;
      else if (previous === none) this.#pendingHead[key] = this.#pendingNext[pendingRow] as number;
      else this.#pendingNext[previous] = this.#pendingNext[pendingRow] as number;
    }
  }
}
