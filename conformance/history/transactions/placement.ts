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
 * and so need no branching (see `#isFree`). The other steps are choices, which are undone at a dead
 * end. The search is complete: within its budget, it finds an order if one exists.
 */
import type { Arc } from '../../value/components.ts';
import type { Spans } from './spans.ts';
import type { VersionTable } from './versionTable.ts';

export interface Placing {
  readonly table: VersionTable;
  readonly snapshot: boolean;
  /** The earliest and the latest time at which each transaction may take effect. */
  readonly from: Float64Array;
  readonly to: Float64Array;
  /** Constraints in addition to the versions and spans: `from` must commit before `to` begins. */
  readonly before: readonly Arc[];
  readonly seed: number;
  readonly stepsMax: number;
  readonly untilMs: number;
}

export interface Placed {
  /** `none` means that no order exists, unless a hash collision hid it. */
  readonly outcome: 'found' | 'none' | 'unknown';
  /** The begins (2n) and commits (2n + 1) of the order found, or of the longest partial order. */
  readonly events: readonly number[];
}

interface Choice {
  /** The number of events before this choice. */
  readonly events: number;
  /** The untried events that may come next, with the likeliest last. */
  readonly options: number[];
}

export function placed(placing: Placing): Placed {
  return new Placement(placing).run();
}

class Placement {
  readonly #placing: Placing;
  readonly #table: VersionTable;
  /**
   * The transactions that have not begun, sorted by earliest time, and those that have not
   * committed, sorted by latest time.
   */
  readonly #waiting: OpenItems;
  readonly #open: OpenItems;
  /** The unwritten versions of each key, sorted by their writers' earliest and latest times. */
  readonly #firstWrites: OpenItems;
  readonly #lastWrites: OpenItems;
  /** The current version of each key. */
  readonly #store: Int32Array;
  /** For each version, the version that it overwrote. */
  readonly #over: Int32Array;
  /** For each version, the number of readers that have not begun. */
  readonly #unread: Int32Array;
  /** For each version, the maximum of its readers' earliest times. */
  readonly #lastReader: Float64Array;
  /** For each key, the running transaction that will write it, or -1. */
  readonly #taken: Int32Array;
  readonly #begun: Uint8Array;
  /**
   * For each transaction, the number of others that must still commit before it begins, and the
   * transactions that wait for its commit.
   */
  readonly #blocked: Int32Array;
  readonly #blocks: number[][];
  readonly #events: number[] = [];
  readonly #running = new Set<number>();
  readonly #choices: Choice[] = [];
  readonly #seen = new Set<number>();
  /** A hash of the events so far and of the current versions. */
  readonly #hash: StateHash;
  readonly #nulls: NullReads;
  #steps = 0;
  #best: readonly number[] = [];

