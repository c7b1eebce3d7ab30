/**
 * Parses the lines of a history file into columns. Each line's shape is validated by hand, because
 * at 100,000 lines a schema costs more than the consistency check itself. The schema is used only
 * to explain an invalid line.
 */
import { withExactNumbers } from '../../value/exactJson.ts';
import { shareClass } from '../../value/sharedClass.ts';
import { ColumnBuilder, type Columns, type Suggested } from '../columns.ts';
import type { Model, Shape } from '../model.ts';
import { seenByModel } from '../models/seenByModel.ts';
import { HistoryError, type Operation, type ProcessName, type Status } from '../operation.ts';
import { sortByTime } from '../search/partition.ts';

/** Options for reading a history. */
export interface ReadOptions {
  /** The file name shown in errors. */
  readonly name?: string;
  /**
   * If set, operations that this model does not support or that lack a required field are errors.
   */
  readonly model?: Model;
  /** Skips a truncated last line; pending operations get an unknown outcome. Default: false. */
  readonly recover?: boolean;
  /** The one-based index of the history to read, if the file contains several. */
  readonly history?: number;
}

/** An error at a specific line of a history file. */
export class HistoryFileError extends HistoryError {
  readonly file: string;
  readonly line: number;

  constructor(file: string, line: number, message: string, cause?: unknown) {
    super(`${file}:${line}: ${message}`, { cause });
    this.file = file;
    this.line = line;
  }
}
shareClass(HistoryFileError, 'HistoryFileError');

interface EventLine {
  readonly type: 'invoke' | 'return';
  readonly process: ProcessName;
  readonly op: string;
  readonly status: Status;
  readonly key?: unknown;
  readonly value?: unknown;
  readonly eventual?: boolean;
  readonly result?: unknown;
  readonly time?: number;
  readonly position?: number;
  readonly token?: string;
}

/**
 * Thrown for a line of the wrong shape. The caller then loads the schema, which is slow, to produce
 * a detailed message.
 */
export class MisshapenLine extends HistoryFileError {
  readonly kind: 'operation' | 'event';
  readonly parsed: unknown;

  constructor(file: string, line: number, kind: 'operation' | 'event', parsed: unknown) {
    super(file, line, `not a history ${kind}`);
    this.kind = kind;
    this.parsed = parsed;
  }
}

const commonFields = 'process op key value result status token position eventual'.split(' ');
const operationFields = new Set([...commonFields, 'invoke', 'return']);
const eventFields = new Set([...commonFields, 'type', 'time']);
const unreadMax = 100;

export class LineReader {
  #file: string;
  readonly #options: ReadOptions;
  readonly #builder = new ColumnBuilder();
  #form: 'operations' | 'events' | undefined;
  #line = 0;
  #lines: Int32Array = new Int32Array(1024);
  /**
   * Rows that merge several lines with the same idempotency token. Such retries may overlap other
   * calls.
   */
  readonly #retried = new Set<number>();
  /** Whether events have timestamps. The first event decides. */
  #timed: boolean | undefined;
  #torn: number | undefined;
  /** The pending operation of each process, in a file of events. */
  readonly #open = new Map<ProcessName, { readonly row: number; time: number }>();
  readonly #times = new Times();
  readonly #absent = new Map<string, number>();
  readonly #unread = new Set<string>();
  #suggested: Suggested | undefined;

  constructor(options: ReadOptions) {
    this.#file = options.name ?? 'history';
    this.#options = options;
  }

  /** Continues with another file of the same history. */
  begin(file: string): void {
    this.#file = file;
    this.#line = 0;
  }

  line(text: string): void {
    this.#line += 1;
    if (text === '' || (text.charCodeAt(0) <= 32 && text.trim() === '')) return;
    const { text: exact, lost } = withExactNumbers(text);
    if (lost !== undefined)
      this.#fail(`${lost} cannot be represented exactly: write it as a string`);
    let parsed: unknown;
    try {
      parsed = JSON.parse(exact);
    } catch (cause) {
      const message = (cause as Error).message;
      this.#fail(`each line must be one JSON value: ${message}`, cause);
    }
    this.#counted(parsed);
  }

