// Converts the toolkit's values to the engine's. A part that equals its previous value keeps its
// identity, which makes later comparisons cheap. Records with the same fields share one domain.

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

interface Shape extends Places {
  readonly domain: Domain;
}

/** A node of the trie that caches record shapes by their sequence of field names. */
interface Branch {
  shape: Shape | undefined;
  readonly next: Map<string, Branch>;
}

/**
 * Limit on cached trie nodes and field names. The cache is reset at the limit, since field names
 * can be data.
 */
const keptMax = 100_000;
const root: Branch = { shape: undefined, next: new Map() };
let kept = 0;

function branchOf(names: readonly string[]): Branch {
  if (kept > keptMax) {
    root.next.clear();
    kept = 0;
  }
  let branch = root;
  for (const name of names) {
    let next = branch.next.get(name);
    if (next === undefined) {
      branch.next.set(name, (next = { shape: undefined, next: new Map() }));
      kept++;
    }
    branch = next;
  }
  return branch;
}

function newShape(names: readonly string[]): Shape {
  kept += names.length;
  const keys = names.map(string);
  const { domain } = setOf([...keys]);
  return { names, domain, places: keys.map((key) => domain.at(key)) };
}

/** Returns the shape for these field names, and remembers it as its domain's most recent shape. */
function shapeOf(names: readonly string[]): Shape {
  const shape = (branchOf(names).shape ??= newShape(names));
  shape.domain.shape = shape;
  return shape;
}

type Fields = Readonly<Record<string, TlaValue>>;

/**
 * Converts a value. Throws `ValueError` for anything that is not a TLA+ value, such as a function,
 * a cycle or a fraction.
 *
 * `like` is a hint whose equal parts are reused, and may be any value. `was` is the input that
 * `like` was just converted from, if known: parts that are the same object in both inputs are not
 * converted again.
 */
export function fromTla(value: TlaValue, like?: Value, was?: TlaValue): Value {
  return read(value, like, was, 0);
}

/**
 * Kept short so that V8 inlines it into the loops that call it, because most values are scalars.
 */
function read(value: TlaValue, like: Value | undefined, was: unknown, depth: number): Value {
  if (typeof value !== 'object') return simple(value, like);
  return was !== undefined && value === was ? like! : composite(value, like, was, depth + 1);
}

/** Whether the value is a scalar that equals the hint, as most of a state does. */
function isLeaf(value: TlaValue, like: Value): boolean {
  if (typeof value === 'string') return (like as Atom).text === value && !(like as Atom).isModel;
  if (typeof value === 'number') return typeof like === 'number' && like === value;
  return value === true ? like === true : value === false && like === false;
}

function simple(value: Exclude<TlaValue, object>, like: Value | undefined): Value {
  if (like !== undefined && isLeaf(value, like)) return like;
  if (typeof value === 'string') return string(value);
  if (typeof value === 'number' && value === (value | 0)) return value + 0;
  if (typeof value === 'boolean') return value;
  return noValue(typeof value === 'function' ? 'a function' : String(value));
}

/**
 * Deeper values are rare, and are checked against their ancestors for cycles. With only the depth
 * limit, the siblings of a cycle would be converted a thousand times.
 */
const usualDepthMax = 12;
const holders: object[] = [];

function isCyclic(value: object, depth: number): boolean {
  holders.length = depth - usualDepthMax - 1;
  if (depth > depthMax + 1 || holders.includes(value)) return true;
  holders.push(value);
  return false;
}

function composite(
  value: (TlaValue & object) | null,
  like: Value | undefined,
  was: unknown,
  depth: number,
): Value {
  if (value === null) return noValue('null');
  if (depth > usualDepthMax && isCyclic(value, depth))
    return noValue('a value that contains itself, or is nested too deep');
  if (Array.isArray(value)) return sequence(value as readonly TlaValue[], like, was, depth);
  // Reading the constructor is much cheaper than reading the prototype.
  const { constructor } = value;
  if (constructor === Object) return record(value as Fields, like, was, depth);
  if (constructor === Set && (value as ReadonlySet<TlaValue>).size === 0) return emptySet;
  if (value instanceof Set) return set(value as ReadonlySet<TlaValue>, like, depth);
  if (value instanceof Map) return map(value as ReadonlyMap<TlaValue, TlaValue>, like, depth);
  const prototype: unknown = Object.getPrototypeOf(value);
  if (prototype !== Object.prototype && prototype !== null) {
    if (isModelValue(value)) return model(value.name);
    if (Object.getPrototypeOf(prototype) !== null)
      return noValue(`an object of class ${value.constructor.name}`);
  }
  return record(value as Fields, like, was, depth);
}

function sequence(
  all: readonly TlaValue[],
  like: Value | undefined,
  was: unknown,
  depth: number,
): Value {
  if (all.length === 0) return emptyTuple;
  const known = like instanceof Fcn && like.domain.isSequence ? like.values : [];
  const before: readonly unknown[] = Array.isArray(was) ? was : [];
  let values = known.length === all.length ? undefined : new Array<Value>(all.length);
  for (let i = 0; i < all.length; i++) {
    const there = i < known.length ? known[i] : undefined;
    const each = all[i]!;
    const value =
      there !== undefined && isLeaf(each, there)
        ? there
        : read(each, there, i < before.length ? before[i] : undefined, depth);
    if (values === undefined && !isIdentical(value, there)) values = known.slice();
    if (values !== undefined) values[i] = value;
  }
  return values === undefined ? like! : tuple(values);
}

