// Converts the toolkit's values to the engine's. A part that equals its previous value keeps its
// identity, which makes later comparisons cheap. The engine represents sequences, records and maps
// as functions (`Fcn`), each with a domain of keys. Records with the same fields share one domain.

import { isModelValue, type TlaValue } from '../value/value.ts';
import { ValueError } from '../value/valueError.ts';
import { depthMax } from '../value/valueStore.ts';
import { fromPairs } from './value/functions.ts';
import {
  emptySet,
  emptyTuple,
  Fcn,
  hashOf,
  isIdentical,
  model,
  setOf,
  SetValue,
  string,
  tuple,
  type Atom,
  type Domain,
  type Shape as Places,
  type Value,
} from './value/value.ts';

/** A record's field names, their domain, and the index of each field in that domain. */
interface Shape extends Places {
  readonly domain: Domain;
}

/** A node of the trie that caches record shapes by their sequence of field names. */
interface ShapeTrieNode {
  shape: Shape | undefined;
  readonly next: Map<string, ShapeTrieNode>;
}

/**
 * Limit on cached trie nodes and field names. The cache is reset at the limit, since field names
 * can be data.
 */
const cacheSizeMax = 100_000;
const root: ShapeTrieNode = { shape: undefined, next: new Map() };
let cacheSize = 0;

function findTrieNode(names: readonly string[]): ShapeTrieNode {
  if (cacheSize > cacheSizeMax) {
    root.next.clear();
    cacheSize = 0;
  }
  let node = root;
  for (const name of names) {
    let child = node.next.get(name);
    if (child === undefined) {
      node.next.set(name, (child = { shape: undefined, next: new Map() }));
      cacheSize++;
    }
    node = child;
  }
  return node;
}

function newShape(names: readonly string[]): Shape {
  cacheSize += names.length;
  const keys = names.map(string);
  const { domain } = setOf([...keys]);
  return { names, domain, indexes: keys.map((key) => domain.at(key)) };
}

/** Returns the shape for these field names, and remembers it as its domain's most recent shape. */
function shapeOf(names: readonly string[]): Shape {
  const shape = (findTrieNode(names).shape ??= newShape(names));
  shape.domain.shape = shape;
  return shape;
}

type Fields = Readonly<Record<string, TlaValue>>;

/**
 * Converts a value. Throws `ValueError` for anything that is not a TLA+ value, such as a function,
 * a cycle or a fraction.
 *
 * `hint` is any earlier engine value, usually the previous version of this one; parts of it that
 * equal the new value's are reused. `previousInput` is the input that `hint` was just converted
 * from, if known: parts that are the same object in both inputs are not converted again.
 */
export function fromTla(value: TlaValue, hint?: Value, previousInput?: TlaValue): Value {
  return convert(value, hint, previousInput, 0);
}

/**
 * Kept short so that V8 inlines it into the loops that call it, because most values are scalars.
 */
function convert(
  value: TlaValue,
  hint: Value | undefined,
  previousInput: unknown,
  depth: number,
): Value {
  if (typeof value !== 'object') return convertScalar(value, hint);
  return previousInput !== undefined && value === previousInput
    ? hint!
    : convertComposite(value, hint, previousInput, depth + 1);
}

/** Whether the value is a scalar that equals the hint, as most of a state does. */
function isUnchangedScalar(value: TlaValue, hint: Value): boolean {
  if (typeof value === 'string') return (hint as Atom).text === value && !(hint as Atom).isModel;
  if (typeof value === 'number') return typeof hint === 'number' && hint === value;
  return value === true ? hint === true : value === false && hint === false;
}

function convertScalar(value: Exclude<TlaValue, object>, hint: Value | undefined): Value {
  if (hint !== undefined && isUnchangedScalar(value, hint)) return hint;
  if (typeof value === 'string') return string(value);
  if (typeof value === 'number' && value === (value | 0)) return value + 0;
  if (typeof value === 'boolean') return value;
  return throwNotAValue(typeof value === 'function' ? 'a function' : String(value));
}

/**
 * Values that are nested deeper than this are rare, and are checked against their ancestors for
 * cycles. With only the limit `depthMax`, the siblings of a cycle would be converted a thousand
 * times.
 */
