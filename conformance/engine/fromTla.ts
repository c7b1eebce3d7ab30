// The engine's values from those that the toolkit takes. What must hold: what equals the value that stood there before is
// that value itself, since what is the same object costs whoever reads it next to nothing.

import { isModelValue, type TlaValue } from '../value/value.ts';
import { ValueError } from '../value/valueError.ts';
import { depthMax } from '../value/valueStore.ts';
import { shapeOf } from './shapes.ts';
import { fromPairs } from './value/functions.ts';
import type { Shape } from './value/shape.ts';
import {
  Atom,
  emptySet,
  emptyTuple,
  Fcn,
  hashOf,
  model,
  setOf,
  SetValue,
  string,
  tuple,
  type Value,
} from './value/value.ts';

type Fields = Readonly<Record<string, TlaValue>>;

/**
 * Throws `ValueError` for what is no value: functions, cycles, fractions. `like` may be any value; `was` is what it was
 * read from just now, where that is known: what is the same object in both is not read again.
 */
export function fromTla(value: TlaValue, like?: Value, was?: TlaValue): Value {
  return read(value, like, was, 0);
}

/** Short, so that V8 puts it into the loops that call it: most values have no parts. */
function read(value: TlaValue, like: Value | undefined, was: unknown, depth: number): Value {
  if (typeof value === 'number' && value === (value | 0)) return value + 0;
  if (value === was && was !== undefined) return like!;
  if (typeof value === 'string')
    return like instanceof Atom && like.text === value && !like.isModel ? like : string(value);
  return typeof value === 'boolean' ? value : composite(value, like, was, depth + 1);
}

function composite(value: TlaValue, like: Value | undefined, was: unknown, depth: number): Value {
  if (typeof value !== 'object' || value === null)
    return noValue(typeof value === 'function' ? 'a function' : String(value));
  if (depth > depthMax + 1) return noValue('a value that holds itself, or is nested too deep');
  if (Array.isArray(value)) return sequence(value as readonly TlaValue[], like, was, depth);
  // Far cheaper to ask than its prototype.
  if (value.constructor === Object) return record(value as Fields, like, was, depth);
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
    const value = read(all[i]!, there, i < before.length ? before[i] : undefined, depth);
    if (values === undefined && value !== there) values = known.slice();
    if (values !== undefined) values[i] = value;
  }
  return values === undefined ? like! : tuple(values);
}

/** Of more a value is not looked for in another place than its own. */
const fewMax = 64;

const placeIn = (values: readonly Value[], value: Value): number =>
  values.length > fewMax ? -1 : values.indexOf(value);

/** The elements of sets in the order in which they were given: the next set will have most of them in it too. */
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
  // In another order it may be what it was.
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

function record(fields: Fields, like: Value | undefined, was: unknown, depth: number): Value {
  const made = like instanceof Fcn ? sameFields(fields, like, was, depth) : undefined;
  if (made !== undefined) return made;
  const names = Object.keys(fields);
  if (names.length === 0) return emptyTuple;
  const { domain, places } = shapeOf(names);
  const known = like instanceof Fcn && like.domain === domain ? like.values : undefined;
  let values = known === undefined ? new Array<Value>(names.length) : undefined;
  for (let i = 0; i < names.length; i++) {
    const at = places[i]!;
    const value = read(fields[names[i]!]!, known?.[at], undefined, depth);
    if (values === undefined && value !== known![at]) values = known!.slice();
    if (values !== undefined) values[at] = value;
  }
  return values === undefined ? like! : new Fcn(domain, values);
}

/** Undefined: its fields are not those of the last record over the domain of `like`, in their order. */
function sameFields(fields: Fields, like: Fcn, was: unknown, depth: number): Value | undefined {
  const { domain, values: known } = like;
  if (domain.shape === undefined || !hasFields(fields, domain.shape)) return undefined;
  const { places } = domain.shape;
  const before = (was as Fields | undefined)?.constructor === Object ? (was as Fields) : undefined;
  let values: Value[] | undefined;
  let i = 0;
  // No other way to the fields of objects of many kinds is as fast.
  for (const name in fields) {
    const at = places[i++]!;
    const field = fields[name]!;
    const old = typeof field === 'object' ? before?.[name] : undefined;
    const value = read(field, known[at], old, depth);
    if (value !== known[at]) (values ??= known.slice())[at] = value;
  }
  return values === undefined ? like : new Fcn(domain, values);
}

function hasFields(fields: Fields, { names }: Shape): boolean {
  let i = 0;
  for (const name in fields) if (i === names.length || names[i++] !== name) return false;
  return i === names.length;
}

function noValue(what: string): never {
  const next =
    'Use booleans, integers of 32 bits, strings, arrays, objects, Map, Set, modelValue().';
  throw new ValueError('not-a-value', `${what} is no value of TLA+`, next);
}
