/** Splits a module's text into lines of tokens for syntax highlighting. */
import { expandTabs } from '../../../base/errors/diagnostic.ts';
import { createTokenizer } from '../../../tla/modules/tokenizer.ts';
import type { Span } from '../../../tla/spec/syntax.ts';

export interface Token {
  readonly text: string;
  readonly kind: 'comment' | 'keyword' | 'string' | undefined;
}

const findKeywords = createTokenizer(
  /\\[a-zA-Z]+\b|\/\\|\\\/|\b(?:ASSUME|CASE|CHOOSE|CONSTANTS?|DOMAIN|ELSE|ENABLED|EXCEPT|EXTENDS|IF|IN|INSTANCE|LAMBDA|LET|LOCAL|MODULE|OTHER|RECURSIVE|SUBSET|THEN|THEOREM|UNCHANGED|UNION|VARIABLES?|WITH)\b/,
);

/** Tabs are expanded, so that the columns are those of the parser's spans. */
export const sourceLines = (source: string): string[] => source.split(/\r\n?|\n/).map(expandTabs);

/** The offsets that a span covers on a line, which is numbered from 1. */
export function columnsOn(span: Span, line: number): [from: number, to: number] {
  return [
    line === span.line ? span.column - 1 : 0,
    line === span.endLine ? span.endColumn : Infinity,
  ];
}

export function excerpt(lines: readonly string[], span: Span): string {
  return lines
    .slice(span.line - 1, span.endLine)
    .map((text, offset) => text.slice(...columnsOn(span, span.line + offset)).trim())
    .join(' ');
}

export function highlightLines(lines: readonly string[]): Token[][] {
  const source = lines.join('\n');
  const rows = lines.map((): Token[] => []);
  let [row, end] = [0, 0];
  const addUpTo = (offset: number, kind?: Token['kind']): void => {
    for (const [i, text] of source.slice(end, offset).split('\n').entries()) {
      if (i > 0) row += 1;
      if (text !== '') rows[row]!.push({ text, kind });
    }
    end = offset;
  };
  for (const { kind, text, offset } of findKeywords(source)) {
    if (kind === 'stray') continue;
    addUpTo(offset);
    addUpTo(offset + text.length, kind === 'lexeme' ? 'keyword' : kind);
  }
  addUpTo(source.length);
  return rows;
}
