/**
 * Reads histories that other programs wrote. The text is split into records (JSON or EDN objects,
 * log lines or table rows), an adapter converts each record to Bisim's format, and `LineReader`
 * consumes the result. Every history is therefore validated by the same rules, and errors give the
 * original line.
 */
import { isUtf8 } from 'node:buffer';
import { isNativeRecord, type Format } from '../detectFormat.ts';
import { checkSingleHistory } from '../historyFile.ts';
import { HistoryFileError, lacksLocation, type LineReader } from '../lineReader.ts';
import { HistoryError } from '../../../../base/errors/historyError.ts';
import type { Adapter, Fields } from './adapter.ts';
import { recognizeFields } from './fieldNames.ts';
import { isJepsen, JepsenAdapter, readJepsenLog } from './jepsen.ts';
import { NamedFieldsAdapter } from './namedFields.ts';
import { isPorcupine, PorcupineAdapter } from './porcupine.ts';
import { initialValueOf, readObjectRecords } from './objectRecords.ts';

/** One record of a file, and the line on which it starts. */
export interface SourceRecord {
  readonly record: unknown;
  readonly line: number;
  /** The initial value of every key, if an object that encloses the records declares one. */
  readonly init?: unknown;
}

export type TextSource = AsyncIterable<string>;

export interface ForeignSource {
  readonly name: string;
  /** Whether to skip a truncated last record instead of failing. */
  readonly recover: boolean;
  /** The one-based index of the history to read, if the file contains several. */
  readonly history?: number;
  /** Receives the records, and reports of what is left out. */
  readonly reader: LineReader;
}

export async function readForeign(
  bytes: AsyncIterable<Buffer>,
  format: Exclude<Format, 'lines'>,
  source: ForeignSource,
): Promise<void> {
  const { reader } = source;
  const text = decodeUtf8(bytes, source.name);
  let adapter: Adapter | undefined;
  let initialValue: unknown;
  for await (const { record, line, init } of await splitRecords(text, format, source)) {
    initialValue ??= init;
    if (typeof record !== 'object' || record === null || Array.isArray(record)) {
      reader.record(record, line);
      continue;
    }
    if (isAnnotation(record as Fields)) {
      initialValue ??= initialValueOf(record as Fields);
      if (recognizeFields(Object.keys(record)).has('result')) reader.skippedLines.push(line);
      continue;
    }
    adapter ??= adapterFor(record as Fields);
    try {
      for (const converted of adapter.convert(record as Fields)) reader.record(converted, line);
    } catch (cause) {
      if (!lacksLocation(cause)) throw cause;
      throw new HistoryFileError(source.name, line, cause.message, cause);
    }
  }
  try {
    adapter?.finish?.();
  } catch (cause) {
    throw new HistoryError(`${source.name}: ${(cause as Error).message}`, { cause });
  }
  for (const field of adapter?.ignoredFields ?? []) reader.noteIgnoredField(field);
  const formatDefaults = {
    ...(initialValue === undefined ? {} : { init: initialValue }),
    // `timeless` means that the format has no timestamps.
    ...(format.startsWith('session') ? { timeless: true as const } : {}),
    ...adapter?.formatDefaults,
  };
  if (Object.keys(formatDefaults).length > 0) reader.facts.suggested = formatDefaults;
}

/**
 * Returns true for a record that describes the run, such as the start of a fault, instead of a
 * client operation.
 */
function isAnnotation(record: Fields): boolean {
  if ('f' in record || 'op' in record || 'Input' in record) return false;
  const fields = recognizeFields(Object.keys(record));
  return !(['process', 'op', 'key', 'value'] as const).some((field) => fields.has(field));
}

async function splitRecords(
  text: TextSource,
  format: Exclude<Format, 'lines'>,
  source: ForeignSource,
): Promise<AsyncIterable<SourceRecord>> {
  if (format === 'json' || format === 'edn') return readObjectRecords(text, format, source);
  checkSingleHistory(source.history, source.name);
  if (format === 'jepsen-log') return readJepsenLog(text, source);
  if (format === 'session-lines' || format === 'session-json') {
    const { readSessionJson, readSessionLines } = await import('./sessionRecords.ts');
    return (format === 'session-json' ? readSessionJson : readSessionLines)(text, source);
  }
  const { readTableRecords } = await import('./tableRecords.ts');
  return readTableRecords(text, source);
}

function adapterFor(firstRecord: Fields): Adapter {
  if (isNativeRecord(firstRecord)) return { convert: (record) => [record] };
  if (isJepsen(firstRecord)) return new JepsenAdapter();
  return isPorcupine(firstRecord) ? new PorcupineAdapter() : new NamedFieldsAdapter();
}

/** Decodes UTF-8 chunks. Invalid bytes cause an error that gives their line. */
async function* decodeUtf8(bytes: AsyncIterable<Buffer>, name: string): TextSource {
  const decoder = new TextDecoder('utf-8', { fatal: true });
  let lineNumber = 1;
  for await (const chunk of bytes) {
    let text: string;
    try {
      text = decoder.decode(chunk, { stream: true });
    } catch (cause) {
      const badLineIndex = chunk
        .toString('latin1')
        .split('\n')
        .findIndex((line) => !isUtf8(Buffer.from(line, 'latin1')));
      const problem =
        'not UTF-8 text: different bytes would be read as the same value; save it as UTF-8';
      throw new HistoryFileError(name, lineNumber + Math.max(0, badLineIndex), problem, cause);
    }
    yield text;
    for (let at = text.indexOf('\n'); at !== -1; at = text.indexOf('\n', at + 1)) lineNumber += 1;
  }
}
