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
import { hasCode, kernelLock } from './kernelLock.ts';
import type { KernelLock } from './kernelLock.ts';
import { hasOwner, ownerText } from './lockOwner.ts';
import { refuseNetworkFolder } from './networkFolder.ts';

/**
 * The locks that this process holds or is acquiring. A second attempt from the same process must
 * fail too.
 */
const held = new Set<string>();
/** An attempt is repeated only if another process took or released the lock at the same moment. */
const attemptsMax = 100;

/** Returns the function that releases the lock, or undefined if a live process holds it. */
export async function lockFile(path: string): Promise<(() => Promise<void>) | undefined> {
  const folder = await realpath(dirname(path));
  const name = join(folder, basename(path));
  if (held.has(name)) return undefined;
  held.add(name);
  let lock: KernelLock | undefined;
  try {
    await refuseNetworkFolder(folder);
    lock = await take(name);
  } finally {
    if (lock === undefined) held.delete(name);
  }
  if (lock === undefined) return undefined;
  const { isAt, release } = lock;
  const end = async (): Promise<void> => {
    try {
      if (await isAt(name)) await rm(name);
    } finally {
      await release();
      held.delete(name);
    }
  };
  let ended: Promise<void> | undefined;
  return () => (ended ??= end());
}

async function take(name: string): Promise<KernelLock | undefined> {
  const mine = await ownerText();
  for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
    const text = await readFile(name, 'utf8').catch((error: unknown) => {
      if (hasCode(error, 'ENOENT')) return undefined;
      throw error;
    });
    if (text === undefined) {
      await putInPlace(name, mine, link);
      continue;
    }
    if (text !== mine && (await hasOwner(text, dirname(name)))) return undefined;
    const lock = await kernelLock(name, `${name}.`);
    if (lock === 'taken') return undefined;
    if (lock === 'missing') continue;
    const isThere = await lock.isAt(name);
    if (isThere && text === mine) {
      await sweep(name);
      return lock;
    }
    // A dead process left this file. No other process can replace it while we hold its kernel lock.
    if (isThere) await putInPlace(name, mine, rename);
    await lock.release();
  }
  // Another process won every race, so treat the lock as held.
  return undefined;
}

/**
 * Deletes the temporary files of contenders that were killed. A live contender that loses its files
 * retries, and finds the lock held.
 */
async function sweep(name: string): Promise<void> {
  const left = (await readdir(dirname(name))).filter((each) => {
    return each.startsWith(`${basename(name)}.`);
  });
  for (const each of left) {
    const gone = rm(join(dirname(name), each), { recursive: true, force: true });
    // A contender is writing to it right now, so leave it for a later cleanup.
    await gone.catch(() => undefined);
  }
}

/**
 * Creates or replaces the lock file atomically. Losing a race to another process is not an error.
 */
async function putInPlace(name: string, text: string, put: typeof link): Promise<void> {
  const next = `${name}.${randomUUID()}`;
  try {
    await writeFile(next, text, { mode: 0o600 });
    await put(next, name);
  } catch (error) {
    if (!hasCode(error, 'EEXIST', 'ENOENT')) throw error;
  } finally {
    await rm(next, { force: true });
  }
}
