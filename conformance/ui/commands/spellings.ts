/**
 * Keeps the released spellings of flags working. The parser knows only the current ones, so that
 * completion and its corrections offer no others.
 */

export interface FlagSpellings {
  /** The name on the command line. The flag's key is then its released name, which the code uses. */
  readonly renamedTo?: string;
  /** Set by `withCurrentNames`. */
  readonly formerName?: string;
  /** The current spelling of each value that was renamed. */
  readonly formerValues?: Readonly<Record<string, string>>;
  /** The flag is superseded. Only `--help-all` lists it, among the older spellings. */
  readonly hidden?: boolean;
}

export type SpellingTable = Readonly<Record<string, FlagSpellings>>;

/** Turns the key `saveTest` into `--save-test`. */
export const flagName = (key: string): string =>
  `--${key.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;

/** The table for the parser and the help. */
export function withCurrentNames(flags: SpellingTable): SpellingTable {
  return Object.fromEntries(
    Object.entries(flags).map(([key, { renamedTo, ...flag }]) =>
      renamedTo === undefined ? [key, flag] : [renamedTo, { ...flag, formerName: key }],
    ),
  );
}

/** Gives parsed values the keys that they had before `withCurrentNames` made `flags`. */
export function withDeclaredKeys<Values extends object>(
  values: Values,
  flags: SpellingTable,
): Values {
  const entries = Object.entries(values).map(([key, value]: [string, unknown]) => [
    flags[key]?.formerName ?? key,
    value,
  ]);
  return Object.fromEntries(entries) as Values;
}

/** Rewrites `--parallel 2` as `--workers 2`, and `--tier=fast` as `--tier=default`. */
export function inCurrentSpelling(words: readonly string[], flags: SpellingTable): string[] {
  const end = words.includes('--') ? words.indexOf('--') : words.length;
  return words.map((word, i) => (i < end ? respell(word, words[i - 1], flags) : word));
}

function respell(word: string, previousWord: string | undefined, flags: SpellingTable): string {
  for (const [key, { formerName, formerValues = {} }] of Object.entries(flags)) {
    const name = flagName(key);
    if (formerName !== undefined && word.split('=')[0] === flagName(formerName))
      return word.replace(flagName(formerName), name);
    for (const [former, current] of Object.entries(formerValues)) {
      if (previousWord === name && word === former) return current;
      if (word === `${name}=${former}`) return `${name}=${current}`;
    }
  }
  return word;
}

export const isHiddenFlag = (name: string, flags: SpellingTable): boolean =>
  Object.entries(flags).some(([key, { hidden }]) => hidden === true && flagName(key) === name);