  /** Adds a record that an adapter has converted from another format. */
  record(record: unknown, line: number): void {
    this.#line = line;
    this.#counted(record);
  }

  /** Stores the defaults that the source format implies. */
  suggest(suggested: Suggested): void {
    this.#suggested = suggested;
  }

  /** Records an ignored field for the report: it may be a misspelling of one that matters. */
  noteUnread(field: string): void {
    if (this.#unread.size < unreadMax) this.#unread.add(field);
  }

  #noteOthers(record: object, known: ReadonlySet<string>): void {
    for (const field in record) if (!known.has(field)) this.noteUnread(field);
  }

  /** Converts a record's timestamps to numbers if necessary, and adds the record. */
  #counted(parsed: unknown): void {
    if (this.#times.origin !== undefined || hasOddTime(parsed)) this.#count(parsed);
    this.#take(parsed);
  }

  notText(): never {
    this.#line += 1;
    return this.#fail('not UTF-8 text: different bytes would be read as the same value');
  }

  /**
   * Handles a last line that has no newline, which is either complete or truncated. It is passed as
   * bytes if it is not valid UTF-8.
   */
  lastLine(text: string | Uint8Array): void {
    if (typeof text === 'string' && (text.trim() === '' || isJson(text))) {
      this.line(text);
      return;
    }
    this.#line += 1;
    if (this.#options.recover !== true) {
      this.#fail('the last line is truncated; use --recover to skip it');
    }
    this.#torn = this.#line;
  }

  tooLong(limit: number): never {
    this.#line += 1;
    return this.#fail(`the line is longer than ${limit} bytes`);
  }

