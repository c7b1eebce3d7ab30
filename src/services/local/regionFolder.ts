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
  loadOrCreateLayout,
  ForeignFolder,
  layoutFiles,
  regionFile,
  unusableFolderError,
} from './devLayout.ts';
import type { DevLayoutOptions } from './devLayout.ts';

export interface LockedFolder {
  readonly region: RegionConfig;
  readonly fresh: boolean;
  readonly release: () => Promise<void>;
}

/** Starts the region. Closing the result must release the folder. */
type StartRegion<T> = (lockedFolder: LockedFolder) => Promise<T>;

/**
 * Locks the folder and returns the function that releases it. The lock of a killed process is
 * released automatically.
 */
async function lockFolder(
  { folder, inMemory, isTemporary }: DevLayoutOptions,
  createdFolders: readonly string[],
): Promise<() => Promise<void>> {
  // A lock needs LevelDB's addon, which such a region can otherwise do without.
  if (inMemory && isTemporary === true) return () => Promise.resolve();
  const release = await lockFile(join(folder, 'region.lock')).catch(async (error: unknown) => {
    await removeCreatedFolders(createdFolders);
    throw unusableFolderError(folder, error as NodeJS.ErrnoException);
  });
  if (release !== undefined) return release;
  // The folder now belongs to the region that is running in it, so it stays even if this process
  // created it.
  throw new ForeignFolder(
    `${folder}: a region is already running in this folder. Stop ` +
      'it, or pass another folder to --data.',
  );
}

/**
 * Runs `start` with the folder locked. If a new region fails to start or is interrupted, the files
 * and folders that it created are removed, because the next start may have different settings.
 */
export async function inRegionFolder<T extends { close(): Promise<void> }>(
  options: DevLayoutOptions,
  start: StartRegion<T>,
): Promise<T> {
  const createdFolders = await makeFolder(options.folder).catch((error: NodeJS.ErrnoException) => {
    throw unusableFolderError(options.folder, error);
  });
  const release = await lockFolder(options, createdFolders);
  let runningRegion: T | undefined;
  try {
    runningRegion = await startOrUndo(options, release, start);
    await markStarted(options.folder);
    return runningRegion;
  } catch (error) {
    await runningRegion?.close();
    await release();
    await removeCreatedFolders(createdFolders);
    throw error;
  }
}

async function startOrUndo<T>(
  options: DevLayoutOptions,
  release: LockedFolder['release'],
  start: StartRegion<T>,
): Promise<T> {
  const folder = resolve(options.folder);
  const existingNames = await readdir(folder);
  const regionPaths = [...layoutFiles(folder)];
  try {
    const { region, fresh } = await loadOrCreateLayout(options);
    regionPaths.push(...foldersOf(region, folder));
    return await start({ region, fresh, release });
  } catch (error) {
    if (existingNames.includes(basename(regionFile(folder)))) throw error;
    // Remove only known names, because anything else that has appeared meanwhile belongs to another
    // program.
    for (const path of regionPaths.filter(
      (candidate) => !existingNames.includes(basename(candidate)),
    ))
      await rm(path, { recursive: true, force: true });
    throw error;
  }
}

/** The directories that a region's roles create in its folder. */
function foldersOf({ nodes, archive }: RegionConfig, folder: string): readonly string[] {
  const isArchiveInFolder = archive?.kind === 'directory' && dirname(archive.path) === folder;
  return [...nodes.map(({ id }) => join(folder, id)), ...(isArchiveInFolder ? [archive.path] : [])];
}
