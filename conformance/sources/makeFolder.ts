/**
 * Makes a folder, and those above it that are missing. What must hold: it ends, also where a file
 * system takes no new names and calls them missing. Node's own recursive mkdir does not, on /proc.
 */
import { existsSync, mkdirSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';

/** Gives the topmost folder that it made, or undefined where all were there. */
export function makeFolder(path: string): string | undefined {
  const missing: string[] = [];
  for (let at = resolve(path); !existsSync(at); at = dirname(at)) {
    missing.push(at);
    // A drive that is not there.
    if (dirname(at) === at) break;
  }
  // What is not a folder is refused in the system's own words.
  if (missing.length === 0 && !statSync(path).isDirectory()) mkdirSync(path);
  for (const each of missing.toReversed()) {
    try {
      mkdirSync(each);
    } catch (error) {
      // Another process was first.
      const isThere = (error as NodeJS.ErrnoException).code === 'EEXIST' && existsSync(each);
      if (!isThere) throw error;
    }
  }
  return missing.at(-1);
}
