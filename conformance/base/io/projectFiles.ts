/** Lists the files of which a program may consist if Bisim cannot follow its imports. */
import { readdirSync, realpathSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { attempt } from '../errors/attempt.ts';

/** These hold only installed packages, or what a compiler has written. */
const foreignFolder = /^(?:\..*|node_modules|target|venv)$/;

/** The files with such a name, at any depth, and the folders that were searched for them. */
export function findUnder(root: string, name: RegExp): Record<'files' | 'folders', string[]> {
  const files: string[] = [];
  const folders = [root];
  const linked = new Set<string>();
  // Each folder may add to this list.
  for (const folder of folders) {
    for (const entry of attempt(() => readdirSync(folder, { withFileTypes: true })) ?? []) {
      const path = join(folder, entry.name);
      const isFolder = entry.isDirectory() || (entry.isSymbolicLink() && isNewFolder(path, linked));
      if (isFolder && !foreignFolder.test(entry.name)) folders.push(path);
      else if (!isFolder && name.test(entry.name)) files.push(path);
    }
  }
  return { files, folders };
}

/** Links may form a cycle. */
function isNewFolder(link: string, linked: Set<string>): boolean {
  const target = attempt(() => statSync(link).isDirectory() && realpathSync(link));
  if (!target || linked.has(target)) return false;
  linked.add(target);
  return true;
}

/** The folders that contain these files, directly or not, and in which Node looks for packages. */
export function foldersAbove(files: readonly string[]): string[] {
  const folders = new Set(files.map((file) => dirname(file)));
  for (const folder of folders) folders.add(dirname(folder));
  return [...folders].sort();
}
