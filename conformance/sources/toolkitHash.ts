/**
 * Hashes the toolkit's own sources by directory. Cache keys include these hashes, so that a result
 * produced by different code is never reused. A missing directory is an error, because it would
 * otherwise contribute nothing to the hash.
 */
import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { listFilesUnder, hashFiles } from './contentHash.ts';

const toolkitFolder = fileURLToPath(new URL('..', import.meta.url));
const isSourceFile = (path: string): boolean =>
  /\.(js|tsx?)$/.test(path) && !path.endsWith('.d.ts');

/** The hashes are memoized, because the running code does not change. */
const hashes = new Map<string, string>();

/** Hashes the named top-level directories recursively, or the whole toolkit if none is named. */
export function hashToolkitSources(...directories: readonly string[]): string {
  const name = directories.join(' ');
  const hash = hashes.get(name) ?? computeHash(directories);
  hashes.set(name, hash);
  return hash;
}

/** Hashes a top-level file of the toolkit, as TypeScript source or compiled JavaScript. */
export function hashToolkitFile(name: string): string {
  const candidates = ['js', 'ts'].map((extension) => join(toolkitFolder, `${name}.${extension}`));
  return hashFiles(
    toolkitFolder,
    candidates.filter((each) => existsSync(each)),
  );
}

function computeHash(directories: readonly string[]): string {
  const folders = directories.length === 0 ? [toolkitFolder] : directories.map(resolveDirectory);
  return hashFiles(
    toolkitFolder,
    folders.flatMap((folder) => listFilesUnder(folder, isSourceFile)),
  );
}

function resolveDirectory(directory: string): string {
  const folder = join(toolkitFolder, directory);
  if (!statSync(folder, { throwIfNoEntry: false })?.isDirectory()) {
    throw new Error(`the toolkit has no directory ${directory}: caches are keyed by it`);
  }
  return folder;
}
