/**
 * The adapter for the events of Jepsen, Knossos, Elle and Maelstrom: `{type, process, f, value}`,
 * where the type is invoke, ok, fail or info. As in Jepsen's own checkers, only the order of events
 * matters, so their positions serve as timestamps. The nemesis is not a client, and its events are
 * skipped.
 */
import type { Suggested } from '../../columns.ts';
import { HistoryError } from '../../operation.ts';
import { logged } from '../formatOf.ts';
import { asking, HistoryFileError } from '../lineReader.ts';
import type { Adapter, Fields } from './adapter.ts';
import { EdnReader } from './edn.ts';
import type { ForeignSource, Placed, TextSource } from './foreignHistory.ts';
import { operationNamed } from './fieldNames.ts';
import { textLines } from './textLines.ts';
import { ToldFields } from './adapter.ts';

interface Open {
  readonly value: unknown;
  readonly isKeyed: boolean;
}

interface Call {
  readonly op: string;
  readonly key: unknown;
  readonly value: unknown;
  readonly isKeyed: boolean;
}

const types = ['invoke', 'ok', 'fail', 'info'];

/** The fields that are read, and Jepsen's own annotations, which no checker needs. */
const knownFields = new Set([
  ...'type f key value result output index process client thread worker'.split(' '),
  ...'time error exception node'.split(' '),
]);

/** Recognizes a Jepsen event. Elle's own histories omit `f`, and some histories omit `process`. */
export function isJepsen(record: Fields): boolean {
  if ('f' in record) return 'type' in record;
  return types.includes(typeOf(record)) && 'value' in record && !('op' in record);
}

/** Returns the event type, ignoring case and punctuation such as a keyword's colon. */
function typeOf({ type }: Fields): string {
  const word = typeof type === 'string' ? type.toLowerCase().replace(/[^a-z]/g, '') : '';
  return word === 'unknown' ? 'info' : word;
}

export class JepsenEvents implements Adapter {
  readonly #open = new Map<unknown, Open>();
  /** The time of each process's latest event. */
  readonly #seen = new Map<unknown, number>();
  #time = -1;
  readonly #nameless = new NamelessCalls();
  /**
   * Whether the latest call had a `[key value]` tuple. A completion such as `[1 2]` does not by
   * itself show whether 1 is a key.
   */
  #isKeyed = false;
  readonly #told = new ToldFields();
  readonly unread = new Set<string>();
  suggested: Suggested | undefined;

  finish(): void {
    this.#told.refuseUntold();
  }

