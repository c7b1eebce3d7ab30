/**
 * A seeded random number generator (mulberry32), which gives the same sequence on every machine.
 */
export class Random {
  #state: number;

  constructor(seed: number, stream = 0) {
    this.#state = (Math.imul(seed, 0x9e3779b1) ^ Math.imul(stream + 1, 0x85ebca6b)) | 0;
  }

  /** Returns an integer in [0, bound). */
  below(bound: number): number {
    this.#state = (this.#state + 0x6d2b79f5) | 0;
    let mixed = Math.imul(this.#state ^ (this.#state >>> 15), 1 | this.#state);
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
    return ((mixed ^ (mixed >>> 14)) >>> 0) % bound;
  }

  /** Returns a number in [0, 1). */
  fraction(): number {
    return this.below(2 ** 32) / 2 ** 32;
  }

  /** Picks an element with a probability that is proportional to its weight. */
  weighted<T>(list: readonly T[], weightOf: (element: T) => number): T {
    const weights = list.map(weightOf);
    let remaining = this.fraction() * weights.reduce((a, b) => a + b, 0);
    return list.find((_, i) => (remaining -= weights[i]!) < 0) ?? list.at(-1)!;
  }

  pick<T>(list: readonly T[]): T {
    return list[this.below(list.length)]!;
  }

  /** Returns the integers in [0, count) in random order. */
  permutation(count: number): number[] {
    return count === 1 ? [0] : this.shuffled([...Array(count).keys()]);
  }

  shuffled<T>(list: readonly T[]): T[] {
    const result = [...list];
    for (let i = result.length - 1; i > 0; i -= 1) {
      const j = this.below(i + 1);
      [result[i], result[j]] = [result[j]!, result[i]!];
    }
    return result;
  }
}
