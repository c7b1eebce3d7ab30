/**
 * Tracks the heaviest keys in bounded memory, with the Space-Saving algorithm (Metwally, Agrawal
 * and El Abbadi, 2005).
 *
 * Invariants:
 * - A key with more than 1/`countersMax` of the total has a counter.
 * - A reported count never exceeds the true count.
 */
const countersMax = 100;

interface Counter {
  count: number;
  /**
   * The part of `count` that was inherited from the evicted key, and so may belong to other keys.
   */
  readonly overestimate: number;
}

export class TopKeys {
  readonly #counters = new Map<string, Counter>();

  add(key: string, amount: number): void {
    const counter = this.#counters.get(key);
    if (counter !== undefined) {
      counter.count += amount;
      return;
    }
    const overestimate = this.#counters.size < countersMax ? 0 : this.#evictSmallest();
    this.#counters.set(key, { count: overestimate + amount, overestimate });
  }

  #evictSmallest(): number {
    let [leastKey, least] = ['', Infinity];
    for (const [key, { count }] of this.#counters)
      if (count < least) [leastKey, least] = [key, count];
    this.#counters.delete(leastKey);
    return least;
  }

  /** Returns a guaranteed lower bound for each key. */
  counts(): readonly Contributor[] {
    return [...this.#counters].map(([key, { count, overestimate }]) => [key, count - overestimate]);
  }
}

export type Contributor = readonly [key: string, count: number];

/** Sums the counts of each key, and returns the `max` highest in descending order. */
export function topContributors(all: readonly Contributor[], max: number): readonly Contributor[] {
  const sums = new Map<string, number>();
  for (const [key, count] of all) sums.set(key, (sums.get(key) ?? 0) + count);
  return [...sums].sort(([a, x], [b, y]) => y - x || (a < b ? -1 : 1)).slice(0, max);
}
