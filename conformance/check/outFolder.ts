/** Creates an output directory that the user named, unless it already exists. */
import { stat } from 'node:fs/promises';
import { UsageError } from '../sources/usageError.ts';
import { EnvironmentError } from '../tlc/environmentError.ts';
import { makeFolder } from '../sources/makeFolder.ts';

export async function ensureOutputFolder(path: string): Promise<void> {
  const found = await stat(path).catch(() => undefined);
  if (found?.isDirectory()) return;
  const next = 'Name another folder, one that can be written.';
  if (found !== undefined) throw new UsageError('no-folder', `${path} is not a folder`, next);
  try {
    makeFolder(path);
  } catch (cause) {
    // The error code is unreliable here: on a read-only disk, Node 20 reports ENOENT for the new
    // directory.
    const message = `the folder ${path} cannot be made: ${(cause as Error).message}`;
    throw new EnvironmentError('disk', message, next, cause);
  }
}
