/**
 * The text of a module or cfg that hashes cover, so that editing a comment changes none of them.
 *
 * Invariant: files with equal significant text mean the same to SANY, TLC and the PlusCal translator.
 *
 * A comment is significant if it holds a PlusCal algorithm or a translation marker, or if its
 * module has `PlusCal options`. So is the column of the first token of a line, and of each `/\` and
 * `\/`, since columns delimit junction lists.
 */
import { replaceComments } from './specText.ts';

export type TextReducer = (text: string, options?: { readonly isCfg?: boolean }) => string;

const rememberedModulesMax = 500;
const readByTools =
  /--(?:fair\s+)?algorithm\b|(?:BEGIN|END)\s+TRANSLATION|--->|----\s*CONFIG|^Converted from Unicode/;
const bullet = /\/\\|\\\/|\\land|\\lor|[∧∨]/;
/** Stands for one character of a comment. */
const filler = '\0';

const blank = (prose: string): string =>
  readByTools.test(prose)
    ? prose
    : prose.replace(/[^\t\r\n]+/g, (run) => filler.repeat(run.length));

function blankedLines(text: string, isCfg: boolean): string[] {
  // The translator's options may be anywhere in the file, and span several comments.
  if (text.includes(filler) || /PlusCal\s+options/.test(text))
    return text.split('\n').map((line) => line.replaceAll(filler, '\\0'));
  const start = isCfg ? 0 : Math.max(0, text.search(/---- *MODULE/));
  // Only an unclosed comment, which is an error, includes the added line end.
  const code = replaceComments(`${text.slice(start)}\n`, (comment) =>
    comment.endsWith('\n') || comment === '*)' ? comment : blank(comment),
  );
  const end = isCfg || !code.includes('====') ? code.length : code.lastIndexOf('====') + 4;
  return (blank(text.slice(0, start)) + code.slice(0, end) + blank(code.slice(end)))
    .split('\n')
    .map((line) => line.replace(/(?<![\0 \t\r])[\0 \t\r]+$/, ''));
}

/** Remembers recent results, because all models of a project hash the same few modules. */
function memoized(reduce: (text: string, isCfg: boolean) => string): TextReducer {
  const results = new Map<string, string>();
  return (text, { isCfg = false } = {}) => {
    if (isCfg) return reduce(text, true);
    if (results.size >= rememberedModulesMax) results.clear();
    return results.get(text) ?? results.set(text, reduce(text, false)).get(text)!;
  };
}

/** Keeps every token's line and column. This is for results that cite them. */
export const positionedText = memoized((text, isCfg) =>
  blankedLines(text, isCfg)
    .join('\n')
    .replace(/(?<!\n)\n+$/, '')
    .replaceAll(filler, ' '),
);

/** Keeps only the columns that can delimit a junction list: a line's first, and those of bullets. */
export const significantText = memoized((text, isCfg) => {
  const withoutFillers = (line: string): string =>
    line.replace(/(?<! ) *\0[\0 \t]*/g, (run, at: number) => {
      const isAligning = line.slice(0, at).trim() === '' || bullet.test(line.slice(at));
      return isAligning && !isCfg ? run.replaceAll(filler, ' ') : ' ';
    });
  const lines = blankedLines(text, isCfg).filter((line) => line !== '');
  return lines
    .map((line) => (isCfg ? withoutFillers(line).replace(/^ +/, '') : withoutFillers(line)))
    .join('\n');
});

/** For each line of a module's significant text, its line number in the module. */
export const significantLines = (text: string): number[] =>
  blankedLines(text, false).flatMap((line, index) => (line === '' ? [] : index + 1));
