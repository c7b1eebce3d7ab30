/**
 * The adapter for records whose fields have other common names (see fieldNames.ts). A record is
 * either a whole operation with both timestamps, or the call or the response of an operation.
 */
import type { Suggested } from '../../columns.ts';
import { HistoryError } from '../../operation.ts';
import { asking } from '../lineReader.ts';
import type { Adapter, Fields } from './adapter.ts';
import { fieldsNamed, operationNamed, type Field } from './fieldNames.ts';
import { ToldFields } from './adapter.ts';

const begins = ['invoke', 'invocation', 'call', 'start', 'begin', 'request'];
const ends = ['return', 'response', 'end', 'finish', 'complete', 'completed', 'ok', 'fail', 'info'];

const statuses: Readonly<Record<string, string>> = {
  ok: 'ok',
  success: 'ok',
  succeeded: 'ok',
  successful: 'ok',
  completed: 'ok',
  true: 'ok',
  fail: 'fail',
  failed: 'fail',
  failure: 'fail',
  rejected: 'fail',
  info: 'info',
  unknown: 'info',
  timeout: 'info',
  timedout: 'info',
  indeterminate: 'info',
  pending: 'info',
  incomplete: 'info',
  crashed: 'info',
};

export class NamedRecords implements Adapter {
  /** Caches the recognized fields by a record's list of keys, which most records share. */
  readonly #known = new Map<string, ReadonlyMap<Field, string>>();
  /**
   * The pending operation of each process. If the call had no value, the response's value is its
   * result.
   */
  readonly #open = new Map<unknown, { readonly op: string; readonly isBlank: boolean }>();
  /**
   * Whether the result field actually holds the status, as a write with the result "ok" shows.
   * Undefined until that is known.
   */
  #isOutcome: boolean | undefined;
  /** True once a read in such a file has had its result in the value field. */
  #isSeenBeside = false;
  #nameless = 0;
  readonly #told = new ToldFields();
  readonly #present = new Set<string>();
  readonly #read = new Set<string>();

  get unread(): readonly string[] {
    return [...this.#present].filter((name) => !this.#read.has(name));
  }

  get suggested(): Suggested | undefined {
    return this.#nameless === 0 ? undefined : { nameless: true };
  }

  finish(): void {
    this.#told.refuseUntold();
  }

  take(given: Fields): readonly Fields[] {
    const record = withoutTags(given);
    const fields = this.#withOutcome(this.#fieldsOf(record), record);
    const of = (field: Field): unknown => {
      const name = fields.get(field) ?? '';
      this.#read.add(name);
      return record[name];
    };
    const process = this.#who(fields, of);
    const type = fields.has('type') ? plain(of('type')) : '';
    if (fields.has('time') && begins.includes(type)) {
      const call = callOf(fields, of);
      this.#told.called(call.op, hasAny(fields, ['value', 'to']));
      this.#open.set(process, { op: call.op, isBlank: call.value === null });
      return [{ type: 'invoke', process, ...call, time: of('time') }];
    }
    if (fields.has('time') && ends.includes(type)) {
      const status = fields.has('status') ? statusOf(of('status')) : (statuses[type] ?? 'ok');
      const call = this.#open.get(process);
      if (status === 'ok') this.#told.ended(call?.op ?? '', hasAny(fields, ['value', 'result']));
      const result = resultOf(fields, of, call?.isBlank === true);
      return [{ type: 'return', process, time: of('time'), status, result }];
    }
    const call = callOf(fields, of);
    const invoke = required(fields, of, 'invoke', 'the start time');
    const end = isNever(of('return')) ? null : (of('return') ?? null);
    this.#told.timed(fields.has('return') || fields.has('status'));
    const told = of('status') ?? null;
    const status = told !== null ? statusOf(told) : end === null ? 'info' : 'ok';
    const asks = asking.includes(call.op);
    if (asks && fields.has('result') && call.key === null && call.value !== null) {
      const what = `${call.op} has ${JSON.stringify(call.value)} as its ${fields.get('value')}`;
      throw new HistoryError(`${what}, and no field contains the key: name it "key"`);
    }
    const seen = resultOf(fields, of, asks);
    this.#told.called(call.op, hasAny(fields, ['value', 'to']));
    if (status === 'ok') this.#told.ended(call.op, hasAny(fields, ['value', 'result']));
    const times = { invoke, return: status === 'info' ? null : end, status };
    const result = call.op === 'cas' && typeof seen !== 'boolean' ? true : seen;
    return [{ process, ...call, ...(asks ? { value: null } : {}), result, ...times }];
  }

  #who(fields: ReadonlyMap<Field, string>, of: Getter): unknown {
    // A record that describes a whole operation needs no process, because no response has to be
    // matched with it.
    if (fields.has('process') || !fields.has('invoke')) {
      return required(fields, of, 'process', 'the process');
    }
    this.#nameless += 1;
    return `#${this.#nameless}`;
  }

