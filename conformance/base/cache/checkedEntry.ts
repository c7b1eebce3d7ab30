/** Synchronous cache entries for code that will run. The first line of each is the hash of the rest. */
import { closeSync, constants, fstatSync, openSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { makeFolder } from '../io/makeFolder.ts';
import { writeAtomicallySync } from '../io/writeAtomically.ts';
import { entryMode, isTrustedFile } from './cache.ts';
import { hashParts } from './contentHash.ts';

/** Returns undefined if the entry is missing or damaged, or if another user may have written it. */
export function readCheckedEntry(path: string): Buffer | undefined {
  try {
    const entry = readTrustedFile(path);
    if (entry === undefined) return undefined;
    const hashEnd = entry.indexOf('\n');
    const content = entry.subarray(hashEnd + 1);
    return entry.toString('latin1', 0, hashEnd) === hashParts([content]) ? content : undefined;
  } catch {
    return undefined;
  }
}

function readTrustedFile(path: string): Buffer | undefined {
  // Opening a named pipe would otherwise wait for a writer.
  const file = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  try {
    const stats = fstatSync(file);
    return stats.isFile() && isTrustedFile(stats) ? readFileSync(file) : undefined;
  } finally {
    closeSync(file);
  }
}

export function writeCheckedEntry(path: string, content: Buffer): void {
  try {
    makeFolder(dirname(path));
    const entry = Buffer.concat([Buffer.from(`${hashParts([content])}\n`), content]);
    writeAtomicallySync(path, entry, entryMode);
  } catch {
    // A cache that cannot be written only costs time.
  }
}
