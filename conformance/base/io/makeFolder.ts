/**
 * Creates a folder and its missing parents.
 *
 * Invariant: it terminates even on a file system that rejects new names with ENOENT. Node's
 * recursive mkdir loops forever there, for example on /proc.
 */
import { existsSync, mkdirSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';

/** Returns the topmost folder that it created, or undefined if all of them existed. */
export function makeFolder(path: string): string | undefined {
  const missing: string[] = [];
  for (let ancestor = resolve(path); !existsSync(ancestor); ancestor = dirname(ancestor)) {
    missing.push(ancestor);
    // The root itself is missing, as with a Windows drive that does not exist.
    if (dirname(ancestor) === ancestor) break;
  }
  // If the path exists but is not a folder, let mkdir throw the operating system's error.
  if (missing.length === 0 && !statSync(path).isDirectory()) mkdirSync(path);
  for (const folder of missing.toReversed()) {
    try {
      mkdirSync(folder);
    } catch (error) {
      // Another process may have created the folder first.
      const alreadyExists =
        (error as NodeJS.ErrnoException).code === 'EEXIST' && existsSync(folder);
      if (!alreadyExists) throw error;
    }
  }
  return missing.at(-1);
}
