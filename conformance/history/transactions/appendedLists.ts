/**
 * Keys that hold lists, to which transactions append. A read shows all that came before, so its last
 * element names the version, and the longest list of a key tells the order in which its elements
 * were written. What no list shows came after it.
 */

/** Reads that no single list of whole transactions explains, or one that shows an element twice. */
export type ListFault = 'incompatible-order' | 'duplicate-elements';

export class AppendedLists {
  /** Interned key -> the longest list seen, as interned elements. */
  readonly #longest = new Map<number, readonly number[]>();

  /** Records a read. All reads of a key must be prefixes of one list. */
  observe(key: number, list: readonly number[]): ListFault | undefined {
    if (new Set(list).size < list.length) return 'duplicate-elements';
    const known = this.#longest.get(key) ?? [];
    const [short, long] = list.length < known.length ? [list, known] : [known, list];
    if (!short.every((element, at) => element === long[at])) return 'incompatible-order';
    this.#longest.set(key, long);
    return undefined;
  }

  orders(): IterableIterator<[key: number, elements: readonly number[]]> {
    return this.#longest.entries();
  }

  orderOf(key: number): readonly number[] {
    return this.#longest.get(key) ?? [];
  }
}

/** What was there before the elements that the transaction itself appended; undefined where they are not at the end. */
export function withoutOwn(
  list: readonly number[],
  own: readonly number[],
): readonly number[] | undefined {
  const before = list.length - own.length;
  if (before < 0 || !own.every((element, at) => element === list[before + at])) return undefined;
  return list.slice(0, before);
}

/**
 * What one transaction appends stands together and in its order, at every level: whoever comes between
 * has written over what was not committed. Gives the neighbour of `element` among `own` that the list
 * lacks on its side. Two faults have names of their own, and are not told here: a list that ends too
 * early (G1b), and one that has all, with others between (G0).
 *
 * `places`: of each element of the list where it stands.
 */
export function misplaced(
  element: number,
  own: readonly number[],
  places: ReadonlyMap<number, number>,
): number | undefined {
  const [at, place] = [own.indexOf(element), places.get(element) as number];
  const [before, after] = [own[at - 1], own[at + 1]];
  if (before !== undefined && (places.get(before) ?? Infinity) > place) return before;
  const isLast = place === places.size - 1;
  return after === undefined || isLast || places.has(after) ? undefined : after;
}
