/**
 * One group's items at one slot, for copying, scanning and comparing: what is stored, under what
 * was applied and is not stored yet. What must hold: it stays as it was when it was taken.
 */
import { createHash } from 'node:crypto';
import { isAtPlace } from '../placement.ts';
import { isWithin, readThrough, segmentsOf, storedKey } from './extent.ts';
import type { Extent, Segment } from './extent.ts';
import { asDamage, bytesOf, keyOf, latin1Of, openItem } from './itemCodec.ts';
import type { ItemValue } from './itemCodec.ts';
import type { Engine } from './itemStore.ts';
import { Overlay } from './overlay.ts';
import type { Item, Written } from './overlay.ts';

export type { Item };

export interface ItemChecksum {
  readonly slot: number;
  readonly sum: string;
  readonly items: number;
  readonly bytes: number;
}

/** Which items: `from` is the first key that counts, `until` the first that does not. */
interface ItemRange {
  readonly from?: Uint8Array;
  readonly until?: Uint8Array;
  readonly reverse?: boolean;
  /** So many are wanted, most likely: no more are read ahead. */
  readonly atOnce?: number;
}

type Writes = ReadonlyMap<string, ItemValue | undefined>;

/** Read ahead from the disk at once; what is read at once is also dealt with in one go. */
const readBytesMax = 256 << 10;
const readItemsMax = 1_000;

export class ItemSnapshot {
  readonly slot: number;
  readonly #group: number;
  readonly #extent: Extent | undefined;
  readonly #engine: Engine;
  readonly #stored: ReturnType<Engine['snapshot']>;
  readonly #onClose: (() => void) | undefined;
  readonly #writes = new Map<string, ItemValue | undefined>();

  constructor(
    engine: Engine,
    o: {
      readonly group: number;
      readonly extent?: Extent | undefined;
      readonly slot: number;
      readonly layers: readonly (Writes | undefined)[];
      /** Only keys whose place begins so will be read. */
      readonly place?: string | undefined;
      readonly onClose?: () => void;
    },
  ) {
    this.slot = o.slot;
    this.#group = o.group;
    this.#extent = o.extent;
    this.#engine = engine;
    this.#onClose = o.onClose;
    this.#stored = engine.snapshot();
    // The newer layer comes last, and wins.
    for (const layer of o.layers)
      layer?.forEach((value, key) => {
        if (o.place === undefined || isAtPlace(key, o.place)) this.#writes.set(key, value);
      });
  }

  /** One item; throws where it is damaged. */
  async get(key: Uint8Array): Promise<Uint8Array | undefined> {
    const text = latin1Of(key);
    if (this.#writes.has(text)) {
      const value = this.#writes.get(text);
      return value === undefined ? undefined : bytesOf(value);
    }
    if (this.#extent !== undefined && !isWithin(this.#extent, text)) return undefined;
    const stored = storedKey(this.#group, this.#extent, text);
    try {
      const value = await this.#engine.get(stored, { snapshot: this.#stored });
      return value && openItem(stored, value);
    } catch (error) {
      throw asDamage(error, 'reading an item');
    }
  }

  /** In the order of their keys, or against it; throws where one is damaged. */
  async *items(range: ItemRange = {}): AsyncGenerator<Item> {
    for await (const batch of this.batches(range)) for (const item of batch) yield item;
  }

  #segments({ from, until }: ItemRange): Promise<readonly Segment[]> {
    const [group, extent, snapshot] = [this.#group, this.#extent, this.#stored];
    const written = this.#writes.keys();
    return segmentsOf(this.#engine, { group, extent, snapshot, written, from, until });
  }

  /**
   * The same, as many together as one look at the disk brings. Each is to be gone through before the next.
   * Who stops before the end, and relies on what he has read, calls `confirm`.
   */
  async *batches(range: ItemRange = {}): AsyncGenerator<Iterable<Item>> {
    const { reverse = false, atOnce = readItemsMax } = range;
    const [snapshot, size] = [this.#stored, Math.min(atOnce, readItemsMax)];
    try {
      const segments = await this.#segments(range);
      for (const { gte, lt } of reverse ? segments.toReversed() : segments) {
        const overlay = new Overlay(this.#writtenWithin(gte, lt), reverse);
        const options = { gte, lt, reverse, snapshot, highWaterMarkBytes: readBytesMax };
        const iterator = this.#engine.iterator(options);
        try {
          for (let read; (read = await iterator.nextv(size)).length > 0;) yield overlay.over(read);
        } finally {
          await iterator.close();
        }
        yield overlay.rest();
      }
    } catch (error) {
      throw asDamage(error, 'reading a group');
    }
  }

  /** Throws where something is missing in what was read of a range: see `readThrough`. */
  async confirm(range: ItemRange): Promise<void> {
    try {
      for (const segment of await this.#segments(range))
        await readThrough(this.#engine, segment, this.#stored);
    } catch (error) {
      throw asDamage(error, 'reading a group');
    }
  }

  /** Of all items, in their order; throws where one is damaged. */
  async checksum(): Promise<ItemChecksum> {
    const hash = createHash('sha256');
    const lengths = Buffer.alloc(8);
    let [items, bytes] = [0, 0];
    for await (const { key, value } of this.items()) {
      lengths.writeUInt32LE(key.length, 0);
      lengths.writeUInt32LE(value.length, 4);
      hash.update(lengths).update(key).update(value);
      items += 1;
      bytes += key.length + value.length;
    }
    return { slot: this.slot, sum: hash.digest('hex'), items, bytes };
  }

  #writtenWithin(gte: Buffer, lt: Buffer): Written[] {
    const written: Written[] = [];
    if (this.#writes.size === 0) return written;
    // A busy group has thousands, and a range wants few: most are passed over without making their bytes.
    const [from, until] = [latin1Of(keyOf(gte)), latin1Of(keyOf(lt))];
    for (const [text, value] of this.#writes) {
      if (text < from || (until !== '' && text >= until)) continue;
      const stored = storedKey(this.#group, this.#extent, text);
      if (Buffer.compare(stored, gte) < 0 || Buffer.compare(stored, lt) >= 0) continue;
      written.push({ stored, value });
    }
    return written;
  }

  close(): Promise<void> {
    return this.#stored.close().finally(this.#onClose);
  }
}
