// A hash set of states, each stored as a row of interned value IDs.
//
// Invariant: two states are the same if and only if all their values are equal. Unlike in TLC, a
// fingerprint collision cannot merge them.

import { doubleCapacity } from '../../base/collections/int32List.ts';
import { mix } from './value/hash.ts';
import { Composite, hashOf, type Value } from './value/value.ts';

/** Interns values: equal values get the same ID. */
export class ValueInterner {
  readonly values: Value[] = [];
  readonly #scalarIds = new Map<Value, number>();
  /**
   * An open-addressing hash table of composite values. A slot holds an ID plus 1, or 0 if empty.
   */
  #slots = new Int32Array(1 << 12);
  #compositeCount = 0;
  /**
   * Marks the values whose cached ID belongs to this interner. The interner itself is not used as
   * the mark, because a value that all searches share would then keep it and its contents alive.
   */
  readonly #ownerMark = {};

  intern(value: Value): number {
    if (!(value instanceof Composite)) {
      let id = this.#scalarIds.get(value);
      if (id === undefined) this.#scalarIds.set(value, (id = this.#add(value)));
      return id;
    }
    if (value.owner === this.#ownerMark) return value.id;
    return this.#internComposite(value);
  }

  #add(value: Value): number {
    return this.values.push(value) - 1;
  }

  #internComposite(value: Composite): number {
    const mask = this.#slots.length - 1;
    let slot = mix(0, hashOf(value)) & mask;
    for (let id = this.#slots[slot]!; id !== 0; id = this.#slots[slot]!) {
      const candidate = this.values[id - 1] as Composite;
      if (candidate.hash === value.hash && candidate.same(value)) {
        value.id = id - 1;
        value.owner = this.#ownerMark;
        return id - 1;
      }
      slot = (slot + 1) & mask;
    }
    const id = this.#add(value);
    value.id = id;
    value.owner = this.#ownerMark;
    this.#slots[slot] = id + 1;
    if (++this.#compositeCount * 2 > this.#slots.length) this.#grow();
    return id;
  }

  #grow(): void {
    const slots = new Int32Array(this.#slots.length * 2);
    const mask = slots.length - 1;
    for (const id of this.#slots) {
      if (id === 0) continue;
      let slot = mix(0, (this.values[id - 1] as Composite).hash) & mask;
      while (slots[slot] !== 0) slot = (slot + 1) & mask;
      slots[slot] = id;
    }
    this.#slots = slots;
  }
}

export class StateTable {
  readonly interner = new ValueInterner();
  /** The number of values in each state. */
  readonly #width: number;
  #rows: Int32Array;
  /** An open-addressing hash table. A slot holds a state's index plus 1, or 0 if empty. */
  #slots = new Int32Array(1 << 12);
  #size = 0;

  constructor(width: number) {
    this.#width = width;
    this.#rows = new Int32Array(Math.max(1, width) << 10);
  }

  get size(): number {
    return this.#size;
  }

  /** Adds a state and returns its index. If it was already present, returns `-1 - index`. */
  add(values: readonly Value[]): number {
    const width = this.#width;
    if ((this.#size + 1) * width > this.#rows.length) this.#growRows();
    const start = this.#size * width;
    let hash = 0;
    for (let i = 0; i < width; i++) {
      const id = this.interner.intern(values[i]!);
      this.#rows[start + i] = id;
      hash = mix(id, hash);
    }
    const mask = this.#slots.length - 1;
    let slot = hash & mask;
    for (let slotEntry = this.#slots[slot]!; slotEntry !== 0; slotEntry = this.#slots[slot]!) {
      if (this.#isSameRow(slotEntry - 1, start)) return -slotEntry;
      slot = (slot + 1) & mask;
    }
    this.#slots[slot] = ++this.#size;
    if (this.#size * 2 > this.#slots.length) this.#growSlots();
    return this.#size - 1;
  }

  /** Returns the index of the state, adding it if it is new. */
  findOrAdd(values: readonly Value[]): number {
    const addResult = this.add(values);
    return addResult < 0 ? -1 - addResult : addResult;
  }

  #isSameRow(stateIndex: number, start: number): boolean {
    const rows = this.#rows;
    const from = stateIndex * this.#width;
    for (let i = 0; i < this.#width; i++) if (rows[from + i] !== rows[start + i]) return false;
    return true;
  }

  #growRows(): void {
    this.#rows = doubleCapacity(this.#rows);
  }

  #growSlots(): void {
    const slots = new Int32Array(this.#slots.length * 2);
    const mask = slots.length - 1;
    for (let stateIndex = 0; stateIndex < this.#size; stateIndex++) {
      let hash = 0;
      for (let i = 0; i < this.#width; i++)
        hash = mix(this.#rows[stateIndex * this.#width + i]!, hash);
      let slot = hash & mask;
      while (slots[slot] !== 0) slot = (slot + 1) & mask;
      slots[slot] = stateIndex + 1;
    }
    this.#slots = slots;
  }

  /** The IDs of a state's values in the interner. */
  valueIds(stateIndex: number): Int32Array {
    return this.#rows.subarray(stateIndex * this.#width, (stateIndex + 1) * this.#width);
  }

  read(stateIndex: number, target: Value[]): void {
    const start = stateIndex * this.#width;
    for (let i = 0; i < this.#width; i++) target[i] = this.interner.values[this.#rows[start + i]!]!;
  }
}
