// Computes the key of a successor's equivalence class under a VIEW of variables, a SYMMETRY, or
// both. The key is a vector of bits: that of one image of the state, without the hidden variables.
//
// Invariant: two states have the same key if and only if a permutation maps the visible variables of
// one to those of the other. Hashes only choose the image, so a collision merges no states.

import { Canonicalizer, type Permutation } from '../search/symmetry.ts';
import { mix } from '../value/hash.ts';
import type { FlatStep } from './flatStep.ts';
import type { Layout } from './layout.ts';

export interface ClassKeys {
  /** Returns the key of the next state, in an array that is reused. */
  keyOf(step: FlatStep): Int32Array;
}

export class ViewKeys implements ClassKeys {
  readonly #visible: ReadonlySet<number>;
  readonly #mask: Int32Array;
  readonly #key: Int32Array;
  #maskedBits = 0;

  constructor({ wordCapacity }: Layout, visible: ReadonlySet<number>) {
    this.#visible = visible;
    this.#mask = new Int32Array(wordCapacity);
    this.#key = new Int32Array(wordCapacity);
  }

  keyOf({ layout, words }: FlatStep): Int32Array {
    for (; this.#maskedBits < layout.bitCount; this.#maskedBits++) {
      const position = this.#maskedBits;
      if (this.#visible.has(layout.slotVariables[layout.bitSlots[position]!]!))
        this.#mask[position >> 5]! |= 1 << position;
    }
    for (let i = 0; i < layout.wordCount; i++) this.#key[i] = words[i]! & this.#mask[i]!;
    return this.#key;
  }
}

interface Image {
  readonly source: Int32Array;
  readonly words: Int32Array;
}

/** The cache has a row for a cell, with an entry for each permutation. */
const cacheEntriesMax = 1 << 20;
const cacheRowsMax = 1 << 16;

/**
 * The hash of an image is the sum of the hashes of its cells. Only the images with the least hash are
 * built, and the least of those is the key. The hashes and each image are kept for the last state
 * that needed them, and are updated in the few slots in which the present one differs.
 */
export class SymmetryKeys implements ClassKeys {
  readonly #layout: Layout;
  readonly #values: Canonicalizer;
  readonly #groupSize: number;
  readonly #view: ViewKeys;
  readonly #rowMask: number;
  /** By row: its cell plus 1. */
  readonly #rowCells: Int32Array;
  /** By entry: the hash of the cell's image, and that image plus 1 if it is known. */
  readonly #cellHashes: Int32Array;
  readonly #cellImages: Int32Array;
  /** By permutation. */
  readonly #hashes: Int32Array;
  readonly #images: (Image | undefined)[];
  /** The state that the hashes belong to. */
  readonly #hashed: Int32Array;
  /** The result of `#compare`: the cells that only one of the states has, in pairs of old and new. */
  readonly #differences: Int32Array;
  /** By slot, within `#compare`: the bits of its code that differ. */
  readonly #codeDifferences: Int32Array;

  constructor(layout: Layout, group: readonly Permutation[], visible: ReadonlySet<number>) {
    const size = group.length;
    const rows = Math.min(cacheRowsMax, 2 ** Math.floor(Math.log2(cacheEntriesMax / size)));
    this.#layout = layout;
    this.#values = new Canonicalizer(group, layout.codec);
    this.#groupSize = size;
    this.#view = new ViewKeys(layout, visible);
    this.#rowMask = rows - 1;
    this.#rowCells = new Int32Array(rows);
    this.#cellHashes = new Int32Array(rows * size);
    this.#cellImages = new Int32Array(rows * size);
    this.#hashes = new Int32Array(size);
    this.#images = group.map(() => undefined);
    this.#hashed = new Int32Array(layout.wordCapacity);
    this.#differences = new Int32Array(2 * layout.slotCapacity);
    this.#codeDifferences = new Int32Array(layout.slotCapacity);
  }

  keyOf(step: FlatStep): Int32Array {
    const words = this.#view.keyOf(step);
    const hashes = this.#hashes;
    try {
      const count = this.#compare(this.#hashed, words, step.codes);
      for (let i = 0; i < count; i++) this.#addHashes(this.#differences[i]!, i % 2 === 0 ? -1 : 1);
      let first = 0;
      for (let i = 1; i < hashes.length; i++) if (hashes[i]! < hashes[first]!) first = i;
      let least = this.#imageOfState(words, step.codes, first);
      for (let i = first + 1; i < hashes.length; i++)
        if (hashes[i] === hashes[first])
          least = this.#lesser(least, this.#imageOfState(words, step.codes, i));
      return least;
    } catch (error) {
      // A worker may lack the image of a cell, and goes on with another state.
      this.#hashed.fill(0);
      hashes.fill(0);
      this.#images.fill(undefined);
      throw error;
    }
  }

