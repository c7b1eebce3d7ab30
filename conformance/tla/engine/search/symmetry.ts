// Finds the canonical form of a state under a group of permutations of model values. Of the state's
// images, that is the one whose variables have the lexicographically smallest hashes. The hash of an
// image can be computed without building it, so usually only one image is built.
//
// Invariant: the choice depends on the values alone, and not on their ids, which depend on
// the order of the search.

import type { Int32List } from '../../../base/collections/int32List.ts';
import type { State } from '../program.ts';
import { asFunction } from '../value/functions.ts';
import { mix } from '../value/hash.ts';
import { asSet, elements } from '../value/sets.ts';
import { Fcn, hashOf, order, setOf, type Composite, type Value } from '../value/value.ts';
import { recordIndexOf, type ValueCodec } from './valueCodec.ts';

/** Maps each model value that the permutation moves to its image. */
export type Permutation = ReadonlyMap<Value, Value>;

const identity = 0;
/** At least the size of a group, so that the entries for one value never share a slot. */
const cacheSize = 1 << 18;

/** A direct-mapped cache of one integer for each value id and permutation. */
class ImageCache {
  /** A slot is an id plus 1, followed by its integer. */
  readonly #slots = new Int32Array(2 * cacheSize);
  readonly #groupSize: number;

  constructor(groupSize: number) {
    this.#groupSize = groupSize;
  }

  get(id: number, permutation: number): number | undefined {
    const slot = this.#slotOf(id, permutation);
    return this.#slots[slot] === id + 1 ? this.#slots[slot + 1] : undefined;
  }

  set(id: number, permutation: number, integer: number): void {
    const slot = this.#slotOf(id, permutation);
    this.#slots[slot] = id + 1;
    this.#slots[slot + 1] = integer;
  }

  #slotOf(id: number, permutation: number): number {
    return 2 * ((Math.imul(recordIndexOf(id), this.#groupSize) + permutation) & (cacheSize - 1));
  }
}

const isComposite = (value: Value): value is Composite =>
  typeof value === 'object' && value.form !== 0;

export class Canonicalizer {
  /** A permutation is passed as its index in this group, in which the identity is first. */
  readonly #group: readonly Permutation[];
  readonly #codec: ValueCodec;
  readonly #hashes: ImageCache;
  readonly #imageIds: ImageCache;
  /** The permutations that may still give the canonical form. */
  readonly #candidates: Int32Array;

  constructor(group: readonly Permutation[], codec: ValueCodec) {
    this.#group = group;
    this.#codec = codec;
    this.#hashes = new ImageCache(group.length);
    this.#imageIds = new ImageCache(group.length);
    this.#candidates = new Int32Array(group.length);
  }

  /** Appends the ids of the canonical form's variables to `target`. */
  write(state: State, target: Int32List): void {
    const candidates = this.#candidates;
    let count = candidates.length;
    for (let i = 0; i < count; i++) candidates[i] = i;
    for (let i = 0; i < state.length && count > 1; i++) count = this.#narrow(state[i]!, count);
    let best = candidates[0]!;
    for (let i = 1; i < count; i++)
      if (this.#compareImages(state, candidates[i]!, best) < 0) best = candidates[i]!;
    for (let i = 0; i < state.length; i++)
      target.push(this.#codec.encode(this.image(state[i]!, best)));
  }

  /** Keeps the candidates that give the value the smallest hash, and returns their number. */
  #narrow(value: Value, count: number): number {
    if (typeof value !== 'object') return count;
    const candidates = this.#candidates;
    const id = isComposite(value) ? this.#codec.find(value) : -1;
    let smallest = 0;
    let kept = 0;
    for (let i = 0; i < count; i++) {
      const permutation = candidates[i]!;
      const hash = isComposite(value)
        ? this.#compositeHash(value, id, permutation)
        : this.imageHash(value, permutation);
      if (i === 0 || hash < smallest) {
        smallest = hash;
        kept = 0;
      }
      if (hash === smallest) candidates[kept++] = permutation;
    }
    return kept;
  }

  /** Images with equal hashes are nearly always equal, but only this comparison is exact. */
  #compareImages(state: State, first: number, second: number): number {
    for (let i = 0; i < state.length; i++) {
      const a = this.image(state[i]!, first);
      const b = this.image(state[i]!, second);
      if (this.#codec.encode(a) !== this.#codec.encode(b)) return order(a, b);
    }
    return 0;
  }

  /** Returns a hash of the value's image. It need not be the one that `hashOf` would compute. */
  imageHash(value: Value, permutation: number): number {
    return isComposite(value)
      ? this.#compositeHash(value, this.#codec.find(value), permutation)
      : hashOf(this.image(value, permutation));
  }

  /** `id` is the value's id, or -1. */
  #compositeHash(value: Composite, id: number, permutation: number): number {
    const cached = id < 0 ? undefined : this.#hashes.get(id, permutation);
    if (cached !== undefined) return cached;
    // A sum does not depend on the order of the parts, which the permutation changes.
    let hash: number = value.form;
    if (value.form === 1) {
      const items = elements(value);
      for (let i = 0; i < items.length; i++)
        hash = (hash + mix(1, this.imageHash(items[i]!, permutation))) | 0;
    } else {
      const { domain, values } = asFunction(value);
      for (let i = 0; i < values.length; i++) {
        const keyHash = this.imageHash(domain.keys[i]!, permutation);
        hash = (hash + mix(keyHash, this.imageHash(values[i]!, permutation))) | 0;
      }
    }
    if (id >= 0) this.#hashes.set(id, permutation, hash);
    return hash;
  }

  /** Applies a permutation to every model value within a value. */
  image(value: Value, permutation: number): Value {
    if (permutation === identity || typeof value !== 'object') return value;
    if (value.form === 0)
      return value.isModel ? (this.#group[permutation]!.get(value) ?? value) : value;
    const codec = this.#codec;
    const id = codec.find(value);
    if (id < 0) return this.#buildImage(value, permutation);
    const cachedId = this.#imageIds.get(id, permutation);
    if (cachedId !== undefined) return cachedId === id ? value : codec.decode(cachedId);
    const image = this.#buildImage(value, permutation);
    this.#imageIds.set(id, permutation, codec.encode(image));
    return image;
  }

  #buildImage(value: Composite, permutation: number): Value {
    const imageOf = (part: Value): Value => this.image(part, permutation);
    if (value.form === 1) return setOf(elements(value).map(imageOf));
    const { domain, values } = asFunction(value);
    if (domain.isSequence) return new Fcn(domain, values.map(imageOf));
    const imageDomain = asSet(imageOf(domain.set)).materialize().domain;
    const images = new Array<Value>(values.length);
    for (let i = 0; i < values.length; i++)
      images[imageDomain.at(imageOf(domain.keys[i]!))] = imageOf(values[i]!);
    return new Fcn(imageDomain, images);
  }
}
