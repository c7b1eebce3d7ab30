// Records the key at which a step changes each function-valued variable, so that the step check can
// skip actions with other arguments. A recorded key is certain. Nothing is recorded for a function
// that changes at several keys or is replaced entirely.

import { isMade } from './functions.ts';
import { Composite, hashOf, isIdentical, type Value } from './value.ts';

const none: readonly Value[] = [];

export class Moved {
  declare private readonly keys: Value[];
  /** For each entry of `keys`, the bits of the variables that change only at that key. */
  declare private readonly bits: number[];
  declare private count: number;
  /** The union of `bits`. */
  declare private known: number;

  constructor() {
    this.keys = [];
    this.bits = [];
    this.count = 0;
    this.known = 0;
  }

  clear(): void {
    this.count = 0;
    this.known = 0;
  }

  /** Records a changed variable, if it is a function that differs at exactly one key. */
  add(bit: number, old: Value, now: Value): void {
    if (!isMade(old) || !isMade(now) || old.domain !== now.domain) return;
    const before = old.values;
    const after = now.values;
    let place = -1;
    for (let i = 0; i < before.length; i++) {
      if (isIdentical(before[i]!, after[i]) || hashOf(before[i]!) === hashOf(after[i]!)) continue;
      if (place >= 0) return;
      place = i;
    }
    const key = old.domain.keys[place];
    if (key !== undefined && !(key instanceof Composite)) this.#keep(key, bit);
  }

  #keep(key: Value, bit: number): void {
    let at = 0;
    while (at < this.count && this.keys[at] !== key) at++;
    if (at === this.count) {
      this.keys[at] = key;
      this.bits[at] = 0;
      this.count++;
    }
    this.bits[at]! |= bit;
    this.known |= bit;
  }

  /**
   * Filters an action's possible arguments to those at which the variables can have changed.
   * Returns all, one or none of them.
   */
  narrow(variables: number, all: readonly Value[]): readonly Value[] {
    return (this.known & variables) === 0 ? all : this.#among(variables, all);
  }

  #among(variables: number, all: readonly Value[]): readonly Value[] {
    for (let i = 0; i < this.count; i++) {
      if ((this.bits[i]! & variables) === 0) continue;
      const key = this.keys[i]!;
      return all.includes(key) && !this.changedElsewhere(variables, key) ? [key] : none;
    }
    return all;
  }

  /** Whether one of the variables has changed at a key other than `key`. */
  changedElsewhere(variables: number, key: Value): boolean {
    return (this.known & variables) !== 0 && this.#elsewhere(variables, key);
  }

  #elsewhere(variables: number, key: Value): boolean {
    for (let i = 0; i < this.count; i++)
      if ((this.bits[i]! & variables) !== 0 && !isIdentical(key, this.keys[i])) return true;
    return false;
  }
}
