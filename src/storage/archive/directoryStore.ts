/**
 * An object store in a directory, which several machines may share. Objects are spread over folders
 * by name prefix, so that no folder holds the objects of all groups.
 *
 * Invariant: A folder is durable before any object in it is.
 */
import { access, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { realDisk } from '../../platform/disk.ts';
import { directoryQueue, StoreRequests } from './directoryQueue.ts';
import { diskStore } from './objectStore.ts';
import type { ObjectStore } from './objectStore.ts';

/**
 * The length of the name prefix that selects an object's folder. It is just enough to identify the
 * object's replication group.
 */
const folderNameLength = 16;

function folderOf(name: string): string {
  if (name.length < folderNameLength)
    throw new RangeError(`${name} is not a valid object name for a directory store`);
  return name.slice(0, folderNameLength);
}

export function directoryStore(directory: string, openDisk = realDisk): ObjectStore {
  const stores = new Map<string, Promise<ObjectStore>>();
  const open = async (folder: string): Promise<ObjectStore> => {
    const root = await openDisk(directory);
    const store = diskStore(await openDisk(join(directory, folder)));
    await root.syncFolder();
    return store;
  };
  const getOrCreate = (folder: string): Promise<ObjectStore> => {
    let store = stores.get(folder);
    if (store === undefined) {
      stores.set(folder, (store = open(folder)));
      // Do not cache a failure, so that the next call tries again.
      store.catch(() => stores.delete(folder));
    }
    return store;
  };
  /** Reads do not create folders. */
  const getIfExists = async (folder: string): Promise<ObjectStore | undefined> => {
    if (stores.has(folder)) return getOrCreate(folder);
    const exists = await access(join(directory, folder)).then(
      () => true,
      (error: NodeJS.ErrnoException) => {
        if (error.code === 'ENOENT') return false;
        throw error;
      },
    );
    return exists ? getOrCreate(folder) : undefined;
  };
  /**
   * A cached folder may have disappeared with its disk, so ENOENT reopens the folder and retries
   * once.
   */
  const withReopen = <T>(folder: string, work: () => Promise<T>): Promise<T> =>
    work().catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'ENOENT' || !stores.delete(folder)) throw error;
      return work();
    });
  const listIn = (
    folder: string,
    prefix: string,
    namesMax: number,
    after: string,
  ): Promise<string[]> =>
    withReopen(
      folder,
      async () => (await getIfExists(folder))?.list(prefix, namesMax, after) ?? [],
    );
  /** Lists across all matching folders, for a prefix that is too short to select one. */
  const listAll = async (prefix: string, namesMax: number, after: string): Promise<string[]> => {
    const folders = await readdir(directory).catch((error: NodeJS.ErrnoException) => {
      if (error.code === 'ENOENT') return [];
      throw error;
    });
    const names: string[] = [];
    for (const folder of folders.filter((name) => name.startsWith(prefix)).sort()) {
      if (names.length >= namesMax) break;
      if (folder < after.slice(0, folderNameLength)) continue;
      for (const name of await listIn(folder, folder, namesMax, after)) names.push(name);
    }
    return names;
  };
  const queue = new StoreRequests(directoryQueue(directory));
  return {
    put: (name, bytes) =>
      queue.run(`putting ${name}`, () =>
        withReopen(folderOf(name), async () =>
          (await getOrCreate(folderOf(name))).put(name, bytes),
        ),
      ),
    get: (name) =>
      queue.run(`getting ${name}`, async () => (await getIfExists(folderOf(name)))?.get(name)),
    list: (prefix, namesMax = Infinity, after = '') =>
      queue.run(`listing ${prefix}`, () =>
        prefix.length < folderNameLength
          ? listAll(prefix, namesMax, after)
          : listIn(folderOf(prefix), prefix, namesMax, after),
      ),
    delete: (name) =>
      queue.run(`deleting ${name}`, () =>
        withReopen(folderOf(name), async () => (await getIfExists(folderOf(name)))?.delete(name)),
      ),
    close: () => queue.close(),
  };
}
