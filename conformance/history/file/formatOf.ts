/**
 * What a history is written in, by its first bytes alone: names of files say little, as everybody's
 * `history.txt` is something else. What nothing else fits is taken for lines of our own format,
 * whose reader says what it expected.
 */
import { fieldsNamed } from './foreign/fieldNames.ts';

export type Format =
  'lines' | 'json' | 'edn' | 'jepsen-log' | 'csv' | 'session-lines' | 'session-json';

const edn = /^(?:[\s([,]|;[^\n]*\n)*(?:#[\w./-]+\s*)?\{\s*:/;

/** What Jepsen logs, and keeps as history.txt: process, type, function, value. */
export const logged = /(?:^|\s)(\d+|:nemesis)\s+:(invoke|ok|fail|info)\s+:?(\S+)(?:\s+(.*))?$/;

/** A read or a write, and of which session and transaction: some add a number of its own. */
export const sessionLine = /^([rw])\((-?\d+),(-?\d+),(\d+),(-?\d+)(?:,\d+)?\)$/;

/** Objects below lines that begin with `#`. */
const belowRemarks = /^(?:#[^\n]*\n\s*)+[[{]/;

/** Lists of sessions, which are lists of transactions, by themselves or as the data of an object. */
const sessions =
  /^(?:\{[^[]*"data"\s*:\s*)?\[\s*(?:\[\s*\]\s*,\s*)*\[\s*\{\s*"(?:events|committed)"/;

/** So many lines may stand above the header of a table, or the first operation of a log. */
const linesAbove = 200;

export function formatOf(head: string): Format {
  const text = head.trimStart();
  if (edn.test(text)) return 'edn';
  if (sessions.test(text)) return 'session-json';
  if (text.startsWith('[') || belowRemarks.test(text)) return 'json';
  if (text.startsWith('{')) return isOwnLine(text) ? 'lines' : 'json';
  const lines = text.split('\n', linesAbove).map((line) => line.trimEnd());
  if (sessionLine.test(lines[0] ?? '')) return 'session-lines';
  if (lines.some((line) => logged.test(line))) return 'jepsen-log';
  return headerOf(lines) === undefined ? 'lines' : 'csv';
}

/** One object in our own fields on the first line; or a broken one, which our own reader explains. */
function isOwnLine(text: string): boolean {
  const end = text.indexOf('\n');
  const first = end === -1 ? text : text.slice(0, end);
  let parsed: unknown;
  try {
    parsed = JSON.parse(first);
  } catch {
    // Over several lines: nothing but the bracket, or a field, stands on the first one.
    return !/^\{\s*(?:"[^"]*"\s*:\s*[^{}]*,?\s*)?$/.test(first) || end === -1;
  }
  return isOwnRecord(parsed as Record<string, unknown>);
}

/** Our own operations and events, which are taken as they are. */
export function isOwnRecord(record: Record<string, unknown>): boolean {
  const { op, type } = record;
  if (type === 'invoke' || type === 'return') return !('f' in record) && !hasJepsenValue(record);
  if (typeof type === 'string') {
    return 'process' in record && !('f' in record) && !('value' in record);
  }
  return typeof op === 'string' && 'invoke' in record && ('return' in record || 'status' in record);
}

/** Elle's events have no function: a value that is a list of reads and writes says it. */
function hasJepsenValue({ op, value }: Record<string, unknown>): boolean {
  return op === undefined && value !== undefined;
}

interface Header {
  /** From 1. */
  readonly line: number;
  readonly delimiter: string;
}

/** The first line that names the fields of an operation. */
export function headerOf(lines: readonly string[]): Header | undefined {
  for (const [at, line] of lines.entries()) {
    // Split at its commas, a JSON or EDN record can look like a header.
    if (/^[\s[(]*\{/.test(line)) continue;
    for (const delimiter of [',', ';', '\t', '|']) {
      const names = line.split(delimiter).map((name) => name.trim().replace(/^"(.*)"$/, '$1'));
      if (names.length > 2 && fieldsNamed(names).size > 2) return { line: at + 1, delimiter };
    }
  }
  return undefined;
}
