/**
 * Hash-consed storage for TLA+ values. Each value is stored once under one ID, and refers to its
 * parts by their IDs. This is low-level code, and most callers should use `ValueTable`.
 *
 * Invariant: Two values are equal in TLA+ if and only if their IDs are equal. To ensure this:
 * - A function with domain 1..n is stored as a sequence, a function over strings as a record, and a
 *   function with an empty domain as <<>>.
 * - Sets and function domains are sorted by ID and have no duplicates.
 */
import { Int32List, doubleCapacity } from '../../base/collections/int32List.ts';
import { assertWellFormed, ShapeTrie, type Shape } from './shape.ts';
import type { ModelValue, TlaValue } from './value.ts';
import { ValueError } from './valueError.ts';

export const BOOLEAN = 0;
export const INTEGER = 1;
export const STRING = 2;
export const MODEL = 3;
export const SEQUENCE = 4;
export const RECORD = 5;
export const FUNCTION = 6;
export const SET = 7;

/**
 * The maximum nesting depth of a value, which keeps recursive traversals from overflowing the
 * stack.
 */
export const depthMax = 1000;
const smallIntegerMin = -1024;
const smallIntegerMax = 4096;
const internalizedMax = 4096;

/**
 * Returns V8's unique copy of a string, which is the one that a literal in the code refers to.
 * Comparisons and property lookups with that copy need not read its characters.
 */
function internalized(text: string): string {
  const holder = Object.create(null) as Record<string, true>;
  holder[text] = true;
  return Object.keys(holder)[0]!;
}

export class ValueStore {
  /**
   * Parallel arrays indexed by ID: each value's kind, its JavaScript form once that is built, and
   * the offset and number of its parts in `parts`.
   */
  kinds: Uint8Array = new Uint8Array(1024);
  readonly forms: (TlaValue | undefined)[] = [];
  readonly starts = new Int32List();
  readonly counts = new Int32List();
  /** For a record, the ID of its shape. */
  readonly extras = new Int32List();
  readonly parts = new Int32List(4096);
  readonly shapes = new ShapeTrie();
  /** The parts of the values under construction. `stackTop` is the first free index. */
  stack: Int32Array = new Int32Array(1024);
  stackTop = 0;
  size = 0;

