// Enumerates a large set one element at a time, so that `\E q \in SUBSET S : P` and CHOOSE build no
// element after the one that decides them. Given sorted arrays, the generators follow TLC's order.

import { spend } from './budget.ts';
import { Fcn, setOf, type Domain, type Value } from './value.ts';

/** An array of elements, or an `Enumeration`. `at` returns undefined beyond the last one. */
export type Elements = Pick<readonly Value[], 'at' | 'length'>;

/** This many elements are kept, because a constant set is enumerated again in every state. */
const prefixMax = 100_000;

export class Enumeration implements Elements {
  /** A loop charges the length of an array to its budget in advance. Here, `at` does the charging. */
  readonly length = 0;
  readonly #prefix: Value[] = [];
  #iterator: Iterator<Value, undefined> | undefined;
  /** The index of the element that the iterator yields next. */
  #position = 0;
  readonly #generate: () => Iterable<Value>;

  constructor(generate: () => Iterable<Value>) {
    this.#generate = generate;
  }

  at(index: number): Value | undefined {
    spend(1);
    if (index < this.#prefix.length) return this.#prefix[index];
    let iterator = this.#iterator;
    if (iterator === undefined || index < this.#position) {
      iterator = this.#generate()[Symbol.iterator]();
      this.#position = 0;
    }
    // A generator that has thrown an error would appear to be complete, so it must not be kept.
    this.#iterator = undefined;
    let value: Value | undefined;
    for (; this.#position <= index; this.#position++)
      if ((value = iterator.next().value) === undefined) break;
    this.#iterator = iterator;
    if (value !== undefined && index === this.#prefix.length && index < prefixMax)
      this.#prefix.push(value);
    return value;
  }
}

/** Yields the subsets by size, and those of one size in lexicographic order. */
export function* subsetsOf(items: readonly Value[]): Generator<Value> {
  for (let size = 0; size <= items.length; size++) {
    const chosen = Array.from({ length: size }, (_, i) => i);
    for (;;) {
      yield setOf(chosen.map((i) => items[i]!));
      const moved = chosen.findLastIndex((each, i) => each < items.length - size + i);
      if (moved < 0) break;
      for (let i = moved, next = chosen[moved]! + 1; i < size; i++) chosen[i] = next++;
    }
  }
}

/** Each column has the index of a key in the domain, and its values. The last one changes fastest. */
export function* functionsOf(
  domain: Domain,
  columns: readonly { readonly at: number; readonly range: readonly Value[] }[],
): Generator<Value> {
  if (columns.some(({ range }) => range.length === 0)) return;
  const digits = columns.map(() => 0);
  for (let moved = 0; moved >= 0;) {
    const values = new Array<Value>(columns.length);
    columns.forEach(({ at, range }, i) => (values[at] = range[digits[i]!]!));
    yield new Fcn(domain, values);
    moved = columns.length - 1;
    while (moved >= 0 && ++digits[moved]! === columns[moved]!.range.length) digits[moved--] = 0;
  }
}
