/**
 * Encodes TLA+ values as JSON, as in ITF (Apalache's Informal Trace Format). Arrays are sequences
 * and tuples, objects are records, and a model value is its name as a string. The other forms are
 * `{"#set": […]}`, `{"#map": [[key, value], …]}` and `{"#bigint": "…"}`.
 *
 * Invariants:
 * - The output decodes to an equal value.
 * - Input that is not a TLA+ value is rejected, never rounded or dropped.
 */
import { isModelValue, type TlaValue } from '../../tla/value/value.ts';
import { shareClass } from '../../base/errors/sharedClass.ts';

export type JsonValue =
  | string
  | number
  | boolean
  | readonly JsonValue[]
  | { readonly [name: string]: JsonValue };

/** Reports that a recorded value has no TLA+ representation. */
export class NotRecordableError extends Error {
  override readonly name = 'NotRecordableError';
}
shareClass(NotRecordableError, 'NotRecordableError');

const depthMax = 200;

function throwNotRecordable(description: string, at: string): never {
  throw new NotRecordableError(`${at} is ${description}, which is not a TLA+ value`);
}

/** `at` describes the position of the value, for error messages. */
export const encodeValue = (value: TlaValue, at: string): JsonValue => encodePart(value, at, []);

/** `ancestors` lists the values that contain this one, outermost first. */
function encodePart(value: TlaValue, at: string, ancestors: object[]): JsonValue {
  if (ancestors.length > depthMax) throwNotRecordable('nested too deeply', at.slice(0, 200));
  switch (typeof value) {
    case 'boolean':
      return value;
    case 'string':
      return checkWellFormed(value, at);
    case 'number':
      return Number.isSafeInteger(value) ? value : throwNotRecordable(String(value), at);
    case 'bigint':
      return { '#bigint': String(value) };
    case 'object': {
      // The depth limit alone would encode a cycle's contents again on every lap. There are few
      // ancestors, so a linear search is cheaper than a set.
      if (ancestors.includes(value)) throwNotRecordable('in a cycle', at.slice(0, 200));
      ancestors.push(value);
      const encoded = encodeObject(value, at, ancestors);
      ancestors.pop();
      return encoded;
    }
    default:
      return throwNotRecordable(typeof value, at);
  }
}

/** A lone surrogate would be decoded as a different character. */
function checkWellFormed(text: string, at: string): string {
  return /\p{Surrogate}/u.test(text)
    ? throwNotRecordable('a string that is not well-formed Unicode', at)
    : text;
}

function encodeObject(value: TlaValue & object, at: string, ancestors: object[]): JsonValue {
  if (value === null) return throwNotRecordable('null', at);
  if (isModelValue(value)) return value.name;
  if (Array.isArray(value)) {
    // Unlike `map`, this visits the holes of a sparse array, which are rejected.
    return Array.from(value, (each: TlaValue, i) => encodePart(each, `${at}[${i}]`, ancestors));
  }
  if (value instanceof Set) {
    const elements = [...(value as ReadonlySet<TlaValue>)];
    return { '#set': elements.map((each) => encodePart(each, `an element of ${at}`, ancestors)) };
  }
  if (value instanceof Map) {
    const pairs = [...(value as ReadonlyMap<TlaValue, TlaValue>)];
    const encoded = pairs.map(([key, each]) => [
      encodePart(key, `a key of ${at}`, ancestors),
      encodePart(each, `a value of ${at}`, ancestors),
    ]);
    return { '#map': encoded };
  }
  return encodeRecord(value as Readonly<Record<string, TlaValue>>, at, ancestors);
}

function encodeRecord(
  value: Readonly<Record<string, TlaValue>>,
  at: string,
  ancestors: object[],
): JsonValue {
  const prototype: unknown = Object.getPrototypeOf(value);
  if (prototype !== null && prototype !== Object.prototype) {
    throwNotRecordable(`an instance of ${String(value.constructor?.name)}`, at);
  }
  const names = Object.keys(value);
  // A record with such a field would decode as something else, so it is encoded as a function.
  if (names.some((name) => name.startsWith('#') || name === '__proto__')) {
    return encodeObject(new Map(Object.entries(value)), at, ancestors);
  }
  const record: Record<string, JsonValue> = {};
  for (const name of names) {
    record[checkWellFormed(name, at)] = encodePart(
      value[name] as TlaValue,
      `${at}.${name}`,
      ancestors,
    );
  }
  return record;
}