  readonly falseId: number;
  readonly trueId: number;
  readonly emptySequence: number;
  #hashes: Int32Array = new Int32Array(1024);
  /** An open-addressing hash table of the composite values. A slot holds an ID plus 1, or 0. */
  #slots: Int32Array = new Int32Array(2048);
  readonly #smallIntegers: Int32Array = new Int32Array(smallIntegerMax - smallIntegerMin + 1).fill(
    -1,
  );
  readonly #integers = new Map<number | bigint, number>();
  readonly #strings = new Map<string, number>();
  readonly #models = new Map<string, number>();

  constructor() {
    this.falseId = this.#append(BOOLEAN, 0, 0, 0, 0, false);
    this.trueId = this.#append(BOOLEAN, 0, 0, 0, 0, true);
    this.emptySequence = this.finishSequence(0);
  }

  /**
   * Returns a copy of the parts of a composite value. A function's arguments and results alternate.
   */
  partsOf(id: number): number[] {
    const start = this.starts.items[id]!;
    return Array.from(this.parts.items.subarray(start, start + this.counts.items[id]!));
  }

  /** The field names of a record, in the order of its parts. */
  namesOf(id: number): readonly string[] {
    return this.shapeOf(id).names;
  }

  shapeOf(id: number): Shape {
    return this.shapes.shapes[this.extras.items[id]!]!;
  }

  push(id: number): void {
    if (this.stackTop === this.stack.length) this.stack = doubleCapacity(this.stack);
    this.stack[this.stackTop++] = id;
  }

  /**
   * Interns an integer. `value` may be a bigint only if it is outside the safe range of numbers.
   */
  integer(value: number | bigint): number {
    if (typeof value === 'number' && value >= smallIntegerMin && value <= smallIntegerMax) {
      const existing = this.#smallIntegers[value - smallIntegerMin]!;
      if (existing >= 0) return existing;
      return (this.#smallIntegers[value - smallIntegerMin] = this.#append(
        INTEGER,
        0,
        0,
        0,
        0,
        value + 0,
      ));
    }
    const existing = this.#integers.get(value);
    if (existing !== undefined) return existing;
    const id = this.#append(INTEGER, 0, 0, 0, 0, value);
    this.#integers.set(value, id);
    return id;
  }

  string(value: string): number {
    const existing = this.#strings.get(value);
    if (existing !== undefined) return existing;
    assertWellFormed(value);
    const form = this.#strings.size < internalizedMax ? internalized(value) : value;
    const id = this.#append(STRING, 0, 0, 0, 0, form);
    this.#strings.set(form, id);
    return id;
  }

  model(value: ModelValue): number {
    const existing = this.#models.get(value.name);
    if (existing !== undefined) return existing;
    const id = this.#append(MODEL, 0, 0, 0, 0, value);
    this.#models.set(value.name, id);
    return id;
  }

  /** Interns the sequence of the parts pushed since `base`. */
  finishSequence(base: number): number {
    return this.#internComposite(SEQUENCE, base, 0);
  }

  /**
   * Interns the record whose field values were pushed since `base`, in the order of the trie path
   * that produced `shape`.
   */
  finishRecord(base: number, shape: Shape): number {
    const count = shape.names.length;
    if (count === 0) return this.emptySequence;
    if (shape.order !== undefined) {
      const order = shape.order;
      for (let i = 0; i < count; i++) this.push(this.stack[base + order[i]!]!);
      this.stack.copyWithin(base, base + count, base + 2 * count);
      this.stackTop = base + count;
    }
    return this.#internComposite(RECORD, base, shape.id);
  }

  /**
   * Interns the set of the parts pushed since `base`, which may be in any order and contain
   * duplicates.
   */
  finishSet(base: number): number {
    const count = this.stackTop - base;
    const stack = this.stack;
    if (count <= 24) {
      for (let i = base + 1; i < base + count; i++) {
        const element = stack[i]!;
        let position = i - 1;
        for (; position >= base && stack[position]! > element; position--)
          stack[position + 1] = stack[position]!;
        stack[position + 1] = element;
      }
    } else {
      stack.subarray(base, this.stackTop).sort();
    }
    let uniqueEnd = base;
    for (let i = base; i < base + count; i++) {
      if (i === base || stack[i] !== stack[uniqueEnd - 1]) stack[uniqueEnd++] = stack[i]!;
    }
    this.stackTop = uniqueEnd;
    return this.#internComposite(SET, base, 0);
  }

  /** Interns the function whose (key, value) pairs were pushed since `base`, in any order. */
  finishFunction(base: number): number {
    const pairs: [number, number][] = [];
    for (let i = base; i < this.stackTop; i += 2) pairs.push([this.stack[i]!, this.stack[i + 1]!]);
    this.stackTop = base;
    pairs.sort((a, b) => a[0] - b[0]);
    for (let i = 1; i < pairs.length; i++) {
      if (pairs[i]![0] === pairs[i - 1]![0]) {
        throw new ValueError(
          'duplicate-key',
          'a function has the same argument twice',
          'map each argument to one value; objects that are equal as TLA+ values count as one argument',
        );
      }
    }
    if (pairs.length === 0) return this.emptySequence;
    const kinds = this.kinds;
    if (pairs.every(([key]) => kinds[key] === STRING)) return this.#recordOfPairs(base, pairs);
    if (pairs.every(([key]) => kinds[key] === INTEGER) && this.#isDomainOfSequence(pairs)) {
      pairs.sort((a, b) => Number(this.forms[a[0]]) - Number(this.forms[b[0]]));
      for (const [, value] of pairs) this.push(value);
      return this.#internComposite(SEQUENCE, base, 0);
    }
    for (const [key, value] of pairs) {
      this.push(key);
      this.push(value);
    }
    return this.#internComposite(FUNCTION, base, 0);
  }

  #isDomainOfSequence(pairs: readonly (readonly [number, number])[]): boolean {
    return pairs.every(([key]) => {
      const position = this.forms[key] as number | bigint;
      return typeof position === 'number' && position >= 1 && position <= pairs.length;
    });
  }

  #recordOfPairs(base: number, pairs: readonly (readonly [number, number])[]): number {
    let node = this.shapes.root;
    for (const [key, value] of pairs) {
      node = node.step(this.forms[key] as string);
      this.push(value);
    }
    return this.finishRecord(base, this.shapes.shapeOf(node));
  }

  /**
   * Pops the parts pushed since `base` and returns the ID of their composite value, which is added
   * if it is new.
   */
  #internComposite(kind: number, base: number, shapeId: number): number {
    const count = this.stackTop - base;
    const stack = this.stack;
    let hash = Math.imul(kind * 31 + shapeId, 0x9e3779b1) ^ count;
    for (let i = base; i < this.stackTop; i++) {
      hash = Math.imul(hash ^ stack[i]!, 0x85ebca6b);
      hash ^= hash >>> 15;
    }
    this.stackTop = base;
    const mask = this.#slots.length - 1;
    let slot = hash & mask;
    for (let id = this.#slots[slot]!; id !== 0; id = this.#slots[slot]!) {
      if (
        this.#hashes[id - 1] === hash &&
        this.#equalsStackParts(id - 1, kind, count, shapeId, base)
      )
        return id - 1;
      slot = (slot + 1) & mask;
    }
    return this.#add(kind, base, count, shapeId, hash, slot);
  }

  #equalsStackParts(
    id: number,
    kind: number,
    count: number,
    shapeId: number,
    base: number,
  ): boolean {
    if (this.kinds[id] !== kind || this.counts.items[id] !== count) return false;
    if (this.extras.items[id] !== shapeId) return false;
    const start = this.starts.items[id]!;
    const parts = this.parts.items;
    for (let i = 0; i < count; i++) if (parts[start + i] !== this.stack[base + i]) return false;
    return true;
  }

  #add(kind: number, base: number, count: number, shapeId: number, hash: number, slot: number) {
    const start = this.parts.length;
    this.parts.reserve(count);
    this.parts.items.set(this.stack.subarray(base, base + count), start);
    this.parts.length += count;
    this.#slots[slot] = this.size + 1;
    const id = this.#append(kind, start, count, shapeId, hash, undefined);
    if (this.size * 2 > this.#slots.length) this.#rehash();
    return id;
  }

  #rehash(): void {
    this.#slots = new Int32Array(this.#slots.length * 2);
    const mask = this.#slots.length - 1;
    for (let id = 0; id < this.size; id++) {
      if (this.kinds[id]! < SEQUENCE) continue;
      let slot = this.#hashes[id]! & mask;
      while (this.#slots[slot] !== 0) slot = (slot + 1) & mask;
      this.#slots[slot] = id + 1;
    }
  }

  #append(
    kind: number,
    start: number,
    count: number,
    shapeId: number,
    hash: number,
    form: TlaValue | undefined,
  ): number {
    const id = this.size++;
    if (id === this.kinds.length) {
      const kinds = new Uint8Array(id * 2);
      kinds.set(this.kinds);
      this.kinds = kinds;
      const hashes = new Int32Array(id * 2);
      hashes.set(this.#hashes);
      this.#hashes = hashes;
    }
    this.kinds[id] = kind;
    this.#hashes[id] = hash;
    this.starts.push(start);
    this.counts.push(count);
    this.extras.push(shapeId);
    this.forms.push(form);
    return id;
  }
}
