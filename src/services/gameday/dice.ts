/**
 * A seeded random generator. Each user has its own, so that its choices do not depend on the order
 * in which users run.
 */
import { hash } from 'node:crypto';

export class Dice {
  readonly #name: string;
  #throws = 0;

  constructor(seed: number, user: string) {
    this.#name = `${seed} ${user}`;
  }

  /** Returns an integer from `least` to `most`, inclusive. */
  between(least: number, most: number): number {
    this.#throws += 1;
    const drawn = hash('sha256', `${this.#name} ${this.#throws}`, 'buffer').readUInt32LE();
    return least + (drawn % (most - least + 1));
  }

  oneOf<T>(all: readonly T[]): T {
    return all[this.between(0, all.length - 1)]!;
  }

  /** Chooses a key with a probability proportional to its weight. */
  weighted<K extends string>(weights: Readonly<Record<K, number>>): K {
    const entries = Object.entries<number>(weights);
    return this.oneOf(entries.flatMap(([name, weight]) => Array<K>(weight).fill(name as K)));
  }
}
