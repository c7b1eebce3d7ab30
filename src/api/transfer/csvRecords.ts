/** Turns the rows of a CSV file into items, after checking its header against the table's keys. */
import { keysOf } from '../../item/indexes.ts';
import type { Json } from '../errors.ts';
import type { Table } from '../table/table.ts';
import { CsvRows, fieldsOfLine } from './csvRows.ts';
import type { Row } from './csvRows.ts';
import { UnreadableFileError } from './inputLines.ts';
import type { Line } from './inputLines.ts';

/**
 * One input record, or the reason why it is invalid (`fault`). `json` has the form of a line of
 * DynamoDB JSON, and `length` estimates its memory use.
 */
export type InputRecord = { readonly line: number; readonly length: number } & (
  | { readonly json: Json }
  | { readonly fault: string }
);

export interface CsvFormat {
  /**
   * If undefined, the delimiter is detected: the first of `delimiters` with which the header has
   * the table's keys, or else a comma.
   */
  readonly delimiter: string | undefined;
  /** Defaults to the first row. */
  readonly header: readonly string[] | undefined;
}

const delimiters = [',', ';', '\t', '|'];
/** Spreadsheets write this line above the header. */
const delimiterLine = /^sep=([,;:|\t ])$/i;
const listedColumnsMax = 8;

const quoted = (text: string): string => JSON.stringify(text.slice(0, 40));
const isBlank = (text: string): boolean => text.trim() === '';

function delimiterFor(header: string, keys: readonly string[]): string | undefined {
  return delimiters.find((delimiter) => {
    const names = fieldsOfLine(header, delimiter);
    return keys.every((key) => names?.includes(key));
  });
}

function findHeaderProblem(header: readonly string[], keys: readonly string[]): string | undefined {
  const seen = new Set<string>();
  for (const name of header) {
    if (name !== '' && seen.has(name)) return `the header has the column ${quoted(name)} twice`;
    seen.add(name);
  }
  const key = keys.find((name) => !seen.has(name));
  if (key === undefined) return undefined;
  const problem = `the header has no column for the key ${quoted(key)}`;
  const similarName = header.find((name) => name.trim().toLowerCase() === key.toLowerCase());
  if (similarName !== undefined)
    return `${problem}; names must match exactly, so rename ${quoted(similarName)}`;
  const suggestedDelimiter = header.length === 1 ? delimiterFor(header[0]!, keys) : undefined;
  if (suggestedDelimiter !== undefined)
    return `${problem}; set Delimiter to ${quoted(suggestedDelimiter)}`;
  const columnList = header.slice(0, listedColumnsMax).map(quoted).join(', ');
  return `${problem}; begin the file with its column names, or set HeaderList and Delimiter. Found: ${columnList}`;
}

export class CsvRecords {
  readonly #keys: readonly string[];
  /** Keys of the table and its indexes have their declared types; other columns are strings. */
  readonly #types: ReadonlyMap<string, string>;
  readonly #format: CsvFormat;
  #delimiter: string | undefined;
  #rows: CsvRows | undefined;
  #header: readonly string[] | undefined;

  constructor(table: Table, format: CsvFormat) {
    this.#keys = keysOf(table).map(({ name }) => name);
    const keyAttributes = [table, ...(table.global ?? [])].flatMap(keysOf);
    this.#types = new Map(keyAttributes.map(({ name, type }) => [name, type]));
    this.#format = format;
    this.#delimiter = format.delimiter;
  }

  *add(lines: readonly Line[], options?: { readonly isLast: boolean }): Generator<InputRecord> {
    const rest = this.#rows === undefined ? this.#startParsing(lines) : lines;
    for (const row of this.#rows?.add(rest, options) ?? []) {
      // Spreadsheets write an empty row as its delimiters.
      if ('fields' in row && row.fields.every(isBlank)) continue;
      const isHeader = this.#header === undefined && this.#format.header === undefined;
      this.#header ??= this.#validateHeader(row);
      if (!isHeader) yield this.#recordOf(row, this.#header);
    }
  }

  /** Chooses the delimiter at the first line with content, and returns the lines from there. */
  #startParsing(lines: readonly Line[]): readonly Line[] {
    for (const [i, { text }] of lines.entries()) {
      const declared = delimiterLine.exec(text)?.[1];
      this.#delimiter ??= declared;
      if (declared !== undefined || /^[\s,;|]*$/.test(text)) continue;
      if (this.#format.header === undefined) this.#delimiter ??= delimiterFor(text, this.#keys);
      this.#rows = new CsvRows(this.#delimiter ?? ',');
      return lines.slice(i);
    }
    return [];
  }

  #validateHeader(row: Row): readonly string[] {
    const header = this.#format.header ?? ('fields' in row ? row.fields : []);
    const isUnreadable = this.#format.header === undefined && 'fault' in row;
    const fault = isUnreadable ? row.fault : findHeaderProblem(header, this.#keys);
    if (fault !== undefined) throw new UnreadableFileError(fault, row.line);
    // Spreadsheets pad every row to the widest one.
    return header.slice(0, header.findLastIndex((name) => name !== '') + 1);
  }

  #recordOf(row: Row, header: readonly string[]): InputRecord {
    const { line } = row;
    const invalidRecord = (fault: string): InputRecord => ({ line, length: 0, fault });
    if ('fault' in row) return invalidRecord(row.fault);
    const { fields } = row;
    if (fields.length < header.length || fields.slice(header.length).some(Boolean))
      return invalidRecord(`it has ${fields.length} columns, but the header has ${header.length}`);
    const unnamedColumn = header.findIndex((name, i) => name === '' && fields[i] !== '');
    if (unnamedColumn >= 0)
      return invalidRecord(`column ${unnamedColumn + 1} has a value, but no name in the header`);
    const nonEmptyFields = header
      .map((name, i) => [name, fields[i]!] as const)
      .filter(([, text]) => text);
    const Item = Object.fromEntries(
      nonEmptyFields.map(([name, text]) => [name, { [this.#types.get(name) ?? 'S']: text }]),
    );
    const length = nonEmptyFields.reduce((sum, [name, text]) => sum + name.length + text.length, 0);
    return { line, length, json: { Item } };
  }
}
