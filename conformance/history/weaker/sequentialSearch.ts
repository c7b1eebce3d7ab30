/**
 * A depth-first search for a legal order of all operations that preserves each process's order.
 * Each step takes the next operation of some process. Visited configurations are cached by a 64-bit
 * hash of the operations taken and the state of every partition. Keys cannot be checked separately,
 * because sequential consistency of each key does not imply it for the whole history.
 *
 * As in the linearizability search, a legal read-only operation is taken without branching. It is
 * the next operation of its process, so moving it to the front preserves program order. An
 * operation of unknown outcome may take effect at any time after the earlier operations of its
 * process, or never.
 */
import type { Machine, Partition } from '../model.ts';
import type { Coroutine } from '../coroutine.ts';
import { HashedVisitedSet } from '../search/visited.ts';

/**
 * An operation in the search: its row in the history, its partition, its effect (the ID of its
 * transition in that partition's state machine, or -1 if it is never legal), and whether it is
 * read-only.
 */
export interface SearchOperation {
  readonly row: number;
  readonly partitionIndex: number;
  readonly effect: number;
  readonly isReadOnly: boolean;
}

export interface SequentialInput {
  readonly machines: readonly Machine[];
  readonly operations: readonly SearchOperation[];
  /** The successful operations of each process, in order, as indexes into `operations`. */
  readonly sessions: readonly (readonly number[])[];
  /**
   * The operations of unknown outcome. Each must follow the first `predecessorCount` operations of
   * its session.
   */
  readonly indeterminate: readonly {
    readonly op: number;
    readonly session: number;
    readonly predecessorCount: number;
  }[];
}

export interface SequentialBudget {
  readonly maxSteps: number;
  readonly untilMs: number;
  readonly maxMemoryBytes: number;
}

/**
 * Selects and orders the operations to try next. `heads` holds the index of each session's next
 * operation.
 */
export type Guide = (candidates: number[], heads: Int32Array, isTaken: Uint8Array) => number[];

interface Frame {
  readonly candidates: readonly number[];
  next: number;
  /** The number of operations taken before the step that led to this frame. */
  readonly undoDepth: number;
}

const yieldSteps = 500;

export class SequentialSearch {
  readonly #input: SequentialInput;
  readonly #seed: number;
  readonly #heads: Int32Array;
  readonly #states: Int32Array;
  readonly #isUnknownTaken: Uint8Array;
  readonly #taken: { op: number; previousState: number; unknownIndex: number }[] = [];
  readonly #visited = new HashedVisitedSet(1024);
  readonly #sessionOf: Int32Array;
  readonly #guide: Guide | undefined;
  readonly #isTaken: Uint8Array;
  /** Length of the common prefix of `best` and the current order. */
  #sharedPrefixLength = 0;
  #remaining: number;
  #hashLow = 0;
  #hashHigh = 0;
  steps = 0;
  best: number[] = [];
  /** The states of all partitions after `best`. */
  bestStates: Int32Array;

  /** A `guide` may exclude valid orders, so only `ok` is conclusive. */
  constructor(input: SequentialInput, seed: number, guide?: Guide) {
    this.#guide = guide;
    this.#isTaken = new Uint8Array(input.operations.length);
    this.#input = input;
    this.#seed = seed;
    this.#heads = new Int32Array(input.sessions.length);
    this.#states = Int32Array.from(input.machines, ({ initial }) => initial);
    this.bestStates = this.#states.slice();
    this.#isUnknownTaken = new Uint8Array(input.indeterminate.length);
    this.#sessionOf = new Int32Array(input.operations.length).fill(-1);
    input.sessions.forEach((members, session) => {
      for (const op of members) this.#sessionOf[op] = session;
    });
    this.#remaining = input.sessions.reduce((sum, members) => sum + members.length, 0);
  }