const cycleCheckDepth = 12;
const ancestors: object[] = [];

function isCyclic(value: object, depth: number): boolean {
  ancestors.length = depth - cycleCheckDepth - 1;
  if (depth > depthMax + 1 || ancestors.includes(value)) return true;
  ancestors.push(value);
  return false;
}

function convertComposite(
  value: (TlaValue & object) | null,
  hint: Value | undefined,
  previousInput: unknown,
  depth: number,
): Value {
  if (value === null) return throwNotAValue('null');
  if (depth > cycleCheckDepth && isCyclic(value, depth))
    return throwNotAValue('a value that contains itself, or is nested too deep');
  if (Array.isArray(value))
    return convertSequence(value as readonly TlaValue[], hint, previousInput, depth);
  // Reading the constructor is much cheaper than reading the prototype.
  const { constructor } = value;
  if (constructor === Object) return convertRecord(value as Fields, hint, previousInput, depth);
  if (constructor === Set && (value as ReadonlySet<TlaValue>).size === 0) return emptySet;
  if (value instanceof Set) return convertSet(value as ReadonlySet<TlaValue>, hint, depth);
  if (value instanceof Map)
    return convertMap(value as ReadonlyMap<TlaValue, TlaValue>, hint, depth);
  const prototype: unknown = Object.getPrototypeOf(value);
  if (prototype !== Object.prototype && prototype !== null) {
    if (isModelValue(value)) return model(value.name);
    if (Object.getPrototypeOf(prototype) !== null)
      return throwNotAValue(`an object of class ${value.constructor.name}`);
  }
  return convertRecord(value as Fields, hint, previousInput, depth);
}

function convertSequence(
  input: readonly TlaValue[],
  hint: Value | undefined,
  previousInput: unknown,
  depth: number,
): Value {
  if (input.length === 0) return emptyTuple;
  const previous = hint instanceof Fcn && hint.domain.isSequence ? hint.values : [];
  const previousItems: readonly unknown[] = Array.isArray(previousInput) ? previousInput : [];
  let values = previous.length === input.length ? undefined : new Array<Value>(input.length);
  for (let i = 0; i < input.length; i++) {
    const hintValue = i < previous.length ? previous[i] : undefined;
    const each = input[i]!;
    const value =
      hintValue !== undefined && isUnchangedScalar(each, hintValue)
        ? hintValue
        : convert(each, hintValue, i < previousItems.length ? previousItems[i] : undefined, depth);
    if (values === undefined && !isIdentical(value, hintValue)) values = previous.slice();
    if (values !== undefined) values[i] = value;
  }
  return values === undefined ? hint! : tuple(values);
}

/** Larger collections are not searched linearly for a value that has moved. */
const linearSearchMax = 64;

const boundedIndexOf = (values: readonly Value[], value: Value): number =>
  values.length > linearSearchMax ? -1 : values.indexOf(value);

/**
 * The elements of each set in their input order, because the next version of the set will mostly
 * have the same order.
 */
const inputOrders = new WeakMap<SetValue, readonly Value[]>();

function convertSet(input: ReadonlySet<TlaValue>, hint: Value | undefined, depth: number): Value {
  if (input.size === 0) return emptySet;
  const previous = hint instanceof SetValue ? hint : undefined;
  const previousOrder = (previous && inputOrders.get(previous)) ?? previous?.items ?? [];
  const converted: Value[] = [];
  let nextHintIndex = 0;
  let isUnchanged = previousOrder.length === input.size;
  for (const each of input) {
    let value = convert(each, previousOrder[nextHintIndex], undefined, depth);
    if (value !== previousOrder[nextHintIndex]) {
      isUnchanged = false;
      const position = previous?.find(value) ?? -1;
      if (position >= 0)
        nextHintIndex = Math.max(
          nextHintIndex,
          boundedIndexOf(previousOrder, (value = previous!.items[position]!)),
        );
    }
    if (value === previousOrder[nextHintIndex]) nextHintIndex++;
    converted.push(value);
  }
  if (isUnchanged && previous !== undefined) return previous;
  const result = setOf([...converted]);
  if (converted.length > 1 && result.items.length === converted.length)
    inputOrders.set(result, converted);
  // The set may equal the hint although its elements came in another order.
  return previous !== undefined && hashOf(previous) === hashOf(result) && previous.same(result)
    ? previous
    : result;
}

