import { doubleCapacity } from './int32List.ts';

/**
 * A cache from byte strings to numbers that never allocates a JavaScript string. Keys are copied
 * into one arena and compared byte by byte, so hash collisions are harmless. When the arena is
 * full, the whole cache is cleared, so callers must be able to recompute any entry.
 */
export class ByteMemo {
  #arena: Uint8Array = new Uint8Array(4096);
  #arenaTop = 0;
  /** An open-addressing hash table. A slot holds an entry's index plus 1, or 0 if it is empty. */
  #slots: Int32Array = new Int32Array(256);
  #hashes: Int32Array = new Int32Array(128);
  #starts: Int32Array = new Int32Array(128);
  #lengths: Int32Array = new Int32Array(128);
  #values: Int32Array = new Int32Array(128);
  #count = 0;
  readonly #arenaBytesMax: number;

  constructor(arenaBytesMax: number) {
    this.#arenaBytesMax = arenaBytesMax;
  }

  /**
   * Returns the number cached for bytes [start, end), or -1. `hash` must be `hashBytes` of the same
   * bytes.
   */
  get(bytes: Uint8Array, start: number, end: number, hash: number): number {
    const mask = this.#slots.length - 1;
    const length = end - start;
    for (let slot = hash & mask; ; slot = (slot + 1) & mask) {
      const entry = this.#slots[slot]! - 1;
      if (entry < 0) return -1;
      if (this.#hashes[entry] !== hash || this.#lengths[entry] !== length) continue;
      const arena = this.#arena;
      let arenaIndex = this.#starts[entry]!;
      let i = start;
      while (i < end && arena[arenaIndex] === bytes[i]) {
        i++;
        arenaIndex++;
      }
      if (i === end) return this.#values[entry]!;
    }
  }

  /** Caches `value` (>= 0) for a key that `get` has just reported as missing. */
  set(bytes: Uint8Array, start: number, end: number, hash: number, value: number): void {
    const length = end - start;
    if (this.#arenaTop + length > this.#arenaBytesMax) this.#clear();
    if (length > this.#arenaBytesMax) return;
    this.#reserve(length);
    this.#arena.set(bytes.subarray(start, end), this.#arenaTop);
    const entry = this.#count++;
    this.#hashes[entry] = hash;
    this.#starts[entry] = this.#arenaTop;
    this.#lengths[entry] = length;
    this.#values[entry] = value;
    this.#arenaTop += length;
    this.#insertSlot(entry);
  }

  #insertSlot(entry: number): void {
    const mask = this.#slots.length - 1;
    let slot = this.#hashes[entry]! & mask;
    while (this.#slots[slot] !== 0) slot = (slot + 1) & mask;
    this.#slots[slot] = entry + 1;
  }

  #clear(): void {
    this.#slots.fill(0);
    this.#count = 0;
    this.#arenaTop = 0;
  }

  #reserve(length: number): void {
    if (this.#arenaTop + length > this.#arena.length) {
      const grown = new Uint8Array(
        Math.min(this.#arenaBytesMax, Math.max(this.#arena.length * 2, this.#arenaTop + length)),
      );
      grown.set(this.#arena.subarray(0, this.#arenaTop));
      this.#arena = grown;
    }
    if (this.#count < this.#hashes.length) return;
    this.#hashes = doubleCapacity(this.#hashes);
    this.#starts = doubleCapacity(this.#starts);
    this.#lengths = doubleCapacity(this.#lengths);
    this.#values = doubleCapacity(this.#values);
    this.#slots = new Int32Array(this.#slots.length * 2);
    for (let entry = 0; entry < this.#count; entry++) this.#insertSlot(entry);
  }
}

export const hashSeed = 0x811c9dc5 | 0;

/**
 * The hash that callers of `ByteMemo` must pass (FNV-1a with a final mix). Scanners that read every
 * byte anyway inline this loop.
 */
export function hashBytes(bytes: Uint8Array, start: number, end: number): number {
  let hash = hashSeed;
  for (let i = start; i < end; i++) hash = Math.imul(hash ^ bytes[i]!, 0x01000193);
  return finishHash(hash);
}

export function finishHash(hash: number): number {
  hash ^= hash >>> 15;
  hash = Math.imul(hash, 0x2c1b3c6d);
  return hash ^ (hash >>> 13);
}
