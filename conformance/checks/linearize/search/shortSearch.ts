/**
 * A cheap backtracking linearizability search for keys with few operations, which runs directly on
 * interned values. It tries the operation that returns first, and undoes its last choice at a dead
 * end. Any order that it finds is a valid linearization. If it finds none within a small budget,
 * the key goes to the full search. That search must first compile the model to a state machine,
 * which takes longer than most such keys take here.
 */
import type { Partition, ValueSteps } from '../model.ts';

const none = -1;

/** For a key with more operations than this, the full search is worth its setup. */
const operationsMax = 500;

/** The budget of model steps for each operation of the key. */
const stepsPerOperation = 16;

export function passesShortSearch(partition: Partition, transitions: ValueSteps): boolean {
  if (partition.rows.length > operationsMax) return false;
  return new ShortSearch(partition, transitions).isLegal();
}

class ShortSearch {
  readonly #partition: Partition;
  readonly #transitions: ValueSteps;
  readonly #isLinearized: Uint8Array;
  /**
   * Parallel stacks of the linearized operations, the state before each, and its index among the
   * candidates (`none` for a read that was taken without branching).
   */
  readonly #linearizedOps: number[] = [];
  readonly #previousStates: number[] = [];
  readonly #choices: number[] = [];
  /** The first operation that has not been linearized. */
  #firstRemainingOp = 0;
  #state: number;
  #stepsLeft: number;
  /** The operations that may be linearized next. The one that returns first is at the front. */
  readonly #candidates: number[] = [];

  constructor(partition: Partition, transitions: ValueSteps) {
    this.#partition = partition;
    this.#transitions = transitions;
    this.#isLinearized = new Uint8Array(partition.rows.length);
    this.#state = transitions.initialOf?.(partition.key) ?? transitions.initial;
    this.#stepsLeft = stepsPerOperation * partition.rows.length;
  }

  isLegal(): boolean {
    const { definite } = this.#partition;
    let choice = 0;
    while (this.#stepsLeft > 0) {
      while (this.#firstRemainingOp < definite && this.#isLinearized[this.#firstRemainingOp] === 1)
        this.#firstRemainingOp += 1;
      if (this.#firstRemainingOp === definite) return true;
      const legalRead = choice === 0 ? this.#collectCandidates() : none;
      if (legalRead !== none) {
        this.#linearize(legalRead, none);
        continue;
      }
      choice = this.#nextChoice(choice);
      if (choice === none) {
        choice = this.#backtrack();
        if (choice === none) return false;
        this.#collectCandidates();
      } else {
        this.#linearize(this.#candidates[choice] as number, choice);
        choice = 0;
      }
    }
    return false;
  }

  /**
   * Collects the candidates: the definite (successfully completed) operations and the info
   * operations (unknown outcome) that were called before the first remaining return. Returns a
   * legal read as soon as it finds one, because that can be taken without branching, and otherwise
   * `none`.
   */
  #collectCandidates(): number {
    const { rows, definite, callEntry, returnEntry, infoAt } = this.#partition;
    const candidates = this.#candidates;
    candidates.length = 0;
    let firstReturn = 2 * definite;
    for (
      let op = this.#firstRemainingOp;
      op < definite && (callEntry[op] as number) < firstReturn;
      op += 1
    ) {
      if (this.#isLinearized[op] === 1) continue;
      const row = rows[op] as number;
      if (this.#transitions.reads(row) && this.#step(this.#state, op) !== none) return op;
      const end = returnEntry[op] as number;
      candidates.push(op);
      if (end > firstReturn) continue;
      firstReturn = end;
      [candidates[0], candidates[candidates.length - 1]] = [op, candidates[0] as number];
    }
    for (
      let infoIndex = 0;
      infoIndex < infoAt.length && (infoAt[infoIndex] as number) <= firstReturn;
      infoIndex += 1
    ) {
      if (this.#isLinearized[definite + infoIndex] === 0) candidates.push(definite + infoIndex);
    }
    return none;
  }

  /** Returns the index of the first legal candidate at or after `choice`. */
  #nextChoice(choice: number): number {
    const { rows, definite } = this.#partition;
    for (let at = choice; at < this.#candidates.length; at += 1) {
      const op = this.#candidates[at] as number;
      const isInfoRead = op >= definite && this.#transitions.reads(rows[op] as number);
      if (!isInfoRead && this.#step(this.#state, op) !== none) return at;
    }
    return none;
  }

  #linearize(op: number, choice: number): void {
    this.#linearizedOps.push(op);
    this.#previousStates.push(this.#state);
    this.#choices.push(choice);
    this.#state = this.#step(this.#state, op);
    this.#isLinearized[op] = 1;
  }

  /**
   * Undoes operations back to the last branch point, and returns the index of the next candidate
   * there.
   */
  #backtrack(): number {
    let choice = none;
    while (choice === none && this.#linearizedOps.length > 0) {
      const op = this.#linearizedOps.pop() as number;
      this.#state = this.#previousStates.pop() as number;
      choice = this.#choices.pop() as number;
      this.#isLinearized[op] = 0;
      if (op < this.#firstRemainingOp) this.#firstRemainingOp = op;
    }
    return choice === none ? none : choice + 1;
  }

  #step(state: number, op: number): number {
    this.#stepsLeft -= 1;
    return this.#transitions.after(state, this.#partition.rows[op] as number);
  }
}