  /**
   * Returns the whole history. In a file of events, operations that are still pending have the
   * status `info`.
   */
  columns(): Columns {
    const columns = this.#builder.columns();
    const line = this.#lines.subarray(0, columns.count);
    this.#oneAtATime(columns, line);
    const { origin } = this.#times;
    return {
      ...columns,
      line,
      absent: this.#absent,
      ...(this.#unread.size === 0 ? {} : { unread: [...this.#unread] }),
      ...(this.#suggested === undefined ? {} : { suggested: this.#suggested }),
      ...(this.#torn === undefined ? {} : { torn: this.#torn }),
      ...(origin === undefined ? {} : { origin }),
    };
  }

  #count(parsed: unknown): void {
    if (typeof parsed !== 'object' || parsed === null) return;
    const before = this.#times.origin;
    const first = this.#builder.firstTime;
    const far = this.#times.count(parsed as Record<string, unknown>, first);
    const { origin } = this.#times;
    if (before === undefined && origin !== undefined && first !== undefined) {
      this.#builder.countFrom(Number(origin));
      for (const open of this.#open.values()) open.time -= Number(origin);
    }
    if (far === undefined) return;
    this.#fail(`${far} is more than 2^53 away from the first timestamp: use a coarser time unit`);
  }

  #take(parsed: unknown): void {
    const isEvent = typeof parsed === 'object' && parsed !== null && 'type' in parsed;
    const form = isEvent ? 'events' : 'operations';
    this.#form ??= form;
    if (this.#form !== form) this.#fail(`a line of ${form} in a file of ${this.#form}`);
    try {
      if (isEvent) this.#event(parsed);
      else this.#operation(parsed);
    } catch (cause) {
      if (cause instanceof HistoryFileError || !(cause instanceof HistoryError)) throw cause;
      this.#fail(cause.message.replace(/^operation \d+: /, ''), cause);
    }
  }

  #operation(parsed: unknown): void {
    if (!isOperation(parsed)) this.#misshapen('operation', parsed);
    this.#noteOthers(parsed, operationFields);
    this.#known(parsed.op, parsed, parsed.status === 'ok');
    this.#fits(parsed);
    this.#place(this.#builder.add(parsed));
  }

  #event(given: object): void {
    const parsed = this.#ended(given as Record<string, unknown>);
    if (!isEventLine(parsed)) this.#misshapen('event', parsed);
    this.#noteOthers(parsed, eventFields);
    const { process, time = this.#line } = parsed;
    this.#timed ??= parsed.time !== undefined;
    if (this.#timed !== (parsed.time !== undefined)) {
      const before = this.#timed ? 'have one' : 'have none';
      this.#fail(`field "time": expected on all events or on none; those before ${before}`);
    }
    if (parsed.type === 'invoke') {
      this.#invoked(parsed, time);
      return;
    }
    const open = this.#open.get(process);
    if (open === undefined) this.#fail(`process ${process} returns, but has no pending operation`);
    const { row } = open;
    if (time < open.time) this.#fail(`returns at ${time}, before its invoke`);
    this.#open.delete(process);
    const op = this.#builder.nameOf(row);
    if (parsed.status === 'ok') {
      this.#known(op, 'result' in parsed ? answered : silent, true);
      if (op === 'cas' && typeof parsed.result !== 'boolean') {
        this.#fail('field "result": expected true or false, as the operation is cas');
      }
    }
    if (this.#options.model?.refuses !== undefined) {
      const { status, result } = parsed;
      this.#fits({ op, status, value: this.#builder.valueOf(row), result });
    }
    if (parsed.position !== undefined) this.#builder.place(row, parsed.position);
    if (parsed.status !== 'info') this.#builder.answer(row, parsed.status, time, parsed.result);
  }

  /**
   * Converts a Jepsen-style completion to a return event. Such an event has its status in `type`,
   * and a read's result in `value`.
   */
  #ended(event: Record<string, unknown>): object {
    const { type: status, value = null, ...rest } = event;
    if (status !== 'ok' && status !== 'fail' && status !== 'info') return event;
    const open = this.#open.get(event['process'] as string | number);
    const op = open === undefined ? '' : this.#builder.nameOf(open.row);
    const result = op === 'cas' ? true : asking.includes(op) ? value : null;
    return { result, ...rest, type: 'return', status };
  }

  #invoked(parsed: EventLine, time: number): void {
    const { process } = parsed;
    this.#known(parsed.op, parsed, false);
    const before = this.#open.get(process);
    if (before !== undefined) {
      this.#fail(
        `process ${process} has an operation pending since line ${this.#lines[before.row]}; ` +
          'a restarted process needs a new name',
      );
    }
    const called = openOperation(parsed, time);
    this.#fits(called);
    const row = this.#builder.add(called);
    this.#place(row);
    this.#open.set(process, { row, time });
  }

  /** Checks that the model supports the operation, and that the required fields are present. */
  #known(op: string, parsed: object, answered: boolean): void {
    this.#noteAbsent(op, parsed, answered);
    const { model } = this.#options;
    if (model === undefined) return;
    if (!model.operations.includes(op)) {
      const all = model.operations.join(', ');
      this.#fail(`operation "${op}" is unknown to the model ${model.name}, which has ${all}`);
    }
    for (const field of model.requires?.(op) ?? []) {
      if (field in parsed || (field === 'result' && !answered)) continue;
      this.#fail(`field "${field}": expected with ${op}, found nothing`);
    }
  }

  /**
   * Records missing fields. They are checked after all lines are read, once it is known which model
   * applies and whether the history has keys.
   */
  #noteAbsent(op: string, parsed: object, answered: boolean): void {
    for (const field of ['key', 'value', 'result']) {
      if (field in parsed || (field === 'result' && !answered)) continue;
      const what = `${op} ${field}`;
      if (!this.#absent.has(what)) this.#absent.set(what, this.#line);
    }
  }

  /** Checks that the operation's value and result have the shape that the model expects. */
  #fits(operation: Shape): void {
    const refused = this.#options.model?.refuses?.(seenByModel(operation));
    if (refused !== undefined) this.#fail(refused);
  }

  #place(row: number): void {
    if (row === this.#lines.length) {
      const grown = new Int32Array(2 * row);
      grown.set(this.#lines);
      this.#lines = grown;
    }
    if (this.#lines[row] === 0) this.#lines[row] = this.#line;
    else this.#retried.add(row);
  }

  /** Checks that each process runs one operation at a time, and that no call is recorded twice. */
  #oneAtATime(columns: Columns, line: Int32Array): void {
    const order = new Int32Array(columns.count);
    for (let row = 0; row < order.length; row += 1) order[row] = row;
    sortByTime(order, columns.invoke);
    const last = new Map<number, number>();
    for (const row of order) {
      const process = columns.process[row] as number;
      const before = last.get(process);
      last.set(process, row);
      if (before === undefined || this.#retried.has(row) || this.#retried.has(before)) continue;
      const name = String(columns.table.value(process));
      const began = columns.invoke[row] as number;
      this.#line = line[row] as number;
      if (columns.invoke[before] === began && columns.op[before] === columns.op[row]) {
        this.#fail(`duplicate: process ${name} calls at ${began} on line ${line[before]} too`);
      }
      const end = columns.end[before] as number;
      if (end !== Infinity && end > began) {
        this.#fail(
          `process ${name} calls at ${began} while its operation of line ${line[before]} ` +
            `is pending until ${end}`,
        );
      }
    }
  }

  #misshapen(kind: 'operation' | 'event', parsed: unknown): never {
    throw new MisshapenLine(this.#file, this.#line, kind, parsed);
  }

  #fail(message: string, cause?: unknown): never {
    throw new HistoryFileError(this.#file, this.#line, message, cause);
  }
}

