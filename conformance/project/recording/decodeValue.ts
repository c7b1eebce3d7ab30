/**
 * Decodes the JSON of a recording into TLA+ values. The encoding is that of ITF (Apalache's
 * Informal Trace Format), plus patterns for partly observed values: `#partial`, `#size` and `#has`.
 *
 * Invariants:
 * - Any input yields either a value or a `BadValueError` that names the position.
 * - Numbers are never rounded, and integers beyond TLC's 32 bits are rejected.
 * - A `#map` has no key twice.
 */
import { addIfNew } from '../../base/collections/addIfNew.ts';
import { canonicalText } from '../../tla/value/table.ts';
import {
  entriesOf,
  isModelValue,
  modelValue,
  type Entries,
  type TlaValue,
} from '../../tla/value/value.ts';
import { hasPattern } from './pattern.ts';

/** Reports a recorded value that TLA+ or TLC cannot represent. */
export class BadValueError extends Error {
  override readonly name = 'BadValueError';
}

export const integerMax = 2 ** 31 - 1;
const depthMax = 200;

export interface DecodeOptions {
  /**
   * Strings with these names are decoded as model values, since recordings encode both as strings.
   */
  readonly modelValues: ReadonlySet<string>;
  /** The value of JSON's null, which is otherwise an error. */
  readonly nullValue?: TlaValue;
}

type Json = Readonly<Record<string, unknown>>;

function throwBadValue(at: string, description: string): never {
  throw new BadValueError(`${at} is ${description}`);
}

const preview = (json: unknown): string => {
  const text = JSON.stringify(json);
  return text.length > 80 ? `${text.slice(0, 77)}...` : text;
};

const explicitTuples = new WeakSet<readonly TlaValue[]>();

/** Whether the array was written as `#tup`. A plain one may also stand for a set. */
export const isExplicitTuple = (items: readonly TlaValue[]): boolean => explicitTuples.has(items);

/** Returns a text that exactly the equal values share, without the cost of a `ValueTable`. */
function identityOf(value: TlaValue): string {
  if (typeof value === 'string') return JSON.stringify(value);
  if (typeof value !== 'object') return String(value);
  if (isModelValue(value)) return `@${value.name}`;
  if (value instanceof Set)
    return `{${[...new Set(Array.from(value as ReadonlySet<TlaValue>, identityOf))].sort().join()}}`;
  const entries = entriesOf(value)!.map(([key, each]) => `${identityOf(key)}:${identityOf(each)}`);
  return `(${entries.sort().join()})`;
}

/** Builds a function, and throws if two keys are equal as TLA+ values. */
export function mapOf(entries: Entries, at: string): ReadonlyMap<TlaValue, TlaValue> {
  const map = new Map<TlaValue, TlaValue>();
  let compositeKeys: Set<string> | undefined;
  for (const [key, value] of entries) {
    const isRepeated =
      typeof key === 'object' && !isModelValue(key)
        ? !addIfNew((compositeKeys ??= new Set()), identityOf(key))
        : map.has(key);
    if (isRepeated)
      throwBadValue(
        at,
        `a function in which the key ${canonicalText(key).slice(0, 80)} occurs twice`,
      );
    map.set(key, value);
  }
  return map;
}

/** `at` describes the position of the value, for error messages. */
export function decodeValue(
  json: unknown,
  at: string,
  options: DecodeOptions,
  depth = 0,
): TlaValue {
  if (depth > depthMax) return throwBadValue(at.slice(0, 200), 'nested too deeply');
  switch (typeof json) {
    case 'boolean':
      return json;
    case 'number':
      if (Number.isInteger(json) && Math.abs(json) <= integerMax) return json;
      return checkInteger(Number.isSafeInteger(json) ? json : NaN, at, preview(json));
    case 'string':
      if (options.modelValues.has(json)) return modelValue(json);
      return /\p{Surrogate}/u.test(json)
        ? throwBadValue(at, 'not a well-formed Unicode string')
        : json;
    case 'object':
      if (json === null)
        return options.nullValue ?? throwBadValue(at, 'null, which is not a TLA+ value');
      if (Array.isArray(json)) {
        return json.map((each, i) => decodeValue(each, `${at}[${i}]`, options, depth + 1));
      }
      return decodeObject(json as Json, at, options, depth + 1);
    default:
      return throwBadValue(at, `${typeof json}, which is not a TLA+ value`);
  }
}

