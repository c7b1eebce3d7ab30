/** Splits a stream of text chunks into numbered lines. */
import { checkRecordFits, HistoryFileError, lineLengthMax } from '../lineReader.ts';
import type { TextSource } from './foreignHistory.ts';

export interface TextLine {
  readonly text: string;
  /** The one-based line number. */
  readonly line: number;
  /** True if no line break follows, as when the writer was killed. */
  readonly lacksLineBreak: boolean;
}

export async function* textLines(source: TextSource, name: string): AsyncIterable<TextLine> {
  let text = '';
  let line = 1;
  for await (const chunk of source) {
    // Only the chunk is split, so that a long line is not scanned again for each of its chunks.
    for (const [at, piece] of chunk.split('\n').entries()) {
      if (at > 0) {
        checkRecordFits(text, name, line);
        yield { text, line, lacksLineBreak: false };
        text = '';
        line += 1;
      }
      text += piece;
      if (text.length > lineLengthMax)
        throw new HistoryFileError(name, line, `the line is longer than ${lineLengthMax} bytes`);
    }
  }
  checkRecordFits(text, name, line);
  yield { text, line, lacksLineBreak: true };
}
