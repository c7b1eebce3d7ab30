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
  /**
   * Returns a vector of the next state's class, in an array that is reused. It is the key, unless
   * `hasTies` is then true. Even so it is nearly always the key, and can only be that of this class.
   */
  candidateOf(step: FlatStep): Int32Array;
  readonly hasTies: boolean;
  /** Returns the key, after `candidateOf` has found ties. */
  breakTies(step: FlatStep): Int32Array;
}

export class ViewKeys implements ClassKeys {
  readonly hasTies = false;
  readonly #visible: ReadonlySet<number>;
  readonly #mask: Int32Array;
  readonly #key: Int32Array;
  #maskedBits = 0;

  constructor({ wordCapacity }: Layout, visible: ReadonlySet<number>) {
    this.#visible = visible;
    this.#mask = new Int32Array(wordCapacity);
    this.#key = new Int32Array(wordCapacity);
  }

  candidateOf({ layout, words }: FlatStep): Int32Array {
    for (; this.#maskedBits < layout.bitCount; this.#maskedBits++) {
      const position = this.#maskedBits;
      if (this.#visible.has(layout.slotVariables[layout.bitSlots[position]!]!))
        this.#mask[position >> 5]! |= 1 << position;
    }
    for (let i = 0; i < layout.wordCount; i++) this.#key[i] = words[i]! & this.#mask[i]!;
    return this.#key;
  }

  breakTies(): Int32Array {
    return this.#key;
  }
}

/** Something that is computed from a stored state, and updated where the next one to need it differs. */
interface Follower {
  readonly source: Int32Array;
  /** The step's `loadedAt` for that state. */
  loadedAt: number;
  readonly values: Int32Array;
}

/** The cache has a row for a cell, with an entry for each permutation. */
const cacheEntriesMax = 1 << 20;
const cacheRowsMax = 1 << 16;
/** In a group this small, all images of a cell are added at once, so that no worker lacks one later. */
const eagerGroupMax = 24;
const emptySlot = -1;

/**
 * The hash of an image is the sum of the hashes of its cells. Only the images with the least hash are
 * built, and the least of those is the key. Both are derived from those of the current state, by the
 * few cells that the step changes.
 */
export class SymmetryKeys implements ClassKeys {
  hasTies = false;
  readonly #layout: Layout;
  readonly #values: Canonicalizer;
  readonly #groupSize: number;
  /** By variable. */
  readonly #isVisible: Uint8Array;
  readonly #rowMask: number;
  /** By row: its cell plus 1. */
  readonly #rowCells: Int32Array;
  /** By entry: the hash of the cell's image, and that image plus 1 if it is known. */
  readonly #cellHashes: Int32Array;
  readonly #cellImages: Int32Array;
  /** The first entry of a row of zeros. */
  readonly #emptyRow: number;
  /** The hash and the image of the current state under each permutation. */
  #currentHashes: Follower;
  readonly #currentImages: (Follower | undefined)[];
  /** The next state's hashes, and the first permutation with the least hash. */
  readonly #hashes: Int32Array;
  #first = 0;
  #key: Int32Array;
  #rival: Int32Array;
  /** Pairs of an old and a new cell: those of the step, and those that `#catchUp` has found. */
  readonly #changes: Int32Array;
  #changeCount = 0;
  readonly #differences: Int32Array;
  /** By slot, within `#catchUp`: the bits of its code that differ. */
  readonly #codeDifferences: Int32Array;

  constructor(layout: Layout, group: readonly Permutation[], visible: ReadonlySet<number>) {
    const size = group.length;
    const rows = Math.min(cacheRowsMax, 2 ** Math.floor(Math.log2(cacheEntriesMax / size)));
    this.#layout = layout;
    this.#values = new Canonicalizer(group, layout.codec);
    this.#groupSize = size;
    this.#isVisible = Uint8Array.from(layout.variables, (_, i) => Number(visible.has(i)));
    this.#rowMask = rows - 1;
    this.#rowCells = new Int32Array(rows);
    this.#emptyRow = rows * size;
    this.#cellHashes = new Int32Array((rows + 1) * size);
    this.#cellImages = new Int32Array(rows * size);
    this.#currentHashes = this.#createFollower(size);
    this.#currentImages = group.map(() => undefined);
    this.#hashes = new Int32Array(size);
    this.#key = new Int32Array(layout.wordCapacity);
    this.#rival = new Int32Array(layout.wordCapacity);
    this.#changes = new Int32Array(2 * layout.slotCapacity);
    this.#differences = new Int32Array(2 * layout.slotCapacity);
    this.#codeDifferences = new Int32Array(layout.slotCapacity);
  }

  candidateOf(step: FlatStep): Int32Array {
    try {
      const current = this.#currentHashes;
      if (current.loadedAt !== step.loadedAt)
        this.#updateHashes(
          current.values,
          current.values,
          this.#differences,
          this.#catchUp(current, step),
        );
      this.#listChanges(step);
      this.#updateHashes(this.#hashes, current.values, this.#changes, this.#changeCount);
      this.#findLeastHash();
      this.#writeImage(this.#key, step, this.#first);
      return this.#key;
    } catch (error) {
      throw this.#forgetting(error);
    }
  }

