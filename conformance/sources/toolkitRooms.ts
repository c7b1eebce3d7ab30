/**
 * Hashes the toolkit's own sources by directory. Cache keys include these hashes, so that a result
 * produced by different code is never reused. A missing directory is an error, because it would
 * otherwise contribute nothing to the hash.
 */
import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { filesBelow, hashFiles } from './contentHash.ts';

const toolkitFolder = fileURLToPath(new URL('..', import.meta.url));
const isCode = (path: string): boolean => /\.(js|tsx?)$/.test(path) && !path.endsWith('.d.ts');

/** The hashes are memoized, because the running code does not change. */
const known = new Map<string, string>();

/** Hashes the named top-level directories recursively, or the whole toolkit if none is named. */
export function hashRooms(...rooms: readonly string[]): string {
  const name = rooms.join(' ');
  const hash = known.get(name) ?? hashNow(rooms);
  known.set(name, hash);
  return hash;
}

/** Hashes a top-level file of the toolkit, as TypeScript source or compiled JavaScript. */
export function hashEntry(name: string): string {
  const path = ['js', 'ts'].map((ending) => join(toolkitFolder, `${name}.${ending}`));
  return hashFiles(
    toolkitFolder,
    path.filter((each) => existsSync(each)),
  );
}

function hashNow(rooms: readonly string[]): string {
  const folders = rooms.length === 0 ? [toolkitFolder] : rooms.map(folderOf);
  return hashFiles(
    toolkitFolder,
    folders.flatMap((folder) => filesBelow(folder, isCode)),
  );
}

function folderOf(room: string): string {
  const folder = join(toolkitFolder, room);
  if (!statSync(folder, { throwIfNoEntry: false })?.isDirectory()) {
    throw new Error(`the toolkit has no directory ${room}: caches are keyed by it`);
  }
  return folder;
}
