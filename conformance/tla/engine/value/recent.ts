// A direct-mapped cache of an operator's results for its most recent arguments.
//
// Invariants:
// - A cached result is returned only for an identical argument.
// - Each argument maps to one slot, so a lookup costs less than evaluating the operator.

import { isIdentical, type Value } from './value.ts';

const slotCount = 64;

/**
 * Mixes the high bits into the low ones. Otherwise all multiples of 64, which a recursion may pass
 * as its arguments, would share one slot.
 */
const foldBits = (n: number): number => n ^ (n >> 6) ^ (n >> 12);

/**
 * Returns an argument's slot. It uses the cached hash without computing it, because a value without
 * one was usually just created and will not recur.
 */
const slotOf = (argument: Value): number =>
  (typeof argument === 'object' ? argument.hash : foldBits(Number(argument))) & (slotCount - 1);

export class RecentResults {
  /**
   * Three entries per slot: the generation in which it was written, the argument and the result.
   */
  declare private readonly slots: Value[];
  declare private generation: number;

  constructor() {
    this.slots = [];
    for (let i = 0; i < slotCount; i++) this.slots.push(0, false, false);
    this.generation = 1;
  }

  /** Returns undefined on a cache miss. */
  get(argument: Value): Value | undefined {
    const { slots } = this;
    const at = slotOf(argument) * 3;
    return slots[at] === this.generation && isIdentical(argument, slots[at + 1])
      ? slots[at + 2]
      : undefined;
  }

  set(argument: Value, result: Value): Value {
    const { slots } = this;
    const at = slotOf(argument) * 3;
    slots[at] = this.generation;
    slots[at + 1] = argument;
    slots[at + 2] = result;
    return result;
  }

  clear(): void {
    this.generation++;
  }
}
