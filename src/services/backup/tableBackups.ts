/**
 * Backups of tables, as objects of the archive that need no others: they outlive their table, and what the
 * archive keeps of logs. What must hold: one that is listed was read back whole; what is read of it is what
 * was written, or the reading fails.
 */
import { attributesBytes } from '../../item/size.ts';
import { readStored } from '../../item/storedText.ts';
import { ArchiveDamaged } from '../../storage/archive/archive.ts';
import type { ObjectStore } from '../../storage/archive/objectStore.ts';
import type { FileKind } from '../../storage/fileFormat.ts';
import { openJson, sealJson } from '../../storage/sealedJson.ts';
import { randomName } from '../../world/random.ts';

const kind: FileKind = { magic: 'triadtbk', format: 1 };
const partLength = 1 << 20;

export const backupsPrefix = 'table-backup';
const listPrefix = `${backupsPrefix}-list-`;
const partsPrefix = (id: string): string => `${backupsPrefix}-part-${id}-`;
/** Of an object that stands while a backup is being removed. */
const leavingPrefix = `${backupsPrefix}-leaving-`;

export interface Content {
  /** The names of its objects. */
  readonly parts: readonly string[];
  readonly items: number;
  readonly bytes: number;
}

/** JSON in objects of the archive, each with its checksum. */
export class SealedObjects {
  readonly #store: ObjectStore;

  constructor(store: ObjectStore) {
    this.#store = store;
  }

  async put(name: string, value: object): Promise<void> {
    const bytes = sealJson(kind, value);
    await this.#store.put(name, bytes);
    if ((await this.#store.get(name))?.equals(bytes) !== true)
      throw new Error(`${name} failed read-back verification`);
  }

  async get<T>(name: string): Promise<T | undefined> {
    const bytes = await this.#store.get(name);
    const value = bytes && openJson(kind, bytes, name);
    if (bytes !== undefined && value === undefined) throw new ArchiveDamaged(`${name} is damaged`);
    return value as T | undefined;
  }

  async remove(prefix: string): Promise<void> {
    for (const name of await this.#store.list(prefix)) await this.#store.delete(name);
  }
}

/** `Facts`: what is kept of a backup beside its items. */
export class TableBackups<Facts extends { readonly id: string }> {
  readonly #store: ObjectStore;
  readonly #objects: SealedObjects;

  constructor(store: ObjectStore) {
    this.#store = store;
    this.#objects = new SealedObjects(store);
  }

  /** Of stored texts. It counts once it is listed. */
  async write(id: string, texts: AsyncIterable<string>): Promise<Content> {
    // Somebody else may be writing it too.
    const prefix = partsPrefix(id) + randomName();
    const content = { parts: [] as string[], items: 0, bytes: 0 };
    let [part, length]: [string[], number] = [[], 0];
    const end = async (): Promise<void> => {
      const name = `${prefix}-${content.parts.length}`;
      await this.#objects.put(name, part);
      content.parts.push(name);
      [part, length] = [[], 0];
    };
    for await (const text of texts) {
      part.push(text);
      content.items += 1;
      content.bytes += attributesBytes(readStored(text));
      if ((length += text.length) >= partLength) await end();
    }
    if (part.length > 0) await end();
    return content;
  }

  list(backup: Facts & Content): Promise<void> {
    return this.#objects.put(listPrefix + backup.id, backup);
  }

  /** What was written, and will never be listed. */
  async discard({ parts }: Content): Promise<void> {
    for (const name of parts) await this.#store.delete(name);
  }

  async ids(): Promise<readonly string[]> {
    return (await this.#store.list(listPrefix)).map((name) => name.slice(listPrefix.length));
  }

  /** Also where what lists it cannot be read. */
  async isListed(id: string): Promise<boolean> {
    return (await this.#store.get(listPrefix + id)) !== undefined;
  }

  /** Throws `ArchiveDamaged`. */
  find(id: string): Promise<(Facts & Content) | undefined> {
    return this.#objects.get(listPrefix + id);
  }

  /** Throws `ArchiveDamaged`. */
  async *items(id: string): AsyncGenerator<string> {
    const backup = await this.find(id);
    if (backup === undefined) throw new ArchiveDamaged(`backup ${id} is gone`);
    for (const name of backup.parts) {
      const part = await this.#objects.get<readonly string[]>(name);
      if (part === undefined) throw new ArchiveDamaged(`${name} is missing`);
      yield* part;
    }
  }

  /** First what makes it count. */
  async remove(id: string): Promise<void> {
    // An archive that is full has room for nothing, and needs the removal most.
    await this.#objects.put(leavingPrefix + id, { id }).catch(() => undefined);
    await this.#store.delete(listPrefix + id);
    await this.removeParts(id);
    await this.#store.delete(leavingPrefix + id);
  }

  /** Ends the removals that were interrupted. Parts that are merely not listed may be somebody's who still writes. */
  async removeLeft(failed: (error: unknown) => void): Promise<void> {
    for (const name of await this.#store.list(leavingPrefix)) {
      const id = name.slice(leavingPrefix.length);
      if (!(await this.isListed(id))) await this.remove(id).catch(failed);
    }
  }

  /** Of one that is not listed, and never will be. */
  removeParts(id: string): Promise<void> {
    return this.#objects.remove(partsPrefix(id));
  }
}
