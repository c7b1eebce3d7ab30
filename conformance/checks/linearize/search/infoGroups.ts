/**
 * Handles info operations (those with an unknown outcome) in the linearizability search. They never
 * return, so those with the same effect (precondition and update) form a group that is used in call
 * order, and only a count per group is needed (see search.ts). They are tried on demand: only if an
 * operation in the window, the set that may be linearized next, would observe them.
 *
 * This loses no linearization. Take any legal order of the remaining operations. If an info
 * operation in it comes last, or is directly followed by an operation that ignores the state (a put
 * or a delete), remove it: it never took effect, and every observed state is unchanged. Repeat
 * this. Each remaining info operation is directly followed by an observer, which is already in the
 * window because taking an info operation does not move the window. The observer is a get or cas
 * that needs the state just produced, a failed cas, an append, or another info operation that is
 * itself observed. (An append whose result no operation ever reads, the `unread` state, is not an
 * observer. It instead demands the states from which its result would be read.) It is therefore
 * enough to try the info operations that produce a state that some operation in the window needs,
 * possibly through a chain of info cas operations.
 *
 * A partition numbers its `definite` (successfully completed) operations first, and its info
 * operations after them. `machine.known` holds tables about the effects of a register model;
 * `known.made` lists the states that each effect can produce.
 */
import { pushTo } from '../../../base/collections/groupBy.ts';
import type { Machine, Partition } from '../model.ts';
import type { VisitedSet } from './visited.ts';

interface Group {
  readonly effect: number;
  /** The numbers of the group's operations in the partition, in call order. */
  readonly ops: number[];
  /** The group's index in `usage`. */
  readonly index: number;
}

/**
 * A group that produces some state when applied in the state `from`, or in any state if that is -1.
 */
interface Producer {
  readonly group: Group;
  readonly from: number;
}

export class InfoGroups {
  readonly #machine: Machine;
  readonly #partition: Partition;
  readonly #groups: Group[] = [];
  readonly #groupOf: Int32Array;
  /**
   * Maps each state to the groups that produce it. Undefined if all groups must always be tried.
   */
  readonly #producers: Map<number, Producer[]> | undefined;
  /** The number of linearized operations in each group. */
  readonly usage: Int32Array;
  readonly #demandedStates: number[] = [];
  #isAnyStateDemanded = false;

