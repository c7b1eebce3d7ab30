/**
 * A hash table that interns fixed-width rows of integers, and numbers them in order of first
 * appearance.
 */
import { Int32List } from '../../../base/collections/int32List.ts';

export class RowIndex {
  readonly width: number;
  readonly rows = new Int32List(4096);
  /** The working row, which `intern` looks up and `load` fills. */
  readonly row: Int32Array;
  count = 0;
  #slots: Int32Array = new Int32Array(2048);

  constructor(width: number) {
    this.width = width;
    this.row = new Int32Array(width);
  }

  load(index: number): void {
    const start = index * this.width;
    for (let i = 0; i < this.width; i++) this.row[i] = this.rows.items[start + i]!;
  }

  /** Returns the index of `row`, and adds the row if it is new. */
  intern(): number {
    const mask = this.#slots.length - 1;
    let slot = this.#hash(this.row, 0) & mask;
    for (; this.#slots[slot] !== 0; slot = (slot + 1) & mask) {
      const index = this.#slots[slot]! - 1;
      const start = index * this.width;
      let i = 0;
      while (i < this.width && this.rows.items[start + i] === this.row[i]) i++;
      if (i === this.width) return index;
    }
    for (let i = 0; i < this.width; i++) this.rows.push(this.row[i]!);
    this.#slots[slot] = ++this.count;
    if (this.count * 2 > this.#slots.length) this.#rehash();
    return this.count - 1;
  }

  #hash(items: Int32Array, start: number): number {
    let hash = 0;
    for (let i = start; i < start + this.width; i++) {
      hash = Math.imul(hash ^ items[i]!, 0x85ebca6b);
      hash ^= hash >>> 15;
    }
    return hash;
  }

  #rehash(): void {
    this.#slots = new Int32Array(this.#slots.length * 2);
    const mask = this.#slots.length - 1;
    for (let index = 0; index < this.count; index++) {
      let slot = this.#hash(this.rows.items, index * this.width) & mask;
      while (this.#slots[slot] !== 0) slot = (slot + 1) & mask;
      this.#slots[slot] = index + 1;
    }
  }
}
