/**
 * A seeded random generator. Each consumer has its own named stream, so that its choices do not
 * depend on the order in which the consumers run.
 */
import { hash } from 'node:crypto';

export class SeededRandom {
  readonly #seed: string;
  #counter = 0;

  constructor(seed: number, streamName: string) {
    this.#seed = `${seed} ${streamName}`;
  }

  /** Returns an integer from `min` to `max`, inclusive. */
  between(min: number, max: number): number {
    this.#counter += 1;
    const value = hash('sha256', `${this.#seed} ${this.#counter}`, 'buffer').readUInt32LE();
    return min + (value % (max - min + 1));
  }

  oneOf<T>(choices: readonly T[]): T {
    return choices[this.between(0, choices.length - 1)]!;
  }

  /** Chooses a key with a probability proportional to its weight. */
  weighted<K extends string>(weights: Readonly<Record<K, number>>): K {
    const entries = Object.entries<number>(weights);
    return this.oneOf(entries.flatMap(([name, weight]) => Array<K>(weight).fill(name as K)));
  }
}
