import { readdirSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';

/** The paths are relative to the folder. */
export const cfgsUnder = (folder: string): string[] =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.cfg'))
    .sort();

/** The module in the cfg's directory whose name is the longest prefix of the cfg's. */
export function findModule(cfg: string): string | undefined {
  const stem = basename(cfg, '.cfg');
  const [longest] = readdirSync(dirname(cfg))
    .filter((name) => name.endsWith('.tla') && stem.startsWith(basename(name, '.tla')))
    .sort((a, b) => b.length - a.length);
  return longest && join(dirname(cfg), longest);
}
