/**
 * A file lock that the kernel holds for this process. It is released however the process exits, and
 * is visible from every container that shares the folder, where process ids are meaningless.
 *
 * Node has no API for such locks, but LevelDB takes one on opening. We therefore open an empty
 * LevelDB whose lock file is a hard link to the file that we want to lock.
 */
import { link, mkdtemp, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { loadLevelDb } from './levelDb.ts';

/** The file that LevelDB locks in its folder. */
const lockName = 'LOCK';

export interface KernelLock {
  /** Returns whether `path` still names the locked file, which may have been replaced. */
  isLockedFileAt(path: string): Promise<boolean>;
  release(): Promise<void>;
}

export function hasCode(error: unknown, ...codes: string[]): boolean {
  return error instanceof Error && 'code' in error && codes.includes(String(error.code));
}

const ignoreMissing = (error: unknown): undefined => {
  if (hasCode(error, 'ENOENT')) return undefined;
  throw error;
};

/**
 * Locks a file. Returns 'taken' if another process holds the lock, and 'missing' if the file does
 * not exist. This process must not have locked it already: the kernel would grant the lock again,
 * and releasing either lock would release both. `temporaryPrefix` is the path prefix of a temporary
 * folder on the same file system, which exists until the call returns.
 */
export async function acquireKernelLock(
  path: string,
  temporaryPrefix: string,
): Promise<KernelLock | 'taken' | 'missing'> {
  const { ClassicLevel } = loadLevelDb();
  const folder = await mkdtemp(temporaryPrefix);
  const hardLink = join(folder, lockName);
  try {
    if ((await link(path, hardLink).then(() => true, ignoreMissing)) === undefined)
      return 'missing';
    const fileId = await fileIdOf(hardLink);
    const store = new ClassicLevel(folder, { compression: false, writeBufferSize: 1 << 16 });
    const failure = await store.open().then(
      () => undefined,
      ({ cause }: Error) => cause as Error,
    );
    if (hasCode(failure, 'LEVEL_LOCKED')) return 'taken';
    // The process that holds the lock deletes leftover temporary folders, and may have deleted
    // ours. In that case LevelDB created and locked a different file.
    if (fileId === undefined || (await fileIdOf(hardLink)) !== fileId) {
      await store.close();
      return 'missing';
    }
    if (failure !== undefined) throw failure;
    return {
      isLockedFileAt: async (otherPath) => (await fileIdOf(otherPath)) === fileId,
      release: () => store.close(),
    };
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

/** Returns the device and inode of a path, or undefined if it does not exist. */
async function fileIdOf(path: string): Promise<string | undefined> {
  const stats = await stat(path, { bigint: true }).catch(ignoreMissing);
  return stats && `${stats.dev} ${stats.ino}`;
}
