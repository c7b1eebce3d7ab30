/** Reads the item stores of a stopped region directly from the nodes' folders. */
import { join } from 'node:path';
import { diskEngine } from '../../storage/items/itemEngine.ts';
import { ItemStore } from '../../storage/items/itemStore.ts';
import { itemGroupOf, placeOfKey, rangeKey, tableOfKey } from '../../storage/placement.ts';
import { readRange } from '../../storage/rangeText.ts';
import { realDisk } from '../../world/disk.ts';
import type { RegionConfig } from '../region/regionConfig.ts';
import { PlacedTables } from '../requests/placedTables.ts';
import type { Findings } from './findings.ts';

export interface Stored {
  readonly group: number;
  readonly key: string;
  readonly value: string;
}

/** The nodes that store each group's items, by group number. */
export type Copies = ReadonlyMap<number, readonly string[]>;

const textOf = (bytes: Uint8Array): string =>
  Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString();

export class StoredRegion {
  /** The caller registers the table records here, and then calls `learnRanges`. */
  readonly tables = new PlacedTables();
  readonly #stores = new Map<string, ItemStore>();
  readonly #copies: Copies;
  readonly #configGroups: number;
  /** One readable store for each group. */
  readonly #read = new Map<number, ItemStore>();

  constructor(region: RegionConfig, copies: Copies) {
    this.#copies = copies;
    this.#configGroups = region.groups.length;
  }

  /**
   * Opens the stores, reads every replica in full, and compares the checksums within each group.
   */
  async open(folder: string, findings: Findings): Promise<void> {
    for (const node of new Set([...this.#copies.values()].flat())) {
      const engine = await diskEngine(
        await realDisk(join(folder, node)),
        join(folder, node, 'items'),
      );
      this.#stores.set(node, await ItemStore.open(engine, { pendingBytesMax: 0 }));
    }
    for (const [group, nodes] of this.#copies) {
      const sums: string[] = [];
      for (const node of nodes) sums.push(await this.#sumOf(group, node));
      const isEqual = new Set(sums).size === 1 && this.#read.has(group);
      findings.expect('copies', isEqual, () => {
        return `group ${group}: ${nodes.map((node, i) => `${node} has ${sums[i]}`).join(', ')}`;
      });
    }
  }

  async #sumOf(group: number, node: string): Promise<string> {
    const store = this.#stores.get(node)!;
    try {
      const { items, sum } = await store.checksum(group);
      if (!this.#read.has(group)) this.#read.set(group, store);
      return `${items} records with checksum ${sum.slice(0, 16)}`;
    } catch (error) {
      return `damage (${(error as Error).message})`;
    }
  }

  /** Yields the records of all groups whose keys start with `prefix`. */
  async *records(prefix = ''): AsyncGenerator<Stored> {
    const from = Buffer.from(prefix);
    // The byte 0xff never occurs in UTF-8.
    const range = prefix === '' ? {} : { from, until: Buffer.concat([from, Buffer.of(0xff)]) };
    for (const [group, store] of this.#read) {
      const snapshot = store.snapshot(group);
      try {
        for await (const { key, value } of snapshot.items(range))
          yield { group, key: textOf(key), value: textOf(value) };
      } finally {
        await snapshot.close();
      }
    }
  }

  /** Applies the key ranges that the groups store, which are newer than their tables' records. */
  learnRanges(): void {
    for (const group of this.#read.keys()) {
      const text = this.get(rangeKey, group);
      if (text !== undefined) this.tables.learn(readRange(text));
    }
  }

  /** The group in which a client would look for an item or an index entry. */
  ownerOf(key: string): number {
    const owner = this.tables.ownerOf(tableOfKey(key), placeOfKey(key));
    return owner?.group ?? itemGroupOf(key, this.#configGroups);
  }

  get(key: string, group = this.ownerOf(key)): string | undefined {
    const value = this.#read.get(group)?.get(group, Buffer.from(key));
    return value && textOf(value);
  }

  async close(): Promise<void> {
    await Promise.all([...this.#stores.values()].map((store) => store.close()));
  }
}