  #lesser(a: Int32Array, b: Int32Array): Int32Array {
    for (let i = 0; i < this.#layout.wordCount; i++)
      if (a[i] !== b[i]) return a[i]! < b[i]! ? a : b;
    return a;
  }

  /** Makes `old` equal to `words`, the vector of the next state. Returns the number of differences. */
  #compare(old: Int32Array, words: Int32Array, codes: Int32Array): number {
    const layout = this.#layout;
    const { bitSlots, bitValues, wordCount } = layout;
    const differences = this.#differences;
    const codeDifferences = this.#codeDifferences;
    let count = 0;
    for (let i = 0; i < wordCount; i++) {
      for (let rest = old[i]! ^ words[i]!; rest !== 0; rest &= rest - 1) {
        const position = 32 * i + 31 - Math.clz32(rest & -rest);
        const slot = bitSlots[position]!;
        if (codeDifferences[slot] === 0) differences[2 * count++] = slot;
        codeDifferences[slot]! |= bitValues[position]!;
      }
      old[i] = words[i]!;
    }
    for (let at = 0; at < 2 * count; at += 2) {
      const slot = differences[at]!;
      const code = codes[2 * slot + 1]!;
      differences[at] = layout.cellAt(slot, code ^ codeDifferences[slot]!);
      differences[at + 1] = layout.cellAt(slot, code);
      codeDifferences[slot] = 0;
    }
    return 2 * count;
  }

  /** Here and below, the cell -1 stands for an empty slot. */
  #addHashes(cell: number, sign: 1 | -1): void {
    if (cell < 0) return;
    const row = this.#rowOf(cell);
    const sums = this.#hashes;
    const hashes = this.#cellHashes;
    for (let i = 0; i < sums.length; i++) sums[i]! += Math.imul(sign, hashes[row + i]!);
  }

  #imageOfState(words: Int32Array, codes: Int32Array, permutation: number): Int32Array {
    const { wordCapacity } = this.#layout;
    const image = (this.#images[permutation] ??= {
      source: new Int32Array(wordCapacity),
      words: new Int32Array(wordCapacity),
    });
    const count = this.#compare(image.source, words, codes);
    for (let i = 0; i < count; i++)
      this.#flipImage(image.words, this.#differences[i]!, permutation);
    return image.words;
  }

  #flipImage(words: Int32Array, cell: number, permutation: number): void {
    if (cell < 0) return;
    const layout = this.#layout;
    const entry = this.#rowOf(cell) + permutation;
    const image = (this.#cellImages[entry] ||= this.#imageOf(cell, permutation) + 1) - 1;
    layout.flip(words, layout.slotOfCell(image), layout.codeOfCell(image));
  }

  /** Returns the index of the cell's first entry. */
  #rowOf(cell: number): number {
    const row = cell & this.#rowMask;
    if (this.#rowCells[row] !== cell + 1) this.#fillRow(row, cell);
    return row * this.#groupSize;
  }

  #fillRow(row: number, cell: number): void {
    const layout = this.#layout;
    const slot = layout.slotOfCell(cell);
    const { variable, path } = layout.slotLocations[slot]!;
    const parts = [...path, layout.slotKeys[slot]!, layout.valueOfCell(cell)];
    this.#rowCells[row] = 0;
    for (let i = 0; i < this.#groupSize; i++) {
      let hash = variable;
      for (const part of parts) hash = mix(hash, this.#values.imageHash(part, i));
      this.#cellHashes[row * this.#groupSize + i] = mix(hash, 1);
      this.#cellImages[row * this.#groupSize + i] = 0;
    }
    this.#rowCells[row] = cell + 1;
  }

  #imageOf(cell: number, permutation: number): number {
    const layout = this.#layout;
    const slot = layout.slotOfCell(cell);
    const { variable, path } = layout.slotLocations[slot]!;
    const location = path.reduce(
      ({ parts, domain }, key) => parts[domain!.at(this.#values.image(key, permutation))]!,
      layout.variables[variable]!,
    );
    const imageSlot =
      location.kind === 'leaf'
        ? location.slot
        : layout.slotOf(location, this.#values.image(layout.slotKeys[slot]!, permutation));
    const value = this.#values.image(layout.valueOfCell(cell), permutation);
    return layout.cellAt(imageSlot, layout.codeOf(imageSlot, value));
  }
}
