/**
 * Merges uncommitted writes into the stored items during a scan.
 *
 * Invariants:
 * - An uncommitted write takes precedence over a stored item with the same key.
 * - Items are yielded in the order of the scan.
 */
import { bytesOf, keyOf, openItem } from './itemCodec.ts';
import type { ItemValue } from './itemCodec.ts';

export interface Item {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

export interface Written {
  /** The key as it is encoded in the store. */
  readonly stored: Buffer;
  /** Undefined for a delete. */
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

  /**
   * Yields the merged items up to the last of these stored entries. Throws if an entry is damaged.
   */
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

  /** Yields the writes that come after the last stored entry. */
  *rest(): Generator<Item> {
    for (const { stored, value } of this.#written.slice(this.#next))
      if (value !== undefined) yield { key: keyOf(stored), value: bytesOf(value) };
  }
}
