/**
 * A backtracking search for an order of transactions that explains every read. It simulates the
 * transactions, and each step begins or commits one that may come next. Values are unique, so the
 * version of each read is known, and a version may be overwritten only after all its readers have
 * begun. Only a read of null can match several versions (see `NullReads`).
 *
 * Under serializability, a transaction commits as soon as it begins. Under snapshot isolation, it
 * begins on a snapshot that contains every version that it read, and commits later, provided that
 * no other transaction has written its keys in between.
 *
 * Each transaction must begin and commit within its time span. Most steps exclude no valid order
 * and so need no branching (see `#isSafeToBegin`). The other steps are choices, which are undone at a dead
 * end. The search is complete: within its budget, it finds an order if one exists.
 */
import type { Arc } from '../../../base/collections/components.ts';
import type { Spans } from './spans.ts';
import type { VersionTable } from './versionTable.ts';

export interface PlacementInput {
  readonly table: VersionTable;
  readonly usesSnapshots: boolean;
  /** The earliest and the latest time at which each transaction may take effect. */
  readonly from: Float64Array;
  readonly to: Float64Array;
  /**
   * Ordering constraints in addition to the versions and time spans. For each arc, the transaction
   * `from` must commit before the transaction `to` begins.
   */
  readonly before: readonly Arc[];
  readonly seed: number;
  readonly stepsMax: number;
  readonly deadlineMs: number;
}

export interface PlacementResult {
  /** `none` means that no order exists, unless a hash collision hid it. */
  readonly outcome: 'found' | 'none' | 'unknown';
  /**
   * The events of the order found, or of the longest partial order. Transaction n begins with event
   * 2n and commits with event 2n + 1.
   */
  readonly events: readonly number[];
}

/** A branching point of the search. */
interface Choice {
  /** The number of events before this choice. */
  readonly eventCount: number;
  /** The untried events that may come next, with the likeliest last. */
  readonly options: number[];
}

export function searchPlacement(input: PlacementInput): PlacementResult {
  return new PlacementSearch(input).run();
}

class PlacementSearch {
  readonly #input: PlacementInput;
  readonly #table: VersionTable;
  /**
   * The transactions that have not begun, sorted by earliest time, and those that have not
   * committed, sorted by latest time.
   */
  readonly #notBegun: BacktrackingLists;
  readonly #notCommitted: BacktrackingLists;
  /** The unwritten versions of each key, sorted by their writers' earliest and latest times. */
  readonly #writesByEarliest: BacktrackingLists;
  readonly #writesByLatest: BacktrackingLists;
  readonly #currentVersion: Int32Array;
  /** For each version, the version that it overwrote. */
  readonly #overwritten: Int32Array;
  /** For each version, the number of readers that have not begun. */
  readonly #pendingReaders: Int32Array;
  /** For each version, the maximum of its readers' earliest times. */
  readonly #lastReaderStart: Float64Array;
  /** For each key, the running transaction that will write it, or -1. */
  readonly #lockHolder: Int32Array;
  readonly #hasBegun: Uint8Array;
  /**
   * For each transaction, the number of others that must still commit before it begins, and the
   * transactions that wait for its commit.
   */
  readonly #blockerCount: Int32Array;
  readonly #dependents: number[][];
  readonly #events: number[] = [];
  readonly #running = new Set<number>();
  readonly #choices: Choice[] = [];
  readonly #visited = new Set<number>();
  /** A hash of the events so far and of the current versions. */
  readonly #hash: StateHash;
  readonly #nullReads: NullReads;
  #steps = 0;
  #longestPartialOrder: readonly number[] = [];

