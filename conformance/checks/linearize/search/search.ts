/**
 * Wing and Gong's linearizability search with Lowe's memoization, over one partition. The search is
 * depth first. Each step linearizes an operation from the window: the operations that are called
 * before the first remaining return. The partition is linearizable exactly when some path takes all
 * definite operations, which are those that completed successfully. Info operations, whose outcome
 * is unknown, are optional.
 *
 * An entry is a position in the time-ordered list of calls and returns. An effect is what an
 * operation requires of the state and does to it, regardless of its process and timing.
 *
 * switches.ts lists the optimizations. The search can be paused and resumed, so that keys can share
 * a budget (see conformance/checks/linearize/search/decideHistory.ts).
 */
import { doubleCapacity } from '../../../base/collections/int32List.ts';
import type { Machine, Partition } from '../model.ts';
import { yieldMask, type Coroutine } from '../coroutine.ts';
import { DominanceVisitedSet, InfoGroups } from './infoGroups.ts';
import { ProducerTracker } from './lastMaker.ts';
import type { Switches } from './switches.ts';
import { ExactVisitedSet, HashedVisitedSet, type VisitedSet } from './visited.ts';

export type SearchVerdict = 'ok' | 'violation' | 'paused';

/** The number of integers in a stack frame. */
const frameSize = 5;

export class LinearizationSearch {
  readonly #partition: Partition;
  readonly #machine: Machine;
  readonly #callList: CallList;
  readonly #infoGroups: InfoGroups;
  readonly #producers: ProducerTracker | undefined;
  readonly #visited: VisitedSet;
  /**
   * True if the visited set prunes a configuration that used more info operations than an earlier
   * one (see infoGroups.ts). Info operations are then left out of the hash.
   */
  readonly #usesDominance: boolean;
  readonly #immediateEffects: Uint8Array;
  readonly #sharedEffects: Uint8Array;
  readonly #zobristKeys: Int32Array;
  /** A stack of the linearized operations, in order. */
  readonly #order: Int32Array;
  #orderLength = 0;
  #hashLow = 0;
  #hashHigh = 0;
  /** The candidates of all frames, as pairs of an operation and the state that it produces. */
  #candidates: Int32Array = new Int32Array(64);
  #candidatesEnd = 0;
  /**
   * The search stack. A frame holds the start of its candidates, its next candidate, the length of
   * the order on entry, its state, and the entry of the first remaining return.
   */
  #frames: Int32Array = new Int32Array(64);
  #frameCount = 0;
  #hasStarted = false;
  #isLinearized = false;
  readonly #best: Int32Array;
  #bestLength = 0;
  /** The entry of the first return that the best order (see `best`) does not include. */
  #bestReturn = 0;
  /** The length of the prefix that the current order shares with the best one. */
  #commonPrefixLength = 0;
  bestState: number;
  steps = 0;

  static *create(
    partition: Partition,
    machine: Machine,
    switches: Switches,
    seed: number,
  ): Coroutine<LinearizationSearch> {
    const list = yield* CallList.create(partition);
    const keys = yield* createZobristKeys(partition.rows.length, seed);
    const tracksProducers = switches.lastMaker && machine.known !== undefined;
    const producers = tracksProducers
      ? yield* ProducerTracker.create(partition, machine, machine.known)
      : undefined;
    return new LinearizationSearch(partition, machine, switches, { list, keys, producers });
  }

