/**
 * Reduces a TLA+ module to the text that the parser reads: without comments, blank lines or the
 * text before the module header.
 */
import { cached } from '../../base/collections/cached.ts';
import { createTokenizer } from './tokenizer.ts';

const cachedTextsMax = 128;

/** Remembers an analysis of a file's text, since the models of a project share most of their files. */
export const cachedByText = <T>(analyse: (text: string) => T): ((text: string) => T) =>
  cached(analyse, cachedTextsMax);

/** A text may start inside a comment, so an unmatched `*)` counts as one. */
const tokenize = createTokenizer(/\*\)/);

export function replaceComments(text: string, replace: (comment: string) => string): string {
  const segments: string[] = [];
  let from = 0;
  for (const token of tokenize(text)) {
    if (token.kind === 'string' || token.kind === 'stray') continue;
    segments.push(text.slice(from, token.offset), replace(token.text));
    from = token.offset + token.text.length;
  }
  return segments.join('') + text.slice(from);
}

/** Replaces comments with spaces, so that all other text keeps its line and column. */
export const blankComments = cachedByText((text): string =>
  replaceComments(text, (comment) => comment.replace(/[^\r\n]/g, ' ')),
);

const commentRemoverFor = cached((replacement: string) =>
  cachedByText((text) => removeComments(text, replacement)),
);

export const withoutComments = (text: string, replacement = ''): string =>
  commentRemoverFor(replacement)(text);

function removeComments(text: string, replacement: string): string {
  const lines = replaceComments(text, () => replacement).split(/\r?\n/);
  const first = lines.findIndex((line) => /^\s*-{4,}\s*MODULE\b/.test(line));
  const moduleLines = lines.slice(Math.max(0, first)).map((line) => line.trimEnd());
  return moduleLines.filter((line) => line !== '').join('\n');
}

/**
 * The number of a `====` line that ends a module although formulas and another such line follow, as
 * a merge marker does. Drafts after the last such line are common, and do not count.
 */
export function prematureEnd(text: string): number | undefined {
  if ((text.match(/^[ \t]*====/gm) ?? []).length < 2) return undefined;
  let [depth, end, hasFormula] = [0, 0, false];
  for (const [index, line] of blankComments(text).split('\n').entries()) {
    if (/----\s*(?:MODULE|CONFIG)\b/.test(line)) [depth, hasFormula] = [depth + 1, false];
    else if (!/^\s*====/.test(line)) hasFormula ||= depth === 0 && /\/\\|\\\/|==|[∧∨≜]/.test(line);
    else if (depth > 0) [depth, end] = [depth - 1, index + 1];
    else if (hasFormula && end > 0) return end;
  }
  return undefined;
}
