/** Quotes the part of a module's text that a span covers. */
import { expandTabs } from '../../base/errors/diagnostic.ts';
import type { Span } from '../../tla/spec/syntax.ts';

/** Tabs are expanded, so that the columns are those of the parser's spans. */
export const sourceLines = (source: string): string[] => source.split(/\r\n?|\n/).map(expandTabs);

/** The offsets that a span covers on a line, which is numbered from 1. */
export function columnsOn(span: Span, line: number): [from: number, to: number] {
  return [
    line === span.line ? span.column - 1 : 0,
    line === span.endLine ? span.endColumn : Infinity,
  ];
}

export function guardText(lines: readonly string[], span: Span): string {
  const excerpt = lines
    .slice(span.line - 1, span.endLine)
    .map((text, offset) => text.slice(...columnsOn(span, span.line + offset)).trim())
    .join(' ');
  // The place of a PlusCal step's test of `pc` is its label, or the algorithm's start for `Done`.
  const text = excerpt
    .replace(/^(\w+)\s*:$/, 'the process must first reach the label $1')
    .replace(/^--(fair|algorithm)\b.*/s, 'the algorithm must first end');
  return text || `${span.module}:${span.line}`;
}
