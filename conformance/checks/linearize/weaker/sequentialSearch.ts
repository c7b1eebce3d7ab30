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
  readonly deadlineMs: number;
  readonly maxMemoryBytes: number;
}

/**
 * Selects and orders the operations to try next. `sessionCursors` holds the index of each session's next
 * operation, and `isTaken` marks the operations that are already in the order.
 */
export type Guide = (
  candidates: number[],
  sessionCursors: Int32Array,
  isTaken: Uint8Array,
) => number[];

interface Frame {
  readonly candidates: readonly number[];
  next: number;
  /** The number of operations taken before the step that led to this frame. */
  readonly undoDepth: number;
}

const stepsPerYield = 500;

export class SequentialSearch {
  readonly #input: SequentialInput;
  readonly #seed: number;
  readonly #sessionCursors: Int32Array;
  readonly #states: Int32Array;
  readonly #isIndeterminateTaken: Uint8Array;
  readonly #order: { op: number; previousState: number; unknownIndex: number }[] = [];
  readonly #visited = new HashedVisitedSet(1024);
  readonly #sessionOf: Int32Array;
  readonly #guide: Guide | undefined;
  readonly #isTaken: Uint8Array;
  /** Length of the common prefix of `best` and the current order. */
  #sharedPrefixLength = 0;
  #remainingCount: number;
  #hashLow = 0;
  #hashHigh = 0;
  steps = 0;
  /** The longest legal order found so far. */
  best: number[] = [];
  /** The states of all partitions after `best`. */
  bestStates: Int32Array;

  /** A `guide` may exclude valid orders, so with a guide only the verdict `ok` is conclusive. */
  constructor(input: SequentialInput, seed: number, guide?: Guide) {
    this.#guide = guide;
    this.#isTaken = new Uint8Array(input.operations.length);
    this.#input = input;
    this.#seed = seed;
    this.#sessionCursors = new Int32Array(input.sessions.length);
    this.#states = Int32Array.from(input.machines, ({ initial }) => initial);
    this.bestStates = this.#states.slice();
    this.#isIndeterminateTaken = new Uint8Array(input.indeterminate.length);
    this.#sessionOf = new Int32Array(input.operations.length).fill(-1);
    input.sessions.forEach((members, session) => {
      for (const op of members) this.#sessionOf[op] = session;
    });
    this.#remainingCount = input.sessions.reduce((sum, members) => sum + members.length, 0);
  }

  *run(budget: SequentialBudget): Coroutine<'ok' | 'violation' | 'steps' | 'time' | 'memory'> {
    const frames: Frame[] = [];
    const firstFrame = this.#enterConfiguration(0);
    if (firstFrame === 'done') return 'ok';
    if (firstFrame !== undefined) frames.push(firstFrame);
    while (frames.length > 0) {
      const frame = frames.at(-1) as Frame;
      const candidate = frame.candidates[frame.next];
      if (candidate === undefined) {
        frames.pop();
        this.#undo(frame.undoDepth);
        continue;
      }
      frame.next += 1;
      const undoDepth = this.#order.length;
      this.#take(candidate);
      const nextFrame = this.#enterConfiguration(undoDepth);
      if (nextFrame === 'done') return 'ok';
      if (nextFrame === undefined) this.#undo(undoDepth);
      else frames.push(nextFrame);
      if (this.steps % stepsPerYield !== 0) continue;
      if (this.steps >= budget.maxSteps) return 'steps';
      if (performance.now() > budget.deadlineMs) return 'time';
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
    for (let hasProgressed = true; hasProgressed;) {
      hasProgressed = false;
      for (let session = 0; session < this.#sessionCursors.length; session += 1) {
        for (
          let op = this.#nextOperationOf(session);
          op !== undefined;
          op = this.#nextOperationOf(session)
        ) {
          const { isReadOnly, partitionIndex } = this.#operation(op);
          if (!isReadOnly || this.#stateAfter(op) !== this.#states[partitionIndex]) break;
          this.#take(op);
          hasProgressed = true;
        }
      }
    }
    if (this.#order.length > this.best.length) {
      this.best.length = this.#sharedPrefixLength;
      for (const { op } of this.#order.slice(this.#sharedPrefixLength)) this.best.push(op);
      this.#sharedPrefixLength = this.best.length;
      this.bestStates = this.#states.slice();
    }
    if (this.#remainingCount === 0) return 'done';
    if (!this.#visited.add(this.#hashLow, this.#hashHigh, 0)) return undefined;
    const legalOperations = this.#candidates();
    const candidates =
      this.#guide?.(legalOperations, this.#sessionCursors, this.#isTaken) ?? legalOperations;
    return { candidates, next: 0, undoDepth };
  }

  /**
   * Lists the possible next operations in call order, because most histories are nearly
   * linearizable. Operations of unknown outcome come last.
   */
  #candidates(): number[] {
    const candidates: number[] = [];
    for (let session = 0; session < this.#sessionCursors.length; session += 1) {
      const op = this.#nextOperationOf(session);
      if (op !== undefined && this.#stateAfter(op) !== -1) candidates.push(op);
    }
    const triedEffects = new Set<string>();
    candidates.sort((a, b) => a - b);
    this.#input.indeterminate.forEach(({ op, session, predecessorCount }, unknownIndex) => {
      if (
        this.#isIndeterminateTaken[unknownIndex] === 1 ||
        (this.#sessionCursors[session] as number) < predecessorCount
      )
        return;
      const { partitionIndex, effect } = this.#operation(op);
      const state = this.#stateAfter(op);
      if (state === -1 || state === this.#states[partitionIndex]) return;
      if (triedEffects.has(`${partitionIndex}:${effect}`)) return;
      triedEffects.add(`${partitionIndex}:${effect}`);
      candidates.push(op);
    });
    return candidates;
  }

  #nextOperationOf(session: number): number | undefined {
    return this.#input.sessions[session]?.[this.#sessionCursors[session] as number];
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
      this.#sessionCursors[session] = (this.#sessionCursors[session] as number) + 1;
      this.#remainingCount -= 1;
    } else {
      unknownIndex = this.#input.indeterminate.findIndex((each) => each.op === op);
      this.#isIndeterminateTaken[unknownIndex] = 1;
    }
    this.#setState(partitionIndex, this.#stateAfter(op));
    this.#toggleHash(op, -1);
    this.#isTaken[op] = 1;
    this.#order.push({ op, previousState, unknownIndex });
  }

  #undo(undoDepth: number): void {
    this.#sharedPrefixLength = Math.min(this.#sharedPrefixLength, undoDepth);
    while (this.#order.length > undoDepth) {
      const { op, previousState, unknownIndex } = this.#order.pop()!;
      const session = this.#sessionOf[op] as number;
      if (session >= 0) {
        this.#sessionCursors[session] = (this.#sessionCursors[session] as number) - 1;
        this.#remainingCount += 1;
      } else this.#isIndeterminateTaken[unknownIndex] = 0;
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
