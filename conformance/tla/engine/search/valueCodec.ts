// Converts between values and ids by hash-consing: a set or function is stored as the record of its
// parts' ids, so each distinct part is stored once. No object is retained for a stored value.
//
// Invariants:
// - Two values have the same id if and only if they are equal.
// - An odd id holds a boolean or a small integer itself. An even id is twice the index of a record.
// - Every word of a record is an id, so records can be renumbered without being understood.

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

export const isRecordId = (id: number): boolean => (id & 1) === 0;
export const idOfRecord = (index: number): number => index << 1;
export const recordIndexOf = (id: number): number => id >> 1;

export class ValueCodec {
  readonly #records: RecordSet;
  /** The words of the records that are being built or read, innermost last. */
  readonly #stack = new Int32List();
  /** The `owner` of a value whose cached `id` is permanent. */
  readonly #permanent = {};
  /** The `owner` of a value whose cached `id` is valid until the next `startProvisionalIds`. */
  #provisional = {};
  #firstProvisionalId = 0x7fffffff;
  /** The number of calls of `startProvisionalIds`. */
  epoch = 0;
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

  /** Forgets all provisional ids. Those of the records that are added from now on are provisional. */
  startProvisionalIds(): void {
    this.epoch++;
    this.#provisional = {};
    this.#firstProvisionalId = idOfRecord(this.#records.size);
    this.#stack.length = 0;
  }

  /** Only a permanent id may be decoded or cached. */
  isPermanent(id: number): boolean {
    return id < this.#firstProvisionalId || !isRecordId(id);
  }

  encode(value: Value): number {
    if (typeof value === 'object') return this.#hasId(value) ? value.id : this.#encodeObject(value);
    if (typeof value === 'boolean') return value ? trueId : falseId;
    return Math.abs(value) < smallIntegerMax ? smallIntegerId(value) : this.#encodeLarge(value);
  }

  /**
   * Returns the id of the value whose parts have the ids `words[start..end)`. A function that is not
   * a sequence has the id of its domain as its `shape`.
   */
  encodeParts(
    shape: 'set' | 'sequence' | number,
    words: Int32Array,
    start: number,
    end: number,
  ): number {
    const stack = this.#stack;
    const base = stack.length;
    stack.push(typeof shape === 'number' ? shape : shape === 'set' ? setTag : sequenceTag);
    for (let i = start; i < end; i++) stack.push(words[i]!);
    return this.#popRecord(base);
  }

  /**
   * The inverse of `encodeParts`: appends the ids of a value's parts to `target`, and returns its
   * shape. Returns undefined, and appends nothing, unless the value is a set or function.
   */
  decodeParts(id: number, target: Int32List): 'set' | 'sequence' | number | undefined {
    if (!isRecordId(id)) return undefined;
    const stack = this.#stack;
    const start = stack.length;
    this.#records.read(recordIndexOf(id), stack);
    const { items, length } = stack;
    stack.length = start;
    const tag = items[start]!;
    if (!isRecordId(tag) && tag !== setTag && tag !== sequenceTag) return undefined;
    for (let i = start + 1; i < length; i++) target.push(items[i]!);
    return isRecordId(tag) ? tag : tag === setTag ? 'set' : 'sequence';
  }

  /** Returns the value's permanent id, or -1. Stores the value's parts, but not the value. */
  find(value: Composite): number {
    if (value.owner === this.#permanent) return value.id;
    const stack = this.#stack;
    const start = stack.length;
    this.writeRecord(value, stack);
    const index = this.#records.find(stack.items, start, stack.length);
    stack.length = start;
    if (index < 0) return noId;
    return this.isPermanent(this.#cacheId(value, idOfRecord(index))) ? value.id : noId;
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

  #hasId({ owner }: Atom | Composite): boolean {
    return owner === this.#permanent || owner === this.#provisional;
  }

  #cacheId(value: Atom | Composite, id: number): number {
    value.owner = id < this.#firstProvisionalId ? this.#permanent : this.#provisional;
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
