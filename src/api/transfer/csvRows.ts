/**
 * Joins lines into CSV rows. A row with unbalanced quotes invalidates only its first line: the
 * lines that it seemed to include are read again as separate rows.
 */
import { parse } from 'csv-parse/sync';
import { UnreadableFileError, notUtf8 } from './inputLines.ts';
import type { Line } from './inputLines.ts';

export type Row = { readonly line: number } & (
  { readonly fields: readonly string[] } | { readonly fault: string }
);

/** The largest item takes less than half of this, even if it consists of quotes. */
export const rowLengthMax = 2 << 20;
/** Rereading is bounded, because a crafted file could make it quadratic. */
const rereadMax = 16 * rowLengthMax;

const badQuotes = 'a quoted field is not closed properly; write a quote inside one as ""';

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
  #open: Line[] = [];
  #openLength = 0;
  #reread = 0;

  constructor(delimiter: string) {
    this.#delimiter = delimiter;
  }

  /** Yields the rows that `lines` complete. */
  *add(lines: readonly Line[], { isLast = false } = {}): Generator<Row> {
    const stack = lines.toReversed();
    while (stack.length > 0 || (isLast && this.#open.length > 0)) {
      const line = stack.pop();
      const quoting = line === undefined ? 'malformed' : this.#append(line);
      if (quoting === 'open' && this.#openLength <= rowLengthMax) continue;
      const [all, length] = [this.#open, this.#openLength];
      const first = all[0]!;
      [this.#open, this.#openLength] = [[], 0];
      if (quoting === 'closed') {
        yield this.#rowOf(all);
        continue;
      }
      if ((this.#reread += length - first.text.length) > rereadMax)
        throw new UnreadableFileError('too many quoted fields are not closed', first.number);
      yield { line: first.number, fault: badQuotes };
      while (all.length > 1) stack.push(all.pop()!);
    }
  }

  #append(line: Line): Quoting {
    const quoting = quotingAfter(line.text, this.#delimiter, this.#open.length > 0);
    this.#open.push(line);
    this.#openLength += line.text.length + line.end.length;
    return quoting;
  }

  #rowOf(lines: readonly Line[]): Row {
    const undecodable = lines.find(({ isUtf8 }) => !isUtf8);
    if (undecodable !== undefined) return { line: undecodable.number, fault: notUtf8 };
    const text = lines.map(({ text, end }, i) => (i < lines.length - 1 ? text + end : text));
    return { line: lines[0]!.number, fields: fieldsOf(text.join(''), this.#delimiter) };
  }
}
