import { closeSync, openSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { makeFolder } from './makeFolder.ts';

/** Writes a file that must not exist yet, and leaves nothing behind if that fails. */
export function writeNewFile(path: string, text: string): void {
  makeFolder(dirname(path));
  let descriptor: number;
  try {
    // The flag `wx` also refuses a symbolic link, wherever it points.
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
