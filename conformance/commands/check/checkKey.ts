/**
 * The name under which a verdict is kept. What must hold: it covers all that can change the verdict
 * or what is shown with it: every module the spec may extend, the cfg, the jar, the options, and
 * the part of the toolkit that reads TLC.
 */
import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { cacheKey } from '../../sources/cache.ts';
import { hashRooms } from '../../sources/toolkitRooms.ts';
import type { Jar } from '../../tlc/jar.ts';
import type { CheckedSpec } from './checkedSpec.ts';

export function checkKey(
  { files, closure, cfgText }: CheckedSpec,
  jar: Jar,
  options: Readonly<Record<string, unknown>>,
): string {
  const modules = closure.flatMap((path) => [basename(path), readFileSync(path)]);
  return cacheKey([
    'check',
    hashRooms('tlc', 'spec', 'value', 'engine', 'model', 'commands/check'),
    jar.sha256,
    basename(files.module),
    JSON.stringify(options),
    cfgText,
    ...modules,
  ]);
}

/** Names all that a checkpoint of a search depends on: it is of no use to any other spec. */
export function searchKey({ files, closure, cfgText, cfg }: CheckedSpec, jar: Jar): string {
  const modules = closure.flatMap((path) => [basename(path), readFileSync(path)]);
  // What several workers searched for a temporal property may lack behaviours: older checkpoints did not tell.
  const form = cfg === undefined || cfg.properties.length > 0 ? 'search-2' : 'search';
  return cacheKey([form, jar.sha256, basename(files.module), cfgText, ...modules]);
}
