/**
 * The snapshots in a group's archive. A snapshot holds the group's items at one slot, so that a
 * rebuild need not replay the whole log.
 *
 * Invariants:
 * - A snapshot is listed only after all of it has been read back intact.
 * - A read returns exactly what was written, or fails.
 *
 * The items are stored in parts of a few megabytes. A descriptor object is written last and commits
 * them. Both kinds of object start with the prefix of fileFormat.ts (16 bytes), followed by the
 * group and the slot as encoded by bytes.ts. A part continues with its number and its items, and a
 * descriptor with the fields of `ItemChecksum` and the digest of each part. Both end with a SHA-256
 * of everything before it (32 bytes).
 */
import { ByteReader, ByteWriter, Malformed } from '../../world/bytes.ts';
import { prefixBytes, writePrefix } from '../fileFormat.ts';
import type { FileKind } from '../fileFormat.ts';
import type { Item, ItemChecksum } from '../items/itemSnapshot.ts';
import { readAhead } from '../readAhead.ts';
import { ArchiveDamaged, hexOf } from './archiveList.ts';
import { groupName, padded } from './archiveManifest.ts';
import type { Mark } from './archiveManifest.ts';
import { opened, sealed } from './archiveSegment.ts';
import type { ObjectStore } from './objectStore.ts';

export const snapshotKind: FileKind = { magic: 'triadsnp', format: 1 };
const birthMs = 1_000;
const partBytes = 4 << 20;

interface Snapshot extends ItemChecksum {
  readonly parts: readonly string[];
}

interface Stored {
  readonly name: string;
  readonly source: Buffer;
  /** For a part, the digest that the snapshot's descriptor lists. */
  readonly digest?: string;
}

const damaged = (name: string): Error => new ArchiveDamaged(`${name} is missing or damaged`);

const birthsPrefix = (group: number): string => `${groupName(group)}.born-`;
const snapshotsPrefix = (group: number): string => `${groupName(group)}.snapshot-`;
const snapshotName = (group: number, slot: number): string =>
  `${snapshotsPrefix(group)}${padded(slot, 16)}`;
const itemsPrefix = (group: number): string => `${groupName(group)}.items-`;
const partsPrefix = (group: number, slot: number): string =>
  `${itemsPrefix(group)}${padded(slot, 16)}-`;
const partName = (group: number, slot: number, part: number): string =>
  `${partsPrefix(group, slot)}${padded(part, 8)}`;

function begun(): Buffer {
  const prefix = Buffer.alloc(prefixBytes);
  writePrefix(prefix, snapshotKind);
  return prefix;
}

const writeItem = (to: ByteWriter, { key, value }: Item): void => {
  to.blob(key).blob(value);
};
const readItem = (from: ByteReader): Item => ({ key: from.blob(), value: from.blob() });

export class ArchiveSnapshots {
  readonly #store: ObjectStore;
  readonly #group: number;

  constructor(store: ObjectStore, group: number) {
    this.#store = store;
    this.#group = group;
  }

  /** Returns the slots of all snapshots, oldest first. */
  async slots(): Promise<readonly number[]> {
    const prefix = snapshotsPrefix(this.#group);
    const names = await this.#store.list(prefix);
    return names.map((name) => Number(name.slice(prefix.length)));
  }

  /**
   * Returns the slot of the oldest snapshot that a log starting at `first` can continue, or
   * Infinity if there is none.
   */
  async oldestFor(first: number): Promise<number> {
    return (await this.slots()).find((slot) => slot >= first - 1) ?? Infinity;
  }

  /** Returns whether some snapshot covers all slots before `first`. */
  async reach(first: number): Promise<boolean> {
    return (await this.oldestFor(first)) < Infinity;
  }

  /**
   * Writes a birth record, which identifies the initial snapshot of a group that a split created.
   */
  async addBirth({ slot, atMs }: Mark): Promise<void> {
    await this.#store.put(
      `${birthsPrefix(this.#group)}${padded(slot, 16)}-${atMs}`,
      new Uint8Array(),
    );
  }

  /**
   * Returns the birth records, oldest first. There are several if the leader changed while the
   * initial snapshot was being taken.
   */
  async births(): Promise<readonly Mark[]> {
    const prefix = birthsPrefix(this.#group);
    return (await this.#store.list(prefix)).map((name) => {
      const [slot, atMs] = name.slice(prefix.length).split('-');
      return { slot: Number(slot), atMs: Number(atMs) };
    });
  }

  /**
   * Returns `slot` if it is an initial snapshot that is valid at `atMs`. Such a snapshot represents
   * its group from one second before it was taken until the group's next write.
   */
  async bornBy(atMs: number, slot: number | undefined): Promise<number | undefined> {
    const births = await this.births();
    return births.find((birth) => birth.slot === slot && birth.atMs <= atMs + birthMs)?.slot;
  }

