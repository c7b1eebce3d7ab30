/** Creates an output directory that the user named, unless it already exists. */
import { stat } from 'node:fs/promises';
import { UsageError } from '../../base/errors/usageError.ts';
import { EnvironmentError } from '../../base/errors/environmentError.ts';
import { makeFolder } from '../../base/io/makeFolder.ts';

export async function ensureOutputFolder(path: string): Promise<void> {
  const stats = await stat(path).catch(() => undefined);
  if (stats?.isDirectory()) return;
  const advice = 'Name another folder, one that can be written.';
  if (stats !== undefined) throw new UsageError('no-folder', `${path} is not a folder`, advice);
  try {
    makeFolder(path);
  } catch (cause) {
    // The error code is unreliable here: on a read-only disk, Node may report ENOENT for the new
    // directory.
    const message = `the folder ${path} cannot be made: ${(cause as Error).message}`;
    throw new EnvironmentError('disk', message, advice, cause);
  }
}
