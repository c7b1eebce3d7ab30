/**
 * Keeps every check from reading the translation of an earlier version of a PlusCal algorithm.
 *
 * Invariant: SANY and TLC never start on a stale translation. Every check begins with one of them,
 * and every cache key covers the module's text, so no result is derived from such a translation.
 */
import { readFileSync, statSync } from 'node:fs';
import { basename, relative } from 'node:path';
import { Cache, cacheKey } from '../sources/cache.ts';
import { compareTranslations, isTranslated, hasChecksum } from '../sources/pluscal.ts';
import { shellWord } from '../sources/shellWord.ts';
import { specClosure } from '../sources/specClosure.ts';
import { withoutComments } from '../sources/specText.ts';
import { UsageError } from '../sources/usageError.ts';
import { gap, type Gap } from '../verdict/findings.ts';
import { jarFor, type JarOptions } from './jar.ts';
import { makeStage, type GeneratedModule } from './stage.ts';
import { translate } from './translate.ts';

interface Spec {
  readonly module: string;
  readonly libraryPaths?: readonly string[];
  readonly modules?: readonly GeneratedModule[];
  readonly jar?: JarOptions;
  readonly signal?: AbortSignal;
}

export interface ComparedTranslation {
  readonly path: string;
  readonly status: ReturnType<typeof compareTranslations>;
}

/** The paths of the spec's modules, extended and instantiated ones too, whose text matches. */
export function modulesWhere(spec: Spec, matches: (text: string) => boolean): string[] {
  const { module, libraryPaths = [], modules = [] } = spec;
  // The caller reports a missing spec.
  if (!statSync(module, { throwIfNoEntry: false })?.isFile()) return [];
  const isWanted = (path: string): boolean =>
    !modules.some(({ name }) => name === basename(path, '.tla')) &&
    matches(readFileSync(path, 'utf8'));
  // The first closure is cheaper, but includes the modules that only a comment mentions.
  if (!specClosure(module, libraryPaths).files.some(isWanted)) return [];
  return specClosure(module, libraryPaths, withoutComments).files.filter(isWanted);
}

/** Returns the module's text with a new translation of its algorithm. */
export async function translatedText(path: string, spec: Spec): Promise<string> {
  const name = basename(path, '.tla');
  const text = readFileSync(path, 'utf8');
  const cache = new Cache({ warn: () => undefined });
  const key = cacheKey(['translation', (await jarFor(spec)).sha256, name, text]);
  const cached = (await cache.getJson(key)) as string | undefined;
  if (cached !== undefined) return cached;
  const stage = await makeStage({ modules: [{ name, text }] });
  try {
    const translated = await translate(stage, name, { ...spec, shownAs: relative('', path) });
    await cache.putJson(key, translated);
    return translated;
  } finally {
    await stage.remove();
  }
}

export async function compareWithAlgorithms(spec: Spec): Promise<ComparedTranslation[]> {
  const compared: ComparedTranslation[] = [];
  for (const path of modulesWhere(spec, isTranslated)) {
    const text = readFileSync(path, 'utf8');
    try {
      compared.push({ path, status: compareTranslations(text, await translatedText(path, spec)) });
    } catch (error) {
      // An algorithm from before checksums may be in a syntax that this translator rejects.
      if (!(error instanceof UsageError) || hasChecksum(text)) throw error;
      compared.push({ path, status: 'different' });
    }
  }
  return compared;
}

function differentTranslation(path: string): Gap {
  const text = `the translation in ${basename(path)} is not that of its PlusCal algorithm: one of them was edited, or another translator wrote it`;
  return gap('different-translation', text, { name: basename(path, '.tla') });
}

/** Throws if a translation is stale. Returns a gap for each that differs for another reason. */
export async function requireCurrentTranslations(spec: Spec): Promise<Gap[]> {
  const compared = await compareWithAlgorithms(spec);
  const stale = compared.find(({ status }) => status === 'stale');
  if (stale === undefined)
    return compared
      .filter(({ status }) => status === 'different')
      .map(({ path }) => differentTranslation(path));
  throw new UsageError(
    'stale-translation',
    `the PlusCal algorithm in ${relative('', stale.path)} has changed since its last translation`,
    `Run bisim check ${shellWord(relative('', spec.module))} --write-translation.`,
  );
}
