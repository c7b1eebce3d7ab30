/**
 * Detects the format of a history file from its first bytes. File names are ignored, because every
 * tool means something different by `history.txt`. Text that matches no other format is treated as
 * Bisim's own JSON Lines, whose reader reports what it expected.
 */
import { isCallWord } from './foreign/eventKinds.ts';
import { operationFieldCount, recognizeFields, type DeclaredFields } from './foreign/fieldNames.ts';
import type { HistoryForm } from './form.ts';

/**
 * `lines` is Bisim's own format. The two `session` formats are those of isolation checkers, which
 * group transactions by client session.
 */
export type Format =
  | 'lines'
  | 'json'
  | 'edn'
  | 'jepsen-log'
  | 'csv'
  | 'session-lines'
  | 'session-json';

const ednStart = /^(?:[\s([,]|;[^\n]*\n)*(?:#[\w./-]+\s*)?\{\s*:/;

/**
 * A line of a Jepsen log or history.txt: process, type, function and value. Jepsen separates them by
 * tabs, which tells a process with a name from a key in a printed map.
 */
export const jepsenLogLine =
  /(?:^|\s)(-?\d+|:nemesis|[:"]\S+(?= *\t))\s+:(invoke|ok|fail|info)\s+:?(\S+)(?:\s+(.*))?$/;

/**
 * A read or write with its key, value, session and transaction. Some tools append an operation
 * number.
 */
export const sessionLine = /^([rw])\((-?\d+),(-?\d+),(\d+),(-?\d+)(?:,\d+)?\)$/;

/** JSON preceded by comment lines that start with `#`. */
const jsonAfterComments = /^(?:#[^\n]*\n\s*)+[[{]/;

/**
 * A list of sessions, each a list of transactions, either at the top level or in an object's `data`
 * field.
 */
const sessionsStart =
  /^(?:\{[^[]*"data"\s*:\s*)?\[\s*(?:\[\s*\]\s*,\s*)*\[\s*\{\s*"(?:events|committed)"/;

/** The number of lines to search for a table's header or a log's first operation. */
const preambleLinesMax = 200;

/** The declared formats that have only one syntax. */
const syntaxes: Partial<Record<HistoryForm['format'] & {}, Format>> = {
  'jepsen-log': 'jepsen-log',
  table: 'csv',
  plume: 'session-lines',
  dbcop: 'session-json',
};

export function formatOf(head: string, { format, fields }: HistoryForm): Format {
  const detected = detectFormat(head, fields);
  if (format === undefined) return detected === 'lines' && fields !== undefined ? 'json' : detected;
  const hasRecords = detected === 'edn' || detected === 'csv' || detected === 'json';
  return syntaxes[format] ?? (hasRecords ? detected : format === 'bisim' ? 'lines' : 'json');
}

function detectFormat(head: string, fields: DeclaredFields | undefined): Format {
  const text = head.trimStart();
  if (ednStart.test(text)) return 'edn';
  if (sessionsStart.test(text)) return 'session-json';
  if (text.startsWith('[') || jsonAfterComments.test(text)) return 'json';
  if (text.startsWith('{')) return startsWithNativeLine(text) ? 'lines' : 'json';
  const lines = text.split('\n', preambleLinesMax).map((line) => line.trimEnd());
  if (sessionLine.test(lines[0] ?? '')) return 'session-lines';
  if (lines.some((line) => jepsenLogLine.test(line))) return 'jepsen-log';
  return headerDelimiter(lines, fields) === undefined ? 'lines' : 'csv';
}

/**
 * Returns true if the first line is a record in Bisim's format, or is invalid JSON that Bisim's
 * reader should report.
 */
function startsWithNativeLine(text: string): boolean {
  const end = text.indexOf('\n');
  const firstLine = end === -1 ? text : text.slice(0, end);
  let parsed: unknown;
  try {
    parsed = JSON.parse(firstLine);
  } catch {
    // The head may end within a long line, such as an object that wraps a whole history.
    if (end === -1)
      return !/\[\s*\{/.test(firstLine) || /^\{\s*"(?:process|op|type)"/.test(firstLine);
    // A first line with only the opening brace, or the start of a field or a list, indicates JSON
    // that spans several lines.
    return !/^\{\s*(?:"[^"]*"\s*:\s*[^{}]*,?\s*)?$|\[\s*$/.test(firstLine);
  }
  return isNativeRecord(parsed as Record<string, unknown>);
}

/** Returns true for an operation or event in Bisim's format, which needs no conversion. */
export function isNativeRecord(record: Record<string, unknown>): boolean {
  const { op, type } = record;
  if (namesProcessOtherwise(record)) return false;
  if (type === 'invoke' || type === 'return') return !('f' in record) && !hasJepsenValue(record);
  if (isCallWord(type)) return false;
  if (typeof type === 'string') {
    return 'process' in record && !('f' in record) && !('value' in record);
  }
  return typeof op === 'string' && 'invoke' in record && ('return' in record || 'status' in record);
}

/** Whether a field such as `thread`, or the id of an event, takes the place of `process`. */
function namesProcessOtherwise(record: Record<string, unknown>): boolean {
  if ('process' in record) return false;
  const fields = recognizeFields(Object.keys(record));
  return fields.has('process') || (fields.has('id') && fields.has('type'));
}

/**
 * Recognizes an event of Elle, Jepsen's transaction checker. Unlike other Jepsen events it has no
 * `f` (function) field, so it is recognized by having a value but no `op`.
 */
function hasJepsenValue({ op, value }: Record<string, unknown>): boolean {
  return op === undefined && value !== undefined;
}

/** The delimiter of the table header, which is the first line that names an operation's fields. */
export function headerDelimiter(
  lines: readonly string[],
  fields?: DeclaredFields,
): string | undefined {
  for (const line of lines) {
    // Skips JSON and EDN records, which can look like a header when split at their commas.
    if (/^[\s[(]*\{/.test(line)) continue;
    for (const delimiter of [',', ';', '\t', '|']) {
      const names = line.split(delimiter).map((name) => name.trim().replace(/^"(.*)"$/, '$1'));
      if (names.length > 2 && operationFieldCount(recognizeFields(names, fields)) > 2)
        return delimiter;
    }
  }
  return undefined;
}
