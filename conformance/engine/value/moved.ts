// Finds the arguments at which a step changes a function. A reported argument is certain; nothing is reported
// for a function that changes at several arguments or is replaced entirely.

import { isMade } from './functions.ts';
import { Composite, hashOf, isIdentical, type Value } from './value.ts';

const none: readonly Value[] = [];

export class Moved {
  declare private readonly keys: Value[];
  /** By key, the variables that change there alone. */
  declare private readonly bits: number[];
  declare private count: number;
  /** All of them. */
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

  /** Of a variable that has changed. */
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

  /** Of some arguments those that the variables may have changed at alone: all, one or none. */
  among(variables: number, all: readonly Value[]): readonly Value[] {
    return (this.known & variables) === 0 ? all : this.#among(variables, all);
  }

  #among(variables: number, all: readonly Value[]): readonly Value[] {
    for (let i = 0; i < this.count; i++) {
      if ((this.bits[i]! & variables) === 0) continue;
      const key = this.keys[i]!;
      return all.includes(key) && !this.elsewhere(variables, key) ? [key] : none;
    }
    return all;
  }

  /** One of the variables has changed at another argument. */
  elsewhere(variables: number, key: Value): boolean {
    return (this.known & variables) !== 0 && this.#elsewhere(variables, key);
  }

  #elsewhere(variables: number, key: Value): boolean {
    for (let i = 0; i < this.count; i++)
      if ((this.bits[i]! & variables) !== 0 && !isIdentical(key, this.keys[i])) return true;
    return false;
  }
}
