/**
 * Locks and prepares a local region's folder during startup.
 *
 * Invariants:
 * - Two regions never run in the same folder.
 * - A failed start removes what it created while it held the lock, and nothing else.
 */
import { readdir, rm } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { lockFile } from '../../world/lockFile.ts';
import { makeFolder, unmakeFolders } from '../../world/makeFolder.ts';
import type { RegionConfig } from '../region/regionConfig.ts';
import { begun, devLayout, ForeignFolder, layoutFiles, regionFile, unusable } from './devLayout.ts';
import type { DevLayout } from './devLayout.ts';

export interface Taken {
  readonly region: RegionConfig;
  readonly fresh: boolean;
  readonly release: () => Promise<void>;
}

/** Starts the region. Closing the result must release the folder. */
type Start<T> = (taken: Taken) => Promise<T>;

/**
 * Locks the folder and returns the function that releases it. The lock of a killed process is
 * released automatically.
 */
async function take(folder: string, made: readonly string[]): Promise<() => Promise<void>> {
  const release = await lockFile(join(folder, 'region.lock')).catch(async (error: unknown) => {
    await unmakeFolders(made);
    throw unusable(folder, error as NodeJS.ErrnoException);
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
  o: DevLayout,
  start: Start<T>,
): Promise<T> {
  const made = await makeFolder(o.folder).catch((error: NodeJS.ErrnoException) => {
    throw unusable(o.folder, error);
  });
  const release = await take(o.folder, made);
  let started: T | undefined;
  try {
    started = await startOrUndo(o, release, start);
    await begun(o.folder);
    return started;
  } catch (error) {
    await started?.close();
    await release();
    await unmakeFolders(made);
    throw error;
  }
}

async function startOrUndo<T>(
  o: DevLayout,
  release: Taken['release'],
  start: Start<T>,
): Promise<T> {
  const folder = resolve(o.folder);
  const before = await readdir(folder);
  const own = [...layoutFiles(folder)];
  try {
    const { region, fresh } = await devLayout(o);
    own.push(...foldersOf(region, folder));
    return await start({ region, fresh, release });
  } catch (error) {
    if (before.includes(basename(regionFile(folder)))) throw error;
    // Remove only known names, because anything else that has appeared meanwhile belongs to another
    // program.
    for (const path of own.filter((each) => !before.includes(basename(each))))
      await rm(path, { recursive: true, force: true });
    throw error;
  }
}

/** The directories that a region's roles create in its folder. */
function foldersOf({ nodes, archive }: RegionConfig, folder: string): readonly string[] {
  const isWithin = archive?.kind === 'directory' && dirname(archive.path) === folder;
  return [...nodes.map(({ id }) => join(folder, id)), ...(isWithin ? [archive.path] : [])];
}
