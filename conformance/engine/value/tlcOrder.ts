// The order in which TLC enumerates the elements of a set.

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
  /** Strings and the names of model values, in ascending order. */
  readonly words: readonly string[];
  /** TLC 1.8 compares whole domains before any value; 1.7 alternates between keys and values. */
  readonly isDomainFirst: boolean;
  /**
   * Ranks other strings by their first appearance, for a search that need not match a run of TLC.
   */
  readonly isExtensible?: boolean;
}

export class FirstSeenOrder implements TlcOrder {
  /** Counts the comparisons that TLC might decide differently. */
  guesses = 0;
  readonly #ranks: Map<string, number>;
  readonly #isExtensible: boolean;
  readonly #isDomainFirst: boolean;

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

  /** Computed strings follow all others, in the order in which TLC happens to compute them. */
  #compareAtoms(a: Atom, b: Atom): number {
    if (this.#isExtensible) return this.rankOf(a.text) - this.rankOf(b.text);
    const last = this.#ranks.size;
    const comparison = (this.#ranks.get(a.text) ?? last) - (this.#ranks.get(b.text) ?? last);
    return comparison || this.#guess(a, b);
  }

  #guess(a: Value, b: Value): number {
    this.guesses++;
    return order(a, b);
  }

  #compareLists(ours: readonly Value[], theirs: readonly Value[]): number {
    let comparison = ours.length - theirs.length;
    for (let i = 0; comparison === 0 && i < ours.length; i++)
      comparison = this.compare(ours[i]!, theirs[i]!);
    return comparison;
  }

  #compareFunctions(a: Fcn, b: Fcn): number {
    if (a.values.length !== b.values.length || (a.domain.isSequence && b.domain.isSequence))
      return this.#compareLists(a.values, b.values);
    const ours = a.domain.set.ordered(this);
    const theirs = b.domain.set.ordered(this);
    let comparison = this.#isDomainFirst ? this.#compareLists(ours, theirs) : 0;
    for (let i = 0; comparison === 0 && i < ours.length; i++)
      comparison =
        this.compare(ours[i]!, theirs[i]!) || this.compare(a.apply(ours[i]!), b.apply(theirs[i]!));
    return comparison;
  }
}
