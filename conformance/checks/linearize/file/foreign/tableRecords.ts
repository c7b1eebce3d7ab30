/**
 * Reads records from CSV and similar tables. Cells are separated by commas, semicolons, tabs or
 * bars, and are quoted if they contain the delimiter. The header is the first line that names the
 * fields of an operation. Titles above it and empty rows are skipped. Empty cells and `null` are
 * missing values.
 *
 * An unclosed quote is an error, and --recover skips that record only if it is the last.
 */
import { noteRetained } from '../../../../base/limits/heapLimit.ts';
import { isJson } from '../../../../base/text/exactJson.ts';
import { headerDelimiter } from '../detectFormat.ts';
import {
  checkRecordFits,
  HistoryFileError,
  lineLengthMax,
  valueReturningOps,
  type LineReader,
} from '../lineReader.ts';
import type { ForeignSource, SourceRecord, TextSource } from './foreignHistory.ts';
import { canonicalOperation, recognizeFields, type Field } from './fieldNames.ts';
import { showValue } from '../../../../base/text/showValue.ts';
import { reportMerged, Spellings, type ResolvedSpellings } from './spellings.ts';
import { textLines, type TextLine } from './textLines.ts';

export async function* readTableRecords(
  source: TextSource,
  file: ForeignSource,
): AsyncIterable<SourceRecord> {
  const { name, recover, reader } = file;
  let splitter: RowSplitter | undefined;
  let names: readonly string[] | undefined;
  const columnOf: Partial<Record<Field, number>> = {};
  const [process, key, value] = [new Spellings(), new Spellings(), new Spellings()];
  const spellings = { process, key };
  const { fields: declaredFields } = reader.form;
  const distinct: Set<string>[] = [];
  // The meaning of a spelling such as 3.20 depends on the whole file, so the rows from there on wait.
  const waiting: string[] = [];
  const parse = (cell: string): unknown => parseCell(cell, splitter!.delimiter);
  const toRecord = (cells: string[], line: number): SourceRecord => {
    const record: Record<string, unknown> = {};
    names!.forEach((field, at) => {
      const cell = cells[at] ?? '';
      if (/^\s*[[{]/.test(cell) && isJson(cell)) record[field] = reader.parseJson(cell, line);
      else record[field] = distinct[at]?.has(cell) ? cell : parse(cell);
    });
    return { record, line };
  };
  for await (const textLine of textLines(source, file)) {
    if (splitter === undefined) {
      const delimiter = headerDelimiter([textLine.text], declaredFields);
      if (delimiter === undefined) continue;
      splitter = new RowSplitter(name, delimiter);
    }
    const cells = splitter.push(textLine);
    for (const cell of cells ?? []) checkRecordFits(cell, name, splitter.line);
    if (cells === undefined || cells.every((cell) => cell.trim() === '')) continue;
    if (names === undefined) {
      names = cells.map((cell) => cell.trim());
      const repeated = names.find((each, at, all) => each !== '' && all.indexOf(each) < at);
      if (repeated !== undefined) reader.log.ignoreField(repeated);
      for (const [field, title] of recognizeFields(names, declaredFields))
        columnOf[field] = names.lastIndexOf(title);
      continue;
    }
    const { delimiter, line } = splitter;
    if (cells.length > names.length) {
      const problem = `${cells.length} cells for ${names.length} columns: quote any cell that contains a`;
      throw new HistoryFileError(name, line, `${problem} ${JSON.stringify(delimiter)}`);
    }
    if (textLine.lineBreak === '' && cells.length < names.length) {
      reader.log.facts.torn = line;
      if (recover) break;
      throw new HistoryFileError(name, line, 'the last row is truncated; use --recover to skip it');
    }
    const op = canonicalOperation(cells[columnOf.op ?? columnOf.type ?? -1]?.toLowerCase() ?? '');
    const isWrite = storingOperations.includes(op);
    const readField = valueReturningOps.includes(op) && ('result' in columnOf ? 'result' : 'value');
    let mustWait = waiting.length > 0;
    const keyCell = cells[columnOf.key ?? cells.length] ?? '';
    for (const field of dataFields) {
      const cell = cells[columnOf[field] ?? cells.length] ?? '';
      if ((cell === '' && field !== readField) || (isWrite && field === 'result')) continue;
      if (field === 'key' || field === 'process') spellings[field].noteWrite(cell, '');
      else if (isWrite && field !== 'from') value.noteWrite(cell, keyCell);
      else if (field === readField && cell !== '') value.noteRead(cell, keyCell);
      else value.note(cell);
      mustWait ||= cell !== String(parse(cell) ?? '');
    }
    noteRetained(textLine.text.length);
    if (mustWait) waiting.push(JSON.stringify([cells, line]));
    else yield toRecord(cells, line);
  }
  if (waiting.length === 0) return;
  const resolved = resolveSpellings({ process, key, value }, parse, reader);
  for (const field of dataFields) {
    const role = field === 'process' || field === 'key' ? field : 'value';
    distinct[columnOf[field] ?? -1] = resolved[role].distinct;
  }
  for (const row of waiting) yield toRecord(...(JSON.parse(row) as [string[], number]));
}

type Role = 'process' | 'key' | 'value';

function resolveSpellings(
  spellings: Record<Role, Spellings>,
  parse: (cell: string) => unknown,
  reader: LineReader,
): Record<Role, ResolvedSpellings> {
  const resolve = (role: Role): ResolvedSpellings =>
    spellings[role].resolve(parse, reader.form.spellings);
  const [process, key, value] = [resolve('process'), resolve('key'), resolve('value')];
  reader.files.at(-1)!.spellings = { key: key.unusual, value: value.unusual };
  reportMerged(value.merged, reader);
  const [texts] = [...value.separated, ...key.separated, ...process.separated];
  if (texts !== undefined) {
    const evidence = `the spellings ${showValue(texts)} may be one value`;
    reader.log.infer('spellings', 'distinct', { other: 'equal', evidence });
  }
  return { process, key, value };
}

const dataFields = ['process', 'key', 'value', 'from', 'to', 'result'] as const;
/** These store their value as it is, whereas `add` may calculate with it. */
const storingOperations = ['put', 'write', 'cas', 'enqueue', 'push'];
/** The limit on the cells and on the lines of a row, each of which takes more memory than its text. */
const rowPartsMax = 100_000;
const rowQuotesMax = 2_000_000;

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
  #quoteCount = 0;

  constructor(file: string, delimiter: string) {
    this.#file = file;
    this.delimiter = delimiter;
  }

  /** Returns the cells of the row, or undefined if it continues on the next line. */
  push({ text, line, lineBreak }: TextLine): string[] | undefined {
    if (this.#quoted === undefined) {
      this.line = line;
      if (!text.includes('"'))
        return text.split(this.delimiter, rowPartsMax).map((cell) => cell.trim());
      this.#cells = [];
      this.#rowLength = 0;
      this.#quoteCount = 0;
    }
    this.#rowLength += text.length + 1;
    this.#quoteCount += text.split('"', rowQuotesMax + 2).length - 1;
    if (this.#quoteCount > rowQuotesMax) this.#fail(`a row has over ${rowQuotesMax} quotes`);
    for (let at = 0; at <= text.length && this.#cells.length < rowPartsMax;)
      at = this.#readCell(text, at, line) + 1;
    if (this.#quoted === undefined) return this.#cells;
    const isTooLong = this.#rowLength > lineLengthMax || line - this.line > rowPartsMax;
    this.#quoted += lineBreak;
    if (lineBreak === '' || isTooLong) this.#fail('a quote is never closed');
    return undefined;
  }

  /** Reads a cell, or its part on this line. Returns the position of its end. */
  #readCell(text: string, from: number, line: number): number {
    openingQuote.lastIndex = from;
    if (this.#quoted === undefined && !openingQuote.test(text)) {
      const cell = text.slice(from, this.#cellEnd(text, from));
      if (cell.split('"').length % 2 === 0) this.#fail('a cell has a stray quote', line);
      this.#cells.push(cell.trim());
      return from + cell.length;
    }
    const start = this.#quoted === undefined ? openingQuote.lastIndex : from;
    let close = text.indexOf('"', start);
    while (close !== -1 && text[close + 1] === '"') close = text.indexOf('"', close + 2);
    const part = text.slice(start, close === -1 ? undefined : close).replaceAll('""', '"');
    const content = (this.#quoted ?? '') + part;
    this.#quoted = close === -1 ? content : undefined;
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

/** Parses a number or a boolean if possible. Between semicolons, a comma is a decimal point. */
function parseCell(cell: string, delimiter: string): unknown {
  const text = cell.trim();
  if (text.length > exactDigitsMax && delimiter !== ';') return text;
  const lower = text.toLowerCase();
  if (nullWords.includes(lower)) return null;
  if (lower === 'true' || lower === 'false') return lower === 'true';
  if (delimiter === ';' && /^-?\d+,\d+$/.test(text)) return parseCell(text.replace(',', '.'), ',');
  if (text.length <= exactDigitsMax && /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:e[-+]?\d+)?$/i.test(text)) {
    return Number(text);
  }
  return text;
}