  constructor(input: PlacementInput) {
    const { table, from, to, before } = input;
    const { size, keyOf, writerOf, readersOf, keys } = table;
    this.#input = input;
    this.#table = table;
    const singleList = new Int32Array(size);
    this.#notBegun = new BacktrackingLists(from, singleList, 1);
    this.#notCommitted = new BacktrackingLists(to, singleList, 1);
    // Initial versions are never written, so they go in an extra list that belongs to no key.
    const listOfVersion = Int32Array.from(keyOf, (key, version) => (version < keys ? keys : key));
    const writerTimes = (times: Float64Array): Float64Array =>
      Float64Array.from(writerOf, (writer) => (writer === -1 ? 0 : (times[writer] as number)));
    this.#writesByEarliest = new BacktrackingLists(writerTimes(from), listOfVersion, keys + 1);
    this.#writesByLatest = new BacktrackingLists(writerTimes(to), listOfVersion, keys + 1);
    this.#currentVersion = Int32Array.from({ length: keys }, (_, key) => key);
    this.#overwritten = new Int32Array(keyOf.length);
    this.#pendingReaders = Int32Array.from(readersOf, (readers) => readers.length);
    this.#lastReaderStart = Float64Array.from(readersOf, (readers) => {
      return readers.reduce((last, reader) => Math.max(last, from[reader] as number), -Infinity);
    });
    this.#lockHolder = new Int32Array(keys).fill(-1);
    this.#hasBegun = new Uint8Array(size);
    this.#blockerCount = new Int32Array(size);
    this.#dependents = Array.from({ length: size }, () => []);
    for (const arc of before) {
      this.#blockerCount[arc.to] = (this.#blockerCount[arc.to] as number) + 1;
      (this.#dependents[arc.from] as number[]).push(arc.to);
    }
    this.#hash = new StateHash({ members: 2 * size + keyOf.length, seed: input.seed });
    this.#nullReads = new NullReads(table, input);
  }

  run(): PlacementResult {
    const { stepsMax, deadlineMs } = this.#input;
    for (;;) {
      while (this.#takeSafeSteps());
      if (this.#notCommitted.first(0) === -1) return { outcome: 'found', events: this.#events };
      this.#steps += 1;
      if (this.#events.length > this.#longestPartialOrder.length)
        this.#longestPartialOrder = [...this.#events];
      if (this.#steps > stepsMax || ((this.#steps & 63) === 0 && performance.now() > deadlineMs)) {
        return { outcome: 'unknown', events: this.#longestPartialOrder };
      }
      const state = this.#hash.value;
      if (!this.#visited.has(state)) {
        this.#visited.add(state);
        this.#choices.push({ eventCount: this.#events.length, options: this.#nextOptions() });
      }
      if (!this.#takeNextOption()) return { outcome: 'none', events: this.#longestPartialOrder };
    }
  }

  /**
   * Backtracks to the latest choice with an untried option, and takes it. Returns false if none is
   * left.
   */
  #takeNextOption(): boolean {
    for (;;) {
      const choice = this.#choices.at(-1);
      if (choice === undefined) return false;
      while (this.#events.length > choice.eventCount) this.#undoLastEvent();
      const next = choice.options.pop();
      if (next !== undefined) {
        if (next % 2 === 1) this.#commit(next >> 1);
        else this.#begin(next >> 1);
        return true;
      }
      this.#choices.pop();
    }
  }

  /** Takes the steps that need no branching. Returns false if there were none. */
  #takeSafeSteps(): boolean {
    let hasProgressed = false;
    for (const running of this.#running) {
      if (!this.#canCommit(running) || this.#overwritesNullWithPendingRead(running)) continue;
      this.#commit(running);
      hasProgressed = true;
    }
    for (let next = this.#notBegun.first(0); next !== -1;) {
      const nextInList = this.#notBegun.after(next);
      if (!this.#respectsSpans(next)) break;
      if (this.#canBegin(next) && this.#isSafeToBegin(next)) {
        this.#begin(next);
        hasProgressed = true;
      }
      next = nextInList;
    }
    return hasProgressed;
  }

  /**
   * Whether every uncommitted transaction can still commit within its span if this one begins now.
   */
  #respectsSpans(transaction: number): boolean {
    const { from, to } = this.#input;
    return (from[transaction] as number) <= (to[this.#notCommitted.first(0)] as number);
  }

  #nextOptions(): number[] {
    const options: number[] = [];
    for (let next = this.#notBegun.first(0); next !== -1; next = this.#notBegun.after(next)) {
      if (!this.#respectsSpans(next)) break;
      if (this.#canBegin(next)) options.push(2 * next);
    }
    for (const running of this.#running)
      if (this.#canCommit(running)) options.push(2 * running + 1);
    const rank = new Map(options.map((option) => [option, this.#estimateLateness(option >> 1)]));
    return options.sort((a, b) => (rank.get(b) as number) - (rank.get(a) as number));
  }

  /** A heuristic rank: a transaction whose writes are read late probably took effect late. */
  #estimateLateness(transaction: number): number {
    const { from, to } = this.#input;
    const { writes } = this.#table;
    const last = (writes[transaction] as number[]).reduce(
      (latest, version) => Math.max(latest, this.#lastReaderStart[version] as number),
      from[transaction] as number,
    );
    const end = to[transaction] as number;
    if (end !== Infinity) return last + end;
    // A transaction with an unknown outcome and no readers may never have taken effect, so it ranks
    // last.
    const isRead = (writes[transaction] as number[]).some(
      (version) => this.#lastReaderStart[version] !== -Infinity,
    );
    return isRead ? last : Number.MAX_VALUE;
  }

  #canBegin(transaction: number): boolean {
    if ((this.#blockerCount[transaction] as number) > 0) return false;
    const { reads, writes, keyOf, nullReadKeys, isNull } = this.#table;
    for (const version of reads[transaction] as number[]) {
      if (this.#currentVersion[keyOf[version] as number] !== version) return false;
    }
    for (const key of nullReadKeys[transaction] as number[]) {
      if (isNull[this.#currentVersion[key] as number] === 0) return false;
    }
    for (const version of writes[transaction] as number[]) {
      const key = keyOf[version] as number;
      if (this.#lockHolder[key] !== -1 || this.#mustWaitForOtherWrite(key, version)) return false;
    }
    return this.#input.usesSnapshots || this.#canCommit(transaction);
  }

  #canCommit(transaction: number): boolean {
    const { writes, keyOf } = this.#table;
    const hasBegun = this.#hasBegun[transaction] === 1;
    return (writes[transaction] as number[]).every((version) => {
      const key = keyOf[version] as number;
      const current = this.#currentVersion[key] as number;
      const ownReadCount = !hasBegun && this.#hasRead(transaction, current) ? 1 : 0;
      if (this.#pendingReaders[current] !== ownReadCount) return false;
      return (
        !this.#mustWaitForOtherWrite(key, version) &&
        !this.#nullReads.makesNullReadImpossible(version)
      );
    });
  }

  /**
   * Whether the transaction overwrites a null that another transaction may have to read first. The
   * search must then branch on when to commit it.
   */
  #overwritesNullWithPendingRead(transaction: number): boolean {
    const { writes, keyOf, isNull } = this.#table;
    return (writes[transaction] as number[]).some((version) => {
      if (!this.#nullReads.hasPendingReadBefore(version)) return false;
      const current = this.#currentVersion[keyOf[version] as number] as number;
      return isNull[current] === 1 && isNull[version] === 0;
    });
  }

  #hasRead(transaction: number, version: number): boolean {
    return (this.#table.reads[transaction] as number[]).includes(version);
  }

  /**
   * Whether another write of the key must come first, because its span ends before the last reader
   * of this version can begin.
   */
  #mustWaitForOtherWrite(key: number, version: number): boolean {
    const first = this.#writesByLatest.first(key);
    const other = first === version ? this.#writesByLatest.after(first) : first;
    if (other === -1) return false;
    const end = this.#input.to[this.#table.writerOf[other] as number] as number;
    return end < (this.#lastReaderStart[version] as number);
  }

  /**
   * Whether the transaction can begin without branching: if any valid order continues from here,
   * then one continues with this transaction. That holds if it writes nothing, or if each of its
   * writes is either the only possible next write of its key or is never read. It must also not
   * overwrite a null that another transaction has yet to read.
   */
  #isSafeToBegin(transaction: number): boolean {
    const { writes, keyOf, readersOf, hasKnownPredecessor, isNull } = this.#table;
    const versions = writes[transaction] as number[];
    if (versions.length === 0) return true;
    let hasUnreadWrite = false;
    for (const version of versions) {
      const key = keyOf[version] as number;
      if (hasKnownPredecessor[version] === 1 || this.#isOnlyNextWrite(key, version)) continue;
      if (this.#hasRead(transaction, this.#currentVersion[key] as number)) continue;
      if ((readersOf[version] as number[]).length > 0) return false;
      if (isNull[version] === 1 && this.#nullReads.hasPendingRead(version)) return false;
      hasUnreadWrite = true;
    }
    if (this.#input.usesSnapshots && !hasUnreadWrite) return true;
    if (this.#overwritesNullWithPendingRead(transaction)) return false;
    return !this.#input.usesSnapshots || this.#canCommit(transaction);
  }

  /** Whether the spans rule out any other write of the key before this version. */
  #isOnlyNextWrite(key: number, version: number): boolean {
    const { from, to } = this.#input;
    const { writerOf } = this.#table;
    const first = this.#writesByEarliest.first(key);
    const other = first === version ? this.#writesByEarliest.after(first) : first;
    if (other === -1) return true;
    return (
      (from[writerOf[other] as number] as number) > (to[writerOf[version] as number] as number)
    );
  }

  #begin(transaction: number): void {
    const { reads, writes, keyOf } = this.#table;
    this.#notBegun.remove(transaction);
    this.#hasBegun[transaction] = 1;
    this.#events.push(2 * transaction);
    this.#hash.toggle(2 * transaction);
    this.#nullReads.begin(transaction);
    for (const version of reads[transaction] as number[]) {
      this.#pendingReaders[version] = (this.#pendingReaders[version] as number) - 1;
    }
    for (const version of writes[transaction] as number[]) {
      this.#lockHolder[keyOf[version] as number] = transaction;
    }
    const mayWait = this.#input.usesSnapshots && this.#overwritesNullWithPendingRead(transaction);
    if (!mayWait && this.#canCommit(transaction)) this.#commit(transaction);
    else this.#running.add(transaction);
  }

  #commit(transaction: number): void {
    const { writes, keyOf } = this.#table;
    this.#running.delete(transaction);
    this.#notCommitted.remove(transaction);
    this.#events.push(2 * transaction + 1);
    this.#hash.toggle(2 * transaction + 1);
    for (const version of writes[transaction] as number[]) {
      const key = keyOf[version] as number;
      this.#overwritten[version] = this.#currentVersion[key] as number;
      this.#currentVersion[key] = version;
      this.#lockHolder[key] = -1;
      this.#writesByEarliest.remove(version);
      this.#writesByLatest.remove(version);
      this.#nullReads.write(version);
      this.#toggleVersionsInHash(version);
    }
    for (const next of this.#dependents[transaction] as number[]) {
      this.#blockerCount[next] = (this.#blockerCount[next] as number) - 1;
    }
  }

  #undoLastEvent(): void {
    const event = this.#events.pop() as number;
    const transaction = event >> 1;
    this.#hash.toggle(event);
    if (event % 2 === 1) this.#undoCommit(transaction);
    else this.#undoBegin(transaction);
  }

  #undoCommit(transaction: number): void {
    const { writes, keyOf } = this.#table;
    for (const next of this.#dependents[transaction] as number[]) {
      this.#blockerCount[next] = (this.#blockerCount[next] as number) + 1;
    }
    for (const version of (writes[transaction] as number[]).toReversed()) {
      const key = keyOf[version] as number;
      this.#toggleVersionsInHash(version);
      this.#nullReads.undoWrite(version);
      this.#writesByLatest.restore(version);
      this.#writesByEarliest.restore(version);
      this.#lockHolder[key] = transaction;
      this.#currentVersion[key] = this.#overwritten[version] as number;
    }
    this.#notCommitted.restore(transaction);
    this.#running.add(transaction);
  }

  #undoBegin(transaction: number): void {
    const { reads, writes, keyOf } = this.#table;
    this.#running.delete(transaction);
    for (const version of writes[transaction] as number[]) {
      this.#lockHolder[keyOf[version] as number] = -1;
    }
    for (const version of reads[transaction] as number[]) {
      this.#pendingReaders[version] = (this.#pendingReaders[version] as number) + 1;
    }
    this.#nullReads.undoBegin(transaction);
    this.#hasBegun[transaction] = 0;
    this.#notBegun.restore(transaction);
  }

  #toggleVersionsInHash(version: number): void {
    const firstVersionMember = 2 * this.#table.size;
    this.#hash.toggle(firstVersionMember + version);
    this.#hash.toggle(firstVersionMember + (this.#overwritten[version] as number));
  }
}

/** An order-independent hash of a set of small integers. */
class StateHash {
  /** Two random words for each member. */
  readonly #randomWords: Int32Array;
  #high = 0;
  #low = 0;

  constructor({ members, seed }: { readonly members: number; readonly seed: number }) {
    let state = seed | 1;
    this.#randomWords = Int32Array.from({ length: 2 * members }, () => {
      state ^= state << 13;
      state ^= state >>> 17;
      state ^= state << 5;
      return state;
    });
  }

  get value(): number {
    return (this.#high & 0x1fffff) * 2 ** 32 + (this.#low >>> 0);
  }

  /** Adds a member, or removes it if it is present. */
  toggle(member: number): void {
    this.#high ^= this.#randomWords[2 * member] as number;
    this.#low ^= this.#randomWords[2 * member + 1] as number;
  }
}

/**
 * Tracks the pending reads of null on deleted keys, and the deletes that can still serve them. Such
 * a read identifies no version: the initial version explains it, and so does any delete.
 */
class NullReads {
  readonly #table: VersionTable;
  readonly #spans: Spans;
  /** Each read's transaction, and each transaction's reads. */
  readonly #readerOf: number[] = [];
  readonly #readsOf: readonly (readonly number[])[];
  /** Reads of transactions that have not begun, by key, ordered by earliest and by latest time. */
  readonly #readsByEarliest: BacktrackingLists;
  readonly #readsByLatest: BacktrackingLists;
  /** Uncommitted deletes, by key, ordered by earliest time. */
  readonly #deletes: BacktrackingLists;

  constructor(table: VersionTable, spans: Spans) {
    const { nullReadKeys, keys, keyOf, writerOf, isNull } = table;
    this.#table = table;
    this.#spans = spans;
    this.#readsOf = nullReadKeys.map((readKeys, reader) =>
      readKeys.map(() => this.#readerOf.push(reader) - 1),
    );
    const keyOfRead = Int32Array.from(nullReadKeys.flat());
    const readsBy = (times: Float64Array): BacktrackingLists => {
      const sortKeys = Float64Array.from(this.#readerOf, (reader) => times[reader] as number);
      return new BacktrackingLists(sortKeys, keyOfRead, keys);
    };
    this.#readsByEarliest = readsBy(spans.from);
    this.#readsByLatest = readsBy(spans.to);
    // Versions that are not deletes go in an extra list, which is never read.
    const listOfVersion = keyOf.map((key, version) =>
      version >= keys && isNull[version] === 1 ? key : keys,
    );
    const sortKeys = Float64Array.from(writerOf, (writer) => spans.from[writer] ?? 0);
    this.#deletes = new BacktrackingLists(sortKeys, listOfVersion, keys + 1);
  }

  /** Whether a transaction other than the version's writer has yet to read null from its key. */
  hasPendingRead(version: number): boolean {
    return this.#firstOtherReader(this.#readsByEarliest, version) !== undefined;
  }

  /**
   * Whether a transaction other than the version's writer has yet to read null from its key, and
   * its time span lets it do so before the version is written.
   */
  hasPendingReadBefore(version: number): boolean {
    const { from, to } = this.#spans;
    const reader = this.#firstOtherReader(this.#readsByEarliest, version);
    const writer = this.#table.writerOf[version] as number;
    return reader !== undefined && (from[reader] as number) <= (to[writer] as number);
  }

  /**
   * Whether writing this version would leave a pending read of null with no delete early enough to
   * serve it.
   */
  makesNullReadImpossible(version: number): boolean {
    const { isNull, keyOf, writerOf } = this.#table;
    const reader = this.#firstOtherReader(this.#readsByLatest, version);
    if (reader === undefined || isNull[version] === 1) return false;
    const next = this.#deletes.first(keyOf[version] as number);
    const { from, to } = this.#spans;
    return next === -1 || (from[writerOf[next] as number] as number) > (to[reader] as number);
  }

  begin(transaction: number): void {
    for (const read of this.#readsOf[transaction] as number[]) {
      this.#readsByEarliest.remove(read);
      this.#readsByLatest.remove(read);
    }
  }

  undoBegin(transaction: number): void {
    for (const read of (this.#readsOf[transaction] as number[]).toReversed()) {
      this.#readsByEarliest.restore(read);
      this.#readsByLatest.restore(read);
    }
  }

  write(version: number): void {
    this.#deletes.remove(version);
  }

  undoWrite(version: number): void {
    this.#deletes.restore(version);
  }

  /** The first pending reader of the version's key, other than its writer. */
  #firstOtherReader(reads: BacktrackingLists, version: number): number | undefined {
    const { keyOf, writerOf } = this.#table;
    let read = reads.first(keyOf[version] as number);
    if (read !== -1 && this.#readerOf[read] === writerOf[version]) read = reads.after(read);
    return read === -1 ? undefined : this.#readerOf[read];
  }
}

/**
 * Sorted linked lists for backtracking: items are removed, and restored in reverse order, in
 * constant time.
 */
class BacktrackingLists {
  readonly #next: Int32Array;
  readonly #previous: Int32Array;
  readonly #size: number;

  /**
   * Items are numbered from 0. For each item, `sortKeys` gives its sort key and `listOf` the number of
   * its list.
   */
  constructor(sortKeys: Float64Array, listOf: Int32Array, listCount: number) {
    this.#size = sortKeys.length;
    this.#next = new Int32Array(sortKeys.length + listCount).fill(-1);
    this.#previous = new Int32Array(sortKeys.length + listCount);
    const last = Int32Array.from({ length: listCount }, (_, list) => sortKeys.length + list);
    const items = Int32Array.from(sortKeys, (_, item) => item);
    items.sort((a, b) => compare(sortKeys[a] as number, sortKeys[b] as number) || a - b);
    for (const item of items) {
      const list = listOf[item] as number;
      const previous = last[list] as number;
      this.#next[previous] = item;
      this.#previous[item] = previous;
      last[list] = item;
    }
  }

  /** The first item of a list, or -1. */
  first(list: number): number {
    return this.#next[this.#size + list] as number;
  }

  /** The item after another one, or -1. */
  after(item: number): number {
    return this.#next[item] as number;
  }

  remove(item: number): void {
    const [next, previous] = [this.#next[item] as number, this.#previous[item] as number];
    this.#next[previous] = next;
    if (next !== -1) this.#previous[next] = previous;
  }

  /** Restores the item that was removed last. */
  restore(item: number): void {
    const [next, previous] = [this.#next[item] as number, this.#previous[item] as number];
    this.#next[previous] = item;
    if (next !== -1) this.#previous[next] = item;
  }
}

/** Compares numbers that may be infinite. */
const compare = (a: number, b: number): number => (a < b ? -1 : a > b ? 1 : 0);
