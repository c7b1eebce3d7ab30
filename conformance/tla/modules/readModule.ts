/**
 * Reads the text of a TLA+ module as the checkers see it: in ASCII and, if its PlusCal algorithm has
 * been edited, with a new translation in place of the stored one.
 *
 * Translating needs Java, so `refreshTranslations` does it in advance, for the calling thread.
 * `contentKey` calls that function, so whoever has a spec's syntax reads the text that its spans
 * refer to. A cache key may hash the stored text instead, which includes the algorithm.
 */
import { readFileSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { attempt } from '../../base/errors/attempt.ts';
import { asciiModule } from './unicode/conversion.ts';

/** No module that TLC can parse comes close to this size, so a larger file is not really a spec. */
export const specBytesMax = 16 * 1024 * 1024;

/** A file that cannot be read is not copied for TLC either, so it counts as missing. */
export function readModuleIfPresent(path: string): string | undefined {
  return attempt(() => {
    const stats = statSync(path, { throwIfNoEntry: false });
    return stats?.isFile() && stats.size <= specBytesMax ? readModule(path) : undefined;
  });
}

const translationsByPath = new Map<string, { stored: string; current: string }>();

/** The module in ASCII, with the translation that the file has. */
export const readStoredModule = (path: string): string => asciiModule(readFileSync(path, 'utf8'));

/** Makes readers see `current` for as long as `readStoredModule` returns `stored`. */
export function setNewTranslation(path: string, stored: string, current: string): void {
  translationsByPath.set(resolve(path), { stored, current });
}

/** The module's text with its new translation, or undefined if the stored one is to be used. */
export function newTranslationOf(path: string): string | undefined {
  const entry = translationsByPath.get(resolve(path));
  return entry && entry.stored === readStoredModule(path) ? entry.current : undefined;
}

export const readModule = (path: string): string =>
  newTranslationOf(path) ?? readStoredModule(path);

/** What `readModule` returns, or undefined if the file can be checked as it is. */
export function changedTextOf(path: string): string | undefined {
  const written = readFileSync(path, 'utf8');
  const text = newTranslationOf(path) ?? asciiModule(written);
  return text === written ? undefined : text;
}
