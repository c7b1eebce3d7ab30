/**
 * Table backups, stored as self-contained objects in the archive. They outlive both their table and
 * the archived logs. A backup consists of parts, which hold the items, and a list entry, which
 * names the parts and makes the backup visible.
 *
 * Invariants:
 * - A backup is listed only after all of it has been read back and verified.
 * - A read returns exactly what was written, or fails.
 */
import { attributesBytes } from '../../item/size.ts';
import { decodeStoredItem } from '../../item/storedText.ts';
import { ArchiveDamaged } from '../../storage/archive/archive.ts';
import type { ObjectStore } from '../../storage/archive/objectStore.ts';
import type { FileKind } from '../../storage/fileFormat.ts';
import { openJson, sealJson } from '../../storage/sealedJson.ts';
import type { FieldSwapper } from '../../platform/fieldSwapper.ts';
import { randomName } from '../../platform/random.ts';

const objectFileKind: FileKind = { magic: 'triadtbk', format: 1 };
const partLengthTarget = 1 << 20;

export const backupsPrefix = 'table-backup';
const listPrefix = `${backupsPrefix}-list-`;
const partsPrefixOf = (id: string): string => `${backupsPrefix}-part-${id}-`;
/** The prefix of a marker object that exists while a backup is being removed. */
const removalMarkerPrefix = `${backupsPrefix}-leaving-`;

export interface BackupContent {
  /** The names of the objects that hold the items. */
  readonly parts: readonly string[];
  readonly items: number;
  readonly bytes: number;
}

/** Stores JSON values as archive objects, each with a checksum. */
export class ChecksummedObjects {
  readonly #store: ObjectStore;

  constructor(store: ObjectStore) {
    this.#store = store;
  }

  async put(name: string, value: object): Promise<void> {
    const bytes = sealJson(objectFileKind, value);
    await this.#store.put(name, bytes);
    if ((await this.#store.get(name))?.equals(bytes) !== true)
      throw new Error(`${name} failed read-back verification`);
  }

  async get<T>(name: string): Promise<T | undefined> {
    const bytes = await this.#store.get(name);
    const value = bytes && openJson(objectFileKind, bytes, name);
    if (bytes !== undefined && value === undefined) throw new ArchiveDamaged(`${name} is damaged`);
    return value as T | undefined;
  }

  async remove(prefix: string): Promise<void> {
    for (const name of await this.#store.list(prefix)) await this.#store.delete(name);
  }
}

/**
 * The backups of all tables. `Metadata` is the caller's description of a backup, which is stored in
 * its list entry.
 */
export class TableBackups<Metadata extends { readonly id: string }> {
  readonly #store: ObjectStore;
  readonly #objects: ChecksummedObjects;
  readonly #swapFields: FieldSwapper;

  /** `swapFields` converts a list entry to and from its stored form. */
  constructor(store: ObjectStore, swapFields: FieldSwapper) {
    this.#store = store;
    this.#swapFields = swapFields;
    this.#objects = new ChecksummedObjects(store);
  }

  /**
   * Writes items in their stored text form. The backup exists only once `publish` has listed it.
   */
  async write(id: string, texts: AsyncIterable<string>): Promise<BackupContent> {
    // The name is random because another endpoint may be writing the same backup.
    const prefix = partsPrefixOf(id) + randomName();
    const content = { parts: [] as string[], items: 0, bytes: 0 };
    let [part, length]: [string[], number] = [[], 0];
    const flushPart = async (): Promise<void> => {
      const name = `${prefix}-${content.parts.length}`;
      await this.#objects.put(name, part);
      content.parts.push(name);
      [part, length] = [[], 0];
    };
    for await (const text of texts) {
      part.push(text);
      content.items += 1;
      content.bytes += attributesBytes(decodeStoredItem(text));
      if ((length += text.length) >= partLengthTarget) await flushPart();
    }
    if (part.length > 0) await flushPart();
    return content;
  }

  publish(backup: Metadata & BackupContent): Promise<void> {
    return this.#objects.put(listPrefix + backup.id, this.#swapFields(backup) as object);
  }

  /** Deletes parts that were written but will never be listed. */
  async discard({ parts }: BackupContent): Promise<void> {
    for (const name of parts) await this.#store.delete(name);
  }

  async ids(): Promise<readonly string[]> {
    return (await this.#store.list(listPrefix)).map((name) => name.slice(listPrefix.length));
  }

  /** Returns true even if the backup's list entry is corrupted. */
  async isListed(id: string): Promise<boolean> {
    return (await this.#store.get(listPrefix + id)) !== undefined;
  }

  /** Reads a backup's list entry. Throws `ArchiveDamaged` if it is corrupted. */
  async find(id: string): Promise<(Metadata & BackupContent) | undefined> {
    const stored = await this.#objects.get(listPrefix + id);
    return this.#swapFields(stored) as (Metadata & BackupContent) | undefined;
  }

  /**
   * Yields a backup's items in their stored text form. Throws `ArchiveDamaged` if any object is
   * missing or corrupted.
   */
  async *items(id: string): AsyncGenerator<string> {
    const backup = await this.find(id);
    if (backup === undefined) throw new ArchiveDamaged(`backup ${id} is gone`);
    for (const name of backup.parts) {
      const part = await this.#objects.get<readonly string[]>(name);
      if (part === undefined) throw new ArchiveDamaged(`${name} is missing`);
      yield* part;
    }
  }

  /** Removes the list entry first, so that a partly deleted backup is never listed. */
  async remove(id: string): Promise<void> {
    // Ignore a failure to write the marker: a full archive has no space for it, yet needs the
    // removal most.
    await this.#objects.put(removalMarkerPrefix + id, { id }).catch(() => undefined);
    await this.#store.delete(listPrefix + id);
    await this.removeParts(id);
    await this.#store.delete(removalMarkerPrefix + id);
  }

  /**
   * Finishes interrupted removals. Unlisted parts without a marker are left alone, because another
   * endpoint may still be writing them.
   */
  async finishInterruptedRemovals(onError: (error: unknown) => void): Promise<void> {
    for (const name of await this.#store.list(removalMarkerPrefix)) {
      const id = name.slice(removalMarkerPrefix.length);
      if (!(await this.isListed(id))) await this.remove(id).catch(onError);
    }
  }

  /** Deletes the parts of a backup that is not listed and never will be. */
  removeParts(id: string): Promise<void> {
    return this.#objects.remove(partsPrefixOf(id));
  }
}
