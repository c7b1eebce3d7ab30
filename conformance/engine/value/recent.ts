// A direct-mapped cache of an operator's results for its most recent arguments.
//
// Invariants:
// - A cached result is returned only for an identical argument.
// - Each argument maps to one slot, so a lookup costs less than evaluating the operator.

import { isIdentical, type Value } from './value.ts';

const places = 64;

/**
 * Mixes in the high bits. Otherwise round numbers, by which a recursion may step, would share one
 * slot.
 */
const folded = (n: number): number => n ^ (n >> 6) ^ (n >> 12);

/**
 * Uses the cached hash without computing it. A value without one was usually just created, and will
 * not recur.
 */
const placeOf = (given: Value): number =>
  (typeof given === 'object' ? given.hash : folded(Number(given))) & (places - 1);

export class Recent {
  /**
   * Three entries per slot: the generation in which it was written, the argument and the result.
   */
  declare private readonly kept: Value[];
  declare private round: number;

  constructor() {
    this.kept = [];
    for (let i = 0; i < places; i++) this.kept.push(0, false, false);
    this.round = 1;
  }

  /** Returns undefined on a cache miss. */
  get(given: Value): Value | undefined {
    const { kept } = this;
    const at = placeOf(given) * 3;
    return kept[at] === this.round && isIdentical(given, kept[at + 1]) ? kept[at + 2] : undefined;
  }

  set(given: Value, found: Value): Value {
    const { kept } = this;
    const at = placeOf(given) * 3;
    kept[at] = this.round;
    kept[at + 1] = given;
    kept[at + 2] = found;
    return found;
  }

  clear(): void {
    this.round++;
  }
}
