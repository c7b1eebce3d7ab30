/**
 * Reads records from CSV and similar tables. Cells are separated by commas, semicolons, tabs or
 * bars, and are quoted if they contain the delimiter. The header is the first line that names the
 * fields of an operation. Titles above it and empty rows are skipped. Empty cells and `null` are
 * missing values.
 */
import { findHeader } from '../detectFormat.ts';
import { HistoryFileError, lineLengthMax } from '../lineReader.ts';
import type { ForeignSource, SourceRecord, TextSource } from './foreignHistory.ts';
import { textLines, type TextLine } from './textLines.ts';

export async function* readTableRecords(
  source: TextSource,
  { name, recover, reader }: ForeignSource,
): AsyncIterable<SourceRecord> {
  let splitter: RowSplitter | undefined;
  let names: readonly string[] | undefined;
  for await (const textLine of textLines(source, name)) {
    if (splitter === undefined) {
      const header = findHeader([textLine.text]);
      if (header === undefined) continue;
      splitter = new RowSplitter(name, header.delimiter);
    }
    const cells = splitter.push(textLine);
    if (cells === undefined || cells.every((cell) => cell.trim() === '')) continue;
    if (names === undefined) {
      names = cells.map((cell) => cell.trim());
      const repeated = names.find((each, at, all) => each !== '' && all.indexOf(each) < at);
      if (repeated !== undefined) reader.noteIgnoredField(repeated);
      continue;
    }
    const { delimiter, line } = splitter;
    if (cells.length > names.length) {
      const problem = `${cells.length} cells for ${names.length} columns: quote any cell that contains a`;
      throw new HistoryFileError(name, line, `${problem} ${JSON.stringify(delimiter)}`);
    }
    if (textLine.lacksLineBreak && cells.length < names.length) {
      if (recover) return reader.noteTruncated(line);
      const problem = 'the last row is truncated; use --recover to skip it';
      throw new HistoryFileError(name, line, problem);
    }
    yield {
      record: Object.fromEntries(
        names.map((field, at) => [field, parseCell(cells[at], delimiter)]),
      ),
      line,
    };
  }
}

const quotingAdvice = 'put the whole cell in quotes, and write each quote in it as ""';
const openingQuote = / *"/y;

/**
 * Splits lines into the cells of rows, in one pass. A cell that starts with a quote ends at the
 * next single quote, and may span lines. Any other cell may contain pairs of quotes, as JSON does.
 */
class RowSplitter {
  readonly delimiter: string;
  /** The line on which the current row starts. */
  line = 0;
  readonly #file: string;
  #cells: string[] = [];
  /** The text so far of a quoted cell that is still open. */
  #quoted: string | undefined;
  #rowLength = 0;

  constructor(file: string, delimiter: string) {
    this.#file = file;
    this.delimiter = delimiter;
  }

  /** Returns the cells of the row, or undefined if it continues on the next line. */
  push({ text, line, lacksLineBreak }: TextLine): string[] | undefined {
    if (this.#quoted === undefined) {
      this.line = line;
      if (!text.includes('"')) return text.split(this.delimiter);
      this.#cells = [];
      this.#rowLength = 0;
    }
    this.#rowLength += text.length + 1;
    for (let at = 0; at <= text.length;) at = this.#readCell(text, at, line) + 1;
    if (this.#quoted === undefined) return this.#cells;
    if (lacksLineBreak || this.#rowLength > lineLengthMax) this.#fail('a quote is never closed');
    return undefined;
  }

  /** Reads a cell, or its part on this line. Returns the position of its end. */
  #readCell(text: string, from: number, line: number): number {
    openingQuote.lastIndex = from;
    if (this.#quoted === undefined && !openingQuote.test(text)) {
      const cell = text.slice(from, this.#cellEnd(text, from));
      if (cell.split('"').length % 2 === 0) this.#fail('a cell has a stray quote', line);
      this.#cells.push(cell);
      return from + cell.length;
    }
    const start = this.#quoted === undefined ? openingQuote.lastIndex : from;
    let close = text.indexOf('"', start);
    while (close !== -1 && text[close + 1] === '"') close = text.indexOf('"', close + 2);
    const part = text.slice(start, close === -1 ? undefined : close).replaceAll('""', '"');
    const content = (this.#quoted ?? '') + part;
    this.#quoted = close === -1 ? `${content}\n` : undefined;
    if (close === -1) return text.length;
    const end = this.#cellEnd(text, close);
    if (text.slice(close + 1, end).trim() !== '') {
      const place = line === this.line ? '' : ` on line ${line}`;
      this.#fail(`a cell continues after its closing quote${place}`);
    }
    this.#cells.push(content);
    return end;
  }

  #cellEnd(text: string, from: number): number {
    const end = text.indexOf(this.delimiter, from);
    return end === -1 ? text.length : end;
  }

  #fail(problem: string, line = this.line): never {
    throw new HistoryFileError(this.#file, line, `${problem}: ${quotingAdvice}`);
  }
}

/** Longer numbers remain strings, because two of them could round to the same double. */
const exactDigitsMax = 15;

const nullWords = ['', 'null', 'nil', 'none'];

/**
 * Parses a cell as a number, boolean or JSON value if possible. In a file delimited by semicolons,
 * a comma is a decimal point.
 */
function parseCell(cell: string | undefined, delimiter: string): unknown {
  const text = cell?.trim() ?? '';
  const lower = text.toLowerCase();
  if (nullWords.includes(lower)) return null;
  if (lower === 'true' || lower === 'false') return lower === 'true';
  if (delimiter === ';' && /^-?\d+,\d+$/.test(text)) return parseCell(text.replace(',', '.'), ',');
  if (text.length <= exactDigitsMax && /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:e[-+]?\d+)?$/i.test(text)) {
    return Number(text);
  }
  if (!/^[[{]/.test(text)) return text;
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}
