/**
 * Makes a folder, and those above it that are missing. What must hold: it ends, also where a file
 * system takes no new names and calls them missing (Node's own recursive mkdir does not, on /proc); a
 * folder that was made is still there after a power failure, and so is what is synced in it.
 */
import { mkdir, open, rmdir, stat } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';

const isMissing = (error: unknown): boolean => (error as NodeJS.ErrnoException).code === 'ENOENT';

/** Gives the folders that this very call made, the deepest first. */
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

/** Takes back what `makeFolder` gave, as far as it is empty: somebody else may have moved in since. */
export async function unmakeFolders(made: readonly string[]): Promise<void> {
  for (const each of made) await rmdir(each).catch(() => undefined);
}

/** Where this user may not read the folder above, or its file system syncs none, that has to do. */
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
