// A direct-mapped cache from pairs of integers to ids. Its size is fixed.

import { noId } from './trie.ts';

const slotBits = 15;

const offsetOf = (a: number, b: number): number =>
  3 * (Math.imul(Math.imul(a, 0x85ebca6b) + b, 0x9e3779b1) >>> (32 - slotBits));

export class IdCache {
  readonly #slots = new Int32Array(3 << slotBits);

  /** Returns `noId` on a miss. */
  get(a: number, b: number): number {
    const slots = this.#slots;
    const at = offsetOf(a, b);
    return slots[at] === a && slots[at + 1] === b ? slots[at + 2]! : noId;
  }

  set(a: number, b: number, id: number): number {
    const slots = this.#slots;
    const at = offsetOf(a, b);
    slots[at] = a;
    slots[at + 1] = b;
    return (slots[at + 2] = id);
  }
}
