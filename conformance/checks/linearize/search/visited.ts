/**
 * The visited set of the linearizability search. A configuration is the set of linearized
 * operations, as a 64-bit Zobrist hash, together with the state. Each takes 12 bytes in an
 * open-addressing table. A hash collision makes the search skip a configuration that it has not
 * visited. That can turn `ok` into a violation but never the reverse, so every violation is
 * confirmed with a second seed.
 */

export interface VisitedSet {
  /**
   * Adds a configuration, and returns true if it is new. `hashLow` and `hashHigh` are the two halves of the
   * hash of the linearized operations. `state` must be at least 0.
   */
  add(hashLow: number, hashHigh: number, state: number, linearizedOps: Int32Array): boolean;
  readonly bytes: number;
}

/** A visited set without hashing, which tests use as a reference. */
export class ExactVisitedSet implements VisitedSet {
  readonly #seen = new Set<string>();
  bytes = 0;

  add(_hashLow: number, _hashHigh: number, state: number, linearizedOps: Int32Array): boolean {
    const text = `${state}:${linearizedOps.slice().sort().join()}`;
    if (this.#seen.has(text)) return false;
    this.#seen.add(text);
    this.bytes += 2 * text.length;
    return true;
  }
}

export class HashedVisitedSet implements VisitedSet {
  #table: Int32Array;
  #mask: number;
  #count = 0;

  constructor(capacity = 64) {
    this.#table = new Int32Array(3 * capacity);
    this.#mask = capacity - 1;
  }

  get bytes(): number {
    return this.#table.byteLength;
  }

  add(hashLow: number, hashHigh: number, state: number): boolean {
    const table = this.#table;
    const stateTag = state + 1;
    let slot = slotOf(hashLow, hashHigh, stateTag) & this.#mask;
    for (;;) {
      const at = 3 * slot;
      const storedTag = table[at] as number;
      if (storedTag === 0) {
        table[at] = stateTag;
        table[at + 1] = hashLow;
        table[at + 2] = hashHigh;
        this.#count += 1;
        if (2 * this.#count > this.#mask) this.#grow();
        return true;
      }
      if (storedTag === stateTag && table[at + 1] === hashLow && table[at + 2] === hashHigh)
        return false;
      slot = (slot + 1) & this.#mask;
    }
  }

  #grow(): void {
    const oldTable = this.#table;
    const capacity = 2 * (this.#mask + 1);
    const table = new Int32Array(3 * capacity);
    const mask = capacity - 1;
    for (let at = 0; at < oldTable.length; at += 3) {
      const stateTag = oldTable[at] as number;
      if (stateTag === 0) continue;
      let slot = slotOf(oldTable[at + 1] as number, oldTable[at + 2] as number, stateTag) & mask;
      while (table[3 * slot] !== 0) slot = (slot + 1) & mask;
      table[3 * slot] = stateTag;
      table[3 * slot + 1] = oldTable[at + 1] as number;
      table[3 * slot + 2] = oldTable[at + 2] as number;
    }
    this.#table = table;
    this.#mask = mask;
  }
}

function slotOf(hashLow: number, hashHigh: number, stateTag: number): number {
  let h = hashLow ^ Math.imul(stateTag, 0x9e3779b1) ^ Math.imul(hashHigh, 0x85ebca6b);
  h = Math.imul(h ^ (h >>> 15), 0x2c1b3c6d);
  return (h ^ (h >>> 13)) >>> 0;
}
