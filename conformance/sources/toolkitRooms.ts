/**
 * The toolkit's own sources, by room: what was read or judged by other code is not taken from a
 * cache. A room that is not there is an error, for its name alone would hash like no room at all.
 */
import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { filesBelow, hashFiles } from './contentHash.ts';

const toolkitFolder = fileURLToPath(new URL('..', import.meta.url));
const isCode = (path: string): boolean => /\.(js|tsx?)$/.test(path) && !path.endsWith('.d.ts');

/** They are what runs: they do not change under it. */
const known = new Map<string, string>();

/** Of the rooms named, with all that stands below them; of the whole toolkit where none is. */
export function hashRooms(...rooms: readonly string[]): string {
  const name = rooms.join(' ');
  const hash = known.get(name) ?? hashNow(rooms);
  known.set(name, hash);
  return hash;
}

/** Of one of the files beside the rooms, in whichever form it runs. */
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
    throw new Error(`the toolkit has no room ${room}: caches are keyed by it`);
  }
  return folder;
}