function checkInteger(value: number, at: string, text: string): number {
  if (Number.isNaN(value)) return throwBadValue(at, `${text}, which is not an integer`);
  if (Math.abs(value) <= integerMax) return value;
  return throwBadValue(
    at,
    `${text}: TLC's integers are limited to ±${integerMax}; record relative values`,
  );
}

function expectList(json: unknown, at: string): readonly unknown[] {
  return Array.isArray(json)
    ? (json as unknown[])
    : throwBadValue(at, `${preview(json)}, not a list`);
}

function decodeObject(json: Json, at: string, options: DecodeOptions, depth: number): TlaValue {
  const names = Object.keys(json);
  const [first = ''] = names;
  const inner = json[first];
  if (!names.some((name) => name.startsWith('#'))) {
    const record: Record<string, TlaValue> = {};
    for (const name of names) {
      const value = decodeValue(json[name], `${at}.${name}`, options, depth);
      // Assignment is much faster, but would treat this one name as the prototype.
      if (name === '__proto__') Object.defineProperty(record, name, { value, enumerable: true });
      else record[name] = value;
    }
    return record;
  }
  if (names.length > 1) return throwBadValue(at, `${preview(json)}, which is not an ITF value`);
  switch (first) {
    case '#bigint':
      return decodeBigInteger(inner, at);
    case '#decimal':
      return throwBadValue(at, `${String(inner).slice(0, 80)}, which is not an integer of 32 bits`);
    case '#tup': {
      const items = decodeValue(expectList(inner, at), at, options, depth - 1) as TlaValue[];
      explicitTuples.add(items);
      return items;
    }
    case '#set':
      return new Set(
        expectList(inner, at).map((each) =>
          decodeWithoutPatterns(each, `an element of ${at}`, options, depth),
        ),
      );
    case '#map':
      return mapOf(
        expectList(inner, at).map((pair) => decodePair(pair, at, options, depth)),
        at,
      );
    default:
      return decodePattern(json, at, options, depth);
  }
}

function decodePattern(json: Json, at: string, options: DecodeOptions, depth: number): TlaValue {
  const [marker, inner] = Object.entries(json)[0]!;
  if (!['#partial', '#size', '#has'].includes(marker))
    return throwBadValue(at, `${preview(json)}, which is not an ITF value`);
  const value = decodeValue(marker === '#has' ? expectList(inner, at) : inner, at, options, depth);
  if (marker === '#size' && !(typeof value === 'number' && value >= 0))
    throwBadValue(at, `${preview(json)}, but #size takes a count`);
  if (marker !== '#partial') return { [marker]: value };
  const entries =
    entriesOf(value) ??
    throwBadValue(at, `${preview(json)}, but #partial takes a record, a list or a #map`);
  // Functions are often keyed by model values, such as nodes, but JSON keys can only be strings.
  const isKeyedByModelValues = entries.every(
    ([key]) => typeof key === 'string' && options.modelValues.has(key),
  );
  if (!isKeyedByModelValues) return { [marker]: value };
  return { [marker]: new Map(entries.map(([key, each]) => [modelValue(key as string), each])) };
}

function decodeWithoutPatterns(
  json: unknown,
  at: string,
  options: DecodeOptions,
  depth: number,
): TlaValue {
  const value = decodeValue(json, at, options, depth);
  return hasPattern(value)
    ? throwBadValue(at, 'a pattern; use #has to match elements or keys')
    : value;
}

function decodeBigInteger(json: unknown, at: string): number {
  if (typeof json !== 'string' || !/^-?\d+$/.test(json)) {
    return throwBadValue(at, `${preview(json)}, which is not an integer`);
  }
  return checkInteger(Number(json), at, json.slice(0, 80));
}

function decodePair(
  json: unknown,
  at: string,
  options: DecodeOptions,
  depth: number,
): readonly [TlaValue, TlaValue] {
  const pair = expectList(json, at);
  if (pair.length !== 2) throwBadValue(at, `a function with ${preview(json)} instead of a pair`);
  return [
    decodeWithoutPatterns(pair[0], `a key of ${at}`, options, depth),
    decodeValue(pair[1], `a value of ${at}`, options, depth),
  ];
}
