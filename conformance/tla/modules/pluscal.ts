/** Detects a PlusCal algorithm in a module, and whether it has been translated. */
import { listItemLengths } from './listLayout.ts';
import { withoutComments } from './specText.ts';
import { conversionOf } from './unicode/conversion.ts';

const algorithmPattern = /--(?:fair\s+)?algorithm\b/;
const beginMarker = /^\s*\\\*+ BEGIN TRANSLATION/m;
const emptyMarkers = /^[ \t]*\\\*+ BEGIN TRANSLATION\s+\\\*+ END TRANSLATION/m;

/**
 * Whether the module has an algorithm but no translation. To TLA+, the algorithm is only a comment.
 */
export const isUntranslated = (text: string): boolean =>
  algorithmPattern.test(text) && (!beginMarker.test(text) || emptyMarkers.test(text));

export const hasAlgorithm = (text: string): boolean => algorithmPattern.test(text);

/** The cfg line that is needed if the algorithm declares a variable without an initial value. */
export const defaultInitValueLine = 'CONSTANT defaultInitValue = defaultInitValue';

/**
 * Adds a dummy checksum to a translation that has none. The translator only updates an existing
 * checksum, and would never add one.
 */
export const withChecksum = (text: string): string =>
  text.replace(
    /^(\\\*+ BEGIN TRANSLATION)[ \t]*$/m,
    '$1 (chksum(pcal) = "0" /\\ chksum(tla) = "0")',
  );

/**
 * Translators have written a checksum since 2020. TLC uses it to detect later edits of the
 * algorithm.
 */
export const hasChecksum = (text: string): boolean => /BEGIN TRANSLATION.*\bchksum\(/.test(text);

/** Empty markers count here, so that they too are compared with a new translation. */
export const isTranslated = (text: string): boolean => hasAlgorithm(text) && beginMarker.test(text);

/** Whether the module has a translation, but a marker that ties it to an algorithm is missing. */
export const hasDetachedTranslation = (text: string): boolean =>
  /\*[ \t]*(?:BEGIN|END) TRANSLATION/.test(text) && !isTranslated(text);

const algorithmChecksum = (text: string): string | undefined =>
  /BEGIN TRANSLATION.*\bchksum\(pcal\)\s*=\s*"(\w+)"/.exec(text)?.[1];

const translationChecksum = (text: string): string | undefined =>
  /BEGIN TRANSLATION.*\bchksum\(tla\)\s*=\s*"(\w+)"/.exec(text)?.[1];

const translationIn = (text: string): string =>
  /BEGIN TRANSLATION.*([^]*?)\\\*+ END TRANSLATION/.exec(text)?.[1] ?? '';

/**
 * The translation, without what differs between translators or layouts: comments, whitespace, the
 * order of variables, the name of the Terminating action and the line numbers of assertions.
 */
function normalizedTranslation(text: string): string {
  const sorted = (names: string): string =>
    names
      .split(/\s*,\s*/)
      .sort()
      .join();
  return withoutComments(translationIn(text), ' ')
    .replace(/(?<=VARIABLES\s+|(?:vars ==|UNCHANGED) <<\s*)\w+(?:\s*,\s*\w+)*/g, sorted)
    .replace(/\s+/g, ' ')
    .replace(/assertion at line \d+, column \d+/g, 'assertion')
    .replace(/Terminating == .*? UNCHANGED vars /, '')
    .replace(
      /\( ?\(?(?:\\A self \\in ProcSet: pc\[self\]|pc) = "Done"\)? \/\\ UNCHANGED vars\)/,
      'Terminating',
    )
    .trim();
}

/** The conversion from Unicode adds spaces, and not the same ones to an algorithm and its translation. */
const normalizedConversion = (text: string): string =>
  normalizedTranslation(text.replace(/ +/g, ' ')).replace(/("(?:[^"\\]|\\.)*")| /g, '$1');

/** The effects of the translation's whitespace: on its bulleted lists, and within its strings. */
function significantSpacing(text: string): string {
  const translation = translationIn(text).replace(/^Terminating == [^]*?UNCHANGED\s+vars/m, '');
  const strings = withoutComments(translation, ' ').match(/"(?:[^"\\\n]|\\.)*"/g) ?? [];
  const spaces = strings.flatMap((each) => each.match(/\s+/g) ?? []);
  return JSON.stringify([listItemLengths(translation), spaces]);
}

export type TranslationStatus = 'same' | 'stale' | 'different' | 'respaced';

/**
 * Compares a module with its text after a new translation. It is `stale` if its checksum shows that
 * the algorithm was edited. If it is `different` otherwise, the translation may have been edited on
 * purpose, or written by another version of the translator. `respaced` is the same case for a
 * translation whose whitespace alone gives it another meaning.
 */
export function compareTranslations(text: string, fresh: string): TranslationStatus {
  const normalized = conversionOf(text) ? normalizedConversion : normalizedTranslation;
  const hasChanged = (checksumOf: typeof algorithmChecksum): boolean =>
    checksumOf(text) !== undefined && checksumOf(text) !== checksumOf(fresh);
  if (normalized(text) !== normalized(fresh))
    return hasChanged(algorithmChecksum) ? 'stale' : 'different';
  if (significantSpacing(text) === significantSpacing(fresh)) return 'same';
  // The checksum of an algorithm ignores its indentation, but that of a translation does not.
  return hasChanged(algorithmChecksum) || hasChanged(translationChecksum) ? 'stale' : 'respaced';
}

/** The translator reads only the first. A marker within a sentence does not count. */
export const hasSecondAlgorithm = (text: string): boolean =>
  (text.match(/^[ \t(*]*--(?:fair\s+)?algorithm\b/gm) ?? []).length > 1;
