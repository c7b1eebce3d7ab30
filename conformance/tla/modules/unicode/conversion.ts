/**
 * The ASCII text that is checked in place of a module in Unicode.
 *
 * It starts below as many lines as the user's file has, so that a line number belongs to only one of
 * the two texts, and a location may be mapped twice. Its first line identifies the user's text, so a
 * mutant, a translation or a temporary copy leads back to that too. SANY ignores those lines.
 */
import { createHash } from 'node:crypto';
import { positionedText } from '../significantText.ts';
import { cachedByText } from '../specText.ts';
import { symbolPattern } from './symbols.ts';
import { fileToAscii } from './toAscii.ts';

interface Position {
  readonly line: number;
  readonly column: number;
}

export interface Conversion {
  readonly writtenText: string;
  readonly text: string;
  /** The number of lines in the user's file. */
  readonly lineCount: number;
  /** A position in the user's text stays as it is. */
  writtenPosition(position: Position): Position;
}

const firstLinePattern = /^Converted from Unicode \w+/;
const conversionsMax = 256;
const conversionsByFirstLine = new Map<string, Conversion>();

const convert = cachedByText((writtenText): Conversion | undefined => {
  const ascii = fileToAscii(writtenText);
  if (ascii === undefined) return undefined;
  const lineCount = ascii.text.split('\n').length;
  const hash = createHash('sha256').update(positionedText(writtenText)).digest('hex');
  return {
    writtenText,
    text: `Converted from Unicode ${hash}_${lineCount}${'\n'.repeat(lineCount)}${ascii.text}`,
    lineCount,
    writtenPosition: ({ line, column }) =>
      line <= lineCount
        ? { line, column }
        : { line: line - lineCount, column: ascii.writtenColumn(line - lineCount, column) },
  };
});

/** Returns a module in ASCII unchanged. Makes any other known to `conversionOf` in this thread. */
export function asciiModule(writtenText: string): string {
  const conversion = symbolPattern.test(writtenText) ? convert(writtenText) : undefined;
  if (conversion === undefined) return writtenText;
  const [firstLine] = firstLinePattern.exec(conversion.text)!;
  conversionsByFirstLine.delete(firstLine);
  conversionsByFirstLine.set(firstLine, conversion);
  if (conversionsByFirstLine.size > conversionsMax)
    conversionsByFirstLine.delete(conversionsByFirstLine.keys().next().value!);
  return conversion.text;
}

/** The conversion from which a text derives, if there is one. */
export const conversionOf = (checkedText: string): Conversion | undefined =>
  conversionsByFirstLine.get(firstLinePattern.exec(checkedText)?.[0] ?? '');

/** The same text, whose places no longer lead to the user's file. */
export const withoutOrigin = (checkedText: string): string =>
  checkedText.replace(firstLinePattern, '');

/** Corrects the positions that SANY or the PlusCal translator cites in a message about the text. */
export function withWrittenPositions(message: string, checkedText: string): string {
  const conversion = conversionOf(checkedText);
  if (conversion === undefined) return message;
  const citation = /\bline (\d+)(?:(, col(?:umn)? )(\d+))?/g;
  return message.replace(citation, (_, row: string, separator?: string, offset = '1') => {
    const { line, column } = conversion.writtenPosition({
      line: Number(row),
      column: Number(offset),
    });
    return separator === undefined ? `line ${line}` : `line ${line}${separator}${column}`;
  });
}