  constructor(partition: Partition, machine: Machine, onDemand: boolean) {
    this.#machine = machine;
    this.#partition = partition;
    this.#groupOf = new Int32Array(partition.rows.length - partition.definite).fill(-1);
    const byEffect = new Map<number, number>();
    for (let op = partition.definite; op < partition.rows.length; op += 1) {
      const effect = machine.effect[op] as number;
      if (effect < 0 || machine.pure[effect] === 1) continue;
      const at = byEffect.get(effect) ?? this.#groups.length;
      byEffect.set(effect, at);
      if (at === this.#groups.length) this.#groups.push({ effect, ops: [op], index: at });
      else (this.#groups[at] as Group).ops.push(op);
      this.#groupOf[op - partition.definite] = at;
    }
    this.usage = new Int32Array(this.#groups.length);
    this.#producers = onDemand ? this.#producersByState() : undefined;
  }

  /** Whether the usage counts fit into the entries of `DominanceVisitedSet`. */
  get fitsDominanceTable(): boolean {
    const largestGroup = this.#groups.reduce((max, { ops }) => Math.max(max, ops.length), 0);
    return !this.isEmpty && this.#groups.length <= dominanceGroupsMax && largestGroup < 65_536;
  }

  get isEmpty(): boolean {
    return this.#groups.length === 0;
  }

  addUsage(op: number, delta: number): void {
    const at = this.#groupOf[op - this.#partition.definite] as number;
    this.usage[at] = (this.usage[at] as number) + delta;
  }

  clearDemand(): void {
    this.#demandedStates.length = 0;
    this.#isAnyStateDemanded = false;
  }

  /**
   * Records the states that would be useful to an operation in the window. `nextState` is the result of
   * its `effect` in the current state, or -1 if it is illegal there.
   * - A failed cas (`observes`) that is illegal now can use any other state.
   * - An illegal get or cas demands the one state that it `needs`.
   * - An append demands the states from which its result would be read (`madeFrom`), or any state
   *   if its result is already read.
   */
  recordDemand(effect: number, nextState: number): void {
    const { known } = this.#machine;
    if (known === undefined) return;
    if (known.observes[effect] === 1) {
      if (nextState === -1) this.#isAnyStateDemanded = true;
    } else if (nextState === -1) this.#demandState(known.needs[effect] as number);
    else if (known.sets[effect] === -1 && this.#machine.pure[effect] !== 1) {
      if (nextState !== known.unread) this.#isAnyStateDemanded = true;
      const end = known.offset[effect + 1] as number;
      for (let at = known.offset[effect] as number; at < end; at += 1) {
        this.#demandState(known.madeFrom[at] as number);
      }
    }
  }

  #demandState(state: number): void {
    if (!this.#demandedStates.includes(state)) this.#demandedStates.push(state);
  }

  /**
   * Calls `onCandidate` for each info operation that is worth trying in `state`. `boundary` is the
   * position, in the time-ordered list of calls and returns, of the first remaining return, which
   * ends the window.
   */
  forEachCandidate(
    state: number,
    boundary: number,
    onCandidate: (op: number, nextState: number) => void,
  ): void {
    if (this.#producers === undefined || this.#isAnyStateDemanded) {
      for (const group of this.#groups) this.#tryGroup(group, state, boundary, onCandidate);
      return;
    }
    for (let at = 0; at < this.#demandedStates.length; at += 1) {
      for (const { group, from } of this.#producers.get(this.#demandedStates[at] as number) ?? []) {
        if (from === -1 || from === state) this.#tryGroup(group, state, boundary, onCandidate);
        else if (this.#hasCalledOperation(group, boundary)) this.#demandState(from);
      }
    }
  }

  #tryGroup(
    group: Group,
    state: number,
    boundary: number,
    onCandidate: (op: number, nextState: number) => void,
  ): void {
    if (!this.#hasCalledOperation(group, boundary)) return;
    const nextState = this.#machine.next(state, group.effect);
    if (nextState !== -1 && nextState !== state)
      onCandidate(group.ops[this.usage[group.index] as number] as number, nextState);
  }

  #hasCalledOperation(group: Group, boundary: number): boolean {
    const op = group.ops[this.usage[group.index] as number];
    if (op === undefined) return false;
    return (this.#partition.infoAt[op - this.#partition.definite] as number) <= boundary;
  }

  #producersByState(): Map<number, Producer[]> | undefined {
    const { known } = this.#machine;
    if (known === undefined) return undefined;
    const producers = new Map<number, Producer[]>();
    for (const group of this.#groups) {
      const end = known.offset[group.effect + 1] as number;
      for (let at = known.offset[group.effect] as number; at < end; at += 1) {
        const state = known.made[at] as number;
        const producer = { group, from: known.madeFrom[at] as number };
        pushTo(producers, state, producer);
      }
    }
    return producers;
  }
}

/**
 * The maximum number of entries of a hash chain to scan. Overlooking a dominating entry only costs
 * time.
 */
const chainMax = 24;
/**
 * An entry holds one count per group. With more groups than this, entries would cost more in memory
 * than they save in steps.
 */
const dominanceGroupsMax = 256;

/**
 * The visited set of a search with unknown outcomes. Of two configurations with the same state and
 * the same definite (successfully completed) operations linearized, A dominates B if A used no more
 * info operations than B in every group. Dominated configurations are pruned; otherwise every dead
 * end would be repeated for each choice of earlier info operations.
 *
 * This is sound because a group is used in call order. A therefore still has every operation that B
 * has left, or an equivalent one that was called no later, so A can be completed in any way that B
 * can. That holds even if A is still being explored: A's shortest completion is no longer than B's,
 * so by induction on that length the exploration of A finds one.
 */
export class DominanceVisitedSet implements VisitedSet {
  /** Used info operations by group, kept current by the search. */
  readonly #usage: Int32Array;
  /**
   * An open-addressing table with four integers per slot: state + 1, the low and high halves of the
   * hash, and the first entry of the chain.
   */
  #table: Int32Array = new Int32Array(4 * 64);
  #mask = 63;
  #keyCount = 0;
  #usageByEntry: Uint16Array;
  #nextInChain: Int32Array = new Int32Array(64);
  #entryCount = 0;

  constructor(usage: Int32Array) {
    this.#usage = usage;
    this.#usageByEntry = new Uint16Array(64 * usage.length);
  }

  get bytes(): number {
    return this.#table.byteLength + this.#usageByEntry.byteLength + this.#nextInChain.byteLength;
  }

  add(low: number, high: number, state: number): boolean {
    const slot = 4 * this.#findSlot(this.#table, this.#mask, low, high, state + 1);
    const isNewKey = this.#table[slot] === 0;
    const chainHead = isNewKey ? -1 : (this.#table[slot + 3] as number);
    if (this.#isDominated(chainHead)) return false;
    if (isNewKey) {
      this.#table[slot] = state + 1;
      this.#table[slot + 1] = low;
      this.#table[slot + 2] = high;
    }
    this.#table[slot + 3] = this.#storeUsage(chainHead);
    if (isNewKey) {
      this.#keyCount += 1;
      if (2 * this.#keyCount > this.#mask) this.#grow();
    }
    return true;
  }

  #isDominated(chainHead: number): boolean {
    const usage = this.#usage;
    const width = usage.length;
    let entry = chainHead;
    for (let scanned = 0; entry !== -1 && scanned < chainMax; scanned += 1) {
      const from = entry * width;
      let group = 0;
      while (
        group < width &&
        (this.#usageByEntry[from + group] as number) <= (usage[group] as number)
      ) {
        group += 1;
      }
      if (group === width) return true;
      entry = this.#nextInChain[entry] as number;
    }
    return false;
  }

  #storeUsage(chainHead: number): number {
    const width = this.#usage.length;
    if (this.#entryCount === this.#nextInChain.length) {
      const next = new Int32Array(2 * this.#entryCount);
      next.set(this.#nextInChain);
      this.#nextInChain = next;
      const usageByEntry = new Uint16Array(2 * this.#entryCount * width);
      usageByEntry.set(this.#usageByEntry);
      this.#usageByEntry = usageByEntry;
    }
    this.#usageByEntry.set(this.#usage, this.#entryCount * width);
    this.#nextInChain[this.#entryCount] = chainHead;
    this.#entryCount += 1;
    return this.#entryCount - 1;
  }

  #findSlot(table: Int32Array, mask: number, low: number, high: number, stateTag: number): number {
    let h = low ^ Math.imul(stateTag, 0x9e3779b1) ^ Math.imul(high, 0x85ebca6b);
    h = Math.imul(h ^ (h >>> 15), 0x2c1b3c6d);
    let slot = (h ^ (h >>> 13)) & mask;
    for (;;) {
      const at = 4 * slot;
      if (table[at] === 0) return slot;
      if (table[at] === stateTag && table[at + 1] === low && table[at + 2] === high) return slot;
      slot = (slot + 1) & mask;
    }
  }

  #grow(): void {
    const old = this.#table;
    const mask = 2 * this.#mask + 1;
    const table = new Int32Array(4 * (mask + 1));
    for (let at = 0; at < old.length; at += 4) {
      const stateTag = old[at] as number;
      if (stateTag === 0) continue;
      const [low, high] = [old[at + 1] as number, old[at + 2] as number];
      table.set(old.subarray(at, at + 4), 4 * this.#findSlot(table, mask, low, high, stateTag));
    }
    this.#table = table;
    this.#mask = mask;
  }
}
