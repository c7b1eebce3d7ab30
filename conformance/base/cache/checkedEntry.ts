/** Synchronous cache entries for code that will run. The first line of each is the hash of the rest. */
import { readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { makeFolder } from '../io/makeFolder.ts';
import { writeAtomicallySync } from '../io/writeAtomically.ts';
import { hashParts } from './contentHash.ts';

/** Returns undefined if the entry is missing or damaged. */
export function readCheckedEntry(path: string): Buffer | undefined {
  try {
    const entry = readFileSync(path);
    const hashEnd = entry.indexOf('\n');
    const content = entry.subarray(hashEnd + 1);
    return entry.toString('latin1', 0, hashEnd) === hashParts([content]) ? content : undefined;
  } catch {
    return undefined;
  }
}

export function writeCheckedEntry(path: string, content: Buffer): void {
  try {
    makeFolder(dirname(path));
    writeAtomicallySync(path, Buffer.concat([Buffer.from(`${hashParts([content])}\n`), content]));
  } catch {
    // A cache that cannot be written only costs time.
  }
}
