// A letter is the truth value of every atom in one step. As a bit set, it has atom `i` in bit
// `i & 31` of word `i >> 5`. A graph has far fewer letters than steps, so they are numbered.

import type { TableMemory } from '../search/tableMemory.ts';

export const hasBit = (bits: Int32Array, atom: number): boolean =>
  (bits[atom >> 5]! & (1 << atom)) !== 0;

export function setBit(bits: Int32Array, atom: number, value: boolean): void {
  if (value) bits[atom >> 5]! |= 1 << atom;
  else bits[atom >> 5]! &= ~(1 << atom);
}

const capacityMin = 16;

function hashOf(words: Int32Array, start: number, width: number): number {
  let hash = 0;
  for (let i = 0; i < width; i++) {
    hash = Math.imul(hash ^ words[start + i]!, 0x9e3779b1);
    hash ^= hash >>> 15;
  }
  hash = Math.imul(hash, 0x85ebca6b);
  return hash ^ (hash >>> 16);
}

export class Alphabet {
  size = 0;
  readonly atomCount: number;
  /** The number of words in a bit set. */
  readonly width: number;
  /** The bit sets of all letters, in the order of their numbers. */
  words: Int32Array;
  /** Linear probing, at most half full. A slot is a letter plus 1, or 0 if empty. */
  #slots: Int32Array;
  readonly #memory: TableMemory;

  constructor(atomCount: number, memory: TableMemory) {
    this.atomCount = atomCount;
    this.width = Math.max(1, Math.ceil(atomCount / 32));
    this.#memory = memory;
    this.words = memory.integers(capacityMin * this.width);
    this.#slots = memory.integers(capacityMin * 2);
  }

  /** Returns a bit set in which every atom is false. */
  newBits(): Int32Array {
    return new Int32Array(this.width);
  }

  /** Returns the number of the letter. The bits are copied, so the caller may reuse them. */
  letterOf(bits: Int32Array): number {
    const { width, words } = this;
    const slots = this.#slots;
    const mask = slots.length - 1;
    for (let slot = hashOf(bits, 0, width) & mask; ; slot = (slot + 1) & mask) {
      const letter = slots[slot]! - 1;
      if (letter < 0) return this.#add(bits, slot);
      let i = 0;
      while (i < width && words[letter * width + i] === bits[i]) i++;
      if (i === width) return letter;
    }
  }

  holds(letter: number, atom: number): boolean {
    return (this.words[letter * this.width + (atom >> 5)]! & (1 << atom)) !== 0;
  }

  /** Copies the letter's bit set into `bits`. */
  read(letter: number, bits: Int32Array): void {
    const { width, words } = this;
    for (let i = 0; i < width; i++) bits[i] = words[letter * width + i]!;
  }

  holdsAny(letter: number, atoms: Int32Array): boolean {
    const { width, words } = this;
    for (let i = 0; i < width; i++) if ((words[letter * width + i]! & atoms[i]!) !== 0) return true;
    return false;
  }

  release(): void {
    this.#memory.release(this.words);
    this.#memory.release(this.#slots);
  }

  #add(bits: Int32Array, slot: number): number {
    this.words.set(bits, this.size * this.width);
    this.#slots[slot] = ++this.size;
    if (this.size * 2 === this.#slots.length) this.#grow();
    return this.size - 1;
  }

  #grow(): void {
    this.words = this.#memory.doubled(this.words);
    const slots = this.#memory.integers(this.#slots.length * 2);
    const mask = slots.length - 1;
    for (let letter = 0; letter < this.size; letter++) {
      let slot = hashOf(this.words, letter * this.width, this.width) & mask;
      while (slots[slot] !== 0) slot = (slot + 1) & mask;
      slots[slot] = letter + 1;
    }
    this.#memory.release(this.#slots);
    this.#slots = slots;
  }
}
