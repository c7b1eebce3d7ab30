/** Fingerprints a folder's contents, so that a test can check that nothing was modified. */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';

/** Lists every subfolder, and every file with its hash, recursively. */
export function contentOf(folder: string): Record<string, string> {
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' }).sort();
  return Object.fromEntries(
    names.map((name) => {
      const path = join(folder, name);
      const stats = statSync(path);
      if (!stats.isFile()) return [name, 'folder'];
      // Do not open lock files: closing one would release any lock that this process holds on it.
      if (/lock$/i.test(name)) return [name, `${stats.ino} ${stats.mtimeMs}`];
      return [name, createHash('sha256').update(readFileSync(path)).digest('hex')];
    }),
  );
}
