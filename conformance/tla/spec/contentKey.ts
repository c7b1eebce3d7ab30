// Computes the cache key for the results of parsing a spec.
//
// Invariants:
// - The key covers the jar and every .tla file that TLC could load.
// - Computing it loads none of the code that runs TLC, because most lookups are cache hits.
// - Afterwards, `readModule` returns the text from which the results under this key were derived,
//   apart from its comments.

import { access } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { cacheKey } from '../../base/cache/cache.ts';
import { stampFiles } from '../../base/cache/contentHash.ts';
import { hasChecksum } from '../modules/pluscal.ts';
import { hashToolkitSources, specReaders } from '../../base/installation/toolkitHash.ts';
import { jarFor } from '../tlc/jar.ts';
import { stagedNames } from '../tlc/stage.ts';
import type { SpecSource } from './loadSpec.ts';
import { SpecError } from './specError.ts';
import { positionedText } from '../modules/significantText.ts';
import { fetchNeededModules } from '../tlc/communityNeeds.ts';
import { readStoredModule } from '../modules/readModule.ts';

/** Change this whenever the format of the cached data changes. */
const cacheFormatVersion = 'spec-1';

export async function assertSpecExists(module: string): Promise<void> {
  try {
    await access(module);
  } catch (cause) {
    const hint = 'Give the path of a .tla file.';
    throw new SpecError('no-spec', `there is no spec at ${module}`, hint, undefined, cause);
  }
}

/**
 * The hash of the toolkit code that reads specs and TLC's output. It invalidates the entries that
 * other versions wrote.
 */
let readerCodeHash: string | undefined;

/**
 * A key for everything that SANY can read for this spec. It depends on content, not on paths,
 * times or the wording of comments.
 */
export async function contentKey(source: SpecSource): Promise<string> {
  await assertSpecExists(source.module);
  readerCodeHash ??= hashToolkitSources(...specReaders);
  const jar = await jarFor(source);
  await fetchNeededModules(source, jar);
  const parts: string[] = [
    cacheFormatVersion,
    readerCodeHash,
    source.module.split(/[\\/]/).at(-1) ?? '',
    jar.sha256,
  ];
  for (const path of modulePaths(source))
    parts.push(basename(path), positionedText(readStoredModule(path)));
  if (parts.some(hasChecksum))
    await (await import('../tlc/currentTranslation.ts')).refreshTranslations(source);
  for (const { name, text } of source.modules ?? []) parts.push(name, text);
  return cacheKey(parts);
}

function modulePaths({ module, libraryPaths = [] }: SpecSource): string[] {
  return [dirname(module), ...libraryPaths].flatMap((folder) =>
    stagedNames(resolve(folder), ['.tla'])
      .sort()
      .map((name) => join(folder, name)),
  );
}

/**
 * Call this before a result is computed. The returned function says whether that result belongs to
 * `key`, which it may not if the spec was edited meanwhile, even if the edit has been undone.
 */
export function guardContent(source: SpecSource, key: string): () => Promise<boolean> {
  const stamp = stampFiles(modulePaths(source));
  return async () =>
    (await contentKey(source).catch(() => undefined)) === key &&
    stampFiles(modulePaths(source)) === stamp;
}
