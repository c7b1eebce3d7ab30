/**
 * Reduces a TLA+ module to the text that the parser reads: without comments, blank lines or the
 * text before the module header.
 */

/**
 * The end of the block comment whose content starts at `from`. Inside it, only nested comment
 * delimiters are significant.
 */
export function commentEnd(text: string, from: number): number {
  const delimiter = /\(\*|\*\)/g;
  delimiter.lastIndex = from;
  for (let depth = 1; depth > 0;) {
    const match = delimiter.exec(text);
    if (match === null) return text.length;
    depth += match[0] === '(*' ? 1 : -1;
  }
  return delimiter.lastIndex;
}

function replaceComments(text: string, replace: (comment: string) => string): string {
  const tokenPattern = /"(?:[^"\\\n]|\\.)*"|\\\*[^\r\n]*|\(\*|\*\)/g;
  const segments: string[] = [];
  let from = 0;
  for (let match = tokenPattern.exec(text); match !== null; match = tokenPattern.exec(text)) {
    if (match[0].startsWith('"')) continue;
    if (match[0] === '(*') tokenPattern.lastIndex = commentEnd(text, tokenPattern.lastIndex);
    const comment = text.slice(match.index, tokenPattern.lastIndex);
    segments.push(text.slice(from, match.index), replace(comment));
    from = tokenPattern.lastIndex;
  }
  return segments.join('') + text.slice(from);
}

/** Replaces comments with spaces, so that all other text keeps its line and column. */
export const blankComments = (text: string): string =>
  replaceComments(text, (comment) => comment.replace(/[^\r\n]/g, ' '));

export function withoutComments(text: string, replacement = ''): string {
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
    else if (!/^\s*====/.test(line)) hasFormula ||= depth === 0 && /\/\\|\\\/|==/.test(line);
    else if (depth > 0) [depth, end] = [depth - 1, index + 1];
    else if (hasFormula && end > 0) return end;
  }
  return undefined;
}
