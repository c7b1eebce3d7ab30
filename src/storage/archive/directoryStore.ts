/**
 * An object store in a directory, which several machines may have in common. Names that begin alike
 * share a folder, so that none holds the objects of all groups. What must hold: a folder is durable
 * before what is in it.
 */
import { access, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { realDisk } from '../../world/disk.ts';
import { diskStore } from './objectStore.ts';
import type { ObjectStore } from './objectStore.ts';

/** Of a name: as much as tells the group. */
const folderLength = 16;

function folderOf(name: string): string {
  if (name.length < folderLength)
    throw new RangeError(`${name} is not a valid object name for a directory store`);
  return name.slice(0, folderLength);
}

export function directoryStore(directory: string, diskAt = realDisk): ObjectStore {
  const opened = new Map<string, Promise<ObjectStore>>();
  const open = async (folder: string): Promise<ObjectStore> => {
    const root = await diskAt(directory);
    const store = diskStore(await diskAt(join(directory, folder)));
    await root.syncFolder();
    return store;
  };
  const making = (folder: string): Promise<ObjectStore> => {
    let store = opened.get(folder);
    if (store === undefined) {
      opened.set(folder, (store = open(folder)));
      // One that could not be made is tried anew the next time.
      store.catch(() => opened.delete(folder));
    }
    return store;
  };
  /** Reading makes nothing. */
  const existing = async (folder: string): Promise<ObjectStore | undefined> => {
    if (opened.has(folder)) return making(folder);
    const isThere = await access(join(directory, folder)).then(
      () => true,
      (error: NodeJS.ErrnoException) => {
        if (error.code === 'ENOENT') return false;
        throw error;
      },
    );
    return isThere ? making(folder) : undefined;
  };
  /** A folder that was opened may be gone since, with the disk that it was on. */
  const retried = <T>(folder: string, work: () => Promise<T>): Promise<T> =>
    work().catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'ENOENT' || !opened.delete(folder)) throw error;
      return work();
    });
  const listIn = (folder: string, prefix: string, max: number, after: string): Promise<string[]> =>
    retried(folder, async () => (await existing(folder))?.list(prefix, max, after) ?? []);
  /** Of a prefix that does not tell the folder: those of all that begin so. */
  const listAll = async (prefix: string, max: number, after: string): Promise<string[]> => {
    const folders = await readdir(directory).catch((error: NodeJS.ErrnoException) => {
      if (error.code === 'ENOENT') return [];
      throw error;
    });
    const names: string[] = [];
    for (const folder of folders.filter((each) => each.startsWith(prefix)).sort()) {
      if (names.length >= max) break;
      if (folder < after.slice(0, folderLength)) continue;
      for (const name of await listIn(folder, folder, max, after)) names.push(name);
    }
    return names;
  };
  return {
    put: async (name, bytes) =>
      retried(folderOf(name), async () => (await making(folderOf(name))).put(name, bytes)),
    get: async (name) => (await existing(folderOf(name)))?.get(name),
    list: async (prefix, max = Infinity, after = '') =>
      prefix.length < folderLength
        ? listAll(prefix, max, after)
        : listIn(folderOf(prefix), prefix, max, after),
    delete: async (name) =>
      retried(folderOf(name), async () => (await existing(folderOf(name)))?.delete(name)),
  };
}