/** Larger collections are not searched linearly for a value that has moved. */
const fewMax = 64;

const placeIn = (values: readonly Value[], value: Value): number =>
  values.length > fewMax ? -1 : values.indexOf(value);

/**
 * The elements of each set in their input order, because the next version of the set will mostly
 * have the same order.
 */
const orders = new WeakMap<SetValue, readonly Value[]>();

function set(all: ReadonlySet<TlaValue>, like: Value | undefined, depth: number): Value {
  if (all.size === 0) return emptySet;
  const known = like instanceof SetValue ? like : undefined;
  const order = (known && orders.get(known)) ?? known?.items ?? [];
  const given: Value[] = [];
  let next = 0;
  let isSame = order.length === all.size;
  for (const each of all) {
    let value = read(each, order[next], undefined, depth);
    if (value !== order[next]) {
      isSame = false;
      const at = known?.find(value) ?? -1;
      if (at >= 0) next = Math.max(next, placeIn(order, (value = known!.items[at]!)));
    }
    if (value === order[next]) next++;
    given.push(value);
  }
  if (isSame && known !== undefined) return known;
  const made = setOf([...given]);
  if (given.length > 1 && made.items.length === given.length) orders.set(made, given);
  // The set may equal the hint although its elements came in another order.
  return known !== undefined && hashOf(known) === hashOf(made) && known.same(made) ? known : made;
}

function map(all: ReadonlyMap<TlaValue, TlaValue>, like: Value | undefined, depth: number): Value {
  if (all.size === 0) return emptyTuple;
  const known = like instanceof Fcn && like.domain.size === all.size ? like : undefined;
  const keys = known?.domain.keys ?? [];
  const pairs: (readonly [Value, Value])[] = [];
  let isSame = known !== undefined;
  for (const [from, to] of all) {
    const key = read(from, keys[pairs.length], undefined, depth);
    const at = keys[pairs.length] === key ? pairs.length : placeIn(keys, key);
    const value = read(to, at < 0 ? undefined : known!.values[at], undefined, depth);
    if (at < 0 || value !== known!.values[at]) isSame = false;
    pairs.push([key, value]);
  }
  if (isSame) return known!;
  const made = fromPairs(pairs);
  if (made.domain.size === pairs.length) return made;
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
function record(fields: Fields, like: Value | undefined, was: unknown, depth: number): Value {
  if (!(like instanceof Fcn) || like.domain.shape === undefined)
    return anyRecord(fields, like, [], depth);
  const { domain, values: known } = like;
  const { names, places } = like.domain.shape;
  let values: Value[] | undefined;
  let count = 0;
  let hasOthers = false;
  // `for…in` is the fastest way to read the fields of objects of many different shapes.
  for (const name in fields) {
    hasOthers = count === names.length || names[count] !== name;
    if (hasOthers) break;
    const at = places[count++]!;
    const field = fields[name]!;
    const there = known[at]!;
    if (isLeaf(field, there)) continue;
    const value = read(field, there, fieldOf(was, name), depth);
    if (!isIdentical(value, there)) (values ??= known.slice())[at] = value;
  }
  if (hasOthers || count < names.length)
    return anyRecord(fields, like, picked(values ?? known, places.slice(0, count)), depth);
  return values === undefined ? like : new Fcn(domain, values);
}

const picked = (values: readonly Value[], places: readonly number[]): readonly Value[] =>
  places.map((at) => values[at]!);

/**
 * The slow path for records of any shape. `first` has the values of the leading fields that are
 * already converted; converting them again would double the time at each level of nesting.
 */
function anyRecord(
  fields: Fields,
  like: Value | undefined,
  first: readonly Value[],
  depth: number,
): Value {
  const names = Object.keys(fields);
  if (names.length === 0) return emptyTuple;
  const { domain, places } = shapeOf(names);
  const known = like instanceof Fcn && like.domain === domain ? like.values : undefined;
  let values = known === undefined ? new Array<Value>(names.length) : undefined;
  for (let i = 0; i < names.length; i++) {
    const at = places[i]!;
    const value =
      i < first.length ? first[i]! : read(fields[names[i]!]!, known?.[at], undefined, depth);
    if (values === undefined && value !== known![at]) values = known!.slice();
    if (values !== undefined) values[at] = value;
  }
  return values === undefined ? like! : new Fcn(domain, values);
}

const fieldOf = (was: unknown, name: string): unknown =>
  (was as Fields | undefined)?.constructor === Object ? (was as Fields)[name] : undefined;

function noValue(what: string): never {
  const next =
    'Use booleans, integers of 32 bits, strings, arrays, objects, Map, Set, modelValue().';
  throw new ValueError('not-a-value', `${what} is not a TLA+ value`, next);
}
