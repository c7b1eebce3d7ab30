/** Writes the file of a failure. */
import { join } from 'node:path';
import { hashParts } from '../../base/cache/contentHash.ts';
import { makeFolder } from '../../base/io/makeFolder.ts';
import { writeAtomicallySync } from '../../base/io/writeAtomically.ts';
import type { TraceModel } from '../../project/config/traceModel.ts';
import { withChecksum } from './checksum.ts';
import { withModel } from './savedTrace.ts';

/**
 * Saves a failing trace atomically as `BINDING-HASH.itf.json`, and returns its path. The same trace
 * always gets the same file name, whichever process saves it, and from whichever directory.
 */
export function saveTrace(
  folder: string,
  bindingName: string,
  trace: string,
  extension: string,
  model?: TraceModel,
): string {
  const name = bindingName.replaceAll(/[^\w.-]+/g, '-').replace(/^[-.]+/, '');
  const path = join(folder, `${name}-${hashParts([trace]).slice(0, 12)}${extension}`);
  makeFolder(folder);
  writeAtomicallySync(path, withChecksum(model ? withModel(trace, model) : trace));
  return path;
}
