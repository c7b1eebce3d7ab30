/**
 * A cheap backtracking search for keys with few operations, which runs directly on interned values.
 * It tries the operation that returns first, and undoes its last choice at a dead end. Any order
 * that it finds is a valid linearization. If it finds none within a small budget, the key goes to
 * the full search, whose machine takes longer to compile than most such keys take here.
 */
import type { Partition, ValueSteps } from '../model.ts';

const none = -1;

/** For a key with more operations, compiling a machine is worthwhile. */
const operationsMax = 500;

/** The budget of model steps for each operation of the key. */
const looksEach = 16;

export function isSoonLegal(partition: Partition, steps: ValueSteps): boolean {
  if (partition.rows.length > operationsMax) return false;
  return new ShortSearch(partition, steps).isLegal();
}

class ShortSearch {
  readonly #partition: Partition;
  readonly #steps: ValueSteps;
  readonly #isTaken: Uint8Array;
  /**
   * Parallel stacks of the linearized operations, the state before each, and its index among the
   * candidates (`none` for a read that was taken without branching).
   */
  readonly #taken: number[] = [];
  readonly #before: number[] = [];
  readonly #choice: number[] = [];
  /** The first operation that has not been linearized. */
  #first = 0;
  #state: number;
  #looks: number;
  /** The operations that may be linearized next. The one that returns first is at the front. */
  readonly #open: number[] = [];

  constructor(partition: Partition, steps: ValueSteps) {
    this.#partition = partition;
    this.#steps = steps;
    this.#isTaken = new Uint8Array(partition.rows.length);
    this.#state = steps.initial;
    this.#looks = looksEach * partition.rows.length;
  }

  isLegal(): boolean {
    const { definite } = this.#partition;
    let choice = 0;
    while (this.#looks > 0) {
      while (this.#first < definite && this.#isTaken[this.#first] === 1) this.#first += 1;
      if (this.#first === definite) return true;
      const read = choice === 0 ? this.#openNow() : none;
      if (read !== none) {
        this.#take(read, none);
        continue;
      }
      choice = this.#nextChoice(choice);
      if (choice === none) {
        choice = this.#takeBack();
        if (choice === none) return false;
        this.#openNow();
      } else {
        this.#take(this.#open[choice] as number, choice);
        choice = 0;
      }
    }
    return false;
  }

  /**
   * Collects the candidates. Returns a legal read as soon as it finds one, because that can be
   * taken without branching, and otherwise `none`.
   */
  #openNow(): number {
    const { rows, definite, callEntry, returnEntry, infoAt } = this.#partition;
    const open = this.#open;
    open.length = 0;
    let due = 2 * definite;
    for (let op = this.#first; op < definite && (callEntry[op] as number) < due; op += 1) {
      if (this.#isTaken[op] === 1) continue;
      const row = rows[op] as number;
      if (this.#steps.reads(row) && this.#after(this.#state, op) !== none) return op;
      const end = returnEntry[op] as number;
      open.push(op);
      if (end > due) continue;
      due = end;
      [open[0], open[open.length - 1]] = [op, open[0] as number];
    }
    for (let info = 0; info < infoAt.length && (infoAt[info] as number) <= due; info += 1) {
      if (this.#isTaken[definite + info] === 0) open.push(definite + info);
    }
    return none;
  }

  /** Returns the index of the first legal candidate at or after `choice`. */
  #nextChoice(choice: number): number {
    const { rows, definite } = this.#partition;
    for (let at = choice; at < this.#open.length; at += 1) {
      const op = this.#open[at] as number;
      const isUnseen = op >= definite && this.#steps.reads(rows[op] as number);
      if (!isUnseen && this.#after(this.#state, op) !== none) return at;
    }
    return none;
  }

  #take(op: number, choice: number): void {
    this.#taken.push(op);
    this.#before.push(this.#state);
    this.#choice.push(choice);
    this.#state = this.#after(this.#state, op);
    this.#isTaken[op] = 1;
  }

  /**
   * Undoes operations back to the last branch point, and returns the index of the next candidate
   * there.
   */
  #takeBack(): number {
    let choice = none;
    while (choice === none && this.#taken.length > 0) {
      const op = this.#taken.pop() as number;
      this.#state = this.#before.pop() as number;
      choice = this.#choice.pop() as number;
      this.#isTaken[op] = 0;
      if (op < this.#first) this.#first = op;
    }
    return choice === none ? none : choice + 1;
  }

  #after(state: number, op: number): number {
    this.#looks -= 1;
    return this.#steps.after(state, this.#partition.rows[op] as number);
  }
}
