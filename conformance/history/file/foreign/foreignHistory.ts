/**
 * Reads histories that other programs wrote. The text is split into records (JSON or EDN objects,
 * log lines or table rows), an adapter converts each record to Bisim's format, and `LineReader`
 * consumes the result. Every history is therefore validated by the same rules, and errors give the
 * original line.
 */
import { isUtf8 } from 'node:buffer';
import type { Format } from '../formatOf.ts';
import { isOwnRecord } from '../formatOf.ts';
import { refuseNumber } from '../historyFile.ts';
import { HistoryFileError } from '../lineReader.ts';
import type { LineReader } from '../lineReader.ts';
import { HistoryError } from '../../operation.ts';
import type { Adapter, Fields } from './adapter.ts';
import { fieldsNamed } from './fieldNames.ts';
import { isJepsen, JepsenEvents, loggedRecords } from './jepsen.ts';
import { NamedRecords } from './namedFields.ts';
import { isPorcupine, PorcupineOperations } from './porcupine.ts';
import { firstIn, pieceRecords } from './pieceRecords.ts';

/** One record of a file, and the line on which it starts. */
export interface Placed {
  readonly record: unknown;
  readonly line: number;
  /** The initial value of every key, if an object that encloses the records declares one. */
  readonly init?: unknown;
}

export type TextSource = AsyncIterable<string>;

export interface ForeignSource {
  readonly name: string;
  readonly recover: boolean;
  readonly history?: number;
}

export async function readForeign(
  bytes: AsyncIterable<Buffer>,
  format: Exclude<Format, 'lines'>,
  source: ForeignSource,
  reader: LineReader,
): Promise<void> {
  const text = textOf(bytes, source.name);
  let adapter: Adapter | undefined;
  let begun: unknown;
  for await (const { record, line, init } of await recordsOf(text, format, source)) {
    begun ??= init;
    if (typeof record !== 'object' || record === null || Array.isArray(record)) {
      reader.record(record, line);
      continue;
    }
    if (isRemark(record as Fields)) {
      begun ??= firstIn(record as Fields);
      continue;
    }
    adapter ??= adapterFor(record as Fields);
    try {
      for (const own of adapter.take(record as Fields)) reader.record(own, line);
    } catch (cause) {
      if (cause instanceof HistoryFileError || !(cause instanceof HistoryError)) throw cause;
      throw new HistoryFileError(source.name, line, cause.message, cause);
    }
  }
  try {
    adapter?.finish?.();
  } catch (cause) {
    throw new HistoryError(`${source.name}: ${(cause as Error).message}`, { cause });
  }
  for (const field of adapter?.unread ?? []) reader.noteUnread(field);
  const suggested = {
    ...(begun === undefined ? {} : { init: begun }),
    ...(format.startsWith('session') ? { timeless: true as const } : {}),
    ...adapter?.suggested,
  };
  if (Object.keys(suggested).length > 0) reader.suggest(suggested);
}

/**
 * Returns true for a record that describes the run, such as the start of a fault, instead of a
 * client operation.
 */
function isRemark(record: Fields): boolean {
  if ('f' in record || 'op' in record || 'Input' in record) return false;
  const fields = fieldsNamed(Object.keys(record));
  return !(['process', 'op', 'key', 'value'] as const).some((field) => fields.has(field));
}

async function recordsOf(
  text: TextSource,
  format: Exclude<Format, 'lines'>,
  source: ForeignSource,
): Promise<AsyncIterable<Placed>> {
  if (format === 'json' || format === 'edn') return pieceRecords(text, format, source);
  refuseNumber(source.history, source.name);
  if (format === 'jepsen-log') return loggedRecords(text, source);
  if (format === 'session-lines' || format === 'session-json') {
    const { jsonSessions: readSessionJson, linedSessions: readSessionLines } = await import('./sessionRecords.ts');
    return (format === 'session-json' ? readSessionJson : readSessionLines)(text, source);
  }
  const { tableRecords: readTableRecords } = await import('./tableRecords.ts');
  return readTableRecords(text, source);
}

function adapterFor(first: Fields): Adapter {
  if (isOwnRecord(first)) return { take: (record) => [record] };
  if (isJepsen(first)) return new JepsenEvents();
  return isPorcupine(first) ? new PorcupineOperations() : new NamedRecords();
}

/** Decodes UTF-8 chunks. Invalid bytes cause an error that gives their line. */
async function* textOf(bytes: AsyncIterable<Buffer>, name: string): TextSource {
  const decoder = new TextDecoder('utf-8', { fatal: true });
  let lines = 1;
  for await (const chunk of bytes) {
    let text: string;
    try {
      text = decoder.decode(chunk, { stream: true });
    } catch (cause) {
      const bad = chunk
        .toString('latin1')
        .split('\n')
        .findIndex((line) => !isUtf8(Buffer.from(line, 'latin1')));
      const what =
        'not UTF-8 text: different bytes would be read as the same value; save it as UTF-8';
      throw new HistoryFileError(name, lines + Math.max(0, bad), what, cause);
    }
    yield text;
    for (let at = text.indexOf('\n'); at !== -1; at = text.indexOf('\n', at + 1)) lines += 1;
  }
}
