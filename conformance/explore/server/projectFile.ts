// Writes the files that the page asks for: only new ones, and only inside the project.

import { closeSync, lstatSync, openSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, isAbsolute, join, relative, resolve, sep } from 'node:path';
import { makeFolder } from '../../sources/makeFolder.ts';

/** Resolves symbolic links in the part of the path that exists. Throws for a dangling one. */
function realPath(path: string): string {
  if (lstatSync(path, { throwIfNoEntry: false }) !== undefined) return realpathSync(path);
  return dirname(path) === path ? path : join(realPath(dirname(path)), basename(path));
}

/** The real path of `file`, which is relative to `cwd` and must be inside `root`. */
export function projectPath(
  file: string,
  { cwd, root }: { readonly cwd: string; readonly root: string },
): string {
  if (/\p{Cc}/u.test(file)) throw new Error('A file name cannot contain control characters.');
  const given = resolve(cwd, file);
  const path = join(realPath(dirname(given)), basename(given));
  const inner = relative(realpathSync(root), path);
  if (inner.split(sep)[0] === '..' || isAbsolute(inner))
    throw new Error(`${file} is outside the project. Choose a file in ${root}.`);
  return path;
}

export function writeNewFile(path: string, text: string): void {
  makeFolder(dirname(path));
  let descriptor: number;
  try {
    // This also refuses a symbolic link, wherever it points.
    descriptor = openSync(path, 'wx');
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== 'EEXIST') throw cause;
    throw new Error(`${basename(path)} already exists. Choose another name.`, { cause });
  }
  try {
    writeFileSync(descriptor, text);
  } catch (error) {
    rmSync(path);
    throw error;
  } finally {
    closeSync(descriptor);
  }
}
