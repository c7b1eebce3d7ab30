/**
 * Locks and prepares a local region's folder during startup.
 *
 * Invariants:
 * - Two regions never run in the same folder.
 * - A failed start removes what it created while it held the lock, and nothing else.
 */
import { readdir, rm } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { lockFile } from '../../platform/lockFile.ts';
import { makeFolder, removeCreatedFolders } from '../../platform/makeFolder.ts';
import type { RegionConfig } from '../region/regionConfig.ts';
import {
  markStarted,
  devLayout,
  ForeignFolder,
  layoutFiles,
  regionFile,
  unusableFolderError,
} from './devLayout.ts';
import type { DevLayout } from './devLayout.ts';

export interface LockedFolder {
  readonly region: RegionConfig;
  readonly fresh: boolean;
  readonly release: () => Promise<void>;
}

/** Starts the region. Closing the result must release the folder. */
type Start<T> = (lockedFolder: LockedFolder) => Promise<T>;

/**
 * Locks the folder and returns the function that releases it. The lock of a killed process is
 * released automatically.
 */
async function lockFolder(
  folder: string,
  createdFolders: readonly string[],
): Promise<() => Promise<void>> {
  const release = await lockFile(join(folder, 'region.lock')).catch(async (error: unknown) => {
    await removeCreatedFolders(createdFolders);
    throw unusableFolderError(folder, error as NodeJS.ErrnoException);
  });
  if (release !== undefined) return release;
  // The folder now belongs to the other region, so it stays even if this process created it.
  throw new ForeignFolder(
    `${folder}: a region is already running in this folder. Stop ` +
      'it, or pass another folder to --data.',
  );
}

/**
 * Runs `start` with the folder locked. A refused start leaves no folder or file behind. Nor does a
 * new region whose start is interrupted, because the next start may have different settings.
 */
export async function inRegionFolder<T extends { close(): Promise<void> }>(
  options: DevLayout,
  start: Start<T>,
): Promise<T> {
  const createdFolders = await makeFolder(options.folder).catch((error: NodeJS.ErrnoException) => {
    throw unusableFolderError(options.folder, error);
  });
  const release = await lockFolder(options.folder, createdFolders);
  let started: T | undefined;
  try {
    started = await startOrUndo(options, release, start);
    await markStarted(options.folder);
    return started;
  } catch (error) {
    await started?.close();
    await release();
    await removeCreatedFolders(createdFolders);
    throw error;
  }
}

async function startOrUndo<T>(
  options: DevLayout,
  release: LockedFolder['release'],
  start: Start<T>,
): Promise<T> {
  const folder = resolve(options.folder);
  const existingNames = await readdir(folder);
  const ownPaths = [...layoutFiles(folder)];
  try {
    const { region, fresh } = await devLayout(options);
    ownPaths.push(...foldersOf(region, folder));
    return await start({ region, fresh, release });
  } catch (error) {
    if (existingNames.includes(basename(regionFile(folder)))) throw error;
    // Remove only known names, because anything else that has appeared meanwhile belongs to another
    // program.
    for (const path of ownPaths.filter((candidate) => !existingNames.includes(basename(candidate))))
      await rm(path, { recursive: true, force: true });
    throw error;
  }
}

/** The directories that a region's roles create in its folder. */
function foldersOf({ nodes, archive }: RegionConfig, folder: string): readonly string[] {
  const isWithin = archive?.kind === 'directory' && dirname(archive.path) === folder;
  return [...nodes.map(({ id }) => join(folder, id)), ...(isWithin ? [archive.path] : [])];
}
