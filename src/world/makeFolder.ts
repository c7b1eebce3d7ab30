/**
 * Creates a folder and its missing parents durably.
 *
 * Invariants:
 * - The call terminates even if the file system rejects new names with ENOENT. Node's recursive
 *   mkdir loops forever in that case, for example on /proc.
 * - A created folder survives a power failure, and so do the files that are synced in it.
 */
import { mkdir, open, rmdir, stat } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';

const isMissing = (error: unknown): boolean => (error as NodeJS.ErrnoException).code === 'ENOENT';

/** Returns the folders that this call created, deepest first. */
export async function makeFolder(path: string): Promise<readonly string[]> {
  const missing: string[] = [];
  for (let at = resolve(path); ; at = dirname(at)) {
    const found = await stat(at).catch((error: unknown) => {
      if (isMissing(error) && dirname(at) !== at) return undefined;
      throw error;
    });
    if (found?.isDirectory() === false) {
      throw Object.assign(new Error(`${at} is not a folder`), { code: 'ENOTDIR' });
    }
    if (found !== undefined) break;
    missing.push(at);
  }
  const made: string[] = [];
  for (const each of missing.toReversed()) {
    try {
      await mkdir(each);
      made.unshift(each);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    }
    await syncFolder(dirname(each));
  }
  return made;
}

/**
 * Removes the folders that `makeFolder` created, but only if they are empty, since another process
 * may be using them by now.
 */
export async function unmakeFolders(made: readonly string[]): Promise<void> {
  for (const each of made) await rmdir(each).catch(() => undefined);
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
