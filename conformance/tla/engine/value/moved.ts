// Records, for one step between two states, the key at which each function-valued variable changes.
// The check of the step against Next uses this to skip actions with other arguments: if only
// `pc[p1]` changes, an action that updates only `pc[p2]` cannot match. Sets of variables are bit
// masks.
//
// A recorded key has certainly changed. Nothing is recorded for a function that changes at several
// keys or gets another domain.

import { isExplicitFcn } from './functions.ts';
import { Composite, hashOf, isIdentical, type Value } from './value.ts';

const noValues: readonly Value[] = [];

export class ChangedKeys {
  declare private readonly keys: Value[];
  /** For each entry of `keys`, the bits of the variables that change only at that key. */
  declare private readonly bits: number[];
  declare private count: number;
  /** The union of `bits`. */
  declare private recordedBits: number;

  constructor() {
    this.keys = [];
    this.bits = [];
    this.count = 0;
    this.recordedBits = 0;
  }

  clear(): void {
    this.count = 0;
    this.recordedBits = 0;
  }

  /** Records a changed variable, if it is a function that differs at exactly one key. */
  add(bit: number, old: Value, current: Value): void {
    if (!isExplicitFcn(old) || !isExplicitFcn(current) || old.domain !== current.domain) return;
    const before = old.values;
    const after = current.values;
    let changedIndex = -1;
    for (let i = 0; i < before.length; i++) {
      if (isIdentical(before[i]!, after[i]) || hashOf(before[i]!) === hashOf(after[i]!)) continue;
      if (changedIndex >= 0) return;
      changedIndex = i;
    }
    const key = old.domain.keys[changedIndex];
    if (key !== undefined && !(key instanceof Composite)) this.#record(key, bit);
  }

  #record(key: Value, bit: number): void {
    let at = 0;
    while (at < this.count && this.keys[at] !== key) at++;
    if (at === this.count) {
      this.keys[at] = key;
      this.bits[at] = 0;
      this.count++;
    }
    this.bits[at]! |= bit;
    this.recordedBits |= bit;
  }

  /**
   * Filters an action's possible arguments to those at which the variables can have changed.
   * Returns all, one or none of them.
   */
  narrow(variables: number, candidates: readonly Value[]): readonly Value[] {
    return (this.recordedBits & variables) === 0
      ? candidates
      : this.#narrowSlow(variables, candidates);
  }

  #narrowSlow(variables: number, candidates: readonly Value[]): readonly Value[] {
    for (let i = 0; i < this.count; i++) {
      if ((this.bits[i]! & variables) === 0) continue;
      const key = this.keys[i]!;
      return candidates.includes(key) && !this.changedElsewhere(variables, key) ? [key] : noValues;
    }
    return candidates;
  }

  /** Whether one of the variables has changed at a key other than `key`. */
  changedElsewhere(variables: number, key: Value): boolean {
    return (this.recordedBits & variables) !== 0 && this.#changedElsewhereSlow(variables, key);
  }

  #changedElsewhereSlow(variables: number, key: Value): boolean {
    for (let i = 0; i < this.count; i++)
      if ((this.bits[i]! & variables) !== 0 && !isIdentical(key, this.keys[i])) return true;
    return false;
  }
}