/** The operations whose result is a value that they observed. */
export const asking: readonly string[] = ['get', 'read', 'dequeue', 'pop', 'size', 'empty'];

/**
 * Placeholders that show which fields a completed operation has, without and with a result. Its key
 * and value were checked at the call.
 */
const silent = { key: null, value: null };
const answered = { ...silent, result: null };

/**
 * Builds a pending operation. The fields are listed explicitly, because spreading objects of
 * varying shapes is slow.
 */
function openOperation(event: EventLine, time: number): Operation {
  const { process, op, key, value, token, eventual } = event;
  const called = { process, op, key, value, result: null, invoke: time, return: null };
  const open: Operation = { ...called, status: 'info' };
  if (token === undefined && eventual === undefined) return open;
  return { ...open, ...(token && { token }), ...(eventual && { eventual }) };
}

/** Returns true if a timestamp is a date, or a number with more digits than a double can hold. */
function hasOddTime(parsed: unknown): boolean {
  const { invoke, time, return: end } = (parsed ?? {}) as Partial<Record<string, unknown>>;
  return isOdd(invoke) || isOdd(time) || isOdd(end);
}

const isOdd = (time: unknown): boolean =>
  typeof time === 'string' || (typeof time === 'object' && time !== null);

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

function isOperation(parsed: unknown): parsed is Operation {
  const o = parsed as Record<string, unknown> | null;
  if (typeof o !== 'object' || o === null || typeof o['op'] !== 'string') return false;
  if (typeof o['process'] !== 'string' && typeof o['process'] !== 'number') return false;
  if (!Number.isFinite(o['invoke'])) return false;
  const { status, return: end } = o;
  if (status === 'info' ? end !== null && end !== undefined : !Number.isFinite(end)) {
    return false;
  }
  if (status !== 'ok' && status !== 'fail' && status !== 'info') return false;
  if (o['token'] !== undefined && typeof o['token'] !== 'string') return false;
  if (o['eventual'] !== undefined && typeof o['eventual'] !== 'boolean') return false;
  if (o['position'] !== undefined && !Number.isSafeInteger(o['position'])) return false;
  return o['op'] !== 'cas' || isCas(o);
}

function isCas(o: Record<string, unknown>): boolean {
  if (!Array.isArray(o['value']) || o['value'].length !== 2) return false;
  return o['status'] !== 'ok' || typeof o['result'] === 'boolean';
}

