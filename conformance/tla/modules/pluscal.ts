/** Detects a PlusCal algorithm in a module, and whether it has been translated. */
import { withoutComments } from './specText.ts';
import { conversionOf } from './unicode/conversion.ts';

const algorithmPattern = /--(?:fair\s+)?algorithm\b/;

/**
 * Whether the module has an algorithm but no translation. To TLA+, the algorithm is only a comment.
 */
export const isUntranslated = (text: string): boolean =>
  algorithmPattern.test(text) && !/^\s*\\\*+ BEGIN TRANSLATION/m.test(text);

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

export const isTranslated = (text: string): boolean => hasAlgorithm(text) && !isUntranslated(text);

/** Whether the module has a translation, but a marker that ties it to an algorithm is missing. */
export const hasDetachedTranslation = (text: string): boolean =>
  /\*[ \t]*(?:BEGIN|END) TRANSLATION/.test(text) && !isTranslated(text);

const algorithmChecksum = (text: string): string | undefined =>
  /BEGIN TRANSLATION.*\bchksum\(pcal\)\s*=\s*"(\w+)"/.exec(text)?.[1];

/**
 * The translation, without what differs between translators or layouts: comments, whitespace, the
 * order of variables, the name of the Terminating action and the line numbers of assertions.
 */
function normalizedTranslation(text: string): string {
  const [, translation = ''] = /BEGIN TRANSLATION.*([^]*?)\\\*+ END TRANSLATION/.exec(text) ?? [];
  const sorted = (names: string): string =>
    names
      .split(/\s*,\s*/)
      .sort()
      .join();
  return withoutComments(translation, ' ')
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

/**
 * Compares a module with its text after a new translation. It is `stale` if its checksum shows that
 * the algorithm was edited. If it is `different` otherwise, the translation may have been edited on
 * purpose, or written by another version of the translator.
 */
export function compareTranslations(text: string, fresh: string): 'same' | 'stale' | 'different' {
  const normalized = conversionOf(text) ? normalizedConversion : normalizedTranslation;
  if (normalized(text) === normalized(fresh)) return 'same';
  const checksum = algorithmChecksum(text);
  return checksum === undefined || checksum === algorithmChecksum(fresh) ? 'different' : 'stale';
}

/** The translator reads only the first. A marker within a sentence does not count. */
export const hasSecondAlgorithm = (text: string): boolean =>
  (text.match(/^[ \t(*]*--(?:fair\s+)?algorithm\b/gm) ?? []).length > 1;
