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
  for (let at = resolve(path); !existsSync(at); at = dirname(at)) {
    missing.push(at);
    // The root itself is missing, as with a Windows drive that does not exist.
    if (dirname(at) === at) break;
  }
  // If the path exists but is not a folder, let mkdir throw the operating system's error.
  if (missing.length === 0 && !statSync(path).isDirectory()) mkdirSync(path);
  for (const each of missing.toReversed()) {
    try {
      mkdirSync(each);
    } catch (error) {
      // Another process may have created the folder first.
      const isThere = (error as NodeJS.ErrnoException).code === 'EEXIST' && existsSync(each);
      if (!isThere) throw error;
    }
  }
  return missing.at(-1);
}
