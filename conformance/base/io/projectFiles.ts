/** Lists the files of which a program may consist if Bisim cannot follow its imports. */
import { readdirSync, type Dirent } from 'node:fs';
import { join } from 'node:path';

/** These hold packages or what a build has written. */
const foreignFolder = /^(?:\..*|node_modules|target|build|venv|vendor)$/;

/** The files with such a name, at any depth, and the folders that were searched for them. */
export function findUnder(root: string, name: RegExp): Record<'files' | 'folders', string[]> {
  const files: string[] = [];
  const folders = [root];
  // Each folder may add to this list.
  for (const folder of folders) {
    for (const entry of entriesOf(folder)) {
      const path = join(folder, entry.name);
      if (entry.isDirectory() && !foreignFolder.test(entry.name)) folders.push(path);
      else if (!entry.isDirectory() && name.test(entry.name)) files.push(path);
    }
  }
  return { files, folders };
}

function entriesOf(folder: string): Dirent[] {
  try {
    return readdirSync(folder, { withFileTypes: true });
  } catch {
    return [];
  }
}