  breakTies(step: FlatStep): Int32Array {
    const hashes = this.#hashes;
    try {
      for (let i = this.#first + 1; i < hashes.length; i++) {
        if (hashes[i] !== hashes[this.#first]) continue;
        const rival = this.#rival;
        this.#writeImage(rival, step, i);
        if (!this.#isLess(rival, this.#key)) continue;
        this.#rival = this.#key;
        this.#key = rival;
      }
      return this.#key;
    } catch (error) {
      throw this.#forgetting(error);
    }
  }

  /** A worker may lack the image of a cell in the middle of an update, and go on with another state. */
  #forgetting(error: unknown): unknown {
    this.#currentHashes = this.#createFollower(this.#groupSize);
    this.#currentImages.fill(undefined);
    return error;
  }

  #createFollower(length: number): Follower {
    const source = new Int32Array(this.#layout.wordCapacity);
    return { source, loadedAt: 0, values: new Int32Array(length) };
  }

  #isLess(a: Int32Array, b: Int32Array): boolean {
    for (let i = 0; i < this.#layout.wordCount; i++) if (a[i] !== b[i]) return a[i]! < b[i]!;
    return false;
  }

  #listChanges({ changedSlots, changedCount, codes }: FlatStep): void {
    const layout = this.#layout;
    const changes = this.#changes;
    let count = 0;
    for (let i = 0; i < changedCount; i++) {
      const slot = changedSlots[i]!;
      if (this.#isVisible[layout.slotVariables[slot]!] === 0) continue;
      changes[count++] = layout.cellAt(slot, codes[2 * slot]!);
      changes[count++] = layout.cellAt(slot, codes[2 * slot + 1]!);
    }
    this.#changeCount = count;
  }

  /** Lists the cells in which the follower lags behind the current state, and returns their number. */
  #catchUp(follower: Follower, { currentWords, codes, loadedAt }: FlatStep): number {
    const layout = this.#layout;
    const { bitSlots, bitValues, wordCount, slotVariables } = layout;
    const { source } = follower;
    const differences = this.#differences;
    const codeDifferences = this.#codeDifferences;
    let count = 0;
    for (let i = 0; i < wordCount; i++) {
      for (let rest = source[i]! ^ currentWords[i]!; rest !== 0; rest &= rest - 1) {
        const position = 32 * i + 31 - Math.clz32(rest & -rest);
        const slot = bitSlots[position]!;
        if (this.#isVisible[slotVariables[slot]!] === 0) continue;
        if (codeDifferences[slot] === 0) differences[2 * count++] = slot;
        codeDifferences[slot]! |= bitValues[position]!;
      }
      source[i] = currentWords[i]!;
    }
    for (let at = 0; at < 2 * count; at += 2) {
      const slot = differences[at]!;
      const code = codes[2 * slot]!;
      differences[at] = layout.cellAt(slot, code ^ codeDifferences[slot]!);
      differences[at + 1] = layout.cellAt(slot, code);
      codeDifferences[slot] = 0;
    }
    follower.loadedAt = loadedAt;
    return 2 * count;
  }

  #updateHashes(target: Int32Array, old: Int32Array, cells: Int32Array, count: number): void {
    if (count === 0) target.set(old);
    for (let at = 0, source = old; at < count; at += 2, source = target) {
      const removed = cells[at]!;
      const added = cells[at + 1]!;
      if (((removed ^ added) & this.#rowMask) === 0) {
        // The two cells cannot be in the cache at once.
        this.#replaceHashes(target, source, removed, emptySlot);
        this.#replaceHashes(target, target, emptySlot, added);
      } else this.#replaceHashes(target, source, removed, added);
    }
  }

  #replaceHashes(target: Int32Array, source: Int32Array, removed: number, added: number): void {
    const from = removed === emptySlot ? this.#emptyRow : this.#rowOf(removed);
    const to = added === emptySlot ? this.#emptyRow : this.#rowOf(added);
    const hashes = this.#cellHashes;
    for (let i = 0; i < target.length; i++)
      target[i] = (source[i]! - hashes[from + i]! + hashes[to + i]!) | 0;
  }

  #findLeastHash(): void {
    const hashes = this.#hashes;
    let least = hashes[0]!;
    let first = 0;
    let hasTies = false;
    for (let i = 1; i < hashes.length; i++) {
      const hash = hashes[i]!;
      if (hash > least) continue;
      hasTies = hash === least;
      if (!hasTies) first = i;
      least = hash;
    }
    this.#first = first;
    this.hasTies = hasTies;
  }

  #writeImage(target: Int32Array, step: FlatStep, permutation: number): void {
    const layout = this.#layout;
    const current = (this.#currentImages[permutation] ??= this.#createFollower(
      layout.wordCapacity,
    ));
    const { values } = current;
    if (current.loadedAt !== step.loadedAt)
      this.#flipImages(values, this.#differences, this.#catchUp(current, step), permutation);
    for (let i = 0, { wordCount } = layout; i < wordCount; i++) target[i] = values[i]!;
    this.#flipImages(target, this.#changes, this.#changeCount, permutation);
  }

  #flipImages(words: Int32Array, cells: Int32Array, count: number, permutation: number): void {
    const layout = this.#layout;
    for (let i = 0; i < count; i++) {
      const cell = cells[i]!;
      if (cell === emptySlot) continue;
      const entry = this.#rowOf(cell) + permutation;
      const image = (this.#cellImages[entry] ||= this.#imageOf(cell, permutation) + 1) - 1;
      layout.flip(words, layout.slotOfCell(image), layout.codeOfCell(image));
    }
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
      this.#cellImages[row * this.#groupSize + i] =
        this.#groupSize <= eagerGroupMax ? this.#imageOf(cell, i) + 1 : 0;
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
