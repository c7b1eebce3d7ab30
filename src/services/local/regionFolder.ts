/**
 * The folder of a local region, while that starts. What must hold: two regions never run on one folder; a start
 * that fails removes what it has made while the folder was its own, and nothing else.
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

/** What it gives releases the folder when it is closed. */
type Start<T> = (taken: Taken) => Promise<T>;

/** Only one region at a time has a folder; one that was killed has it no longer. */
async function take(folder: string, made: readonly string[]): Promise<() => Promise<void>> {
  const release = await lockFile(join(folder, 'region.lock')).catch(async (error: unknown) => {
    await unmakeFolders(made);
    throw unusable(folder, error as NodeJS.ErrnoException);
  });
  if (release !== undefined) return release;
  // It is the other one's now, whoever made it.
  throw new ForeignFolder(
    `${folder}: a region is already running in this folder. Stop ` +
      'it, or pass another folder to --data.',
  );
}

/**
 * What is refused leaves nothing behind: neither a folder, nor a file in one. Nor does a new region
 * whose start is broken off: the next one may be asked for another.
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
    // By name: whatever else has come to be here meanwhile is somebody else's.
    for (const path of own.filter((each) => !before.includes(basename(each))))
      await rm(path, { recursive: true, force: true });
    throw error;
  }
}

/** Those that the roles of a region make in its folder. */
function foldersOf({ nodes, archive }: RegionConfig, folder: string): readonly string[] {
  const isWithin = archive?.kind === 'directory' && dirname(archive.path) === folder;
  return [...nodes.map(({ id }) => join(folder, id)), ...(isWithin ? [archive.path] : [])];
}
