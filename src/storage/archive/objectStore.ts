/**
 * The interface of the object store that holds the archive. Objects are named and written
 * atomically, and several processes may use a store concurrently.
 *
 * Invariants:
 * - A `put` is durable once it returns.
 * - An object holds the bytes of exactly one `put`, never a mixture.
 *
 * There are three implementations, which pass one shared test suite: directoryStore.ts, s3Store.ts,
 * and `diskStore` below, which keeps each object as a file in one folder.
 */
import type { Disk } from '../../platform/disk.ts';
import { randomName } from '../../platform/random.ts';
import { readWhole, temporarySuffix, writeWhole } from '../wholeFile.ts';

export interface ObjectStore {
  put(name: string, bytes: Uint8Array): Promise<void>;
  /** Returns undefined if the object does not exist. */
  get(name: string): Promise<Buffer | undefined>;
  /**
   * Returns the sorted names that start with `prefix` and sort after `after`. The result may be cut
   * short, but only once it has at least `max` names.
   */
  list(prefix: string, max?: number, after?: string): Promise<string[]>;
  delete(name: string): Promise<void>;
  /** Closes the store, after which the requests in flight soon end or fail. */
  close?(): void;
}

export function diskStore(disk: Disk): ObjectStore {
  return {
    async put(name, bytes) {
      // The temporary name is unique, because another process may be writing the same object.
      const temporaryName = `${name}.${randomName()}${temporarySuffix}`;
      await writeWhole(disk, temporaryName, bytes);
      await disk.rename(temporaryName, name);
      await disk.syncFolder();
    },
    get: (name) => readWhole(disk, name),
    async list(prefix, _max, after = '') {
      const names = await disk.list();
      return names.filter(
        (name) => name.startsWith(prefix) && name > after && !name.endsWith(temporarySuffix),
      );
    },
    async delete(name) {
      await disk.remove(name).catch((error: NodeJS.ErrnoException) => {
        if (error.code !== 'ENOENT') throw error;
      });
      await disk.syncFolder();
    },
  };
}
