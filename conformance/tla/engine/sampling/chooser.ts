// Decides the order in which generated code tries the elements of a set: at random, or so that it
// repeats the choices of an earlier step.

import type { Random } from '../../../base/runtime/random.ts';
import { spend } from '../value/budget.ts';
import { asSet, cardinality, elements, partSetsOf } from '../value/sets.ts';
import { Atom, Fcn, hashOf, setOf, type SetLike, type Value } from '../value/value.ts';

/** Each exceeds the size of any set, so as a stride it visits every element once. */
const primes = [15485863, 32452843, 49979687, 67867967, 86028121, 104395301, 122949823, 141650939];
/** An initial predicate draws from a larger set of functions or subsets without enumerating it. */
const enumeratedMax = 100_000;

function sizeOf(set: SetLike): number {
  const parts = partSetsOf(set);
  if (parts === undefined) return cardinality(set);
  const product = parts.ranges.reduce((all, range) => all * sizeOf(range), 1);
  return parts.domain ? product : 2 ** product;
}

function draw(set: SetLike, random: Random): Value {
  const { domain, ranges } = partSetsOf(set) ?? {};
  if (ranges === undefined) return random.pick(elements(set));
  const drawFrom = (range: SetLike): Value => draw(range, random);
  if (domain) return new Fcn(domain, ranges.map(drawFrom));
  const density = random.fraction();
  return setOf(elements(ranges[0]!).filter(() => random.fraction() < density));
}

/**
 * Counts the fields in which two choices differ. After an edit, a message may have another ballot
 * and play the same part. With another name in it, such as its type or its sender, it does not.
 */
function distance(a: Value, b: Value): number {
  if (hashOf(a) === hashOf(b)) return 0;
  if (!(a instanceof Fcn && b instanceof Fcn)) return a instanceof Atom ? Infinity : 1;
  if (a.domain.hash !== b.domain.hash || a.domain.size !== b.domain.size) return Infinity;
  let sum = 0;
  for (let i = 0; i < a.values.length && sum < Infinity; i++)
    if (hashOf(a.values[i]!) !== hashOf(b.values[i]!))
      sum += a.values[i] instanceof Atom ? Infinity : 1;
  return sum;
}

export class Chooser {
  /** The first `depth` entries are the elements that the enclosing loops have reached. */
  readonly trail: Value[] = [];
  depth = 0;
  /** Ends all loops. */
  isDone = false;
  /** The first index and the increment for the array that `open` has just returned. */
  start = 0;
  stride = 1;
  /** The choices to repeat, if any. */
  wanted: readonly (Value | undefined)[] | undefined;
  /** The numbers and names to skip: each hashes to one bit of this mask. */
  paused = 0;
  isInitial = false;
  /** Whether only some elements of a set were ever offered to the initial predicate. */
  hasDrawn = false;
  /** Grows with the loops and their lengths: a measure of time that is the same on every machine. */
  work = 0;
  readonly #random: Random;

  constructor(random: Random) {
    this.#random = random;
  }

  skips(value: Value): boolean {
    if (this.paused === 0 || (typeof value === 'object' && value.form !== 0)) return false;
    return ((this.paused >> (Math.imul(hashOf(value), this.paused | 1) >>> 27)) & 1) === 1;
  }

  open(set: Value): readonly Value[] {
    const isDrawn = this.isInitial && sizeOf(asSet(set)) > enumeratedMax;
    this.hasDrawn ||= isDrawn;
    const items = isDrawn ? [draw(asSet(set), this.#random)] : elements(set);
    const { length } = items;
    spend(length);
    this.work += 1 + (length >> 3);
    this.start = 0;
    this.stride = 1;
    const wanted = this.wanted?.[this.depth];
    if (wanted !== undefined) {
      const similar = items.filter((item) => distance(item, wanted) < Infinity);
      if (similar.length < 2) return similar;
      return similar.sort((a, b) => distance(a, wanted) - distance(b, wanted));
    }
    if (length > 1) {
      const bits = this.#random.below(length * primes.length);
      this.start = Math.floor(bits / primes.length);
      this.stride = primes[bits % primes.length]! % length;
    }
    return items;
  }
}
