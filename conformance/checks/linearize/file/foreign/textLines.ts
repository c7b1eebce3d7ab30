/** Splits a stream of text chunks into numbered lines. */
import type { TextSource } from './foreignHistory.ts';

export interface TextLine {
  readonly text: string;
  /** The one-based line number. */
  readonly line: number;
}

export async function* textLines(source: TextSource): AsyncIterable<TextLine> {
  let rest = '';
  let line = 0;
  for await (const chunk of source) {
    const lines = (rest + chunk).split('\n');
    rest = lines.pop() as string;
    for (const text of lines) {
      line += 1;
      yield { text, line };
    }
  }
  yield { text: rest, line: line + 1 };
}
