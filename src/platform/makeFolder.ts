/**
 * Creates a folder and its missing parents durably, for their owner alone.
 *
 * Invariants:
 * - The call terminates even if the file system rejects new names with ENOENT. Node's recursive
 *   mkdir loops forever in that case, for example on /proc.
 * - A created folder survives a power failure, and so do the files that are synced in it.
 */
import { chmod, mkdir, open, rmdir, stat } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';

const privateFolderMode = 0o700;

const isMissing = (error: unknown): boolean => (error as NodeJS.ErrnoException).code === 'ENOENT';

/** Returns the folders that this call created, deepest first. */
export async function makeFolder(path: string): Promise<readonly string[]> {
  const missingFolders: string[] = [];
  for (let current = resolve(path); ; current = dirname(current)) {
    const stats = await stat(current).catch((error: unknown) => {
      if (isMissing(error) && dirname(current) !== current) return undefined;
      throw error;
    });
    if (stats?.isDirectory() === false) {
      throw Object.assign(new Error(`${current} is not a folder`), { code: 'ENOTDIR' });
    }
    if (stats !== undefined) break;
    missingFolders.push(current);
  }
  const created: string[] = [];
  for (const folder of missingFolders.toReversed()) {
    try {
      await mkdir(folder, privateFolderMode);
      created.unshift(folder);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    }
    await syncFolder(dirname(folder));
  }
  return created;
}

/** Closes an existing folder to other users, if its file system has modes and this user owns it. */
export async function makePrivate(folder: string): Promise<void> {
  await chmod(folder, privateFolderMode).catch(() => undefined);
}

/**
 * Removes the folders that `makeFolder` created, but only if they are empty, since another process
 * may be using them by now.
 */
export async function removeCreatedFolders(created: readonly string[]): Promise<void> {
  for (const folder of created) await rmdir(folder).catch(() => undefined);
}

/** Does nothing if this user cannot read the folder, or if its file system cannot sync folders. */
async function syncFolder(path: string): Promise<void> {
  const handle = await open(path).catch(() => undefined);
  try {
    await handle?.sync();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EINVAL') throw error;
  } finally {
    await handle?.close();
  }
}
