/**
 * Rebuilds a group's items from the archive alone, starting at the last intact snapshot, which is
 * typically an earlier rebuilt copy. The result is the reference that scrubs compare live replicas
 * with. It therefore has its own write path, and cannot share a bug with the code by which replicas
 * apply entries.
 */
import type { Range } from '../../protocol/split.ts';
import { ArchiveDamaged } from '../archive/archive.ts';
import type { Archive } from '../archive/archive.ts';
import type { ArchivedEntry } from '../archive/archiveSegment.ts';
import { itemKey, itemsFrom, itemsUntil, sealItem } from '../items/itemCodec.ts';
import { ItemSnapshot } from '../items/itemSnapshot.ts';
import type { Item, ItemChecksum } from '../items/itemSnapshot.ts';
import type { Engine, ItemWrite } from '../items/itemStore.ts';
import { rangeKey } from '../placement.ts';
import { readRange } from '../rangeText.ts';

/** The size of one write batch. */
const batchBytes = 1 << 20;
/** The fixed cost of an item or command, in byte equivalents, on top of its size. */
const itemCost = 256;

interface RebuildOptions {
  readonly group: number;
  readonly upTo: number;
  readonly writesOf: (entry: ArchivedEntry) => readonly ItemWrite[];
  /** If set, only items whose keys start with this prefix are rebuilt. */
  readonly prefix?: Buffer;
  /** Aborting makes the rebuild reject with the signal's reason. */
  readonly signal?: AbortSignal;
}

/** `engine` must be a scratch store. The group's items are removed from it afterwards. */
export async function rebuiltChecksum(
  archive: Archive,
  engine: Engine,
  o: RebuildOptions,
): Promise<ItemChecksum> {
  const copy = new RebuiltCopy(archive, engine, o);
  try {
    return await copy.build();
  } finally {
    await copy.close();
  }
}

export class RebuiltCopy {
  /** The key range that the group records for itself. It is set by `build`. */
  range: Range | undefined;
  readonly #archive: Archive;
  readonly #engine: Engine;
  readonly #o: RebuildOptions;
  #sum: ItemChecksum | undefined;
  /** The cost of the entries replayed after the snapshot. */
  #replayed = 0;

  constructor(archive: Archive, engine: Engine, o: RebuildOptions) {
    this.#archive = archive;
    this.#engine = engine;
    this.#o = o;
  }

  async build(): Promise<ItemChecksum> {
    await this.#replay(await this.#installed());
    this.range = await this.#own();
    const copy = this.#items();
    this.#sum = await copy.checksum().finally(() => copy.close());
    return this.#sum;
  }

  #items(): ItemSnapshot {
    const { group, upTo } = this.#o;
    const extent = this.range && { space: group, from: this.range.from, until: this.range.until };
    return new ItemSnapshot(this.#engine, { group, extent, slot: upTo, layers: [] });
  }

  /** Yields the items of the table whose keys start with `prefix`. */
  async *under(prefix: string): AsyncGenerator<Item> {
    const copy = this.#items();
    try {
      yield* copy.items({ from: Buffer.from(prefix), until: Buffer.from(`${prefix}\u007f`) });
    } finally {
      await copy.close();
    }
  }

  /**
   * Reads the group's key range, which excludes the items that it gave away in splits. Returns
   * undefined if none is recorded.
   */
  async #own(): Promise<Range | undefined> {
    const copy = this.#items();
    try {
      const text = await copy.get(Buffer.from(rangeKey));
      return text && readRange(Buffer.from(text).toString());
    } finally {
      await copy.close();
    }
  }

  /**
   * Loads the newest intact snapshot up to the target slot, and returns its slot, or 0 if there is
   * none.
   */
  async #installed(): Promise<number> {
    const { group, upTo } = this.#o;
    const snapshots = this.#archive.snapshots(group);
    for (const slot of [...(await snapshots.slots())].reverse()) {
      if (slot > upTo) continue;
      try {
        await this.#write(snapshots.items(slot));
        return slot;
      } catch (error) {
        if (!(error instanceof ArchiveDamaged)) throw error;
        await this.close();
      }
    }
    return 0;
  }

  async #replay(after: number): Promise<void> {
    const { group, upTo, writesOf } = this.#o;
    if (after >= upTo) return;
    const entries = this.#archive.entries(group, after + 1, upTo);
    const writes = async function* (): AsyncGenerator<ItemWrite> {
      for await (const entry of entries) yield* writesOf(entry);
    };
    this.#replayed = await this.#write(writes());
  }

  /** Applies the writes and returns their cost. */
  async #write(writes: AsyncIterable<ItemWrite | Item>): Promise<number> {
    const { group, signal, prefix } = this.#o;
    let batch = this.#engine.batch();
    let [bytes, cost] = [0, 0];
    for await (const { key, value } of writes) {
      if (prefix?.equals(key.subarray(0, prefix.length)) === false) continue;
      const stored = itemKey(group, key);
      if (value === undefined) batch.del(stored);
      else batch.put(stored, sealItem(stored, value));
      bytes += key.length + (value?.length ?? 0);
      cost += itemCost;
      if (bytes < batchBytes) continue;
      await batch.write();
      signal?.throwIfAborted();
      batch = this.#engine.batch();
      cost += bytes;
      bytes = 0;
    }
    await batch.write();
    return cost + bytes;
  }

  /**
   * Saves the copy as an archive snapshot, if that costs no more than the replay did. Replays
   * therefore never grow much larger than the group, and idle groups cause no writes.
   */
  async save(): Promise<void> {
    const sum = this.#sum;
    if (sum === undefined || sum.slot === 0) return;
    if (this.#replayed === 0 || this.#replayed < sum.bytes + itemCost * sum.items) return;
    const copy = this.#items();
    try {
      await this.#archive.snapshots(this.#o.group).add(sum, copy.items());
    } finally {
      await copy.close();
    }
  }

  async close(): Promise<void> {
    const { group } = this.#o;
    await this.#engine.clear({ gte: itemsFrom(group), lt: itemsUntil(group) });
  }
}
