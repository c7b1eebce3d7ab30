/**
 * Tracks the operations that can still produce each state. The search uses this (under the
 * `lastMaker` switch) to prune a branch as soon as some operation needs a state that can no longer
 * be produced in time. That happens when the search leaves the state too early, or uses up its last
 * producer elsewhere.
 *
 * Each state has two lists of operations that are not yet linearized. Its consumers are the
 * definite (successfully completed) operations that are legal only in that state (a get of it, or a
 * cas from it), sorted by return. Its producers are the operations that could produce it, sorted by
 * call. An operation can precede another only if it is called before the other returns. So if a
 * state is not the current one, and its first producer is called after its first consumer returns,
 * that consumer can never be legal and the branch is dead.
 *
 * This does not assume that values are unique, because the lists hold every remaining operation.
 * The producers of an observed value include every append of one of its suffixes, so none is
 * missed.
 *
 * Times are entries: positions in the time-ordered list of calls and returns. `effectTables.made` lists
 * the states that each effect (an operation's precondition and update) can produce.
 */
import type { KnownEffects, Machine, Partition } from '../model.ts';
import { yieldMask, type Coroutine } from '../coroutine.ts';

/** One ordered, doubly linked list per state. Removed nodes must be restored in reverse order. */
class StateLists {
  readonly next: Int32Array;
  readonly #prev: Int32Array;
  readonly #nodeCount: number;

  constructor(nodeCount: number, states: number) {
    this.#nodeCount = nodeCount;
    this.next = new Int32Array(nodeCount + states);
    this.#prev = new Int32Array(nodeCount + states);
    for (let head = nodeCount; head < nodeCount + states; head += 1) {
      this.next[head] = head;
      this.#prev[head] = head;
    }
  }

  append(node: number, state: number): void {
    const head = this.#nodeCount + state;
    const last = this.#prev[head] as number;
    this.next[last] = node;
    this.#prev[node] = last;
    this.next[node] = head;
    this.#prev[head] = node;
  }

  remove(node: number): void {
    const before = this.#prev[node] as number;
    const after = this.next[node] as number;
    this.next[before] = after;
    this.#prev[after] = before;
  }

  restore(node: number): void {
    this.next[this.#prev[node] as number] = node;
    this.#prev[this.next[node] as number] = node;
  }

  /**
   * Returns the first node in a state's list, or a number no less than the node count if the list
   * is empty.
   */
  first(state: number): number {
    return this.next[this.#nodeCount + state] as number;
  }
}

export class ProducerTracker {
  readonly #effectTables: KnownEffects;
  readonly #partition: Partition;
  readonly #effect: Int32Array;
  /**
   * For each operation, its first node in the producer lists. It has one node per state that it can
   * produce.
   */
  readonly #firstNode: Int32Array;
  /** For each producer node, the entry of its operation's call. */
  readonly #callEntries: Int32Array;
  readonly #consumers: StateLists;
  readonly #producers: StateLists;

  private constructor(
    partition: Partition,
    machine: Machine,
    effectTables: KnownEffects,
    firstNode: Int32Array,
  ) {
    const nodeCount = firstNode[partition.rows.length] as number;
    this.#effectTables = effectTables;
    this.#partition = partition;
    this.#effect = machine.effect;
    this.#firstNode = firstNode;
    this.#callEntries = new Int32Array(nodeCount);
    this.#consumers = new StateLists(partition.definite, effectTables.states);
    this.#producers = new StateLists(nodeCount, effectTables.states);
  }

  static *create(
    partition: Partition,
    machine: Machine,
    effectTables: KnownEffects,
  ): Coroutine<ProducerTracker> {
    const firstNode = new Int32Array(partition.rows.length + 1);
    for (let op = 0; op < partition.rows.length; op += 1) {
      if ((op & yieldMask) === yieldMask) yield;
      const effect = machine.effect[op] as number;
      const { offset } = effectTables;
      const producedCount =
        effect < 0 ? 0 : (offset[effect + 1] as number) - (offset[effect] as number);
      firstNode[op + 1] = (firstNode[op] as number) + producedCount;
    }
    const tracker = new ProducerTracker(partition, machine, effectTables, firstNode);
    yield* tracker.#fill();
    return tracker;
  }

  /**
   * Fills the lists: consumers in return order, and producers in call order. Producers include the
   * info operations, whose outcome is unknown.
   */
  *#fill(): Coroutine<void> {
    const { entryOp, infoAt, definite } = this.#partition;
    let infoIndex = 0;
    for (let entry = 0; entry <= entryOp.length; entry += 1) {
      if ((entry & yieldMask) === yieldMask) yield;
      while (infoIndex < infoAt.length && (infoAt[infoIndex] as number) <= entry) {
        this.#addProducer(definite + infoIndex, infoAt[infoIndex] as number);
        infoIndex += 1;
      }
      // A call is stored as its operation's number, and a return as the complement (~) of that.
      const opOrComplement = entryOp[entry];
      if (opOrComplement === undefined) break;
      if (opOrComplement >= 0) this.#addProducer(opOrComplement, entry);
      else {
        const neededState = this.#effectTables.needs[
          this.#effect[~opOrComplement] as number
        ] as number;
        if (neededState !== -1) this.#consumers.append(~opOrComplement, neededState);
      }
    }
  }

  #addProducer(op: number, callEntry: number): void {
    const effect = this.#effect[op] as number;
    if (effect < 0) return;
    let from = this.#effectTables.offset[effect] as number;
    const end = this.#firstNode[op + 1] as number;
    for (let node = this.#firstNode[op] as number; node < end; node += 1) {
      this.#callEntries[node] = callEntry;
      this.#producers.append(node, this.#effectTables.made[from] as number);
      from += 1;
    }
  }

  remove(op: number): void {
    if (op < this.#partition.definite && this.#isConsumer(op)) this.#consumers.remove(op);
    const end = this.#firstNode[op + 1] as number;
    for (let node = this.#firstNode[op] as number; node < end; node += 1)
      this.#producers.remove(node);
  }

  restore(op: number): void {
    const from = this.#firstNode[op] as number;
    for (let node = (this.#firstNode[op + 1] as number) - 1; node >= from; node -= 1) {
      this.#producers.restore(node);
    }
    if (op < this.#partition.definite && this.#isConsumer(op)) this.#consumers.restore(op);
  }

  /**
   * Returns true if no linearization can follow, now that an operation with `effect` has been taken
   * and has led from the state `from` to `to`.
   */
  isDeadEnd(from: number, to: number, effect: number): boolean {
    if (from !== to && from < this.#effectTables.states && this.#isUnreachableInTime(from))
      return true;
    const { offset, made } = this.#effectTables;
    const end = offset[effect + 1] as number;
    for (let at = offset[effect] as number; at < end; at += 1) {
      const state = made[at] as number;
      if (state !== to && this.#isUnreachableInTime(state)) return true;
    }
    return false;
  }

  #isConsumer(op: number): boolean {
    return this.#effectTables.needs[this.#effect[op] as number] !== -1;
  }

  #isUnreachableInTime(state: number): boolean {
    const consumer = this.#consumers.first(state);
    if (consumer >= this.#partition.definite) return false;
    const producer = this.#producers.first(state);
    if (producer >= this.#callEntries.length) return true;
    return (
      (this.#callEntries[producer] as number) > (this.#partition.returnEntry[consumer] as number)
    );
  }
}
