/**
 * Backs up a stopped region: the data of all its nodes, and its whole archive with the buckets.
 *
 * Invariant: No node runs during the copy. Copies taken at different times would be inconsistent,
 * because one node may have discarded data that another relies on.
 */
import { createHash } from 'node:crypto';
import { readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join, relative, resolve } from 'node:path';
import { directoryStore } from '../../storage/archive/directoryStore.ts';
import { writeWhole } from '../../storage/wholeFile.ts';
import { realDisk } from '../../platform/disk.ts';
import { lockFile } from '../../platform/lockFile.ts';
import { makeFolder, removeCreatedFolders } from '../../platform/makeFolder.ts';
import { archiveStore } from '../node/archiving/archiveStore.ts';
import { BadConfig, readRegion } from '../region/regionConfig.ts';
import type { RegionConfig } from '../region/regionConfig.ts';
import { archivedNames, copyObject } from './archiveCopy.ts';
import { backUpBuckets } from './bucketsPart.ts';
import { BackupDamaged, copyFiles, listFilesRecursively, regionFile, writePart } from './parts.ts';
import type { CopiedFile } from './parts.ts';

/**
 * A backup has one part (a folder and its manifest) for each node, and one of this name for the
 * archive.
 */
export const archivePart = 'archive';

export interface BackupFolders {
  /** The region's data folder, which holds `region.json` and a folder for each node. */
  readonly data: string;
  readonly backup: string;
}

export interface BackupResult {
  readonly nodes: readonly string[];
  /** The region's nodes that have no folder here, perhaps because they run on other machines. */
  readonly missing: readonly string[];
}

export const digestOf = (config: string): string =>
  createHash('sha256').update(config).digest('hex');

async function listFolder(folder: string): Promise<string[]> {
  return readdir(folder).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return [];
    throw error;
  });
}

/**
 * A marker file that exists while a folder is being filled. A file lock would not work, because a
 * backup may go to a network file system.
 */
const markerName = 'being-filled';

const notEmptyError = (folder: string): BadConfig =>
  new BadConfig(`${folder} is not empty. Choose a new or empty folder.`);

/**
 * Creates a folder and fills it, or empties it again if that fails. Of two concurrent calls for the
 * same folder, one is refused.
 */
export async function fillEmptyFolder<T>(folder: string, fill: () => Promise<T>): Promise<T> {
  if ((await listFolder(folder)).length > 0) throw notEmptyError(folder);
  const createdFolders = await makeFolder(folder);
  const marker = join(folder, markerName);
  try {
    await writeFile(marker, '', { flag: 'wx' }).catch((error: NodeJS.ErrnoException) => {
      throw error.code === 'EEXIST' ? notEmptyError(folder) : error;
    });
    return await fillMarkedFolder(folder, fill).finally(() => rm(marker, { force: true }));
  } catch (error) {
    await removeCreatedFolders(createdFolders);
    throw error;
  }
}

async function fillMarkedFolder<T>(folder: string, fill: () => Promise<T>): Promise<T> {
  const listContents = async (): Promise<string[]> =>
    (await listFolder(folder)).filter((name) => name !== markerName);
  // Another process may have filled the folder and removed its marker since the first check.
  if ((await listContents()).length > 0) throw notEmptyError(folder);
  try {
    return await fill();
  } catch (error) {
    for (const name of await listContents()) await rm(join(folder, name), { recursive: true });
    throw error;
  }
}

/**
 * Excludes the lock of the node's folder (see lockFile.ts) and the files that LevelDB recreates.
 */
const isNeeded = (name: string): boolean => !/^lock(\.|$)|^items\/(LOCK|LOG|LOG\.old)$/.test(name);

export async function backUp({ data, backup }: BackupFolders): Promise<BackupResult> {
  const region = await readRegion(regionFile(data));
  if (region.inMemory)
    throw new BadConfig(`${data}: this is an in-memory region, with no data on disk`);
  if (!relative(resolve(data), resolve(backup)).startsWith('..')) {
    throw new BadConfig(
      `${backup} is inside the region's data folder. Choose a folder outside it.`,
    );
  }
  const folderEntries = await listFolder(data);
  const nodes = region.nodes.map(({ id }) => id).filter((id) => folderEntries.includes(id));
  if (nodes.length === 0) throw new BadConfig(`${data} contains no node data`);
  const release = await lockFolders(data, nodes);
  try {
    await fillEmptyFolder(backup, () => copyRegion({ data, backup }, region, nodes));
  } finally {
    await release();
  }
  const missing = region.nodes.map(({ id }) => id).filter((id) => !nodes.includes(id));
  return { nodes, missing };
}

/**
 * Locks the folders, so that no node starts during the backup. Returns a function that unlocks
 * them.
 */
async function lockFolders(data: string, nodes: readonly string[]): Promise<() => Promise<void>> {
  const unlockers: (() => Promise<void>)[] = [];
  const release = async (): Promise<void> => {
    for (const unlock of unlockers) await unlock();
  };
  try {
    for (const path of ['region.lock', ...nodes.map((id) => join(id, 'lock'))]) {
      const lock = await lockFile(join(data, path));
      if (lock === undefined) {
        throw new BadConfig(
          `${data}: the region is running. Stop all its nodes, and restart them after the backup.`,
        );
      }
      unlockers.push(lock);
    }
  } catch (error) {
    await release();
    throw error;
  }
  return release;
}

async function copyRegion(
  { data, backup }: BackupFolders,
  region: RegionConfig,
  nodes: readonly string[],
): Promise<void> {
  const text = await readFile(regionFile(data));
  const configDigest = digestOf(text.toString());
  await writeWhole(await realDisk(backup), 'region.json', text);
  for (const id of nodes) {
    const names = (await listFilesRecursively(join(data, id))).filter(isNeeded);
    const files = await copyFiles(join(data, id), join(backup, id), names);
    await writePart(backup, id, { config: configDigest, files });
  }
  if (region.archive === undefined) return;
  await backUpBuckets(region.archive, backup, configDigest);
  const store = await archiveStore(region.archive);
  try {
    const to = directoryStore(join(backup, archivePart));
    const files: CopiedFile[] = [];
    for (const name of await archivedNames(store)) {
      const copied = await copyObject(name, store, to);
      if (copied === undefined)
        throw new BackupDamaged(`${name} was removed from the archive during the backup`);
      files.push(copied);
    }
    await writePart(backup, archivePart, { config: configDigest, files });
  } finally {
    store.close?.();
  }
}
