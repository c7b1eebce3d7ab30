/**
 * Keeps the cache within its limit, by removing the entries that were used least recently.
 *
 * Invariants:
 * - Only results and compiled files are removed, which any run can compute again. Downloads, saved
 *   failures and files of other programs stay, and do not count.
 * - An entry that was used in the last hour stays, because a run in progress may still need it.
 */
import { lstatSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const cacheBytesMax = 2 * 2 ** 30;
const hourMs = 3_600_000;
/** A cache with more entries takes noticeably long to measure, so that is done once in an hour. */
const quickEntriesMax = 1_000;
const prefixName = /^[0-9a-f]{2}$/;
/** A process that was killed while it wrote an entry leaves a `.part` file. */
const entryName = /^[0-9a-f]{62,64}(?:\.[0-9a-f-]{36}\.part)?$/;

export function pruneCache(root: string, bytesMax: number = cacheBytesMax): void {
  const marker = join(root, 'last-pruned');
  const recentMs = Date.now() - hourMs;
  try {
    if ((lstatSync(marker, { throwIfNoEntry: false })?.mtimeMs ?? 0) > recentMs) return;
    const paths = ['.', 'results', 'transpiled'].flatMap((kind) => listEntries(join(root, kind)));
    if (paths.length > quickEntriesMax) writeFileSync(marker, '');
    const entries = paths.flatMap((path) => {
      const stats = lstatSync(path, { throwIfNoEntry: false });
      return stats?.isFile() === true ? { path, bytes: stats.size, usedMs: stats.mtimeMs } : [];
    });
    let totalBytes = 0;
    for (const { path, bytes, usedMs } of entries.sort((a, b) => b.usedMs - a.usedMs)) {
      totalBytes += bytes;
      if (totalBytes > bytesMax && usedMs < recentMs) rmSync(path, { force: true });
    }
  } catch {
    // A cache that cannot be pruned only costs space.
  }
}

function listEntries(folder: string): string[] {
  if (lstatSync(folder, { throwIfNoEntry: false }) === undefined) return [];
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) return prefixName.test(entry.name) ? listEntries(path) : [];
    return entryName.test(entry.name) ? path : [];
  });
}
