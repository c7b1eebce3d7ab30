// An append-only hash set of records, numbered in the order of their insertion. A record is a list
// of 32-bit integers (words), stored outside V8's heap.
//
// Invariants:
// - Records are compared in full, so a hash collision cannot merge two of them.
// - One thread writes a table. Others may read a snapshot of it at the same time, without locks:
//   nothing that a snapshot covers is written again, and growth replaces an array by a new one.

import { Int32List } from '../../../base/collections/int32List.ts';
import { LimitReached } from '../errors.ts';
import { TableMemory } from './tableMemory.ts';

/** A record is passed as `words[start..end)`. */
export interface RecordSet {
  readonly size: number;
  /** Returns the record's index, which is the previous `size` if and only if the record is new. */
  add(words: Int32Array, start: number, end: number): number;
  /** Returns the record's index, or -1. */
  find(words: Int32Array, start: number, end: number): number;
  /** Appends the record's words to `target`. */
  read(index: number, target: Int32List): void;
}

/** Adds the record to the set. Returns false if the set already had it. */
export function addRecordIfNew(
  set: RecordSet,
  words: Int32Array,
  start: number,
  end: number,
): boolean {
  const nextIndex = set.size;
  return set.add(words, start, end) === nextIndex;
}

/** A table at one moment. It omits the arrays that the reader already has. */
export interface TableSnapshot {
  readonly size: number;
  readonly slots: Int32Array | undefined;
  readonly addresses: Int32Array | undefined;
  readonly newSegments: readonly Int32Array[];
}

/** What one reader has received of a table so far. */
export interface ReaderPosition {
  slotsLength: number;
  addressesLength: number;
  segmentCount: number;
}

/** An address has 32 bits: the number of a segment, followed by this many for the offset in it. */
const offsetBits = 20;
const segmentWordsMin = 1 << 10;
const segmentWordsMax = 1 << offsetBits;
const segmentsMax = 1 << (32 - offsetBits);
const recordsMax = 1 << 28;
const loadFactorMax = 0.7;

function hashWords(words: Int32Array, start: number, end: number): number {
  let hash = end - start;
  for (let i = start; i < end; i++) {
    hash = Math.imul(hash ^ words[i]!, 0x9e3779b1);
    hash ^= hash >>> 15;
  }
  hash = Math.imul(hash, 0x85ebca6b);
  return hash ^ (hash >>> 16);
}

export class RecordTable implements RecordSet {
  size = 0;
  readonly #memory: TableMemory;
  /** Linear probing. A slot is a record's hash followed by its index plus 1, or by 0 if empty. */
  #slots: Int32Array;
  #addresses: Int32Array;
  /** Segments are never copied, so growth does not need the records' memory twice. */
  readonly #segments: Int32Array[] = [];
  /** The first free word of the last segment. */
  #freeOffset = 0;
  #offsetMax = 0;

  constructor(memory = new TableMemory()) {
    this.#memory = memory;
    this.#slots = memory.integers(1 << 10);
    this.#addresses = memory.integers(1 << 8);
  }

