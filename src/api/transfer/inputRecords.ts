/**
 * Reads the records of an input file. Memory is bounded however large the decompressed file is, and
 * the same file always yields the same records, so a job can resume by counting them.
 *
 * `ION` and `ZSTD` are not supported.
 */
import { ApiError } from '../errors.ts';
import { parseBody } from '../input/body.ts';
import type { Table } from '../table/table.ts';
import { CsvRecords } from './csvRecords.ts';
import type { CsvFormat, InputRecord } from './csvRecords.ts';
import { rowLengthMax } from './csvRows.ts';
import { UnreadableFileError, linesOf, notUtf8Message } from './inputLines.ts';
import type { Line } from './inputLines.ts';

export type { InputRecord };

export interface InputFormat {
  readonly isGzip: boolean;
  /** Undefined for DynamoDB JSON. */
  readonly csv?: CsvFormat;
}

/**
 * Limits the length of one record, and of a run of empty lines. The longest JSON form of a valid
 * item, a list of empty strings, needs half of this.
 */
const recordLengthMax = 8 << 20;
const faultLengthMax = 500;

const isUnreadable = (error: unknown): error is Error =>
  error instanceof UnreadableFileError ||
  /^(Z_|CSV_)/.test(String((error as { code?: unknown }).code));

function jsonRecord({ number: line, text, isUtf8 }: Line): InputRecord {
  if (!isUtf8) return { line, length: 0, fault: notUtf8Message };
  try {
    return { line, length: text.length, json: parseBody(text) };
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    return { line, length: 0, fault: 'it is not a JSON object' };
  }
}

function* jsonRecords(lines: readonly Line[]): Generator<InputRecord> {
  for (const line of lines) if (line.text.trim() !== '') yield jsonRecord(line);
}

/** If the file cannot be read to its end, the last record says why. */
export async function* inputRecords(
  bytes: AsyncIterable<Uint8Array>,
  { isGzip, csv }: InputFormat,
  table: Table,
): AsyncGenerator<InputRecord> {
  const csvRecords = csv && new CsvRecords(table, csv);
  const lineBytesMax = csv ? rowLengthMax : recordLengthMax;
  let [line, lengthSinceRecord] = [0, 0];
  try {
    for await (const lines of linesOf(bytes, { isGzip, lineBytesMax })) {
      for (const { text, lineBreak } of lines) lengthSinceRecord += text.length + lineBreak.length;
      for (const record of csvRecords?.add(lines) ?? jsonRecords(lines)) {
        [line, lengthSinceRecord] = [record.line, 0];
        yield record;
      }
      if (lengthSinceRecord > recordLengthMax)
        throw new UnreadableFileError(`no record ends within ${recordLengthMax} characters`);
    }
    yield* csvRecords?.add([], { isLast: true }) ?? [];
  } catch (error) {
    if (!isUnreadable(error)) throw error;
    const reason = error.message.slice(0, faultLengthMax).toWellFormed();
    const faultLine = (error instanceof UnreadableFileError ? error.line : undefined) ?? line + 1;
    yield { line: faultLine, length: 0, fault: `the file cannot be read from here on: ${reason}` };
  }
}
