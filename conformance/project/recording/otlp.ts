/**
 * Decodes the JSON encoding of OpenTelemetry's protocol (OTLP). A batch nests its records (spans or
 * log records) within resources and scopes, lists attributes as pairs with tagged values, and may
 * write 64-bit integers as strings.
 */
import { isDeepStrictEqual } from 'node:util';
import { cached } from '../../base/collections/cached.ts';
import { isObject } from '../../base/collections/isObject.ts';
import { withExactValues } from '../../base/text/exactJson.ts';
import { BadValueError } from './decodeValue.ts';

/** The value of an attribute. An integer is a `bigint` only beyond 2^53. */
export type OtlpValue =
  | string
  | number
  | bigint
  | boolean
  | readonly OtlpValue[]
  | { readonly [key: string]: OtlpValue };

type Attributes = Readonly<Record<string, OtlpValue>>;

/** A span or a log record of OpenTelemetry, with plain values. */
export interface OtlpRecord {
  readonly kind: 'span' | 'log';
  /** A span's name, or a log record's event name or else its body if that is a string. */
  readonly name: string;
  readonly attributes: Attributes;
  /** The attributes of the resource, such as `service.name`. */
  readonly resource: Attributes;
  /** The service's name, followed by `/` and its instance if the resource gives one. */
  readonly process: string | undefined;
  /** Nanoseconds since 1970. Both are equal for a log record. */
  readonly begin: bigint | undefined;
  readonly end: bigint | undefined;
  readonly body: OtlpValue | undefined;
  readonly traceId: string;
  readonly spanId: string;
  readonly parentSpanId: string;
  /** Whether a span's status is an error. */
  readonly isError: boolean;
  /** The events within a span. */
  readonly events: readonly {
    readonly name: string;
    readonly attributes: Attributes;
    readonly time: bigint | undefined;
  }[];
}

export interface LocatedRecord {
  readonly record: OtlpRecord;
  readonly line: number;
  /** Tells the record from the others on its line. */
  readonly part: string;
  /** Says where `record` is not simply what the file has. */
  readonly notes: readonly string[];
}

/** A record that does not have the form that OTLP prescribes. */
export class BadRecordError extends Error {
  override readonly name = 'BadRecordError';

  constructor(
    message: string,
    readonly at: Pick<LocatedRecord, 'line' | 'part'>,
  ) {
    super(message);
  }
}

type Json = Readonly<Record<string, unknown>>;