  add(words: Int32Array, start: number, end: number, hash = hashWords(words, start, end)): number {
    const found = this.#probe(words, start, end, hash);
    if (found >= 0) return found;
    const slot = ~found;
    this.#append(words, start, end);
    this.#slots[slot] = hash;
    this.#slots[slot + 1] = ++this.size;
    if (this.size * 2 > this.#slots.length * loadFactorMax) this.#growSlots();
    return this.size - 1;
  }

  find(words: Int32Array, start: number, end: number, hash = hashWords(words, start, end)): number {
    return Math.max(-1, this.#probe(words, start, end, hash));
  }

  read(index: number, target: Int32List): void {
    const address = this.#addresses[index]!;
    const segment = this.#segments[address >>> offsetBits]!;
    const at = (address & (segmentWordsMax - 1)) + 1;
    const length = segment[at - 1]!;
    target.reserve(length);
    const { items, length: start } = target;
    for (let i = 0; i < length; i++) items[start + i] = segment[at + i]!;
    target.length = start + length;
  }

  /** Removes all records. The table must have no readers. */
  clear(): void {
    this.size = 0;
    this.#slots.fill(0);
    for (const segment of this.#segments.splice(0, this.#segments.length - 1))
      this.#memory.release(segment);
    this.#freeOffset = 0;
  }

  /** Returns a snapshot for the reader at `position`, and advances that. */
  snapshot(position: ReaderPosition): TableSnapshot {
    const snapshot = {
      size: this.size,
      slots: this.#slots.length === position.slotsLength ? undefined : this.#slots,
      addresses: this.#addresses.length === position.addressesLength ? undefined : this.#addresses,
      newSegments: this.#segments.slice(position.segmentCount),
    };
    position.slotsLength = this.#slots.length;
    position.addressesLength = this.#addresses.length;
    position.segmentCount = this.#segments.length;
    return snapshot;
  }

  /** Makes this a read-only view of another table, all of whose snapshots it must load in order. */
  load({ size, slots, addresses, newSegments }: TableSnapshot): void {
    this.size = size;
    this.#slots = slots ?? this.#slots;
    this.#addresses = addresses ?? this.#addresses;
    this.#segments.push(...newSegments);
  }

  /** Returns the record's index, or the complement of the position of the slot that it would take. */
  #probe(words: Int32Array, start: number, end: number, hash: number): number {
    const slots = this.#slots;
    const mask = slots.length - 2;
    for (let slot = (hash << 1) & mask; ; slot = (slot + 2) & mask) {
      const entry = slots[slot + 1]!;
      // A slot that was filled after a snapshot is empty in that snapshot.
      if (entry === 0 || entry > this.size) return ~slot;
      if (slots[slot] === hash && this.#equals(entry - 1, words, start, end)) return entry - 1;
    }
  }

  #equals(index: number, words: Int32Array, start: number, end: number): boolean {
    const address = this.#addresses[index]!;
    const segment = this.#segments[address >>> offsetBits]!;
    let at = address & (segmentWordsMax - 1);
    // The length is stored before the words.
    if (segment[at++] !== end - start) return false;
    for (let i = start; i < end; i++) if (segment[at++] !== words[i]) return false;
    return true;
  }

  #append(words: Int32Array, start: number, end: number): void {
    if (this.size === this.#addresses.length) this.#growAddresses();
    const length = end - start + 1;
    if (this.#freeOffset + length > this.#offsetMax) this.#addSegment(length);
    const segment = this.#segments[this.#segments.length - 1]!;
    let at = this.#freeOffset;
    this.#addresses[this.size] = ((this.#segments.length - 1) << offsetBits) | at;
    segment[at++] = end - start;
    for (let i = start; i < end; i++) segment[at++] = words[i]!;
    this.#freeOffset = at;
  }

  /** Segments double in length up to the maximum. A longer record gets a segment to itself. */
  #addSegment(lengthMin: number): void {
    if (this.#segments.length === segmentsMax)
      throw new LimitReached('the search needs more memory than its tables can address');
    const length = Math.max(
      lengthMin,
      segmentWordsMin,
      Math.min(this.#offsetMax * 2, segmentWordsMax),
    );
    this.#segments.push(this.#memory.integers(length));
    this.#freeOffset = 0;
    this.#offsetMax = Math.min(length, segmentWordsMax);
  }

  #growAddresses(): void {
    if (this.size === recordsMax)
      throw new LimitReached('the search has more states or values than its tables can number');
    this.#addresses = this.#memory.doubled(this.#addresses);
  }

  #growSlots(): void {
    const old = this.#slots;
    const slots = this.#memory.integers(old.length * 2);
    const mask = slots.length - 2;
    for (let from = 0; from < old.length; from += 2) {
      if (old[from + 1] === 0) continue;
      let slot = (old[from]! << 1) & mask;
      while (slots[slot + 1] !== 0) slot = (slot + 2) & mask;
      slots[slot] = old[from]!;
      slots[slot + 1] = old[from + 1]!;
    }
    this.#slots = slots;
    this.#memory.release(old);
  }
}

/** Thrown by a `RecordView`. It is frequent, and needs no stack trace of its own. */
export const missingRecord = new Error('only the owner of a table can add a record');

/** A snapshot of another thread's table. Adding a record that it lacks throws `missingRecord`. */
export class RecordView extends RecordTable {
  override add(words: Int32Array, start: number, end: number): number {
    const index = this.find(words, start, end);
    if (index < 0) throw missingRecord;
    return index;
  }
}

/**
 * A snapshot of another thread's table, extended by private records. Their indexes are provisional:
 * the table's owner may since have given them to other records.
 */
export class RecordOverlay implements RecordSet {
  size = 0;
  /** The private records in order, each preceded by its length. */
  readonly log = new Int32List();
  readonly #base = new RecordTable();
  readonly #added = new RecordTable();

  /** Discards the private records, and continues from a later snapshot. */
  rebase(snapshot: TableSnapshot): void {
    this.#base.load(snapshot);
    this.#added.clear();
    this.log.length = 0;
    this.size = snapshot.size;
  }

  add(words: Int32Array, start: number, end: number): number {
    const hash = hashWords(words, start, end);
    const found = this.find(words, start, end, hash);
    if (found >= 0) return found;
    this.#added.add(words, start, end, hash);
    this.log.push(end - start);
    for (let i = start; i < end; i++) this.log.push(words[i]!);
    return this.size++;
  }

  find(words: Int32Array, start: number, end: number, hash = hashWords(words, start, end)): number {
    const added = this.#added.find(words, start, end, hash);
    return added >= 0 ? this.#base.size + added : this.#base.find(words, start, end, hash);
  }

  read(index: number, target: Int32List): void {
    if (index < this.#base.size) this.#base.read(index, target);
    else this.#added.read(index - this.#base.size, target);
  }
}
