// Converts between values and ids by hash-consing: a set or function is stored as the record of its
// parts' ids, so each distinct part is stored once. No object is retained for a stored value.
//
// Invariants:
// - Two values have the same id if and only if they are equal.
// - An odd id holds a boolean or a small integer itself. An even id is twice the index of a record.

import { Int32List } from '../../../base/collections/int32List.ts';
import { asFunction } from '../value/functions.ts';
import { elements } from '../value/sets.ts';
import {
  emptySet,
  Fcn,
  model,
  SetValue,
  string,
  tuple,
  type Atom,
  type Composite,
  type Value,
} from '../value/value.ts';
import type { RecordSet } from './recordTable.ts';

const falseId = 1;
const trueId = 3;
const zeroId = 5;
const smallIntegerMax = 1 << 28;

/** The first word of a record. That of any other function is the id of its domain, which is even. */
const setTag = 1;
const sequenceTag = 3;
const stringTag = 5;
const modelValueTag = 7;
/** A large integer is stored as its quotient and remainder by `smallIntegerMax`. */
const integerTag = 9;

const cacheSize = 1 << 16;
const noId = -1;

/** Zigzag encoding keeps the ids of small negative integers short. */
const smallIntegerId = (n: number): number => zeroId + (((n << 1) ^ (n >> 31)) << 1);

function inlineValue(id: number): number | boolean {
  if (id < zeroId) return id === trueId;
  const zigzag = (id - zeroId) >> 1;
  return (zigzag >> 1) ^ -(zigzag & 1);
}

const isRecordId = (id: number): boolean => (id & 1) === 0;
const idOfRecord = (index: number): number => index << 1;
export const recordIndexOf = (id: number): number => id >> 1;

export class ValueCodec {
  readonly #records: RecordSet;
  /** The words of the records that are being built or read, innermost last. */
  readonly #stack = new Int32List();
  /** The `owner` of a value whose cached `id` is valid. It must not retain this codec. */
  readonly #owner = {};
  /**
   * A direct-mapped cache of decoded values. It admits a value only when that is decoded again, so
   * that one which occurs in a single state dies young, at no cost to the garbage collector.
   */
  readonly #cachedValues = new Array<Value>(cacheSize);
  readonly #cachedIds = new Int32Array(cacheSize).fill(noId);
  readonly #missedIds = new Int32Array(cacheSize).fill(noId);

  constructor(records: RecordSet) {
    this.#records = records;
  }

  /** Drops the words of the records that an exception has left unfinished. */
  dropUnfinished(): void {
    this.#stack.length = 0;
  }

  encode(value: Value): number {
    if (typeof value === 'object')
      return value.owner === this.#owner ? value.id : this.#encodeObject(value);
    if (typeof value === 'boolean') return value ? trueId : falseId;
    return Math.abs(value) < smallIntegerMax ? smallIntegerId(value) : this.#encodeLarge(value);
  }

  /** Returns the value's id, or -1. Stores the value's parts, but not the value. */
  find(value: Composite): number {
    if (value.owner === this.#owner) return value.id;
    const stack = this.#stack;
    const start = stack.length;
    this.writeRecord(value, stack);
    const index = this.#records.find(stack.items, start, stack.length);
    stack.length = start;
    return index < 0 ? noId : this.#cacheId(value, idOfRecord(index));
  }

  /** Appends the value's record to `target`. Stores the value's parts, but not the value. */
  writeRecord(value: Composite, target: Int32List): void {
    let tag = setTag;
    let parts: readonly Value[];
    if (value.form === 1) parts = elements(value);
    else {
      const { domain, values } = asFunction(value);
      tag = domain.isSequence ? sequenceTag : this.encode(domain.set);
      parts = values;
    }
    const start = target.length;
    target.reserve(1 + parts.length);
    target.length += 1 + parts.length;
    target.items[start] = tag;
    for (let i = 0; i < parts.length; i++) {
      // Encoding may replace `target.items`.
      const id = this.encode(parts[i]!);
      target.items[start + 1 + i] = id;
    }
  }

  decode(id: number): Value {
    if (!isRecordId(id)) return inlineValue(id);
    const slot = recordIndexOf(id) & (cacheSize - 1);
    return this.#cachedIds[slot] === id ? this.#cachedValues[slot]! : this.#decodeRecord(id, slot);
  }

  #cacheId(value: Atom | Composite, id: number): number {
    value.owner = this.#owner;
    return (value.id = id);
  }

  #encodeObject(value: Atom | Composite): number {
    const stack = this.#stack;
    const start = stack.length;
    if (value.form === 0) {
      stack.push(value.isModel ? modelValueTag : stringTag);
      for (let i = 0; i < value.text.length; i++)
        stack.push(smallIntegerId(value.text.charCodeAt(i)));
    } else this.writeRecord(value, stack);
    return this.#cacheId(value, this.#popRecord(start));
  }

  #encodeLarge(integer: number): number {
    const stack = this.#stack;
    const start = stack.length;
    stack.push(integerTag);
    stack.push(smallIntegerId(Math.trunc(integer / smallIntegerMax)));
    stack.push(smallIntegerId(integer % smallIntegerMax));
    return this.#popRecord(start);
  }

  /** Stores the words from `start` on as a record, and returns its id. */
  #popRecord(start: number): number {
    const stack = this.#stack;
    const index = this.#records.add(stack.items, start, stack.length);
    stack.length = start;
    return idOfRecord(index);
  }

  #decodeRecord(id: number, slot: number): Value {
    const stack = this.#stack;
    const start = stack.length;
    this.#records.read(recordIndexOf(id), stack);
    const parts = new Array<Value>(stack.length - start - 1);
    for (let i = 0; i < parts.length; i++) parts[i] = this.decode(stack.items[start + 1 + i]!);
    const value = this.#assemble(stack.items[start]!, parts);
    stack.length = start;
    if (typeof value === 'object') this.#cacheId(value, id);
    if (this.#missedIds[slot] === id) {
      this.#cachedIds[slot] = id;
      this.#cachedValues[slot] = value;
    } else this.#missedIds[slot] = id;
    return value;
  }

  #assemble(tag: number, parts: Value[]): Value {
    if (isRecordId(tag)) return new Fcn((this.decode(tag) as SetValue).domain, parts);
    if (tag === setTag) return parts.length === 0 ? emptySet : new SetValue(parts);
    if (tag === sequenceTag) return tuple(parts);
    const integers = parts as number[];
    if (tag === integerTag) return integers[0]! * smallIntegerMax + integers[1]!;
    const text = integers.map((code) => String.fromCharCode(code)).join('');
    return tag === modelValueTag ? model(text) : string(text);
  }
}