  /** Writes a snapshot from items in key order and their checksum. */
  async add(sum: ItemChecksum, items: AsyncIterable<Item>): Promise<void> {
    const { slot } = sum;
    const parts: string[] = [];
    let [part, bytes]: [Item[], number] = [[], 0];
    const end = async (): Promise<void> => {
      const to = new ByteWriter().count(this.#group).count(slot).count(parts.length);
      const content = sealed(Buffer.concat([begun(), to.list(part, writeItem).take()]));
      await this.#put(partName(this.#group, slot, parts.length), content.bytes);
      parts.push(content.digest);
      [part, bytes] = [[], 0];
    };
    for await (const item of items) {
      part.push(item);
      bytes += item.key.length + item.value.length;
      if (bytes >= partBytes) await end();
    }
    if (part.length > 0) await end();
    await this.#finish({ ...sum, parts });
  }

  /** Writes the descriptor, which commits the parts. */
  async #finish({ slot, sum, items, bytes, parts }: Snapshot): Promise<void> {
    // Cleanup may have mistaken a very slow writer for a dead one, and deleted its parts.
    if ((await this.#store.list(partsPrefix(this.#group, slot))).length < parts.length)
      throw new Error(`parts of the snapshot of slot ${slot} were removed while it was written`);
    const to = new ByteWriter().count(this.#group).count(slot).text(sum);
    to.count(items)
      .count(bytes)
      .list(parts, (each, digest) => each.text(digest));
    await this.#put(
      snapshotName(this.#group, slot),
      sealed(Buffer.concat([begun(), to.take()])).bytes,
    );
  }

  async #put(name: string, bytes: Buffer): Promise<void> {
    await this.#store.put(name, bytes);
    if ((await this.#store.get(name))?.equals(bytes) === true) return;
    throw new ArchiveDamaged(`${name} failed read-back verification`);
  }

  async #get(name: string): Promise<Buffer> {
    const source = await this.#store.get(name);
    if (source === undefined) throw damaged(name);
    return source;
  }

  #read<T>(stored: Stored, slot: number, read: (from: ByteReader) => T): T {
    const { name, source, digest } = stored;
    const bytes = opened(source, snapshotKind, name, digest);
    try {
      const from = new ByteReader(bytes?.subarray(prefixBytes) ?? Buffer.alloc(0));
      if (from.count() === this.#group && from.count() === slot) return read(from);
    } catch (error) {
      if (!(error instanceof Malformed)) throw error;
    }
    throw damaged(name);
  }

  async facts(slot: number): Promise<Snapshot> {
    const name = snapshotName(this.#group, slot);
    return this.#read({ name, source: await this.#get(name) }, slot, (from) => {
      const [sum, items, bytes] = [from.text(), from.count(), from.count()];
      return { slot, sum, items, bytes, parts: from.list((each) => each.text()) };
    });
  }

  /**
   * Yields a snapshot's items, and throws `ArchiveDamaged` if a part is missing or damaged.
   * `copyTo` is the same group's snapshot set in another archive, which holds a copy once the
   * iteration completes.
   */
  async *items(slot: number, copyTo?: ArchiveSnapshots): AsyncGenerator<Item> {
    const parts = this.#parts(slot, copyTo);
    for await (const items of copyTo === undefined ? parts : readAhead(parts)) yield* items;
  }

  async *#parts(slot: number, copyTo: ArchiveSnapshots | undefined): AsyncGenerator<Item[]> {
    const facts = await this.facts(slot);
    for (const [part, digest] of facts.parts.entries()) {
      const name = partName(this.#group, slot, part);
      const source = await this.#get(name);
      const items = this.#read({ name, source, digest }, slot, (from) => {
        if (from.count() !== part) throw new Malformed('unexpected snapshot part');
        return from.list(readItem);
      });
      if (copyTo !== undefined) await copyTo.#put(name, source);
      yield items;
    }
    if (copyTo !== undefined) await copyTo.#finish(facts);
  }

  /** Returns whether the descriptor and all parts exist and are intact. */
  async isWhole(slot: number): Promise<boolean> {
    try {
      const { parts } = await this.facts(slot);
      for (const [part, digest] of parts.entries()) {
        const bytes = await this.#store.get(partName(this.#group, slot, part));
        if (bytes === undefined || hexOf(bytes) !== digest) return false;
      }
      return true;
    } catch (error) {
      if (error instanceof ArchiveDamaged) return false;
      throw error;
    }
  }

  /**
   * Deletes uncommitted parts of slots below `before`. The group must have reached that slot long
   * enough ago that their writers have stopped.
   */
  async removeUnfinished(before: number): Promise<void> {
    const prefix = itemsPrefix(this.#group);
    const parts = await this.#store.list(prefix);
    const finished = new Set(await this.slots());
    for (const name of parts) {
      const slot = Number(name.slice(prefix.length).split('-')[0]);
      if (slot < before && !finished.has(slot)) await this.#store.delete(name);
    }
  }

  /** Deletes the descriptor first, so that a listed snapshot never lacks parts. */
  async remove(slot: number): Promise<void> {
    await this.#store.delete(snapshotName(this.#group, slot));
    const parts = await this.#store.list(partsPrefix(this.#group, slot));
    for (const name of parts) await this.#store.delete(name);
  }
}