/** Jaeger wraps a batch in `result`. Tempo wraps it in `trace`, or calls its resources `batches`. */
export const startsAsOtlp = (head: string): boolean =>
  /^\[?(\{"(result|trace)":)?\{"(resource_?(spans|logs|metrics)":|batches":\[\{"(resource|scope|schema|instrumentation))/i.test(
    head.slice(0, 4096).replace(/\s/g, ''),
  );

/**
 * Matches the brackets outside strings, and the strings. A string that is not closed ends with its
 * line. The match is lazy, because a repeated group would overflow the stack on many escapes.
 */
export const jsonTokens = /"[^\n]*?(?:"(?<=[^\\](?:\\\\)*")|(?=\n|$))|[{}[\]\n]/g;

const positionKey = '#position';
const depthMax = 100;
const recordsMax = 200_000;

/** Gives each record a field with its line and column, which `JSON.parse` would not tell. */
function withPositions(text: string, firstLine: number): string {
  const pieces: string[] = [];
  const holdsRecords: boolean[] = [];
  let [line, lineStart, copied, previous] = [firstLine, 0, 0, ''];
  for (const { 0: token, index } of text.matchAll(jsonTokens)) {
    if (token === '\n') {
      [line, lineStart] = [line + 1, index + 1];
      continue;
    }
    if (token === '{' && holdsRecords.at(-1)) {
      const comma = /^\s*\}/.test(text.slice(index + 1)) ? '' : ',';
      const position = `"${positionKey}":[${line},${index - lineStart + 1}]${comma}`;
      pieces.push(text.slice(copied, index + 1), position);
      copied = index + 1;
      if (pieces.length > 2 * recordsMax)
        throw new BadValueError(`this batch is longer than ${recordsMax} records`);
    }
    if (token === '{' || token === '[')
      holdsRecords.push(token === '[' && /^"(spans|logRecords|log_records)"$/.test(previous));
    else if (token === '}' || token === ']') holdsRecords.pop();
    previous = token;
  }
  return pieces.join('') + text.slice(copied);
}

/** Protobuf's own printers may keep the names of the schema, such as `span_id`. */
const snakeCase = cached((name: string) => name.replace(/[A-Z]/g, '_$&').toLowerCase());
const fieldOf = (json: unknown, name: string): unknown =>
  isObject(json) ? (json[name] ?? json[snakeCase(name)]) : undefined;

function listOf(json: unknown, ...names: readonly string[]): readonly Json[] {
  return names.flatMap((name) => {
    const list = fieldOf(json, name) ?? [];
    if (Array.isArray(list) && list.every(isObject)) return list;
    throw new BadValueError(`${name} is not a list of objects`);
  });
}

function textOf(json: unknown, name: string): string {
  const text = fieldOf(json, name) ?? '';
  if (typeof text === 'string') return text;
  throw new BadValueError(`${name} is not a string`);
}

function integerOf(json: unknown, name: string): bigint | undefined {
  const written = fieldOf(json, name);
  if (written === undefined) return undefined;
  const digits = isObject(written) ? written['#bigint'] : written;
  if (typeof digits !== 'object' && /^-?\d{1,20}$/.test(String(digits)))
    return BigInt(String(digits));
  throw new BadValueError(`${name} is not an integer of 64 bits`);
}

/** Zero stands for an unknown time. */
const timeOf = (json: unknown, name: string): bigint | undefined =>
  integerOf(json, name) || undefined;

const observedTimeNote =
  'a log record without a time has the time when it was observed; a mapping can give `begin` and `end`';
const repeatedAttributeNote = 'an attribute that was set to different values has the last one';
const unknownValueNote = 'a value of a type that OTLP does not define for this signal is skipped';

function valueOf(json: unknown, notes: Set<string>, depth: number): OtlpValue | undefined {
  if (depth > depthMax) throw new BadValueError('a value is nested too deeply');
  const integer = integerOf(json, 'intValue');
  if (integer !== undefined)
    return Number.isSafeInteger(Number(integer)) ? Number(integer) : integer;
  const [double, list, pairs] = ['doubleValue', 'arrayValue', 'kvlistValue'].map((name) =>
    fieldOf(json, name),
  );
  if (double !== undefined) return Number(isObject(double) ? Object.values(double)[0] : double);
  if (list !== undefined)
    return listOf(list, 'values').map((each) => valueOf(each, notes, depth + 1) ?? '');
  if (pairs !== undefined) return attributesOf(pairs, notes, 'values', depth + 1);
  const scalar =
    fieldOf(json, 'stringValue') ?? fieldOf(json, 'boolValue') ?? fieldOf(json, 'bytesValue');
  if (scalar === undefined && Object.values(json ?? {}).some((each) => each !== null))
    notes.add(unknownValueNote);
  if (scalar === undefined || typeof scalar === 'string' || typeof scalar === 'boolean')
    return scalar;
  throw new BadValueError('a value does not have the type that its key names');
}

/** Setting an attribute again replaces its value, but Rust's SDK exports both, in that order. */
function attributesOf(
  json: unknown,
  notes: Set<string>,
  name = 'attributes',
  depth = 0,
): Attributes {
  const entries = new Map<string, OtlpValue>();
  for (const pair of listOf(json, name)) {
    const key = textOf(pair, 'key');
    const value = valueOf(pair['value'], notes, depth);
    if (entries.has(key) && !isDeepStrictEqual(entries.get(key), value))
      notes.add(repeatedAttributeNote);
    if (value === undefined) entries.delete(key);
    else entries.set(key, value);
  }
  return Object.fromEntries(entries);
}

function recordOf(
  json: Json,
  kind: OtlpRecord['kind'],
  resource: Attributes,
  notes: Set<string>,
): OtlpRecord {
  const attributes = attributesOf(json, notes);
  const body = valueOf(json['body'], notes, 0);
  const names = [textOf(json, 'name'), textOf(json, 'eventName'), attributes['event.name'], body];
  const logTime = timeOf(json, 'timeUnixNano') ?? timeOf(json, 'observedTimeUnixNano');
  if (logTime !== timeOf(json, 'timeUnixNano')) notes.add(observedTimeNote);
  const instance = resource['service.instance.id'] ?? resource['host.name'];
  const status = fieldOf(json['status'], 'code');
  return {
    kind,
    name: (names.find((each) => typeof each === 'string' && each !== '') ?? '') as string,
    attributes,
    resource,
    process: [resource['service.name'] ?? [], instance ?? []].flat().join('/') || undefined,
    begin: kind === 'span' ? timeOf(json, 'startTimeUnixNano') : logTime,
    end: kind === 'span' ? timeOf(json, 'endTimeUnixNano') : logTime,
    body,
    traceId: textOf(json, 'traceId'),
    spanId: textOf(json, 'spanId'),
    parentSpanId: textOf(json, 'parentSpanId'),
    isError: status === 2 || status === 'STATUS_CODE_ERROR',
    events: listOf(json, 'events').map((each) => ({
      name: textOf(each, 'name'),
      attributes: attributesOf(each, notes),
      time: timeOf(each, 'timeUnixNano'),
    })),
  };
}

function locatedRecord(
  json: Json,
  kind: OtlpRecord['kind'],
  resource: Attributes,
  resourceNotes: ReadonlySet<string>,
): LocatedRecord {
  const position = json[positionKey];
  if (!Array.isArray(position) || !position.every(Number.isSafeInteger))
    throw new BadValueError('the name of a field is written in an unusual way');
  const [line, column] = position as [number, number];
  const id = fieldOf(json, 'spanId');
  const idText = typeof id === 'string' && /^[\w+/=]{1,32}$/.test(id) ? ` ${id}` : '';
  const part = `${kind === 'span' ? `span${idText}` : 'log record'} at column ${column}`;
  try {
    const notes = new Set(resourceNotes);
    const record = recordOf(json, kind, resource, notes);
    return { record, line, part, notes: [...notes] };
  } catch (error) {
    throw error instanceof BadValueError
      ? new BadRecordError(error.message, { line, part })
      : error;
  }
}

/** The fields that lead to each kind of record. Before OTLP 0.15, scopes were called libraries. */
const nesting = [
  ['span', 'resourceSpans', ['scopeSpans', 'instrumentationLibrarySpans'], 'spans'],
  ['log', 'resourceLogs', ['scopeLogs', 'instrumentationLibraryLogs'], 'logRecords'],
] as const;

function unwrap(json: unknown): unknown[] {
  if (fieldOf(json, 'status') === 'PARTIAL')
    throw new BadValueError(
      'Tempo returned only a part of this trace: raise its `max_bytes_per_trace`',
    );
  const inner = fieldOf(json, 'result') ?? fieldOf(json, 'trace') ?? json;
  if (hasSignal(json)) return [json];
  if (fieldOf(inner, 'batches') === undefined) return [inner];
  return listOf(inner, 'batches').map((each) =>
    hasSignal(each) ? each : { resourceSpans: [each], resourceLogs: [each] },
  );
}

const hasSignal = (json: unknown): boolean =>
  ['resourceSpans', 'resourceLogs', 'resourceMetrics'].some((name) => fieldOf(json, name));

/**
 * Lists the records of a batch, or of an array of batches. `text` must be valid JSON. Throws
 * `BadValueError` or `BadRecordError` if it is not OTLP.
 */
export function recordsOf(text: string, firstLine: number): LocatedRecord[] {
  const json: unknown = JSON.parse(withExactValues(withPositions(text, firstLine)));
  const batches = [json].flat().flatMap(unwrap);
  return batches.flatMap((batch) => {
    const isEmpty = isObject(batch) && Object.keys(batch).length === 0;
    if (!isEmpty && !hasSignal(batch))
      throw new BadValueError('this is not a batch with resourceSpans or resourceLogs');
    return nesting.flatMap(([kind, resources, scopes, records]) =>
      listOf(batch, resources).flatMap((each) => {
        const notes = new Set<string>();
        const resource = attributesOf(each['resource'], notes);
        return listOf(each, ...scopes)
          .flatMap((scope) => listOf(scope, records))
          .map((record) => locatedRecord(record, kind, resource, notes));
      }),
    );
  });
}
