/**
 * Writes reports to disk.
 *
 * Invariants:
 * - A reader never sees a partly written report.
 * - If the path is a device or a pipe, it is written to rather than replaced.
 * - An error names the file and says what to do.
 */
import { appendFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { makeFolder } from './makeFolder.ts';
import { writeAtomicallySync } from './writeAtomically.ts';
import { EnvironmentError } from '../errors/environmentError.ts';

export function writeReport(file: string, text: string): void {
  const path = resolve(file);
  withDiskError(path, () => {
    makeFolder(dirname(path));
    const existing = statSync(path, { throwIfNoEntry: false });
    if (existing !== undefined && !existing.isFile()) writeFileSync(path, text);
    else writeAtomicallySync(path, text);
  });
}

export function appendReport(file: string, text: string): void {
  withDiskError(file, () => appendFileSync(file, text));
}

function withDiskError(path: string, write: () => void): void {
  try {
    write();
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    const next = 'Choose a file in a writable directory on a disk with free space.';
    throw new EnvironmentError('disk', `cannot write ${path}: ${reason}`, next, error);
  }
}
