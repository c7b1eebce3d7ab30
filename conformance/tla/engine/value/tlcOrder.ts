// The order in which TLC enumerates the elements of a set. TLC orders strings and model values by
// when it first saw them, not alphabetically.

import {
  Atom,
  FcnLike,
  isModel,
  order,
  SetLike,
  type Fcn,
  type TlcOrder,
  type Value,
} from './value.ts';

export interface OrderRules {
  /** The known strings and names of model values, in TLC's ascending order. */
  readonly words: readonly string[];
  /** TLC 1.8 compares whole domains before any value; 1.7 alternates between keys and values. */
  readonly isDomainFirst: boolean;
  /**
   * Whether to rank strings that are not in `words` by their first appearance. Set for a search
   * that need not match a run of TLC.
   */
  readonly isExtensible?: boolean;
}

export class FirstSeenOrder implements TlcOrder {
  /** Counts the comparisons that TLC might decide differently. */
  guesses = 0;
  readonly #ranks: Map<string, number>;
  readonly #isExtensible: boolean;
  readonly #isDomainFirst: boolean;
  /** Maps the sorted keys of a domain to their indexes in it. */
  readonly #indexesByKeys = new WeakMap<readonly Value[], readonly number[]>();

  constructor({ words, isDomainFirst, isExtensible = false }: OrderRules) {
    this.#isExtensible = isExtensible;
    this.#ranks = new Map(words.map((word, i) => [word, i]));
    this.#isDomainFirst = isDomainFirst;
  }

  /** Returns the rank of a string. A new string is ranked after all others. */
  rankOf(text: string): number {
    if (!this.#ranks.has(text)) this.#ranks.set(text, this.#ranks.size);
    return this.#ranks.get(text)!;
  }

  compare(a: Value, b: Value): number {
    if (a === b) return 0;
    if (typeof a !== 'object' && typeof a === typeof b) return Number(a) - Number(b);
    if (isModel(a) !== isModel(b)) return isModel(a) ? -1 : 1;
    if (a instanceof Atom && b instanceof Atom) return this.#compareAtoms(a, b);
    if (a instanceof FcnLike && b instanceof FcnLike)
      return this.#compareFunctions(a.materialize(), b.materialize());
    if (a instanceof SetLike && b instanceof SetLike)
      return this.#compareLists(a.materialize().ordered(this), b.materialize().ordered(this));
    return this.#guess(a, b);
  }

  /**
   * TLC puts strings that the spec computes after all others, in the order in which it happens to
   * compute them. The order of two such strings can only be guessed.
   */
  #compareAtoms(a: Atom, b: Atom): number {
    if (this.#isExtensible) return this.rankOf(a.text) - this.rankOf(b.text);
    const unknownRank = this.#ranks.size;
    const comparison =
      (this.#ranks.get(a.text) ?? unknownRank) - (this.#ranks.get(b.text) ?? unknownRank);
    return comparison || this.#guess(a, b);
  }

  #guess(a: Value, b: Value): number {
    this.guesses++;
    return order(a, b);
  }

  #compareLists(left: readonly Value[], right: readonly Value[]): number {
    let comparison = left.length - right.length;
    for (let i = 0; comparison === 0 && i < left.length; i++)
      comparison = this.compare(left[i]!, right[i]!);
    return comparison;
  }

  #compareFunctions(a: Fcn, b: Fcn): number {
    if (a.values.length !== b.values.length || (a.domain.isSequence && b.domain.isSequence))
      return this.#compareLists(a.values, b.values);
    const left = a.domain.set.ordered(this);
    if (a.domain === b.domain) return this.#compareValues(a, b, left);
    const right = b.domain.set.ordered(this);
    let comparison = this.#isDomainFirst ? this.#compareLists(left, right) : 0;
    for (let i = 0; comparison === 0 && i < left.length; i++)
      comparison =
        this.compare(left[i]!, right[i]!) || this.compare(a.apply(left[i]!), b.apply(right[i]!));
    return comparison;
  }

  /** Compares two functions of one domain. The records of a large set nearly always have that. */
  #compareValues({ domain, values }: Fcn, other: Fcn, keys: readonly Value[]): number {
    let indexes = this.#indexesByKeys.get(keys);
    if (indexes === undefined)
      this.#indexesByKeys.set(keys, (indexes = keys.map((key) => domain.at(key))));
    let comparison = 0;
    for (let i = 0; comparison === 0 && i < indexes.length; i++)
      comparison = this.compare(values[indexes[i]!]!, other.values[indexes[i]!]!);
    return comparison;
  }
}
