// Numbers the arguments and results of the memo's sites, by hash-consing them as records of
// integers. Unlike the values of states, these are forgotten together with the memo.
//
// An odd id encodes an integer, and a positive even id is twice the offset of a record. Negative
// even numbers are never ids.
//
// Invariants:
// - Two values have the same id only if they are equal. Equal values have the same id or `noId`.
// - A value that is or contains a lazy set or function has `noId`, because it may be infinite, or
//   evaluate parts of the spec later. Small intervals are the exception.
// - A record lists its parts in the order of the value's `items` or `values`.

import { Int32List } from '../../../base/collections/int32List.ts';
import { isExplicitFcn } from '../value/functions.ts';
import { mix } from '../value/hash.ts';
import { listedElements } from '../value/sets.ts';
import { emptySet, Fcn, SetValue, tuple } from '../value/value.ts';
import type { Atom, Composite, SetLike, Value } from '../value/value.ts';

export const noId = 0;

/** The header of any other function is the id of its domain, which is positive. */
const scalarHeader = -2;
export const setHeader = -4;
const sequenceHeader = -6;

/** The words of a record. Its object is an index into `#objects`, or 0 until one is needed. */
const objectWord = 0;
const headerWord = 1;
const lengthWord = 2;
const firstPartWord = 3;

const falseId = 2;
const trueId = falseId + 2 * firstPartWord;
const integerId = (integer: number): number => (integer << 1) | 1;

export class ValueNumbering {
  /** The parts of the records under construction, innermost last. See `addRecord`. */
  readonly stack = new Int32List();
  readonly #records = new Int32List(1 << 14);
  readonly #objects: Value[] = [false];
  #objectBytes = 0;
  /** The `memoOwner` of the objects whose `memoId` is valid. It must not retain this numbering. */
  readonly #owner = {};
  /** The ids of atoms, and of integers that are too large to encode. */
  readonly #scalarIds = new Map<Value, number>();
  /** An open-addressing hash table of sets and functions. A slot is a hash and an id. */
  #slots = new Int32Array(1 << 11);
  #slotsUsed = 0;

  constructor() {
    // No record starts at offset 0, whose id is `noId`.
    this.#records.push(0);
    this.#scalarId(false);
    this.#scalarId(true);
  }

  /** An estimate of the memory that the numbering retains. */
  get bytes(): number {
    return this.#records.items.byteLength + this.#slots.byteLength + this.#objectBytes;
  }

  idOf(value: Value): number {
    if (typeof value === 'object')
      return value.memoOwner === this.#owner ? value.memoId : this.#objectId(value);
    if (typeof value === 'boolean') return value ? trueId : falseId;
    return (value << 1) >> 1 === value ? integerId(value) : this.#scalarId(value);
  }

  valueOf(id: number): Value {
    if ((id & 1) === 1) return id >> 1;
    const index = this.#records.items[(id >> 1) + objectWord]!;
    return index === 0 ? this.#assemble(id) : this.#objects[index]!;
  }

  #headerOf(id: number): number {
    return (id & 1) === 1 ? scalarHeader : this.#records.items[(id >> 1) + headerWord]!;
  }

  /** The number of parts of a set or function. */
  #lengthOf(id: number): number {
    return this.#records.items[(id >> 1) + lengthWord]!;
  }

  #partOf(id: number, index: number): number {
    return this.#records.items[(id >> 1) + firstPartWord + index]!;
  }

  /** Pops the stack down to `start`, and returns the id of the value with those parts. */
  addRecord(header: number, start: number): number {
    const { items, length } = this.stack;
    let hash = header;
    for (let i = start; i < length; i++)
      hash = (Math.imul(hash, 0x01000193) + items[i]!) ^ (hash >>> 15);
    hash = mix(length - start, hash);
    const slots = this.#slots;
    const mask = slots.length - 1;
    let at = (hash << 1) & mask;
    let id = slots[at + 1]!;
    while (id !== noId && !(slots[at] === hash && this.#isOnStack(id, header, start))) {
      at = (at + 2) & mask;
      id = slots[at + 1]!;
    }
    if (id === noId) {
      slots[at] = hash;
      slots[at + 1] = id = this.#append(header, start);
      if (4 * ++this.#slotsUsed > mask) this.#growSlots();
    }
    this.stack.length = start;
    return id;
  }

  #isOnStack(id: number, header: number, start: number): boolean {
    const records = this.#records.items;
    const { items, length } = this.stack;
    const offset = id >> 1;
    if (records[offset + headerWord] !== header || records[offset + lengthWord] !== length - start)
      return false;
    for (let i = start, j = offset + firstPartWord; i < length; i++, j++)
      if (items[i] !== records[j]) return false;
    return true;
  }

  #append(header: number, start: number): number {
    const { items, length } = this.stack;
    const offset = this.#records.length;
    this.#records.reserve(firstPartWord + length - start);
    const records = this.#records.items;
    records[offset + headerWord] = header;
    records[offset + lengthWord] = length - start;
    for (let i = start, j = offset + firstPartWord; i < length; i++, j++) records[j] = items[i]!;
    this.#records.length += firstPartWord + length - start;
    return offset << 1;
  }

  #growSlots(): void {
    const old = this.#slots;
    const slots = (this.#slots = new Int32Array(2 * old.length));
    const mask = slots.length - 1;
    for (let from = 0; from < old.length; from += 2) {
      if (old[from + 1] === noId) continue;
      let at = (old[from]! << 1) & mask;
      while (slots[at + 1] !== noId) at = (at + 2) & mask;
      slots[at] = old[from]!;
      slots[at + 1] = old[from + 1]!;
    }
  }

  #scalarId(value: Value): number {
    let id = this.#scalarIds.get(value);
    if (id === undefined) {
      this.#scalarIds.set(value, (id = this.#append(scalarHeader, this.stack.length)));
      this.#retain(id, value);
    }
    return id;
  }

  #retain(id: number, value: Value): void {
    this.#records.items[(id >> 1) + objectWord] = this.#objects.push(value) - 1;
    this.#objectBytes += 160 + 8 * this.#lengthOf(id);
  }

  #objectId(value: Atom | Composite): number {
    const id = value.form === 0 ? this.#scalarId(value) : this.#compositeId(value);
    value.memoOwner = this.#owner;
    return (value.memoId = id);
  }

  #compositeId(value: Composite): number {
    let header = setHeader;
    let parts: readonly Value[] | undefined;
    if (isExplicitFcn(value)) {
      header = value.domain.isSequence ? sequenceHeader : this.idOf(value.domain.set);
      parts = value.values;
    } else if (value.form === 1) parts = listedElements(value as SetLike);
    if (parts === undefined || header === noId) return noId;
    const { stack } = this;
    const start = stack.length;
    for (let i = 0; i < parts.length; i++) {
      const id = this.idOf(parts[i]!);
      if (id === noId) {
        stack.length = start;
        return noId;
      }
      stack.push(id);
    }
    return this.addRecord(header, start);
  }

  #assemble(id: number): Composite {
    const header = this.#headerOf(id);
    const parts = new Array<Value>(this.#lengthOf(id));
    for (let i = 0; i < parts.length; i++) parts[i] = this.valueOf(this.#partOf(id, i));
    let value: Composite;
    if (header === setHeader) value = parts.length === 0 ? emptySet : new SetValue(parts);
    else if (header === sequenceHeader) value = tuple(parts);
    else value = new Fcn((this.valueOf(header) as SetValue).domain, parts);
    value.memoOwner = this.#owner;
    value.memoId = id;
    this.#retain(id, value);
    return value;
  }
}
