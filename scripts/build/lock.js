import { mkdirSync } from 'node:fs';
import lockfile from 'proper-lockfile';

/**
 * Waits for any other writer of a folder. The lock is released when this process ends, or expires if
 * it is killed.
 * @param {string} folder
 * @param {string} work What the writers do, as a noun.
 * @returns {Promise<() => Promise<void>>} Releases it earlier.
 */
export function lockFolder(folder, work) {
  mkdirSync(folder, { recursive: true });
  const retries = { retries: 6000, factor: 1, minTimeout: 100 };
  const notice = `Waiting for another ${work}. The lock of a killed ${work} expires after 30 seconds.`;
  const timer = setTimeout(() => console.error(notice), 5000);
  return lockfile
    .lock(folder, { stale: 30_000, update: 2000, retries, realpath: false })
    .finally(() => clearTimeout(timer));
}