  constructor(placing: Placing) {
    const { table, from, to, before } = placing;
    const { size, keyOf, writerOf, readersOf, keys } = table;
    this.#placing = placing;
    this.#table = table;
    const one = new Int32Array(size);
    this.#waiting = new OpenItems(from, one, 1);
    this.#open = new OpenItems(to, one, 1);
    // Initial versions are never written, so they go in an extra list that belongs to no key.
    const lists = Int32Array.from(keyOf, (key, version) => (version < keys ? keys : key));
    const when = (moments: Float64Array): Float64Array =>
      Float64Array.from(writerOf, (writer) => (writer === -1 ? 0 : (moments[writer] as number)));
    this.#firstWrites = new OpenItems(when(from), lists, keys + 1);
    this.#lastWrites = new OpenItems(when(to), lists, keys + 1);
    this.#store = Int32Array.from({ length: keys }, (_, key) => key);
    this.#over = new Int32Array(keyOf.length);
    this.#unread = Int32Array.from(readersOf, (readers) => readers.length);
    this.#lastReader = Float64Array.from(readersOf, (readers) => {
      return readers.reduce((last, reader) => Math.max(last, from[reader] as number), -Infinity);
    });
    this.#taken = new Int32Array(keys).fill(-1);
    this.#begun = new Uint8Array(size);
    this.#blocked = new Int32Array(size);
    this.#blocks = Array.from({ length: size }, () => []);
    for (const arc of before) {
      this.#blocked[arc.to] = (this.#blocked[arc.to] as number) + 1;
      (this.#blocks[arc.from] as number[]).push(arc.to);
    }
    this.#hash = new StateHash({ members: 2 * size + keyOf.length, seed: placing.seed });
    this.#nulls = new NullReads(table, placing);
  }

  run(): Placed {
    const { stepsMax, untilMs } = this.#placing;
    for (;;) {
      while (this.#go());
      if (this.#open.first(0) === -1) return { outcome: 'found', events: this.#events };
      this.#steps += 1;
      if (this.#events.length > this.#best.length) this.#best = [...this.#events];
      if (this.#steps > stepsMax || ((this.#steps & 63) === 0 && performance.now() > untilMs)) {
        return { outcome: 'unknown', events: this.#best };
      }
      const state = this.#hash.value;
      if (!this.#seen.has(state)) {
        this.#seen.add(state);
        this.#choices.push({ events: this.#events.length, options: this.#options() });
      }
      if (!this.#choose()) return { outcome: 'none', events: this.#best };
    }
  }

  /**
   * Backtracks to the latest choice with an untried option, and takes it. Returns false if none is
   * left.
   */
  #choose(): boolean {
    for (;;) {
      const choice = this.#choices.at(-1);
      if (choice === undefined) return false;
      while (this.#events.length > choice.events) this.#takeBack();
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
  #go(): boolean {
    let went = false;
    for (const running of this.#running) {
      if (!this.#canCommit(running) || this.#hidesNull(running)) continue;
      this.#commit(running);
      went = true;
    }
    for (let next = this.#waiting.first(0); next !== -1;) {
      const following = this.#waiting.after(next);
      if (!this.#isInTime(next)) break;
      if (this.#canBegin(next) && this.#isFree(next)) {
        this.#begin(next);
        went = true;
      }
      next = following;
    }
    return went;
  }

  /**
   * Whether every uncommitted transaction can still commit within its span if this one begins now.
   */
  #isInTime(transaction: number): boolean {
    const { from, to } = this.#placing;
    return (from[transaction] as number) <= (to[this.#open.first(0)] as number);
  }

  #options(): number[] {
    const options: number[] = [];
    for (let next = this.#waiting.first(0); next !== -1; next = this.#waiting.after(next)) {
      if (!this.#isInTime(next)) break;
      if (this.#canBegin(next)) options.push(2 * next);
    }
    for (const running of this.#running)
      if (this.#canCommit(running)) options.push(2 * running + 1);
    const rank = new Map(options.map((option) => [option, this.#lateness(option >> 1)]));
    return options.sort((a, b) => (rank.get(b) as number) - (rank.get(a) as number));
  }

  /** A heuristic rank: a transaction whose writes are read late probably took effect late. */
  #lateness(transaction: number): number {
    const { from, to } = this.#placing;
    const { writes } = this.#table;
    const last = (writes[transaction] as number[]).reduce(
      (latest, version) => Math.max(latest, this.#lastReader[version] as number),
      from[transaction] as number,
    );
    const end = to[transaction] as number;
    if (end !== Infinity) return last + end;
    // A transaction with an unknown outcome and no readers may never have taken effect, so it ranks
    // last.
    const isRead = (writes[transaction] as number[]).some(
      (at) => this.#lastReader[at] !== -Infinity,
    );
    return isRead ? last : Number.MAX_VALUE;
  }

  #canBegin(transaction: number): boolean {
    if ((this.#blocked[transaction] as number) > 0) return false;
    const { reads, writes, keyOf, nullReadKeys, isEmpty } = this.#table;
    for (const version of reads[transaction] as number[]) {
      if (this.#store[keyOf[version] as number] !== version) return false;
    }
    for (const key of nullReadKeys[transaction] as number[]) {
      if (isEmpty[this.#store[key] as number] === 0) return false;
    }
    for (const version of writes[transaction] as number[]) {
      const key = keyOf[version] as number;
      if (this.#taken[key] !== -1 || this.#isTooEarly(key, version)) return false;
    }
    return this.#placing.snapshot || this.#canCommit(transaction);
  }

  #canCommit(transaction: number): boolean {
    const { writes, keyOf } = this.#table;
    const begun = this.#begun[transaction] === 1;
    return (writes[transaction] as number[]).every((version) => {
      const key = keyOf[version] as number;
      const there = this.#store[key] as number;
      const own = !begun && this.#isRead(transaction, there) ? 1 : 0;
      if (this.#unread[there] !== own) return false;
      return !this.#isTooEarly(key, version) && !this.#nulls.strands(version);
    });
  }

  /**
   * Whether the transaction overwrites a null that another one may have to read first. Its commit
   * is then a choice.
   */
  #hidesNull(transaction: number): boolean {
    const { writes, keyOf, isEmpty } = this.#table;
    return (writes[transaction] as number[]).some((version) => {
      if (!this.#nulls.isAwaitedBefore(version)) return false;
      const there = this.#store[keyOf[version] as number] as number;
      return isEmpty[there] === 1 && isEmpty[version] === 0;
    });
  }

  #isRead(transaction: number, version: number): boolean {
    return (this.#table.reads[transaction] as number[]).includes(version);
  }

  /**
   * Whether another write of the key must come first, because its span ends before the last reader
   * of this version can begin.
   */
  #isTooEarly(key: number, version: number): boolean {
    const first = this.#lastWrites.first(key);
    const other = first === version ? this.#lastWrites.after(first) : first;
    if (other === -1) return false;
    const end = this.#placing.to[this.#table.writerOf[other] as number] as number;
    return end < (this.#lastReader[version] as number);
  }

  /**
   * Whether the transaction can begin without branching: if any valid order continues from here,
   * then one continues with this transaction. That holds if it writes nothing, or if each of its
   * writes is either the only possible next write of its key or is never read. It must also not
   * overwrite a null that another transaction has yet to read.
   */
  #isFree(transaction: number): boolean {
    const { writes, keyOf, readersOf, isTold, isEmpty } = this.#table;
    const all = writes[transaction] as number[];
    if (all.length === 0) return true;
    let unread = false;
    for (const version of all) {
      const key = keyOf[version] as number;
      if (isTold[version] === 1 || this.#isSole(key, version)) continue;
      if (this.#isRead(transaction, this.#store[key] as number)) continue;
      if ((readersOf[version] as number[]).length > 0) return false;
      if (isEmpty[version] === 1 && this.#nulls.isAwaited(version)) return false;
      unread = true;
    }
    if (this.#placing.snapshot && !unread) return true;
    if (this.#hidesNull(transaction)) return false;
    return !this.#placing.snapshot || this.#canCommit(transaction);
  }

  /** Whether the spans rule out any other write of the key before this version. */
  #isSole(key: number, version: number): boolean {
    const { from, to } = this.#placing;
    const { writerOf } = this.#table;
    const first = this.#firstWrites.first(key);
    const other = first === version ? this.#firstWrites.after(first) : first;
    if (other === -1) return true;
    return (
      (from[writerOf[other] as number] as number) > (to[writerOf[version] as number] as number)
    );
  }

  #begin(transaction: number): void {
    const { reads, writes, keyOf } = this.#table;
    this.#waiting.take(transaction);
    this.#begun[transaction] = 1;
    this.#events.push(2 * transaction);
    this.#hash.toggle(2 * transaction);
    this.#nulls.begin(transaction);
    for (const version of reads[transaction] as number[]) {
      this.#unread[version] = (this.#unread[version] as number) - 1;
    }
    for (const version of writes[transaction] as number[]) {
      this.#taken[keyOf[version] as number] = transaction;
    }
    const mayWait = this.#placing.snapshot && this.#hidesNull(transaction);
    if (!mayWait && this.#canCommit(transaction)) this.#commit(transaction);
    else this.#running.add(transaction);
  }

  #commit(transaction: number): void {
    const { writes, keyOf } = this.#table;
    this.#running.delete(transaction);
    this.#open.take(transaction);
    this.#events.push(2 * transaction + 1);
    this.#hash.toggle(2 * transaction + 1);
    for (const version of writes[transaction] as number[]) {
      const key = keyOf[version] as number;
      this.#over[version] = this.#store[key] as number;
      this.#store[key] = version;
      this.#taken[key] = -1;
      this.#firstWrites.take(version);
      this.#lastWrites.take(version);
      this.#nulls.write(version);
      this.#markVersions(version);
    }
    for (const next of this.#blocks[transaction] as number[]) {
      this.#blocked[next] = (this.#blocked[next] as number) - 1;
    }
  }

  #takeBack(): void {
    const event = this.#events.pop() as number;
    const transaction = event >> 1;
    this.#hash.toggle(event);
    if (event % 2 === 1) this.#takeBackCommit(transaction);
    else this.#takeBackBegin(transaction);
  }

  #takeBackCommit(transaction: number): void {
    const { writes, keyOf } = this.#table;
    for (const next of this.#blocks[transaction] as number[]) {
      this.#blocked[next] = (this.#blocked[next] as number) + 1;
    }
    for (const version of (writes[transaction] as number[]).toReversed()) {
      const key = keyOf[version] as number;
      this.#markVersions(version);
      this.#nulls.takeBackWrite(version);
      this.#lastWrites.putBack(version);
      this.#firstWrites.putBack(version);
      this.#taken[key] = transaction;
      this.#store[key] = this.#over[version] as number;
    }
    this.#open.putBack(transaction);
    this.#running.add(transaction);
  }

  #takeBackBegin(transaction: number): void {
    const { reads, writes, keyOf } = this.#table;
    this.#running.delete(transaction);
    for (const version of writes[transaction] as number[]) {
      this.#taken[keyOf[version] as number] = -1;
    }
    for (const version of reads[transaction] as number[]) {
      this.#unread[version] = (this.#unread[version] as number) + 1;
    }
    this.#nulls.takeBackBegin(transaction);
    this.#begun[transaction] = 0;
    this.#waiting.putBack(transaction);
  }

  #markVersions(version: number): void {
    const first = 2 * this.#table.size;
    this.#hash.toggle(first + version);
    this.#hash.toggle(first + (this.#over[version] as number));
  }
}

/** An order-independent hash of a set of small integers. */
class StateHash {
  /** Two random words for each member. */
  readonly #names: Int32Array;
  #high = 0;
  #low = 0;

  constructor({ members, seed }: { readonly members: number; readonly seed: number }) {
    let state = seed | 1;
    this.#names = Int32Array.from({ length: 2 * members }, () => {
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
    this.#high ^= this.#names[2 * member] as number;
    this.#low ^= this.#names[2 * member + 1] as number;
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
  readonly #firstReads: OpenItems;
  readonly #lastReads: OpenItems;
  /** Uncommitted deletes, by key, ordered by earliest time. */
  readonly #deletes: OpenItems;

  constructor(table: VersionTable, spans: Spans) {
    const { nullReadKeys, keys, keyOf, writerOf, isEmpty } = table;
    this.#table = table;
    this.#spans = spans;
    this.#readsOf = nullReadKeys.map((on, reader) => on.map(() => this.#readerOf.push(reader) - 1));
    const keyOfRead = Int32Array.from(nullReadKeys.flat());
    const readsBy = (moments: Float64Array): OpenItems => {
      const order = Float64Array.from(this.#readerOf, (reader) => moments[reader] as number);
      return new OpenItems(order, keyOfRead, keys);
    };
    this.#firstReads = readsBy(spans.from);
    this.#lastReads = readsBy(spans.to);
    // All other versions share one list, which is never read.
    const lists = keyOf.map((key, at) => (at >= keys && isEmpty[at] === 1 ? key : keys));
    const order = Float64Array.from(writerOf, (writer) => spans.from[writer] ?? 0);
    this.#deletes = new OpenItems(order, lists, keys + 1);
  }

  /** Whether a transaction other than the version's writer has yet to read null from its key. */
  isAwaited(version: number): boolean {
    return this.#other(this.#firstReads, version) !== undefined;
  }

  /** Whether such a pending read of null may happen before the version is written. */
  isAwaitedBefore(version: number): boolean {
    const { from, to } = this.#spans;
    const reader = this.#other(this.#firstReads, version);
    const writer = this.#table.writerOf[version] as number;
    return reader !== undefined && (from[reader] as number) <= (to[writer] as number);
  }

  /**
   * Whether writing this version would leave a pending read of null with no delete early enough to
   * serve it.
   */
  strands(version: number): boolean {
    const { isEmpty, keyOf, writerOf } = this.#table;
    const reader = this.#other(this.#lastReads, version);
    if (reader === undefined || isEmpty[version] === 1) return false;
    const next = this.#deletes.first(keyOf[version] as number);
    const { from, to } = this.#spans;
    return next === -1 || (from[writerOf[next] as number] as number) > (to[reader] as number);
  }

  begin(transaction: number): void {
    for (const read of this.#readsOf[transaction] as number[]) {
      this.#firstReads.take(read);
      this.#lastReads.take(read);
    }
  }

  takeBackBegin(transaction: number): void {
    for (const read of (this.#readsOf[transaction] as number[]).toReversed()) {
      this.#firstReads.putBack(read);
      this.#lastReads.putBack(read);
    }
  }

  write(version: number): void {
    this.#deletes.take(version);
  }

  takeBackWrite(version: number): void {
    this.#deletes.putBack(version);
  }

  /** The first pending reader of the version's key, other than its writer. */
  #other(reads: OpenItems, version: number): number | undefined {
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
class OpenItems {
  readonly #next: Int32Array;
  readonly #before: Int32Array;
  readonly #size: number;

  /** `listOf` gives each item's list, from 0. */
  constructor(order: Float64Array, listOf: Int32Array, lists: number) {
    this.#size = order.length;
    this.#next = new Int32Array(order.length + lists).fill(-1);
    this.#before = new Int32Array(order.length + lists);
    const last = Int32Array.from({ length: lists }, (_, list) => order.length + list);
    const items = Int32Array.from(order, (_, item) => item);
    items.sort((a, b) => compare(order[a] as number, order[b] as number) || a - b);
    for (const item of items) {
      const list = listOf[item] as number;
      const before = last[list] as number;
      this.#next[before] = item;
      this.#before[item] = before;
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

  take(item: number): void {
    const [next, before] = [this.#next[item] as number, this.#before[item] as number];
    this.#next[before] = next;
    if (next !== -1) this.#before[next] = before;
  }

  /** Restores the item that was removed last. */
  putBack(item: number): void {
    const [next, before] = [this.#next[item] as number, this.#before[item] as number];
    this.#next[before] = item;
    if (next !== -1) this.#before[next] = item;
  }
}

/** Compares numbers that may be infinite. */
const compare = (a: number, b: number): number => (a < b ? -1 : a > b ? 1 : 0);
