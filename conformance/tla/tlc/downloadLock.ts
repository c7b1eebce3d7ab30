// Lets one process or thread at a time download into a folder of the cache.

import { setTimeout } from 'node:timers/promises';

const pollIntervalMs = 200;
/** Enough for a JRE at 30 kB/s. */
const waitMsMax = 30 * 60_000;

interface LockOptions {
  readonly signal?: AbortSignal | undefined;
  /** The holder renews its lock within this time, so that of a killed process expires after it. */
  readonly staleMs: number;
  /** Called once if the lock is taken. */
  readonly onWait: () => void;
}

/** The lock lies beside the folder, so only the folder's parent must exist. */
export async function withDownloadLock<T>(
  folder: string,
  options: LockOptions,
  work: () => Promise<T>,
): Promise<T> {
  const release = await acquire(folder, options);
  try {
    return await work();
  } finally {
    // A lock that was lost cannot be released.
    await release().catch(() => undefined);
  }
}

async function acquire(
  folder: string,
  { signal, staleMs, onWait }: LockOptions,
): Promise<() => Promise<void>> {
  // Imported lazily, because the module installs signal handlers on load, which would terminate a
  // server that imports the toolkit.
  const { lock } = await import('proper-lockfile');
  // A suspended process may lose its lock. It need not crash, as the cache is checked before use.
  const settings = { stale: staleMs, realpath: false, onCompromised: (): void => undefined };
  for (let waitedMs = 0; ; waitedMs += pollIntervalMs) {
    try {
      return await lock(folder, settings);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ELOCKED' || waitedMs >= waitMsMax) throw error;
    }
    if (waitedMs === 0) onWait();
    await setTimeout(pollIntervalMs, undefined, { signal });
  }
}
