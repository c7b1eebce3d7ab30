/** Starts the process of one call of the library. */
import { fileURLToPath } from 'node:url';
import { resolveWorkerPath } from '../../base/installation/bundle.ts';
import type { LibraryJobs } from './libraryProcess.ts';
import { OwnProcess, type ProcessSettings } from './ownProcess.ts';

export function startLibraryProcess(
  settings: Omit<ProcessSettings, 'entry'> = { isLikeThread: true },
): OwnProcess<LibraryJobs> {
  const entry = resolveWorkerPath('./libraryProcess.js', import.meta.url);
  return new OwnProcess({ ...settings, entry });
}

/** Returns undefined if the code was given as a value. */
export function pathOf(source: unknown): string | undefined {
  if (source instanceof URL) return fileURLToPath(source);
  return typeof source === 'string' ? source : undefined;
}
