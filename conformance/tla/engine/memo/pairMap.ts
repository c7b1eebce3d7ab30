const slotWidth = 3;

/** A hash map from pairs of integers to integers. Neither a value nor a pair's first may be 0. */
export class PairMap {
  #slots = new Int32Array(slotWidth << 8);
  #mask = (1 << 8) - 1;
  #size = 0;

  get bytes(): number {
    return this.#slots.byteLength;
  }

  /** Returns 0 if the pair is absent. */
  get(first: number, second: number): number {
    return this.#slots[this.#offsetOf(first, second) + 2]!;
  }

  /** The pair must be absent. Returns the value. */
  add(first: number, second: number, value: number): number {
    this.#store(first, second, value);
    if (2 * ++this.#size > this.#mask) this.#grow();
    return value;
  }

  /** Returns the offset of the pair's slot, or of the empty slot where it belongs. */
  #offsetOf(first: number, second: number): number {
    const slots = this.#slots;
    const mask = this.#mask;
    const hash = Math.imul((Math.imul(first, 0x85ebca6b) + second) | 0, 0x9e3779b1);
    for (let slot = (hash ^ (hash >>> 15)) & mask; ; slot = (slot + 1) & mask) {
      const at = slot * slotWidth;
      if (slots[at] === 0 || (slots[at] === first && slots[at + 1] === second)) return at;
    }
  }

  #store(first: number, second: number, value: number): void {
    const at = this.#offsetOf(first, second);
    this.#slots[at] = first;
    this.#slots[at + 1] = second;
    this.#slots[at + 2] = value;
  }

  #grow(): void {
    const old = this.#slots;
    this.#slots = new Int32Array(2 * old.length);
    this.#mask = 2 * this.#mask + 1;
    for (let at = 0; at < old.length; at += slotWidth)
      if (old[at] !== 0) this.#store(old[at]!, old[at + 1]!, old[at + 2]!);
  }
}
