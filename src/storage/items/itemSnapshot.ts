/**
 * A read-only view of one group's items at one slot, for copying, scanning and comparing. It
 * overlays the applied but uncommitted writes on a LevelDB snapshot.
 *
 * Invariant: Later writes do not affect the view.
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

/** A range of keys. `from` is inclusive and `until` is exclusive. */
interface ItemRange {
  readonly from?: Uint8Array;
  readonly until?: Uint8Array;
  readonly reverse?: boolean;
  /** The number of items that the caller expects to need, which limits read-ahead. */
  readonly atOnce?: number;
}

type Writes = ReadonlyMap<string, ItemValue | undefined>;

/** Limits one read from disk, and therefore also the work done without yielding. */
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
      /** If set, the caller will read only keys whose key hash starts with this prefix. */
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

  /** Reads one item, and throws if it is damaged. */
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

  /** Yields the items in key order or in reverse, and throws if one is damaged. */
  async *items(range: ItemRange = {}): AsyncGenerator<Item> {
    for await (const batch of this.batches(range)) for (const item of batch) yield item;
  }

  #segments({ from, until }: ItemRange): Promise<readonly Segment[]> {
    const [group, extent, snapshot] = [this.#group, this.#extent, this.#stored];
    const written = this.#writes.keys();
    return segmentsOf(this.#engine, { group, extent, snapshot, written, from, until });
  }

  /**
   * Like `items`, but yields one batch per disk read. The caller must consume each batch before
   * requesting the next. A caller that stops early and relies on the result must call `confirm`.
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

  /** Throws if a read of this range may have skipped a damaged block. See `readThrough`. */
  async confirm(range: ItemRange): Promise<void> {
    try {
      for (const segment of await this.#segments(range))
        await readThrough(this.#engine, segment, this.#stored);
    } catch (error) {
      throw asDamage(error, 'reading a group');
    }
  }

  /** Computes a checksum over all items in key order, and throws if one is damaged. */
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
    // A busy group has thousands of pending writes and a range needs few, so filter them as strings
    // before encoding any keys.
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
