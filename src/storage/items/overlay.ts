/**
 * Writes that are not stored yet, laid over the items that are, as these are read. What must hold: of
 * a key that both have the write counts, and the order is that in which the store is read.
 */
import { bytesOf, keyOf, openItem } from './itemCodec.ts';
import type { ItemValue } from './itemCodec.ts';

export interface Item {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

export interface Written {
  /** Its key in the store. */
  readonly stored: Buffer;
  /** Undefined: it is deleted. */
  readonly value: ItemValue | undefined;
}

export class Overlay {
  readonly #order: number;
  readonly #written: readonly Written[];
  #next = 0;

  constructor(written: readonly Written[], reverse: boolean) {
    this.#order = reverse ? -1 : 1;
    this.#written = written.toSorted((a, b) => this.#order * Buffer.compare(a.stored, b.stored));
  }

  /** The items up to the last of the next entries of the store; throws where one is damaged. */
  *over(entries: readonly (readonly [Buffer, Buffer])[]): Generator<Item> {
    for (const [stored, value] of entries) {
      let isReplaced = false;
      for (; this.#next < this.#written.length; this.#next += 1) {
        const one = this.#written[this.#next]!;
        const before = this.#order * Buffer.compare(one.stored, stored);
        if (before > 0) break;
        isReplaced ||= before === 0;
        if (one.value !== undefined) yield { key: keyOf(one.stored), value: bytesOf(one.value) };
      }
      if (!isReplaced) yield { key: keyOf(stored), value: openItem(stored, value) };
    }
  }

  /** Those after the last entry of the store. */
  *rest(): Generator<Item> {
    for (const { stored, value } of this.#written.slice(this.#next))
      if (value !== undefined) yield { key: keyOf(stored), value: bytesOf(value) };
  }
}