  take(event: Fields): readonly Fields[] {
    const { index, f, key } = event;
    const type = typeOf(event);
    const value = type === 'ok' ? seenIn(event) : event['value'];
    if (!types.includes(type)) {
      const found = JSON.stringify(event['type']) ?? 'nothing';
      throw new HistoryError(`field "type": expected ${types.join(', ')}, found ${found}`);
    }
    const who = event['process'] ?? event['client'] ?? event['thread'] ?? event['worker'];
    const process = plain(who ?? this.#nameless.nameOf(type, event));
    const isLater = Number.isSafeInteger(index) && (index as number) > this.#time;
    this.#time = isLater ? (index as number) : this.#time + 1;
    if (process === 'nemesis') return [];
    for (const field in event) if (!knownFields.has(field)) this.unread.add(field);
    const time = this.#time;
    const told = key === undefined ? {} : { key };
    if (type === 'invoke') {
      const { isKeyed, ...call } = callOf(plain(f), value, told);
      this.#told.called(call.op, 'value' in event);
      this.#isKeyed = isKeyed;
      this.#open.set(process, { value: call.value, isKeyed });
      this.#seen.set(process, time);
      return [{ type, process, ...call, time }];
    }
    const open = this.#open.get(process);
    this.#open.delete(process);
    const end = { type: 'return', process, status: type, time };
    if (type === 'ok') this.#told.ended(operationNamed(String(plain(f))), value !== undefined);
    // Stores written in Go, including Porcupine's example, return the empty string for an unwritten
    // key.
    if (key !== undefined && value === '' && type === 'ok') this.suggested ??= { init: '' };
    if (open !== undefined) {
      this.#seen.set(process, time);
      return [type === 'ok' ? { ...end, result: resultOf(plain(f), value, open) } : end];
    }
    // Only the completion was recorded. The call may have started at any time after the process's
    // previous event.
    const began = (this.#seen.get(process) ?? -1) + 0.5;
    this.#seen.set(process, time);
    const { isKeyed, ...call } = callOf(plain(f), value, told, this.#isKeyed);
    const begin = { type: 'invoke', process, ...call, time: began };
    const result = resultOf(plain(f), value, { value: call.value, isKeyed });
    return [begin, type === 'ok' ? { ...end, result } : end];
  }
}

/**
 * Returns the value of a completion. Jepsen puts a read's result in `value`, but other programs use
 * `result` or `output`.
 */
function seenIn(event: Fields): unknown {
  const { f, value, result, output } = event;
  if (!asking.includes(operationNamed(String(plain(f))))) return value;
  const told = [value, result, output].filter((each) => each !== undefined);
  return told.find((each) => each !== null) ?? told[0];
}

/** Removes the leading colon that a keyword keeps when EDN is converted to JSON. */
function plain(word: unknown): unknown {
  return typeof word === 'string' && word.startsWith(':') ? word.slice(1) : word;
}

/**
 * Assigns process names to events that have none, as in short examples. A completion is matched
 * with the oldest pending call that has the same function and value, or else the same function.
 */
class NamelessCalls {
  readonly #open: { readonly name: string; readonly likes: readonly string[] }[] = [];

  nameOf(type: string, event: Fields): string {
    const { f = null, value = null } = event;
    const likes = [JSON.stringify([f, value]), JSON.stringify([f])];
    if (type === 'invoke') {
      // Consecutive calls reuse a process name, and overlapping calls get different ones.
      const taken = this.#open.map(({ name }) => name);
      let number = 1;
      while (taken.includes(`#${number}`)) number += 1;
      const name = `#${number}`;
      this.#open.push({ name, likes });
      return name;
    }
    const found = likes.map((like) => this.#open.findIndex((call) => call.likes.includes(like)));
    const at = found.find((index) => index !== -1) ?? 0;
    return this.#open.splice(at, 1)[0]?.name ?? '#1';
  }
}

function callOf(f: unknown, value: unknown, told: { readonly key?: unknown }, keyed = true): Call {
  if (f === 'txn' || isTransaction(value)) {
    const parts = Array.isArray(value) ? value.map(calledPart) : value;
    return { op: 'txn', key: null, value: parts, isKeyed: false };
  }
  if (typeof f !== 'string') throw new HistoryError('field "f": expected the operation name');
  const isKeyed = keyed && !('key' in told) && isTuple(f, value);
  const [key, own] = isKeyed ? keyedValue(value as unknown[]) : [told.key ?? null, value];
  return { op: operationNamed(f), key, value: isTransfer(own) ? named(own) : own, isKeyed };
}

/**
 * Recognizes the tuples with which jepsen.independent stores many keys in one history. Each value
 * is `[key value]`. For a cas it is `[key [from to]]`, or sometimes `[key from to]`.
 */
function isTuple(f: string, value: unknown): boolean {
  if (!Array.isArray(value)) return false;
  if (f === 'cas') return value.length === 3 || (value.length === 2 && Array.isArray(value[1]));
  return value.length === 2;
}

function keyedValue([key, ...own]: readonly unknown[]): [key: unknown, own: unknown] {
  return [key, own.length === 1 ? own[0] : own];
}

const partKinds = ['r', 'w', 'append'];

/**
 * Normalizes the kind of a micro-operation: Knossos writes `read` and `write`, and Elle `r` and
 * `w`.
 */
function partKind(word: unknown): unknown {
  const name = plain(word);
  return name === 'read' ? 'r' : name === 'write' ? 'w' : name;
}

function isTransaction(value: unknown): value is unknown[][] {
  if (!Array.isArray(value) || value.length === 0) return false;
  return value.every(
    (part) => Array.isArray(part) && partKinds.includes(partKind(part[0]) as string),
  );
}

function calledPart(part: unknown): unknown {
  if (!Array.isArray(part)) return part;
  const [kind, key, value = null] = part as unknown[];
  const name = partKind(kind);
  return [name, key, name === 'r' ? null : value];
}

function resultOf(f: unknown, value: unknown, open: Open): unknown {
  if (f === 'txn' || isTransaction(value)) {
    const parts = Array.isArray(value) ? (value as unknown[][]) : [];
    return parts.flatMap(([kind, , seen = null]) => (partKind(kind) === 'r' ? [seen] : []));
  }
  if (f === 'cas') return true;
  const seen = open.isKeyed && Array.isArray(value) ? (value as unknown[])[1] : value;
  if (asking.includes(operationNamed(String(f)))) return seen;
  const written = isTransfer(seen) ? named(seen) : seen;
  // The completion of a write repeats the written value, which is not a result.
  return written === open.value || JSON.stringify(written) === JSON.stringify(open.value)
    ? null
    : seen;
}

interface Transfer {
  readonly from: unknown;
  readonly to: unknown;
}

function isTransfer(value: unknown): value is Transfer {
  return typeof value === 'object' && value !== null && 'from' in value && 'amount' in value;
}

/**
 * Converts account numbers to strings, because the balances that reads return are keyed by strings.
 */
function named(transfer: Transfer): Transfer {
  return { ...transfer, from: String(transfer.from), to: String(transfer.to) };
}

/**
 * Reads the lines in which Jepsen logs a history (`jepsen.util - 3 :invoke :write 4`), in
 * history.txt or a run's log. Other lines are skipped, as are those that a log repeats without the
 * logger's prefix when it reports the checker's result.
 */
export async function* loggedRecords(
  source: TextSource,
  { name }: ForeignSource,
): AsyncIterable<Placed> {
  let isBare: boolean | undefined;
  for await (const { text, line } of textLines(source)) {
    const match = logged.exec(text.trimEnd());
    if (match === null) continue;
    const isAlone = text.slice(0, match.index).trim() === '';
    isBare ??= isAlone;
    if (isBare === isAlone) yield recordOf(match, line, name);
  }
}

function recordOf(match: RegExpExecArray, line: number, name: string): Placed {
  const [, process = '', type, f, rest = ''] = match;
  try {
    // Any text after the value is the reason for a failure, and is ignored.
    const value = new EdnReader(rest).next() ?? null;
    const who = process === ':nemesis' ? 'nemesis' : Number(process);
    return { record: { type, process: who, f, value }, line };
  } catch (cause) {
    throw new HistoryFileError(name, line, `invalid EDN: ${(cause as Error).message}`, cause);
  }
}
