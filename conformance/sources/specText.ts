/**
 * Reduces a TLA+ module to the text that the parser reads: without comments, blank lines or the
 * text before the module header.
 */

/**
 * The end of the block comment whose content starts at `from`. Inside it, only nested comment
 * delimiters are significant.
 */
export function commentEnd(text: string, from: number): number {
  const mark = /\(\*|\*\)/g;
  mark.lastIndex = from;
  for (let depth = 1; depth > 0;) {
    const found = mark.exec(text);
    if (found === null) return text.length;
    depth += found[0] === '(*' ? 1 : -1;
  }
  return mark.lastIndex;
}

export function withoutComments(text: string, replacement = ''): string {
  const piece = /"(?:[^"\\\n]|\\.)*"|\\\*[^\r\n]*|\(\*|\*\)/g;
  const kept: string[] = [];
  let from = 0;
  for (let found = piece.exec(text); found !== null; found = piece.exec(text)) {
    if (found[0].startsWith('"')) continue;
    kept.push(text.slice(from, found.index));
    if (found[0] === '(*') piece.lastIndex = commentEnd(text, piece.lastIndex);
    from = piece.lastIndex;
  }
  kept.push(text.slice(from));
  const lines = kept.join(replacement).split(/\r?\n/);
  const first = lines.findIndex((line) => /^\s*-{4,}\s*MODULE\b/.test(line));
  const whole = lines.slice(Math.max(0, first)).map((line) => line.trimEnd());
  return whole.filter((line) => line !== '').join('\n');
}
