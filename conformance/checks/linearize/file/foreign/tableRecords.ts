/**
 * Reads records from CSV and similar tables. Cells are separated by commas, semicolons, tabs or
 * bars, and are quoted if they contain the delimiter. The header is the first line that names the
 * fields of an operation. Titles above it and empty rows are skipped. Empty cells and `null` are
 * missing values.
 */
import { findHeader } from '../detectFormat.ts';
import { HistoryFileError } from '../lineReader.ts';
import type { ForeignSource, SourceRecord, TextSource } from './foreignHistory.ts';

interface Header {
  readonly names: readonly string[];
  readonly delimiter: string;
}

export async function* readTableRecords(
  text: TextSource,
  { name, recover, reader }: ForeignSource,
): AsyncIterable<SourceRecord> {
  let header: Header | undefined;
  for await (const { row, line, lacksLineBreak } of splitRows(text, name)) {
    if (header === undefined) {
      const found = findHeader([row]);
      if (found === undefined) continue;
      const { delimiter } = found;
      header = { delimiter, names: splitCells(row, delimiter).map((cell) => cell.trim()) };
      const repeated = header.names.find((each, at, all) => each !== '' && all.indexOf(each) < at);
      if (repeated !== undefined) reader.noteIgnoredField(repeated);
      continue;
    }
    const cells = splitCells(row, header.delimiter);
    if (cells.every((cell) => cell.trim() === '')) continue;
    if (cells.length > header.names.length) {
      const problem = `${cells.length} cells for ${header.names.length} columns: quote any cell that contains a`;
      throw new HistoryFileError(name, line, `${problem} ${JSON.stringify(header.delimiter)}`);
    }
    const { names, delimiter } = header;
    if (lacksLineBreak && cells.length < names.length) {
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

interface Row {
  readonly row: string;
  readonly line: number;
  /** True if no line break follows the row, as when the writer was killed. */
  readonly lacksLineBreak: boolean;
}

/** Splits the text into rows. A row continues across a line break that is inside quotes. */
async function* splitRows(text: TextSource, name: string): AsyncIterable<Row> {
  let partialLine = '';
  let partialRow = '';
  let line = 0;
  let startLine = 1;
  for await (const chunk of text) {
    const lines = (partialLine + chunk).split('\n');
    partialLine = lines.pop() as string;
    for (const each of lines) {
      line += 1;
      if (partialRow === '') startLine = line;
      const row = partialRow + each;
      partialRow = hasBalancedQuotes(row) ? '' : `${row}\n`;
      if (partialRow === '')
        yield { row: row.replace(/\r$/, ''), line: startLine, lacksLineBreak: false };
    }
  }
  const row = partialRow + partialLine;
  if (!hasBalancedQuotes(row)) {
    throw new HistoryFileError(
      name,
      partialRow === '' ? line + 1 : startLine,
      'a quote is never closed',
    );
  }
  if (row !== '') yield { row, line: line + 1, lacksLineBreak: true };
}

/** Returns true if the row does not end inside a quoted cell. */
const hasBalancedQuotes = (row: string): boolean => row.split('"').length % 2 === 1;

function splitCells(row: string, delimiter: string): string[] {
  if (!row.includes('"')) return row.split(delimiter);
  const cells: string[] = [];
  for (let at = 0; at <= row.length;) {
    const quoted = / *"((?:[^"]|"")*)"/y;
    quoted.lastIndex = at;
    const match = quoted.exec(row);
    const end = row.indexOf(delimiter, match === null ? at : quoted.lastIndex);
    const cellEnd = end === -1 ? row.length : end;
    cells.push(match?.[1] === undefined ? row.slice(at, cellEnd) : match[1].replaceAll('""', '"'));
    at = cellEnd + 1;
  }
  return cells;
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
