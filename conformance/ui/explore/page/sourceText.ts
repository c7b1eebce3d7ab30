/** Splits a module's text into lines of tokens for syntax highlighting. */
import type { Span } from '../../../tla/spec/syntax.ts';

export interface Token {
  readonly text: string;
  readonly kind: 'comment' | 'keyword' | 'string' | undefined;
}

const lexeme = /\(\*|\*\)|\\\*|"(?:\\.|[^"\\])*"|\/\\|\\\/|\\?\w+|\s+|[^]/gy;
const commentLexeme = /\(\*|\*\)|[^(*]+|[^]/gy;
const keyword =
  /^(\\[a-zA-Z]+|\/\\|\\\/|ASSUME|CASE|CHOOSE|CONSTANTS?|DOMAIN|ELSE|ENABLED|EXCEPT|EXTENDS|IF|IN|INSTANCE|LAMBDA|LET|LOCAL|MODULE|OTHER|RECURSIVE|SUBSET|THEN|THEOREM|UNCHANGED|UNION|VARIABLES?|WITH)$/;

/**
 * Splits a module's text into lines. Tabs are expanded, because the TLA+ parser counts columns with
 * a tab stop every eight.
 */
export function sourceLines(source: string): string[] {
  return source
    .split(/\r\n?|\n/)
    .map((line) =>
      line.split('\t').reduce((left, right) => left + ' '.repeat(8 - (left.length % 8)) + right),
    );
}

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

export function tokenize(lines: readonly string[]): Token[][] {
  let commentDepth = 0;
  const tokenAt = (line: string, offset: number): Token => {
    const pattern = commentDepth > 0 ? commentLexeme : lexeme;
    pattern.lastIndex = offset;
    const text = pattern.exec(line)![0];
    if (text === '(*') commentDepth += 1;
    if (commentDepth > 0) {
      if (text === '*)') commentDepth -= 1;
      return { text, kind: 'comment' };
    }
    if (text === '\\*') return { text: line.slice(offset), kind: 'comment' };
    if (text.startsWith('"')) return { text, kind: 'string' };
    return { text, kind: keyword.test(text) ? 'keyword' : undefined };
  };
  return lines.map((line) => {
    const tokens: Token[] = [];
    for (let offset = 0; offset < line.length;) {
      const { text, kind } = tokenAt(line, offset);
      const joined = tokens.at(-1)?.kind === kind ? tokens.pop() : undefined;
      tokens.push({ text: (joined?.text ?? '') + text, kind });
      offset += text.length;
    }
    return tokens;
  });
}
