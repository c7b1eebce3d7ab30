/**
 * Reads the text of a TLA+ module as the checkers see it: if its PlusCal algorithm has been edited,
 * with a new translation in place of the stored one.
 *
 * Translating needs Java, so `refreshTranslations` does it in advance, for the calling thread.
 * `contentKey` calls that function, so whoever has a spec's syntax reads the text that its spans
 * refer to. A cache key may hash the stored text instead, which includes the algorithm.
 */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';

/** No module that TLC can parse comes close to this size, so a larger file is not really a spec. */
export const specBytesMax = 16 * 1024 * 1024;

const translationsByPath = new Map<string, { stored: string; current: string }>();

/** Makes readers see `current` for as long as the file contains `stored`. */
export function setNewTranslation(path: string, stored: string, current: string): void {
  translationsByPath.set(resolve(path), { stored, current });
}

/** The module's text with its new translation, or undefined if the file is to be used as it is. */
export function newTranslationOf(path: string): string | undefined {
  const entry = translationsByPath.get(resolve(path));
  return entry && entry.stored === readFileSync(path, 'utf8') ? entry.current : undefined;
}

export const readModule = (path: string): string =>
  newTranslationOf(path) ?? readFileSync(path, 'utf8');
