/**
 * A lock file that a process holds for as long as it lives. See kernelLock.ts.
 *
 * Invariants:
 * - At most one of any concurrent contenders gets the lock, even across containers.
 * - A contender that fails changes nothing.
 * - Only the holder of a file's lock replaces or removes that file.
 */
import { randomUUID } from 'node:crypto';
import { link, readdir, readFile, realpath, rename, rm, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { hasCode, acquireKernelLock } from './kernelLock.ts';
import type { KernelLock } from './kernelLock.ts';
import { loadLevelDb } from './levelDb.ts';
import { hasLiveOwner, formatLockOwner } from './lockOwner.ts';
import { refuseNetworkFolder } from './networkFolder.ts';

/**
 * The locks that this process holds or is acquiring. A second attempt from the same process must
 * fail too.
 */
const claimedPaths = new Set<string>();
/** An attempt is repeated only if another process took or released the lock at the same moment. */
const attemptsMax = 100;

/** Returns the function that releases the lock, or undefined if a live process holds it. */
export async function lockFile(path: string): Promise<(() => Promise<void>) | undefined> {
  // Without LevelDB, fail before the lock file is written.
  loadLevelDb();
  const folder = await realpath(dirname(path));
  const lockPath = join(folder, basename(path));
  if (claimedPaths.has(lockPath)) return undefined;
  claimedPaths.add(lockPath);
  let lock: KernelLock | undefined;
  try {
    await refuseNetworkFolder(folder);
    lock = await acquire(lockPath);
  } finally {
    if (lock === undefined) claimedPaths.delete(lockPath);
  }
  if (lock === undefined) return undefined;
  const { isLockedFileAt: isAt, release } = lock;
  const unlock = async (): Promise<void> => {
    try {
      if (await isAt(lockPath)) await rm(lockPath);
    } finally {
      await release();
      claimedPaths.delete(lockPath);
    }
  };
  let unlockPromise: Promise<void> | undefined;
  return () => (unlockPromise ??= unlock());
}

async function acquire(lockPath: string): Promise<KernelLock | undefined> {
  const ownText = await formatLockOwner();
  for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
    const text = await readFile(lockPath, 'utf8').catch((error: unknown) => {
      if (hasCode(error, 'ENOENT')) return undefined;
      throw error;
    });
    if (text === undefined) {
      // Create the file with this process as its owner. The next attempt locks it.
      await installLockFile(lockPath, ownText, link);
      continue;
    }
    if (text !== ownText && (await hasLiveOwner(text))) return undefined;
    const lock = await acquireKernelLock(lockPath, `${lockPath}.`);
    if (lock === 'taken') return undefined;
    if (lock === 'missing') continue;
    const isCurrentFile = await lock.isLockedFileAt(lockPath);
    if (isCurrentFile && text === ownText) {
      await removeLeftovers(lockPath);
      return lock;
    }
    // A dead process left this file. No other process can replace it while we hold its kernel lock.
    if (isCurrentFile) await installLockFile(lockPath, ownText, rename);
    await lock.release();
  }
  // Another process won every race, so treat the lock as held.
  return undefined;
}

/**
 * Deletes the temporary files of contenders that were killed. A live contender that loses its files
 * retries, and finds the lock held.
 */
async function removeLeftovers(lockPath: string): Promise<void> {
  const leftovers = (await readdir(dirname(lockPath))).filter((entry) => {
    return entry.startsWith(`${basename(lockPath)}.`);
  });
  for (const entry of leftovers) {
    const removal = rm(join(dirname(lockPath), entry), { recursive: true, force: true });
    // Removal fails if a contender is writing to the folder right now. A later cleanup will remove
    // it.
    await removal.catch(() => undefined);
  }
}

/**
 * Creates or replaces the lock file atomically. Losing a race to another process is not an error.
 */
async function installLockFile(
  lockPath: string,
  text: string,
  linkOrRename: typeof link,
): Promise<void> {
  const temporaryName = `${lockPath}.${randomUUID()}`;
  try {
    await writeFile(temporaryName, text, { mode: 0o600 });
    await linkOrRename(temporaryName, lockPath);
  } catch (error) {
    if (!hasCode(error, 'EEXIST', 'ENOENT')) throw error;
  } finally {
    await rm(temporaryName, { force: true });
  }
}