function convertMap(
  input: ReadonlyMap<TlaValue, TlaValue>,
  hint: Value | undefined,
  depth: number,
): Value {
  if (input.size === 0) return emptyTuple;
  const previous = hint instanceof Fcn && hint.domain.size === input.size ? hint : undefined;
  const keys = previous?.domain.keys ?? [];
  const pairs: (readonly [Value, Value])[] = [];
  let isUnchanged = previous !== undefined;
  for (const [from, to] of input) {
    const key = convert(from, keys[pairs.length], undefined, depth);
    const position = keys[pairs.length] === key ? pairs.length : boundedIndexOf(keys, key);
    const value = convert(
      to,
      position < 0 ? undefined : previous!.values[position],
      undefined,
      depth,
    );
    if (position < 0 || value !== previous!.values[position]) isUnchanged = false;
    pairs.push([key, value]);
  }
  if (isUnchanged) return previous!;
  const result = fromPairs(pairs);
  if (result.domain.size === pairs.length) return result;
  throw new ValueError(
    'duplicate-key',
    'a function has the same argument twice',
    'Give each key of a Map one value: equal values of TLA+ are one key.',
  );
}

/**
 * Converts a record. The fast path assumes that it has the same fields, in the same order, as the
 * most recent record over the hint's domain.
 */
function convertRecord(
  fields: Fields,
  hint: Value | undefined,
  previousInput: unknown,
  depth: number,
): Value {
  if (!(hint instanceof Fcn) || hint.domain.shape === undefined)
    return convertAnyRecord(fields, hint, [], depth);
  const { domain, values: previous } = hint;
  const { names, indexes } = hint.domain.shape;
  let values: Value[] | undefined;
  let count = 0;
  let hasOtherFields = false;
  // `for…in` is the fastest way to read the fields of objects of many different shapes.
  for (const name in fields) {
    hasOtherFields = count === names.length || names[count] !== name;
    if (hasOtherFields) break;
    const position = indexes[count++]!;
    const field = fields[name]!;
    const hintValue = previous[position]!;
    if (isUnchangedScalar(field, hintValue)) continue;
    const value = convert(field, hintValue, fieldOf(previousInput, name), depth);
    if (!isIdentical(value, hintValue)) (values ??= previous.slice())[position] = value;
  }
  if (hasOtherFields || count < names.length)
    return convertAnyRecord(fields, hint, pick(values ?? previous, indexes.slice(0, count)), depth);
  return values === undefined ? hint : new Fcn(domain, values);
}

const pick = (values: readonly Value[], indexes: readonly number[]): readonly Value[] =>
  indexes.map((position) => values[position]!);

/**
 * The slow path for records of any shape. `leadingValues` has the values of the leading fields that are
 * already converted; converting them again would double the time at each level of nesting.
 */
function convertAnyRecord(
  fields: Fields,
  hint: Value | undefined,
  leadingValues: readonly Value[],
  depth: number,
): Value {
  const names = Object.keys(fields);
  if (names.length === 0) return emptyTuple;
  const { domain, indexes } = shapeOf(names);
  const previous = hint instanceof Fcn && hint.domain === domain ? hint.values : undefined;
  let values = previous === undefined ? new Array<Value>(names.length) : undefined;
  for (let i = 0; i < names.length; i++) {
    const position = indexes[i]!;
    const value =
      i < leadingValues.length
        ? leadingValues[i]!
        : convert(fields[names[i]!]!, previous?.[position], undefined, depth);
    if (values === undefined && value !== previous![position]) values = previous!.slice();
    if (values !== undefined) values[position] = value;
  }
  return values === undefined ? hint! : new Fcn(domain, values);
}

const fieldOf = (previousInput: unknown, name: string): unknown =>
  (previousInput as Fields | undefined)?.constructor === Object
    ? (previousInput as Fields)[name]
    : undefined;

function throwNotAValue(description: string): never {
  const advice =
    'Use booleans, integers of 32 bits, strings, arrays, objects, Map, Set, modelValue().';
  throw new ValueError('not-a-value', `${description} is not a TLA+ value`, advice);
}
