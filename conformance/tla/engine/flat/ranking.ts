import type { Value } from '../value/value.ts';

/** Keeps slots sorted by their keys. An insertion never changes the order of the other slots. */
export class Ranking {
  readonly slots: number[] = [];
  readonly #keys: readonly Value[];
  readonly #ranks: Int32Array;
  readonly #compare: (a: Value, b: Value) => number;

  /** `keys` and `ranks` are indexed by slot. Ranks start at 1. */
  constructor(keys: readonly Value[], ranks: Int32Array, compare: (a: Value, b: Value) => number) {
    this.#keys = keys;
    this.#ranks = ranks;
    this.#compare = compare;
  }

  /** Returns the key's slot, or the complement of the position that it would take. */
  find(key: Value): number {
    let low = 0;
    for (let high = this.slots.length; low < high;) {
      const middle = (low + high) >> 1;
      const slot = this.slots[middle]!;
      const comparison = this.#compare(this.#keys[slot]!, key);
      if (comparison === 0) return slot;
      if (comparison < 0) low = middle + 1;
      else high = middle;
    }
    return ~low;
  }

  insert(slot: number): void {
    const position = ~this.find(this.#keys[slot]!);
    this.slots.splice(position, 0, slot);
    for (let i = position; i < this.slots.length; i++) this.#ranks[this.slots[i]!] = i + 1;
  }
}

/** Inserts a slot into `slots[0..count)`, which is sorted by rank and has room for it. */
export function insertByRank(
  slots: Int32Array,
  count: number,
  slot: number,
  ranks: Int32Array,
): void {
  const rank = ranks[slot]!;
  let at = count;
  for (; at > 0 && ranks[slots[at - 1]!]! > rank; at--) slots[at] = slots[at - 1]!;
  slots[at] = slot;
}