function isEventLine(parsed: unknown): parsed is EventLine {
  const e = parsed as Record<string, unknown>;
  if (typeof e['process'] !== 'string' && typeof e['process'] !== 'number') return false;
  if (e['time'] !== undefined && !Number.isFinite(e['time'])) return false;
  if (e['position'] !== undefined && !Number.isSafeInteger(e['position'])) return false;
  if (e['token'] !== undefined && typeof e['token'] !== 'string') return false;
  if (e['eventual'] !== undefined && typeof e['eventual'] !== 'boolean') return false;
  if (e['type'] === 'invoke') return typeof e['op'] === 'string';
  const { type, status } = e;
  return type === 'return' && (status === 'ok' || status === 'fail' || status === 'info');
}

/** Fields of a line that hold times. */
const timeFields = ['invoke', 'return', 'time'] as const;

interface Time {
  readonly whole: bigint;
  /** At least 0 and less than 1. */
  readonly fraction: number;
}

/**
 * Parses times. Numbers that a double can hold are used as they are, including fractions.
 * Nanoseconds since 1970, longer decimals and dates (`2026-01-05T10:00:12.345Z`, in seconds) are
 * counted from the file's first time, so that they stay distinct and reports stay short. A date
 * without a zone is read as UTC, since only differences matter.
 */
class Times {
  /**
   * The offset that is subtracted from all timestamps. Undefined as long as doubles represent them
   * exactly.
   */
  origin: bigint | undefined;

  /**
   * Converts the times of a parsed line in place. `first` is the file's first time so far. Returns
   * the text of a time that cannot be represented, if any.
   */
  count(line: Record<string, unknown>, first: number | undefined): string | undefined {
    const times = timeFields.map((field) => timeOf(line[field]));
    if (this.origin === undefined) {
      if (!timeFields.some((field, at) => times[at] !== undefined && isLong(line[field]))) {
        for (const [at, field] of timeFields.entries()) {
          if (times[at] !== undefined) line[field] = Number(line[field]);
        }
        return undefined;
      }
      const earliest = times.find((time) => time !== undefined)?.whole;
      this.origin = first === undefined ? earliest : BigInt(Math.floor(first));
    }
    for (const [at, time] of times.entries()) {
      if (time === undefined) continue;
      const counted = Number(time.whole - (this.origin as bigint));
      if (!Number.isSafeInteger(counted)) return String(time.whole);
      line[timeFields[at] as string] = counted + time.fraction;
    }
    return undefined;
  }
}

/** A bigint, a date, or a decimal with more digits than a double is sure to hold. */
function isLong(value: unknown): boolean {
  return typeof value === 'string' ? value.length > digitsSure : typeof value !== 'number';
}

const digitsSure = 15;

function timeOf(value: unknown): Time | undefined {
  if (typeof value === 'number') return decimalOf(String(value)) ?? undefined;
  if (typeof value === 'string') return decimalOf(value.trim()) ?? dateOf(value.trim());
  const text = (value as { '#bigint'?: unknown } | null | undefined)?.['#bigint'];
  return typeof text === 'string' ? { whole: BigInt(text), fraction: 0 } : undefined;
}

function decimalOf(text: string): Time | undefined {
  const match = /^(-?\d+)(?:\.(\d+))?$/.exec(text);
  if (match === null) return undefined;
  const [, whole = '', digits = '0'] = match;
  const fraction = Number(`0.${digits}`);
  if (!whole.startsWith('-') || fraction === 0) return { whole: BigInt(whole), fraction };
  return { whole: BigInt(whole) - 1n, fraction: 1 - fraction };
}

const date = /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d:\d\d)(?:[.,](\d+))?\s*(Z|[+-]\d\d:?\d\d)?$/i;

function dateOf(text: string): Time | undefined {
  const match = date.exec(text);
  if (match === null) return undefined;
  const [, day, clock, digits = '0', zone = 'Z'] = match;
  const ms = Date.parse(
    `${day}T${clock}${zone.replace(/^([+-]\d\d)(\d\d)$/, '$1:$2').toUpperCase()}`,
  );
  if (Number.isNaN(ms)) return undefined;
  return { whole: BigInt(ms / 1000), fraction: Number(`0.${digits}`) };
}
