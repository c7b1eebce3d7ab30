// What a spec's reading depends on, as one name. What must hold: it covers every .tla file TLC could load, and the jar;
// asking for it loads nothing that runs TLC, since what is kept under it is mostly there.

import { access, readdir, readFile, stat } from 'node:fs/promises';
import { dirname, extname, join, resolve } from 'node:path';
import { cacheKey } from '../sources/cache.ts';
import { isStillAsync } from '../sources/contentHash.ts';
import { hashRooms } from '../sources/toolkitRooms.ts';
import { jarFor } from '../tlc/jar.ts';
import { specBytesMax } from '../tlc/stage.ts';
import type { SpecSource } from './loadSpec.ts';
import { SpecError } from './specError.ts';

/** Changes with the form of what is cached. */
const form = 'spec-1';

export async function assertSpecExists(module: string): Promise<void> {
  try {
    await access(module);
  } catch (cause) {
    const next = 'Give the path of a .tla file.';
    throw new SpecError('no-spec', `there is no spec at ${module}`, next, undefined, cause);
  }
}

/** Of what reads specs and TLC: what an older version read of them is read again. */
let readers: string | undefined;

/** A name for all that SANY can read from here: content, not paths or times. */
export async function contentKey(o: SpecSource): Promise<string> {
  await assertSpecExists(o.module);
  readers ??= hashRooms('tlc', 'spec', 'value', 'graph');
  const parts: string[] = [
    form,
    readers,
    o.module.split(/[\\/]/).at(-1) ?? '',
    (await jarFor(o)).sha256,
  ];
  for (const folder of [dirname(o.module), ...(o.libraryPaths ?? [])]) {
    const names = (await readdir(resolve(folder))).filter((name) => extname(name) === '.tla');
    for (const name of names.sort()) {
      // What is never staged decides nothing: a folder of that name, a gigabyte of noise.
      const found = await stat(join(folder, name)).catch(() => undefined);
      if (!found?.isFile() || found.size > specBytesMax) continue;
      parts.push(name, await readFile(join(folder, name), 'utf8'));
    }
  }
  for (const { name, text } of o.modules ?? []) parts.push(name, text);
  return cacheKey(parts);
}

/** What was read of a spec is not kept under the name of what stood there before it was edited. */
export function hasContent(o: SpecSource, key: string): Promise<boolean> {
  return isStillAsync(key, () => contentKey(o));
}
