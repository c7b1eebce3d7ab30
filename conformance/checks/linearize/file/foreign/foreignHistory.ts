/**
 * Reads histories that other programs wrote. The text is split into records (JSON or EDN objects,
 * log lines or table rows), an adapter converts each record to Bisim's format, and `LineReader`
 * consumes the result. Every history is therefore validated by the same rules, and errors give the
 * original line.
 */
import { isNativeRecord, type Format } from '../detectFormat.ts';
import { checkSingleHistory } from '../historyFile.ts';
import { HistoryFileError, lacksLocation, type LineReader } from '../lineReader.ts';
import { HistoryError } from '../../../../base/errors/historyError.ts';
import { HeapLimit } from '../../../../base/limits/heapLimit.ts';
import { decodeChunks, decodeCutChunks } from '../../../../base/io/utf8.ts';
import { operationFields } from '../../../../project/binding/operation.ts';
import { checkNotJepsen, contradiction, type HistoryForm, type Revision } from '../form.ts';
import { origin, type Adapter, type ConvertedRecord, type Fields } from './adapter.ts';
import { optionalFields, recognizeFields } from './fieldNames.ts';
import { isJepsen, JepsenAdapter } from './jepsen.ts';
import { readJepsenLog } from './jepsenLog.ts';
import { NamedFieldsAdapter } from './namedFields.ts';
import { isPorcupine, isPorcupineEvent, PorcupineAdapter } from './porcupine.ts';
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

/** Returns a result if the file must be read again in that form. The reader is then useless. */
export async function readForeign(
  bytes: AsyncIterable<Buffer>,
  format: Exclude<Format, 'lines'>,
  source: ForeignSource,
): Promise<Revision | undefined> {
  const { reader, name } = source;
  const text = (source.recover ? decodeCutChunks : decodeChunks)(bytes, name);
  if (format === 'edn' || format === 'jepsen-log') reader.log.facts.isEdn = true;
  let adapter: Adapter | undefined;
  let initialValue: unknown;
  /** In Jepsen's events, an error may be due to the wrong form, so it waits for the survey. */
  let failure: HistoryError | undefined;
  for await (const { record, line, init } of await splitRecords(text, format, source)) {
    initialValue ??= init;
    if (typeof record !== 'object' || record === null || Array.isArray(record)) {
      reader.record(record, line);
      continue;
    }
    if (isAnnotation(record as Fields, reader.form) && !adapter?.isResponse?.(record as Fields)) {
      initialValue ??= initialValueOf(record as Fields);
      if (recognizeFields(Object.keys(record)).has('result')) reader.log.skippedLines.push(line);
      continue;
    }
    adapter ??= adapterFor(record as Fields, format, source, line);
    try {
      const converted = adapter.convert(record as Fields, line);
      if (failure === undefined) addRecords(reader, converted, line);
    } catch (cause) {
      if (!(cause instanceof HistoryError) || cause instanceof HeapLimit) throw cause;
      failure ??= lacksLocation(cause)
        ? new HistoryFileError(name, line, cause.message, cause)
        : cause;
      if (!(adapter instanceof JepsenAdapter)) throw failure;
    }
  }
  const revision = await adapter?.revision?.();
  if (revision !== undefined) return revision;
  if (failure !== undefined) throw failure;
  try {
    addRecords(reader, adapter?.finish?.() ?? [], 0);
  } catch (cause) {
    if (!lacksLocation(cause)) throw cause;
    throw new HistoryError(`${name}: ${cause.message}`, { cause });
  }
  const formatDefaults = {
    // `timeless` means that the format has no timestamps.
    ...(format.startsWith('session') ? { timeless: true as const } : {}),
    ...adapter?.formatDefaults,
    ...(initialValue === undefined ? {} : { init: initialValue, isInitGuessed: false }),
  };
  if (Object.keys(formatDefaults).length > 0) reader.log.facts.suggested = formatDefaults;
  return undefined;
}

function addRecords(reader: LineReader, records: readonly ConvertedRecord[], line: number): void {
  for (const record of records)
    reader.record(record, record[origin]?.line ?? line, record[origin]?.isTimeUnknown);
}

/**
 * Returns true for a record that describes the run, such as the start of a fault, instead of a
 * client operation.
 */
function isAnnotation(record: Fields, form: HistoryForm): boolean {
  if ('f' in record || 'op' in record || 'Input' in record) return false;
  const fields = recognizeFields(Object.keys(record), form.fields);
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

type RecordKind = 'bisim' | 'jepsen' | 'porcupine' | 'records';

/** The formats whose name follows from their syntax. */
const formatsBySyntax: Partial<Record<Format, HistoryForm['format'] & {}>> = {
  'jepsen-log': 'jepsen-log',
  'session-lines': 'plume',
  'session-json': 'dbcop',
};

function adapterFor(first: Fields, syntax: Format, source: ForeignSource, line: number): Adapter {
  const { reader, name } = source;
  const kind = recordKindOf(first, reader.form);
  const isTable = syntax === 'csv' && kind !== 'jepsen';
  reader.log.infer('format', formatsBySyntax[syntax] ?? (isTable ? 'table' : kind));
  if (kind === 'jepsen') return new JepsenAdapter(reader);
  // Events with named fields may be declared to be in the order of their lines.
  const { order, ...otherChoices } = reader.form;
  const mayHaveOrder = order === 'lines' && (kind === 'records' || isPorcupineEvent(first));
  checkNotJepsen(mayHaveOrder ? otherChoices : reader.form, name);
  if (kind === 'bisim') return { convert: (record) => [withDefaults(record, reader)] };
  if (kind === 'records') return new NamedFieldsAdapter(reader);
  if (isPorcupine(first)) return new PorcupineAdapter(reader);
  const { message } = contradiction('format', kind, 'this record lacks Input, Call or Return');
  throw new HistoryFileError(name, line, message);
}

/** In a table or an array, an operation without a status has completed if it has an end time. */
function withDefaults(record: Fields, { log }: LineReader): Fields {
  const filled = { ...record };
  for (const field of optionalFields) if (filled[field] === null) delete filled[field];
  if ('type' in record || (record['status'] ?? null) !== null) return filled;
  log.outcomes.note(record, operationFields);
  return { ...filled, status: (record['return'] ?? null) === null ? 'info' : 'ok' };
}

function recordKindOf(first: Fields, { format, fields }: HistoryForm): RecordKind {
  if (format === 'bisim' || format === 'jepsen' || format === 'porcupine') return format;
  if (format === 'records') return format;
  if (fields !== undefined) {
    // Porcupine nests the fields of a call, so a name at the top level means other records.
    const isNested = Object.values(fields).every((name) => !(name in first));
    return isPorcupine(first) && isNested ? 'porcupine' : 'records';
  }
  // Without a status, a record may have its outcome in a field of another name.
  if (isNativeRecord(first)) return 'type' in first || 'status' in first ? 'bisim' : 'records';
  if (isJepsen(first)) return 'jepsen';
  return isPorcupine(first) ? 'porcupine' : 'records';
}
