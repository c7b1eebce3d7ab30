/**
 * Joins lines into CSV rows. A row with unbalanced quotes invalidates only its first line: the
 * lines that it seemed to include are read again as separate rows.
 */
import { parse } from 'csv-parse/sync';
import { UnreadableFileError, notUtf8Message } from './inputLines.ts';
import type { Line } from './inputLines.ts';

/** A row's fields, or the reason why it is invalid (`fault`). `line` is its line number. */
export type Row = { readonly line: number } & (
  | { readonly fields: readonly string[] }
  | { readonly fault: string }
);

/**
 * The CSV form of the largest valid item is less than half this long, even if all its characters
 * are quotes, which are doubled.
 */
export const rowLengthMax = 2 << 20;
/**
 * Limits the total length of the lines that are read again, because a crafted file could otherwise
 * take quadratic time.
 */
const rereadLengthMax = 16 * rowLengthMax;

const badQuotesMessage = 'a quoted field is not closed properly; write a quote inside one as ""';

type Quoting = 'closed' | 'open' | 'malformed';

/** A quote opens a field only at its start, so the one in `27" screen` is text. */
function quotingAfter(text: string, delimiter: string, beginsOpen: boolean): Quoting {
  let isOpen = beginsOpen;
  for (let at = text.indexOf('"'); at >= 0; at = text.indexOf('"', at + 1)) {
    if (!isOpen) isOpen = at === 0 || text[at - 1] === delimiter;
    else if (text[at + 1] === '"') at += 1;
    else if (at + 1 === text.length || text[at + 1] === delimiter) isOpen = false;
    else return 'malformed';
  }
  return isOpen ? 'open' : 'closed';
}

/**
 * Returns undefined if the line's quotes are malformed, or if the row continues on the next line.
 */
export function fieldsOfLine(text: string, delimiter: string): readonly string[] | undefined {
  return quotingAfter(text, delimiter, false) === 'closed' ? fieldsOf(text, delimiter) : undefined;
}

function fieldsOf(text: string, delimiter: string): readonly string[] {
  if (!text.includes('"')) return text.split(delimiter);
  return parse(text, { delimiter, record_delimiter: '\n', relax_quotes: true })[0]!;
}

export class CsvRows {
  readonly #delimiter: string;
  /** The lines of a row whose quoted field has not ended yet. */
  #pendingLines: Line[] = [];
  #pendingLength = 0;
  #rereadLength = 0;

  constructor(delimiter: string) {
    this.#delimiter = delimiter;
  }

  /** Yields the rows that `lines` complete. */
  *add(lines: readonly Line[], { isLast = false } = {}): Generator<Row> {
    const unreadLines = lines.toReversed();
    while (unreadLines.length > 0 || (isLast && this.#pendingLines.length > 0)) {
      const line = unreadLines.pop();
      const quoting = line === undefined ? 'malformed' : this.#append(line);
      if (quoting === 'open' && this.#pendingLength <= rowLengthMax) continue;
      const [rowLines, length] = [this.#pendingLines, this.#pendingLength];
      const first = rowLines[0]!;
      [this.#pendingLines, this.#pendingLength] = [[], 0];
      if (quoting === 'closed') {
        yield this.#rowOf(rowLines);
        continue;
      }
      if ((this.#rereadLength += length - first.text.length) > rereadLengthMax)
        throw new UnreadableFileError('too many quoted fields are not closed', first.number);
      yield { line: first.number, fault: badQuotesMessage };
      while (rowLines.length > 1) unreadLines.push(rowLines.pop()!);
    }
  }

  #append(line: Line): Quoting {
    const quoting = quotingAfter(line.text, this.#delimiter, this.#pendingLines.length > 0);
    this.#pendingLines.push(line);
    this.#pendingLength += line.text.length + line.lineBreak.length;
    return quoting;
  }

  #rowOf(lines: readonly Line[]): Row {
    const undecodable = lines.find(({ isUtf8 }) => !isUtf8);
    if (undecodable !== undefined) return { line: undecodable.number, fault: notUtf8Message };
    const text = lines.map(({ text, lineBreak }, i) =>
      i < lines.length - 1 ? text + lineBreak : text,
    );
    return { line: lines[0]!.number, fields: fieldsOf(text.join(''), this.#delimiter) };
  }
}
