/**
 * A FIFO queue. A Map or Set is too slow for this, because finding its first entry skips over all
 * deleted ones, which takes 100 µs after 100,000 deletions.
 */
export class Queue<T> {
  #values: T[] = [];
  #first = 0;
  #taken = 0;

  get length(): number {
    return this.#values.length - this.#first;
  }

  /** The index of the first value. Indexes count all values ever added, from 0. */
  get start(): number {
    return this.#taken;
  }

  /** The value at the front of the queue. */
  get first(): T | undefined {
    return this.#values[this.#first];
  }

  /** Returns the value at an index, or undefined if it was removed or has not been added yet. */
  at(place: number): T | undefined {
    return place < this.#taken ? undefined : this.#values[this.#first + place - this.#taken];
  }

  add(value: T): void {
    this.#values.push(value);
  }

  shift(): T | undefined {
    const { first } = this;
    if (this.length > 0) {
      this.#first += 1;
      this.#taken += 1;
    }
    if (2 * this.#first > this.#values.length) this.#drop();
    return first;
  }

  /**
   * Replaces the contents with the values of `other` before the index `end`, preserving their
   * indexes.
   */
  copy(other: Queue<T>, end: number): void {
    this.#values = other.#values.slice(other.#first, other.#first + end - other.#taken);
    this.#first = 0;
    this.#taken = other.#taken;
  }

  #drop(): void {
    this.#values = this.#values.slice(this.#first);
    this.#first = 0;
  }

  /** Removes the values that fail the predicate, which changes the indexes of the rest. */
  keep(isKept: (value: T) => boolean): void {
    this.#drop();
    this.#values = this.#values.filter(isKept);
  }

  [Symbol.iterator](): Generator<T> {
    return this.from(this.#taken);
  }

  /** Yields the values from an index on. */
  *from(place: number): Generator<T> {
    const first = this.#first + Math.max(0, place - this.#taken);
    for (let at = first; at < this.#values.length; at += 1) yield this.#values[at]!;
  }
}