  private constructor(
    partition: Partition,
    machine: Machine,
    switches: Switches,
    {
      list,
      keys,
      producers,
    }: { list: CallList; keys: Int32Array; producers: ProducerTracker | undefined },
  ) {
    const size = partition.rows.length;
    this.#partition = partition;
    this.#machine = machine;
    this.#callList = list;
    this.#infoGroups = new InfoGroups(partition, machine, switches.infoOnDemand);
    this.#producers = producers;
    this.#usesDominance =
      switches.hashedMemory && switches.infoDominance && this.#infoGroups.fitsDominanceTable;
    this.#visited = this.#usesDominance
      ? new DominanceVisitedSet(this.#infoGroups.usage)
      : switches.hashedMemory
        ? new HashedVisitedSet()
        : new ExactVisitedSet();
    this.#immediateEffects = immediateEffects(machine, switches.readsAtOnce);
    this.#sharedEffects = sharedEffects(machine, switches.sameEffectOnce);
    this.#zobristKeys = keys;
    this.#order = new Int32Array(size);
    this.#best = new Int32Array(size);
    this.bestState = machine.initial;
  }

  get memoryBytes(): number {
    const integerCount = this.#candidates.length + this.#frames.length + 10 * this.#order.length;
    return this.#visited.bytes + 4 * integerCount;
  }

  /**
   * The legal prefix of a linearization that reaches furthest in time. Ties go to the longer
   * prefix.
   */
  get best(): Int32Array {
    return this.#best.subarray(0, this.#bestLength);
  }

  /** The number of operations in the best order or the current one, whichever is longer. */
  get placedCount(): number {
    return Math.max(this.#bestLength, this.#orderLength);
  }

  /** Continues the search for about `steps` more steps. */
  run(steps: number): SearchVerdict {
    const stepLimit = this.steps + steps;
    if (!this.#hasStarted) {
      this.#hasStarted = true;
      this.#enter(this.#machine.initial, 0);
    }
    while (this.#frameCount > 0 && !this.#isLinearized) {
      if (this.steps >= stepLimit) return 'paused';
      this.#advance();
    }
    return this.#isLinearized ? 'ok' : 'violation';
  }

  /** Takes the next candidate of the top frame, or pops the frame if it has none left. */
  #advance(): void {
    const frames = this.#frames;
    const frame = frameSize * (this.#frameCount - 1);
    const at = frames[frame + 1] as number;
    if (at === this.#candidatesEnd) {
      this.#candidatesEnd = frames[frame] as number;
      this.#frameCount -= 1;
      const firstReturn = frames[frame + 4] as number;
      if (
        firstReturn > this.#bestReturn ||
        (firstReturn === this.#bestReturn && this.#orderLength > this.#bestLength)
      ) {
        this.#saveBest(frames[frame + 3] as number);
        this.#bestReturn = firstReturn;
      }
      this.#undo(frames[frame + 2] as number);
      return;
    }
    frames[frame + 1] = at + 2;
    const undoLength = this.#orderLength;
    const op = this.#candidates[at] as number;
    const nextState = this.#candidates[at + 1] as number;
    this.#take(op);
    const effect = this.#machine.effect[op] as number;
    if (this.#producers?.isDeadEnd(frames[frame + 3] as number, nextState, effect) === true) {
      this.#undo(undoLength);
      return;
    }
    this.#enter(nextState, undoLength);
  }

  /**
   * Enters `state`, and pushes a frame unless the configuration was visited before. `undoLength` is the
   * length of the order before the step that led here.
   */
  #enter(state: number, undoLength: number): void {
    this.steps += 1;
    const start = this.#candidatesEnd;
    const firstReturn = this.#scanWindow(state);
    if (this.#callList.isEmpty) {
      this.#isLinearized = true;
      this.#saveBest(state);
      return;
    }
    const linearizedOps = this.#order.subarray(0, this.#orderLength);
    if (!this.#visited.add(this.#hashLow, this.#hashHigh, state, linearizedOps)) {
      this.#candidatesEnd = start;
      this.#undo(undoLength);
      return;
    }
    const frame = frameSize * this.#frameCount;
    if (frame + frameSize > this.#frames.length) this.#frames = doubleCapacity(this.#frames);
    this.#frames[frame] = start;
    this.#frames[frame + 1] = start;
    this.#frames[frame + 2] = undoLength;
    this.#frames[frame + 3] = state;
    this.#frames[frame + 4] = firstReturn;
    this.#frameCount += 1;
  }

  #saveBest(state: number): void {
    this.#best.set(
      this.#order.subarray(this.#commonPrefixLength, this.#orderLength),
      this.#commonPrefixLength,
    );
    this.#bestLength = this.#orderLength;
    this.#commonPrefixLength = this.#orderLength;
    this.bestState = state;
  }

  /**
   * Scans the window once, taking legal reads immediately and collecting the other candidates.
   * Returns the entry of the return that ends the window.
   */
  #scanWindow(state: number): number {
    const { entryOp } = this.#partition;
    const { effect } = this.#machine;
    const list = this.#callList;
    const next = list.next;
    const info = this.#infoGroups.isEmpty ? undefined : this.#infoGroups;
    info?.clearDemand();
    const start = this.#candidatesEnd;
    let previousEntry = list.head;
    let entry = next[previousEntry] as number;
    while (entry !== list.head) {
      const op = entryOp[entry] as number;
      if (op < 0) break;
      const opEffect = effect[op] as number;
      const nextState = this.#machine.next(state, opEffect);
      // A read is taken immediately only if it leaves the state unchanged. If the model's state is
      // a set of possibilities that the read narrows, the read may belong later, so the search must
      // branch.
      if (nextState === state && this.#immediateEffects[opEffect] === 1) {
        this.#take(op);
        entry = next[previousEntry] as number;
        continue;
      }
      if (nextState !== -1) this.#addCandidate(start, op, nextState);
      info?.recordDemand(opEffect, nextState);
      previousEntry = entry;
      entry = next[entry] as number;
    }
    if (info !== undefined && entry !== list.head) {
      info.forEachCandidate(state, entry, (op, nextState) =>
        this.#addCandidate(start, op, nextState),
      );
    }
    if (entry !== list.head && this.#candidatesEnd > start + 2)
      this.#prioritizeProducer(start, ~(entryOp[entry] as number));
    return entry;
  }

  /**
   * Moves to the front a candidate that produces the state that `firstReturningOp` needs.
   * `firstReturningOp` is the operation that returns first, so it must be linearized soon. This
   * only reorders candidates, and drops none.
   */
  #prioritizeProducer(start: number, firstReturningOp: number): void {
    const neededState =
      this.#machine.known?.needs[this.#machine.effect[firstReturningOp] as number] ?? -1;
    if (neededState === -1) return;
    const candidates = this.#candidates;
    if (candidates[start] === firstReturningOp) return;
    for (let at = start + 2; at < this.#candidatesEnd; at += 2) {
      if (candidates[at + 1] !== neededState) continue;
      const op = candidates[at] as number;
      candidates.copyWithin(start + 2, start, at);
      candidates[start] = op;
      candidates[start + 1] = neededState;
      return;
    }
  }

