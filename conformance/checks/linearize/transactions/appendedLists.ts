/**
 * Tracks the keys of a list-append workload. A read returns all earlier appends, so its last
 * element identifies the version, and the longest list read from a key gives the order of its
 * appends. An append that no read shows comes after that list.
 */

/**
 * `incompatible-order`: no single order of whole transactions explains the reads.
 * `duplicate-elements`: a read returned an element twice.
 */
export type ListAnomaly = 'incompatible-order' | 'duplicate-elements';

export class AppendedLists {
  /** Maps each interned key to the longest list read from it, as interned elements. */
  readonly #longest = new Map<number, readonly number[]>();

  /** Records a read. All reads of a key must be prefixes of one list. */
  observe(key: number, list: readonly number[]): ListAnomaly | undefined {
    if (new Set(list).size < list.length) return 'duplicate-elements';
    const longestSoFar = this.#longest.get(key) ?? [];
    const [shorter, longer] =
      list.length < longestSoFar.length ? [list, longestSoFar] : [longestSoFar, list];
    if (!shorter.every((element, index) => element === longer[index])) return 'incompatible-order';
    this.#longest.set(key, longer);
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
  ownAppends: readonly number[],
): readonly number[] | undefined {
  const prefixLength = list.length - ownAppends.length;
  if (
    prefixLength < 0 ||
    !ownAppends.every((element, index) => element === list[prefixLength + index])
  )
    return undefined;
  return list.slice(0, prefixLength);
}

/**
 * Checks that the appends of one transaction all appear in a list, and in order. Every isolation
 * level requires this, because anything else implies a dirty write. Returns the append just before
 * or after `element` in the transaction that is missing or out of order, if there is one.
 *
 * Two anomalies have their own names and are not reported here: a list that ends within the
 * transaction's appends (G1b, an intermediate read), and one that has them all, interleaved with
 * other appends (G0, a write cycle).
 *
 * `positions` maps each element of the list to its index.
 */
export function findMisplacedNeighbour(
  element: number,
  ownAppends: readonly number[],
  positions: ReadonlyMap<number, number>,
): number | undefined {
  const [index, position] = [ownAppends.indexOf(element), positions.get(element) as number];
  const [before, after] = [ownAppends[index - 1], ownAppends[index + 1]];
  if (before !== undefined && (positions.get(before) ?? Infinity) > position) return before;
  const isLast = position === positions.size - 1;
  return after === undefined || isLast || positions.has(after) ? undefined : after;
}
