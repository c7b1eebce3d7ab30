/**
 * The JavaScript representation of TLA+ values, and the helpers that a binding needs to create
 * them.
 *
 * - A sequence or tuple is an array.
 * - A record (any function whose domain consists of strings) is a plain object.
 * - Any other function is a Map, and a set is a Set.
 * - An integer is a number within the safe range, and a bigint outside it.
 *
 * Equality follows TLA+, not JavaScript: a Map over 1..n equals the array, a Map over strings
 * equals the object, and the empty Map, object and array all equal <<>>. `ValueTable` implements
 * this equality.
 */
import { deepFreeze } from './frozen.ts';
import { ValueError } from './valueError.ts';

const brand = Symbol.for('bisim.modelValue');
const registryKey = Symbol.for('bisim.modelValues');

/** An uninterpreted TLC constant (`a1 = a1` in a cfg). Create one with {@link modelValue}. */
export class ModelValue {
  readonly name: string;
  readonly [brand] = true;

  constructor(name: string) {
    this.name = name;
    Object.freeze(this);
  }

  toString(): string {
    return this.name;
  }
}

/**
 * A TLA+ value in JavaScript. Arrays are sequences, plain objects are records, `Map`s are functions
 * and `Set`s are sets. Numbers must be integers.
 */
export type TlaValue =
  | boolean
  | number
  | bigint
  | string
  | ModelValue
  | readonly TlaValue[]
  | { readonly [k: string]: TlaValue }
  | ReadonlyMap<TlaValue, TlaValue>
  | ReadonlySet<TlaValue>;

/** The registry is shared by all copies of this module in the process, so `===` holds across them. */
function registry(): Map<string, ModelValue> {
  const shared = globalThis as { [registryKey]?: Map<string, ModelValue> };
  return (shared[registryKey] ??= new Map());
}

/** Matches a TLA+ identifier or reserved word. */
export const identifier = /^(?=.*[A-Za-z])[A-Za-z0-9_]+$/;
const reserved = new Set(['TRUE', 'FALSE', 'BOOLEAN', 'STRING', 'Int', 'Nat', 'Real', 'SUBSET']);

/** Returns the unique model value with this name. Throws if it is not a valid TLA+ identifier. */
export function modelValue(name: string): ModelValue {
  const existing = registry().get(name);
  if (existing !== undefined) return existing;
  if (!identifier.test(name) || reserved.has(name)) {
    throw new ValueError(
      'not-a-value',
      `${JSON.stringify(name)} is not a valid model value name`,
      'use letters, digits and underscores, with at least one letter, and avoid TLA+ reserved words',
    );
  }
  const created = new ModelValue(name);
  registry().set(name, created);
  return created;
}

/** Tests for a model value, including one created by another copy of this package. */
export function isModelValue(value: unknown): value is ModelValue {
  return (
    typeof value === 'object' && value !== null && (value as { [brand]?: unknown })[brand] === true
  );
}

export type Entries = readonly (readonly [key: TlaValue, value: TlaValue])[];

/** Returns the entries of a record, sequence or function, and undefined for any other value. */
export function entriesOf(value: TlaValue): Entries | undefined {
  if (typeof value !== 'object' || isModelValue(value) || value instanceof Set) return undefined;
  if (value instanceof Map) return [...(value as ReadonlyMap<TlaValue, TlaValue>)];
  if (Array.isArray(value)) return (value as readonly TlaValue[]).map((each, i) => [i + 1, each]);
  return Object.entries(value) as Entries;
}

/**
 * Memoizes `f` by the identity of its argument and deeply freezes the results. Use it for parts of
 * a binding's `view`: immutable states share structure, so most parts are converted only once.
 */
export function memo<A extends object, R extends TlaValue>(
  f: (argument: A) => R,
): (argument: A) => R {
  const results = new WeakMap<A, R>();
  return (argument) => {
    const cached = results.get(argument);
    if (cached !== undefined) return cached;
    const result = deepFreeze(f(argument)) as R;
    results.set(argument, result);
    return result;
  };
}