  /**
   * Adds a candidate. Candidates stay sorted by return, with info operations last, and only one is
   * kept for each shared effect.
   */
  #addCandidate(start: number, op: number, nextState: number): void {
    if (this.#candidatesEnd + 2 > this.#candidates.length)
      this.#candidates = doubleCapacity(this.#candidates);
    const candidates = this.#candidates;
    const opEffect = this.#machine.effect[op] as number;
    const returnEntry = this.#returnOf(op);
    let to = this.#candidatesEnd;
    if (this.#sharedEffects[opEffect] === 1) {
      for (let at = start; at < this.#candidatesEnd; at += 2) {
        const other = candidates[at] as number;
        if (this.#machine.effect[other] !== opEffect) continue;
        if (this.#returnOf(other) <= returnEntry) return;
        candidates.copyWithin(at, at + 2, this.#candidatesEnd);
        to -= 2;
        break;
      }
    }
    this.#candidatesEnd = to + 2;
    while (to > start && this.#returnOf(candidates[to - 2] as number) > returnEntry) {
      candidates[to] = candidates[to - 2] as number;
      candidates[to + 1] = candidates[to - 1] as number;
      to -= 2;
    }
    candidates[to] = op;
    candidates[to + 1] = nextState;
  }

  #returnOf(op: number): number {
    return op < this.#partition.definite
      ? (this.#partition.returnEntry[op] as number)
      : this.#callList.head;
  }

  #take(op: number): void {
    this.#order[this.#orderLength] = op;
    this.#orderLength += 1;
    const isDefinite = op < this.#partition.definite;
    if (isDefinite || !this.#usesDominance) this.#toggleHash(op);
    this.#producers?.remove(op);
    if (isDefinite) this.#callList.remove(op);
    else this.#infoGroups.addUsage(op, 1);
  }

  #toggleHash(op: number): void {
    this.#hashLow ^= this.#zobristKeys[2 * op] as number;
    this.#hashHigh ^= this.#zobristKeys[2 * op + 1] as number;
  }

  #undo(undoLength: number): void {
    while (this.#orderLength > undoLength) {
      this.#orderLength -= 1;
      const op = this.#order[this.#orderLength] as number;
      const isDefinite = op < this.#partition.definite;
      if (isDefinite || !this.#usesDominance) this.#toggleHash(op);
      this.#producers?.restore(op);
      if (isDefinite) this.#callList.restore(op);
      else this.#infoGroups.addUsage(op, -1);
    }
    if (this.#commonPrefixLength > undoLength) this.#commonPrefixLength = undoLength;
  }
}

/**
 * The calls and returns that are not yet linearized, in time order, as a doubly linked list in two
 * Int32Arrays. An operation may be linearized next iff its call precedes the first return:
 * otherwise some unlinearized operation ended before it began. Removing and restoring an operation
 * cost O(1), but must be undone in reverse order (Knuth's dancing links).
 */
class CallList {
  readonly next: Int32Array;
  readonly prev: Int32Array;
  /** The sentinel entry, which comes before the first entry and after the last. */
  readonly head: number;
  readonly #callEntries: Int32Array;
  readonly #returnEntries: Int32Array;

  private constructor(partition: Partition) {
    this.head = 2 * partition.definite;
    this.next = new Int32Array(this.head + 1);
    this.prev = new Int32Array(this.head + 1);
    this.#callEntries = partition.callEntry;
    this.#returnEntries = partition.returnEntry;
  }

  static *create(partition: Partition): Coroutine<CallList> {
    const list = new CallList(partition);
    const { head, next, prev } = list;
    for (let entry = 0; entry <= head; entry += 1) {
      if ((entry & yieldMask) === yieldMask) yield;
      next[entry] = entry === head ? 0 : entry + 1;
      prev[entry] = entry === 0 ? head : entry - 1;
    }
    return list;
  }

  get isEmpty(): boolean {
    return this.next[this.head] === this.head;
  }

  remove(op: number): void {
    const { next, prev } = this;
    const call = this.#callEntries[op] as number;
    const returnEntry = this.#returnEntries[op] as number;
    const before = prev[call] as number;
    const after = next[call] as number;
    next[before] = after;
    prev[after] = before;
    const left = prev[returnEntry] as number;
    const right = next[returnEntry] as number;
    next[left] = right;
    prev[right] = left;
  }

  restore(op: number): void {
    const { next, prev } = this;
    const call = this.#callEntries[op] as number;
    const returnEntry = this.#returnEntries[op] as number;
    next[prev[returnEntry] as number] = returnEntry;
    prev[next[returnEntry] as number] = returnEntry;
    next[prev[call] as number] = call;
    prev[next[call] as number] = call;
  }
}

/**
 * Marks the effects that change no state, such as a get or a failed cas. If one is legal, the
 * search takes it without branching.
 *
 * This loses no linearization. Take any way to finish, and move the read to its front. It is legal
 * there, it breaks no real-time order because it is in the window, and every other operation sees
 * the same state as before. A put of the current value does not qualify: later it might change
 * something.
 */
function immediateEffects(machine: Machine, isEnabled: boolean): Uint8Array {
  return isEnabled ? machine.pure : new Uint8Array(machine.pure.length);
}

/**
 * Marks the effects that several operations share. Of such operations in the window, the search
 * tries only the one that returns first.
 *
 * This loses no linearization. Take a legal order that uses p2 now and p1 later, where both have
 * the same effect and p1 returns first, and swap them. The states are the same. p1 may come now,
 * because it is in the window. p2 may take p1's place, because whatever p2 must precede was called
 * after p1's return too. Info operations count as returning last, in the order of their calls, so
 * one is never tried while the window has a definite operation with the same effect.
 */
function sharedEffects(machine: Machine, isEnabled: boolean): Uint8Array {
  const shared = new Uint8Array(machine.pure.length);
  if (!isEnabled) return shared;
  const seen = new Uint8Array(machine.pure.length);
  for (const effect of machine.effect) {
    if (effect < 0) continue;
    if (seen[effect] === 1) shared[effect] = 1;
    seen[effect] = 1;
  }
  return shared;
}

/**
 * One random 64-bit key per operation. The hash of a set is the exclusive or of its keys, so adding
 * or removing an operation costs O(1) (Zobrist 1970). Two sets collide with probability 2^-64.
 * Another seed gives unrelated keys, so a false violation does not repeat.
 */
function* createZobristKeys(size: number, seed: number): Coroutine<Int32Array> {
  const keys = new Int32Array(2 * size);
  const salt = mix(seed ^ 0x51ed270b);
  for (let op = 0; op < size; op += 1) {
    if ((op & yieldMask) === yieldMask) yield;
    keys[2 * op] = mix(Math.imul(op + 1, 0x9e3779b1) + seed);
    keys[2 * op + 1] = mix(Math.imul(op + 1, 0x85ebca77) ^ salt);
  }
  return keys;
}

function mix(value: number): number {
  let h = value | 0;
  h = Math.imul(h ^ (h >>> 16), 0x7feb352d);
  h = Math.imul(h ^ (h >>> 15), 0x846ca68b);
  return h ^ (h >>> 16);
}