  #withOutcome(fields: ReadonlyMap<Field, string>, record: Fields): ReadonlyMap<Field, string> {
    const name = fields.get('result');
    if (name === undefined || fields.has('status')) return fields;
    const word = record[name] ?? null;
    const isStatus = typeof word === 'string' && statuses[plain(word)] !== undefined;
    const op = String(record[fields.get('op') ?? ''] ?? '').toLowerCase();
    const asks = asking.includes(op);
    // The first record that is not a read, or whose result is a status word, decides this. Later
    // reads may then return any word.
    if (this.#isOutcome === undefined && (isStatus || !asks)) this.#isOutcome = isStatus;
    if (this.#isOutcome !== true || (op === 'cas' && typeof word === 'boolean')) return fields;
    // Writes may return "ok" in the same field in which reads return their value.
    const isBeside = (record[fields.get('value') ?? ''] ?? null) !== null;
    if (asks && isBeside) this.#isSeenBeside = true;
    if (asks && !isStatus && !this.#isSeenBeside) return fields;
    const others = [...fields].filter(([field]) => field !== 'result');
    return new Map<Field, string>([...others, ['status', name]]);
  }

  #fieldsOf(record: Fields): ReadonlyMap<Field, string> {
    const names = Object.keys(record);
    const all = names.join('\n');
    if (!this.#known.has(all)) for (const name of names) this.#present.add(name);
    const known = this.#known.get(all) ?? fieldsNamed(names);
    this.#known.set(all, known);
    return known;
  }
}

const hasAny = (fields: ReadonlyMap<Field, string>, some: readonly Field[]): boolean =>
  some.some((field) => fields.has(field));

/** Some programs write the largest 64-bit integer as the end time of a call that never returned. */
function isNever(time: unknown): boolean {
  const whole = (time as { '#bigint'?: unknown } | null | undefined)?.['#bigint'];
  return whole === '9223372036854775807' || whole === '18446744073709551615';
}

type Getter = (field: Field) => unknown;

function required(
  fields: ReadonlyMap<Field, string>,
  of: Getter,
  field: Field,
  what: string,
): unknown {
  const value = of(field) ?? null;
  if (value !== null) return value;
  const name = fields.get(field);
  if (name !== undefined) throw new HistoryError(`field "${name}": expected ${what}`);
  throw new HistoryError(`no field contains ${what}: name it "${field}"`);
}

function callOf(fields: ReadonlyMap<Field, string>, of: Getter) {
  const isNamed = fields.has('op');
  const given = required(
    fields,
    of,
    isNamed ? 'op' : fields.has('type') ? 'type' : 'op',
    'the operation name',
  );
  const name = String(given).toLowerCase();
  const op = operationNamed(name);
  if (op === 'cas' && fields.has('from')) {
    const to = of(fields.has('to') ? 'to' : 'value') ?? null;
    return { op, key: of('key') ?? null, value: [of('from') ?? null, to] };
  }
  const value = of('value') ?? null;
  const isList = Array.isArray(value) && /^arg(?:ument)?s$/i.test(fields.get('value') ?? '');
  if (!isList) return { op, key: of('key') ?? null, value };
  const all = value as unknown[];
  const [key, ...rest] = fields.has('key') ? [of('key'), ...all] : all;
  return { op, key: key ?? null, value: rest.length > 1 ? rest : (rest[0] ?? null) };
}

/**
 * Returns an operation's result. If the record has no result field, a read's result is in the value
 * field.
 */
function resultOf(fields: ReadonlyMap<Field, string>, of: Getter, asks: boolean): unknown {
  const seen = of(fields.has('result') ? 'result' : 'value') ?? null;
  return fields.has('result') || asks ? found(seen) : null;
}

/**
 * Unwraps a result such as `{value, found}`, which distinguishes an empty string from a missing
 * key.
 */
function found(seen: unknown): unknown {
  if (typeof seen !== 'object' || seen === null || !('value' in seen)) return seen;
  const { value, ...rest } = seen as Readonly<Record<string, unknown>>;
  const [isThere, ...others] = Object.values(rest);
  if (typeof isThere !== 'boolean' || others.length > 0) return seen;
  return isThere ? value : null;
}

function statusOf(given: unknown): string {
  const status = statuses[plain(given)];
  if (status !== undefined) return status;
  throw new HistoryError(
    `status ${JSON.stringify(given)} does not say whether it took effect: ` +
      'use ok, fail (no effect) or info (unknown outcome)',
  );
}

function plain(word: unknown): string {
  return String(word)
    .toLowerCase()
    .replace(/[^a-z]/g, '');
}

const calls = ['op', 'operation', 'request', 'command', 'input', 'kind', 'action', 'f'];
const answers = ['result', 'output', 'response', 'outcome', 'ret'];
const tags = ['type', 'kind', 'op', 'method'];
const failures = /^(?:err|error|timeout|timedout|unknown|failed|failure)$/i;

interface Tagged {
  readonly tag: string;
  readonly content: unknown;
}

/**
 * Flattens nested calls and results into the record: `{"op": {"Put": {"key": "a"}}}`, as Rust
 * writes enums, and `{"request": {"type": "put", "key": "a"}}`.
 */
function withoutTags(record: Fields): Fields {
  let flat = record;
  for (const [name, given] of Object.entries(record)) {
    if (typeof given !== 'object' || given === null) continue;
    const { [name]: _, ...others } = flat;
    if (calls.includes(name.toLowerCase())) {
      const told = isObject(given) ? taggedIn(given) : undefined;
      if (told !== undefined) flat = { ...ofCall(told), ...others };
    } else if (answers.includes(name.toLowerCase())) flat = { ...others, ...answerIn(name, given) };
  }
  return flat;
}

function answerIn(name: string, given: object): Fields {
  if (isObject(given)) {
    const told = taggedIn(given);
    if (told !== undefined) return ofAnswer(told, name);
    const isAlone = Object.keys(given).every((field) => field === 'value');
    return { [name]: isAlone ? (given['value'] ?? null) : given };
  }
  // `"ret": [25, {"Value": 1}]` includes the end time.
  const [at, answer] = given as unknown[];
  const isTimed = typeof at === 'number' && (typeof answer === 'string' || isTagged(answer));
  if (!isTimed || (given as unknown[]).length !== 2) return { [name]: given };
  return { return: at, ...(isObject(answer) ? answerIn('result', answer) : { result: answer }) };
}

function ofCall({ tag, content }: Tagged): Fields {
  if (isObject(content)) return { op: tag, ...content };
  return { op: tag, ...(content === null ? {} : { value: content }) };
}

/** An error means that the outcome is unknown. */
function ofAnswer({ tag, content }: Tagged, name: string): Fields {
  if (failures.test(tag)) return { status: 'info' };
  const inner = isObject(content) ? taggedIn(content) : undefined;
  if (inner !== undefined) return ofAnswer(inner, name);
  const isWhole = isObject(content) && 'value' in content;
  return { [name]: isWhole ? content['value'] : content };
}

/** The tag is the only field, if that is capitalized, or else the value of a tag field. */
function taggedIn(given: Fields): Tagged | undefined {
  const names = Object.keys(given);
  const [only = ''] = names;
  if (names.length === 1 && /^[A-Z]/.test(only)) return { tag: only, content: given[only] };
  const tag = tags.find((name) => typeof given[name] === 'string');
  if (tag === undefined) return undefined;
  const { [tag]: word, ...content } = given;
  return { tag: word as string, content };
}

const isTagged = (given: unknown): boolean => isObject(given) && taggedIn(given) !== undefined;

const isObject = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
