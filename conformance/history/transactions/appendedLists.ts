/**
 * Tracks the keys of a list-append workload. A read returns all earlier appends, so its last
 * element identifies the version, and the longest list read from a key gives the order of its
 * appends. An append that no read shows comes after that list.
 */

/**
 * Reads that no single order of whole transactions explains, or a read with a duplicate element.
 */
export type ListAnomaly = 'incompatible-order' | 'duplicate-elements';

export class AppendedLists {
  /** Maps each interned key to the longest list read from it, as interned elements. */
  readonly #longest = new Map<number, readonly number[]>();

  /** Records a read. All reads of a key must be prefixes of one list. */
  observe(key: number, list: readonly number[]): ListAnomaly | undefined {
    if (new Set(list).size < list.length) return 'duplicate-elements';
    const known = this.#longest.get(key) ?? [];
    const [short, long] = list.length < known.length ? [list, known] : [known, list];
    if (!short.every((element, index) => element === long[index])) return 'incompatible-order';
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

/**
 * Returns the list without the transaction's own appends, or undefined if the list does not end
 * with them.
 */
export function withoutOwnAppends(
  list: readonly number[],
  own: readonly number[],
): readonly number[] | undefined {
  const prefixLength = list.length - own.length;
  if (prefixLength < 0 || !own.every((element, index) => element === list[prefixLength + index]))
    return undefined;
  return list.slice(0, prefixLength);
}

/**
 * Checks that the appends of one transaction, `own`, all appear in a list and in order. Every
 * isolation level requires this, because anything else implies a dirty write. Returns the neighbour
 * of `element` in `own` that is missing or out of order, if there is one.
 *
 * Two anomalies have their own names and are not reported here: a list that ends within the
 * transaction's appends (G1b), and one that has them all, interleaved with other appends (G0).
 *
 * `positions` maps each element of the list to its index.
 */
export function findMisplacedNeighbour(
  element: number,
  own: readonly number[],
  positions: ReadonlyMap<number, number>,
): number | undefined {
  const [index, position] = [own.indexOf(element), positions.get(element) as number];
  const [before, after] = [own[index - 1], own[index + 1]];
  if (before !== undefined && (positions.get(before) ?? Infinity) > position) return before;
  const isLast = position === positions.size - 1;
  return after === undefined || isLast || positions.has(after) ? undefined : after;
}
