// What an operator was worth for its last arguments. Invariants: only the same argument gives the same value; each
// has one place, so that looking for it costs less than the operator does.

import { isIdentical, type Value } from './value.ts';

const places = 64;

/** Round numbers, by which a recursion may step, would all have one place. */
const folded = (n: number): number => n ^ (n >> 6) ^ (n >> 12);

/** No hash is found for this: what has none yet was mostly made just now, and comes once. */
const placeOf = (given: Value): number =>
  (typeof given === 'object' ? given.hash : folded(Number(given))) & (places - 1);

export class Recent {
  /** For each place the round in which it was written, the argument and the value. */
  declare private readonly kept: Value[];
  declare private round: number;

  constructor() {
    this.kept = [];
    for (let i = 0; i < places; i++) this.kept.push(0, false, false);
    this.round = 1;
  }

  /** Undefined: it is not known. */
  of(given: Value): Value | undefined {
    const { kept } = this;
    const at = placeOf(given) * 3;
    return kept[at] === this.round && isIdentical(given, kept[at + 1]) ? kept[at + 2] : undefined;
  }

  keep(given: Value, found: Value): Value {
    const { kept } = this;
    const at = placeOf(given) * 3;
    kept[at] = this.round;
    kept[at + 1] = given;
    kept[at + 2] = found;
    return found;
  }

  forget(): void {
    this.round++;
  }
}
