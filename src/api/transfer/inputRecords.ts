/**
 * From the bytes of a file that is to be loaded to its records. What must hold: however much a file unpacks to, and
 * however long its lines are, little of it is in memory; the same file gives the same records.
 */
import { pipeline, Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { parse } from 'csv-parse';
import { keysOf } from '../../item/indexes.ts';
import { ApiError } from '../errors.ts';
import type { Json } from '../errors.ts';
import { parseBody } from '../input/body.ts';
import type { Table } from '../table/table.ts';

/** `json`: as a line of DynamoDB JSON has it. `length`: about what it takes of memory. */
export type InputRecord = { readonly line: number; readonly length: number } & (
  { readonly json: Json } | { readonly fault: string }
);

export interface InputFormat {
  readonly isGzip: boolean;
  /** Undefined: DynamoDB JSON. */
  readonly csv?: { readonly delimiter: string; readonly header: readonly string[] | undefined };
}

/** The largest item takes half of it, as a list of empty texts. Empty lines count with the next one. */
const lineLengthMax = 8 << 20;
/** The largest item takes less than half of it, as a text of quotes. */
const rowLengthMax = 2 << 20;
const pieceBytes = 64 << 10;
const faultLengthMax = 300;

/** Nothing after it can be read. */
class BrokenFile extends Error {}

const isBroken = (error: unknown): error is Error =>
  error instanceof BrokenFile ||
  /^(Z_|CSV_|INVALID_OPENING_QUOTE|ERR_ENCODING_)/.test(String((error as { code?: unknown }).code));

async function* textOf(bytes: AsyncIterable<Uint8Array>, isGzip: boolean): AsyncGenerator<string> {
  // Errors of either come out where it is read.
  const plain: AsyncIterable<Uint8Array> = isGzip
    ? pipeline(Readable.from(bytes, { objectMode: false }), createGunzip(), () => undefined)
    : bytes;
  const decoder = new TextDecoder('utf-8', { fatal: true });
  for await (const piece of plain)
    for (let at = 0; at < piece.length; at += pieceBytes)
      yield decoder.decode(piece.subarray(at, at + pieceBytes), { stream: true });
  // The last line needs no end of its own.
  yield `${decoder.decode()}\n`;
}

function jsonRecord(text: string, line: number): InputRecord {
  try {
    return { line, length: text.length, json: parseBody(text) };
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    return { line, length: 0, fault: 'it is not a JSON object' };
  }
}

async function* jsonRecords(texts: AsyncIterable<string>): AsyncGenerator<InputRecord> {
  let [begun, line, sinceRecord] = ['', 0, 0];
  for await (const text of texts) {
    const lines = text.split('\n');
    lines[0] = begun + lines[0]!;
    begun = lines.pop()!;
    sinceRecord += text.length;
    for (const each of lines) {
      line += 1;
      if (each.trim() === '') continue;
      sinceRecord = begun.length;
      yield jsonRecord(each, line);
    }
    if (sinceRecord > lineLengthMax)
      throw new BrokenFile(`no line ends within ${lineLengthMax} characters`);
  }
}

interface Row {
  readonly line: number;
  readonly fields: readonly string[];
}

/** The parser is fed by hand: as a stream it would drop the rows that it holds when it meets a fault. */
async function* rowsOf(texts: AsyncIterable<string>, delimiter: string): AsyncGenerator<Row> {
  const rows: Row[] = [];
  const parser = parse({
    delimiter,
    record_delimiter: ['\r\n', '\n'],
    relax_column_count: true,
    skip_empty_lines: true,
    on_record: (fields, { lines }) => void rows.push({ line: lines, fields }),
  }).on('error', () => undefined);
  let sinceRow = 0;
  for await (const text of texts) {
    const error = await new Promise<Error | null | undefined>((done) => parser.write(text, done));
    sinceRow = rows.length > 0 ? 0 : sinceRow + text.length;
    yield* rows.splice(0);
    if (error) throw error;
    // The parser's own limit does not count delimiters.
    if (sinceRow > rowLengthMax)
      throw new BrokenFile(`no row ends within ${rowLengthMax} characters`);
  }
  const error = await new Promise<Error | undefined>((done) => parser.end(done));
  yield* rows;
  if (error) throw error;
}

/** Keys of the table and its indexes have their types; all else is a text, and what is empty is left out. */
async function* csvRecords(
  rows: AsyncIterable<Row>,
  table: Table,
  given: readonly string[] | undefined,
): AsyncGenerator<InputRecord> {
  const keys = [table, ...(table.global ?? [])].flatMap(keysOf);
  const types = new Map(keys.map(({ name, type }) => [name, type]));
  let header = given;
  for await (const { line, fields } of rows) {
    if (header === undefined) {
      header = fields;
      if (new Set(header).size < header.length)
        throw new BrokenFile('the header has a duplicate column name');
    } else if (fields.length !== header.length) {
      yield {
        line,
        length: 0,
        fault: `it has ${fields.length} columns, the header ${header.length}`,
      };
    } else {
      const filled = header
        .map((name, i) => [name, fields[i]!] as const)
        .filter(([, text]) => text);
      const Item = Object.fromEntries(
        filled.map(([name, text]) => [name, { [types.get(name) ?? 'S']: text }]),
      );
      const length = filled.reduce((sum, [name, text]) => sum + name.length + text.length, 0);
      yield { line, length, json: { Item } };
    }
  }
}

/** A file that cannot be read to its end has a last record that says why. */
export async function* inputRecords(
  bytes: AsyncIterable<Uint8Array>,
  { isGzip, csv }: InputFormat,
  table: Table,
): AsyncGenerator<InputRecord> {
  const texts = textOf(bytes, isGzip);
  let line = 0;
  try {
    const records = csv
      ? csvRecords(rowsOf(texts, csv.delimiter), table, csv.header)
      : jsonRecords(texts);
    for await (const record of records) {
      line = record.line;
      yield record;
    }
  } catch (error) {
    if (!isBroken(error)) throw error;
    const why = error.message.slice(0, faultLengthMax).toWellFormed();
    yield { line: line + 1, length: 0, fault: `the file cannot be read from here on: ${why}` };
  }
}
