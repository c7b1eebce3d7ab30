/** Splits a stream of text chunks into numbered lines. */
import { lineEnd } from '../../../../base/io/lineEnds.ts';
import { cutCharacter } from '../../../../base/io/utf8.ts';
import { checkRecordFits, HistoryFileError, lineLengthMax } from '../lineReader.ts';
import type { ForeignSource, TextSource } from './foreignHistory.ts';

export interface TextLine {
  readonly text: string;
  /** The one-based line number. */
  readonly line: number;
  /** The character that follows the text. It is empty at the end of the file. */
  readonly lineBreak: string;
}

export async function* textLines(
  source: TextSource,
  { name, recover, reader }: ForeignSource,
): AsyncIterable<TextLine> {
  let text = '';
  let line = 1;
  for await (const chunk of source) {
    // Only the chunk is split, so that a long line is not scanned again for each of its chunks.
    const lineBreaks = chunk.match(lineEnd) ?? [];
    for (const [at, piece] of chunk.split(lineEnd).entries()) {
      if (at > 0) {
        checkRecordFits(text, name, line);
        yield { text, line, lineBreak: lineBreaks[at - 1]! };
        text = '';
        line += 1;
      }
      text += piece;
      if (text.length > lineLengthMax)
        throw new HistoryFileError(name, line, `the line is longer than ${lineLengthMax} bytes`);
    }
  }
  checkRecordFits(text, name, line);
  // A line that ends within a character could still be read, but with a wrong last value.
  const isCut = recover && text.endsWith(cutCharacter);
  if (isCut) reader.log.facts.torn ??= line;
  yield { text: isCut ? '' : text, line, lineBreak: '' };
}