  *run(budget: SequentialBudget): Coroutine<'ok' | 'violation' | 'steps' | 'time' | 'memory'> {
    const frames: Frame[] = [];
    const first = this.#enterConfiguration(0);
    if (first === 'done') return 'ok';
    if (first !== undefined) frames.push(first);
    while (frames.length > 0) {
      const frame = frames.at(-1) as Frame;
      const candidate = frame.candidates[frame.next];
      if (candidate === undefined) {
        frames.pop();
        this.#undo(frame.undoDepth);
        continue;
      }
      frame.next += 1;
      const undoDepth = this.#taken.length;
      this.#take(candidate);
      const nextFrame = this.#enterConfiguration(undoDepth);
      if (nextFrame === 'done') return 'ok';
      if (nextFrame === undefined) this.#undo(undoDepth);
      else frames.push(nextFrame);
      if (this.steps % yieldSteps !== 0) continue;
      if (this.steps >= budget.maxSteps) return 'steps';
      if (performance.now() > budget.untilMs) return 'time';
      if (this.#visited.bytes > budget.maxMemoryBytes) return 'memory';
      yield;
    }
    return 'violation';
  }

  /**
   * Takes all legal read-only operations, and returns a frame for the resulting configuration.
   * Returns undefined if it was already visited.
   */
  #enterConfiguration(undoDepth: number): Frame | 'done' | undefined {
    this.steps += 1;
    for (let progressed = true; progressed;) {
      progressed = false;
      for (let session = 0; session < this.#heads.length; session += 1) {
        for (let op = this.#head(session); op !== undefined; op = this.#head(session)) {
          const { isReadOnly, partitionIndex } = this.#operation(op);
          if (!isReadOnly || this.#stateAfter(op) !== this.#states[partitionIndex]) break;
          this.#take(op);
          progressed = true;
        }
      }
    }
    if (this.#taken.length > this.best.length) {
      this.best.length = this.#sharedPrefixLength;
      for (const { op } of this.#taken.slice(this.#sharedPrefixLength)) this.best.push(op);
      this.#sharedPrefixLength = this.best.length;
      this.bestStates = this.#states.slice();
    }
    if (this.#remaining === 0) return 'done';
    if (!this.#visited.add(this.#hashLow, this.#hashHigh, 0)) return undefined;
    const all = this.#candidates();
    const candidates = this.#guide?.(all, this.#heads, this.#isTaken) ?? all;
    return { candidates, next: 0, undoDepth };
  }

  /**
   * Lists the possible next operations in call order, because most histories are nearly
   * linearizable. Operations of unknown outcome come last.
   */
  #candidates(): number[] {
    const found: number[] = [];
    for (let session = 0; session < this.#heads.length; session += 1) {
      const op = this.#head(session);
      if (op !== undefined && this.#stateAfter(op) !== -1) found.push(op);
    }
    const effects = new Set<string>();
    found.sort((a, b) => a - b);
    this.#input.indeterminate.forEach(({ op, session, predecessorCount }, unknownIndex) => {
      if (
        this.#isUnknownTaken[unknownIndex] === 1 ||
        (this.#heads[session] as number) < predecessorCount
      )
        return;
      const { partitionIndex, effect } = this.#operation(op);
      const state = this.#stateAfter(op);
      if (state === -1 || state === this.#states[partitionIndex]) return;
      if (effects.has(`${partitionIndex}:${effect}`)) return;
      effects.add(`${partitionIndex}:${effect}`);
      found.push(op);
    });
    return found;
  }

  #head(session: number): number | undefined {
    return this.#input.sessions[session]?.[this.#heads[session] as number];
  }

  #operation(op: number): SearchOperation {
    return this.#input.operations[op] as SearchOperation;
  }

  #stateAfter(op: number): number {
    const { partitionIndex, effect } = this.#operation(op);
    if (effect < 0) return -1;
    return (this.#input.machines[partitionIndex] as Machine).next(
      this.#states[partitionIndex] as number,
      effect,
    );
  }

  #take(op: number): void {
    const { partitionIndex } = this.#operation(op);
    const previousState = this.#states[partitionIndex] as number;
    const session = this.#sessionOf[op] as number;
    let unknownIndex = -1;
    if (session >= 0) {
      this.#heads[session] = (this.#heads[session] as number) + 1;
      this.#remaining -= 1;
    } else {
      unknownIndex = this.#input.indeterminate.findIndex((each) => each.op === op);
      this.#isUnknownTaken[unknownIndex] = 1;
    }
    this.#setState(partitionIndex, this.#stateAfter(op));
    this.#toggleHash(op, -1);
    this.#isTaken[op] = 1;
    this.#taken.push({ op, previousState, unknownIndex });
  }

  #undo(undoDepth: number): void {
    this.#sharedPrefixLength = Math.min(this.#sharedPrefixLength, undoDepth);
    while (this.#taken.length > undoDepth) {
      const { op, previousState, unknownIndex } = this.#taken.pop() as {
        op: number;
        previousState: number;
        unknownIndex: number;
      };
      const session = this.#sessionOf[op] as number;
      if (session >= 0) {
        this.#heads[session] = (this.#heads[session] as number) - 1;
        this.#remaining += 1;
      } else this.#isUnknownTaken[unknownIndex] = 0;
      this.#isTaken[op] = 0;
      this.#setState(this.#operation(op).partitionIndex, previousState);
      this.#toggleHash(op, -1);
    }
  }

  #setState(partitionIndex: number, state: number): void {
    this.#toggleHash(partitionIndex, this.#states[partitionIndex] as number);
    this.#states[partitionIndex] = state;
    this.#toggleHash(partitionIndex, state);
  }

  /**
   * Toggles one element of the hash: operation `a` is taken (`b` is -1), or partition `a` is in
   * state `b`.
   */
  #toggleHash(a: number, b: number): void {
    this.#hashLow ^= mixHash(a, b, this.#seed);
    this.#hashHigh ^= mixHash(b, a, this.#seed ^ 0x3c6ef372);
  }
}

function mixHash(a: number, b: number, seed: number): number {
  let h = Math.imul(a + 0x9e3779b1, 0x85ebca6b) ^ seed;
  h = Math.imul(h ^ (h >>> 15), 0x2c1b3c6d) ^ Math.imul(b + 0x7f4a7c15, 0xc2b2ae35);
  h = Math.imul(h ^ (h >>> 13), 0x297a2d39);
  return h ^ (h >>> 16);
}

/** Converts the operations of a partition for the search. */
export function searchOperationsOf(
  partition: Partition,
  machine: Machine,
  partitionIndex: number,
): SearchOperation[] {
  return Array.from(partition.rows, (row, op) => {
    const effect = machine.effect[op] as number;
    return { row, partitionIndex, effect, isReadOnly: effect >= 0 && machine.pure[effect] === 1 };
  });
}
