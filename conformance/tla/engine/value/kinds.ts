// Operations common to all of the engine's TLA+ values: type names, hashing, formatting and
// equality. An `Atom` is an interned string or model value, and a `Composite` is a set or a
// function.
//
// Invariant: comparing values of incompatible types is an error, as it is in TLC. A model value may
// be compared with anything.

import { EvaluationError } from '../errors.ts';
import { Atom } from './atom.ts';
import { mix } from './hash.ts';

export type Value = number | boolean | Atom | Composite;

/**
 * The base class of sets and functions. Its fields are only declared here, and each concrete class
 * assigns them in its own constructor. Field initializers and chained constructors took a third of
 * the run time when millions of values were created.
 */
export abstract class Composite {
  /** The cached hash, or 0 if it has not been computed. */
  declare hash: number;
  /** The value's id in the interning table that `owner` identifies, if it is in one. */
  declare id: number;
  declare owner: object | undefined;
  /** Like `id` and `owner`, for the numbering of conformance/tla/engine/memo/valueNumbering.ts. */
  declare memoId: number;
  declare memoOwner: object | undefined;

  /**
   * The type tag: 1 for a set and 2 for a function (an atom has 0). Reading it is several times
   * faster than `instanceof`.
   */
  declare form: 1 | 2;

  abstract hashOf(): number;
  abstract same(other: Composite): boolean;
  abstract format(): string;
}

/**
 * Initializes the fields of `Composite` in a lazy value. `SetValue` and `Fcn` repeat these
 * assignments, because V8 makes a call of each one that has seen more than four classes.
 */
export function initComposite(value: Composite, form: 1 | 2): void {
  value.form = form;
  value.hash = 0;
  value.id = -1;
  value.owner = undefined;
  value.memoId = 0;
  value.memoOwner = undefined;
}

export const hashOf = (value: Value): number => {
  if (typeof value === 'number') return mix(1, value);
  if (typeof value === 'boolean') return value ? 0x5bd1e995 : 0x1b873593;
  const { hash } = value;
  return hash === 0 && value.form !== 0 ? (value.hash = value.hashOf()) : hash;
};

/** Names the value's type for error messages. */
export const kindOf = (value: Value): string => {
  if (typeof value === 'number') return 'the integer';
  if (typeof value === 'boolean') return 'the boolean';
  if (value instanceof Atom) return value.isModel ? 'the model value' : 'the string';
  return value instanceof Composite && value.form === 2 ? 'the function' : 'the set';
};

/** The type and the text of a value. The text of one that is not enumerated may be only its type. */
export function describeValue(value: Value): string {
  const text = show(value);
  return text === 'a set' || text === 'a function' ? text : `${kindOf(value)} ${text}`;
}

export const isModel = (value: Value): boolean =>
  typeof value === 'object' && value.form === 0 && value.isModel;

function throwIncomparable(a: Value, b: Value): never {
  const message = `${describeValue(a)} compared with ${describeValue(b)}`;
  const areScalars = !(a instanceof Composite || b instanceof Composite);
  throw new EvaluationError(message, areScalars ? { problem: { kind: 'mixed-scalars' } } : {});
}

/** Compares two values that are not the same object. */
function equalObjects(a: Atom | Composite, b: Atom | Composite): boolean {
  if (a.form !== b.form) return equalAcrossTypes(a, b);
  if (a.form === 0) return false;
  const other = b as Composite;
  if (a.owner !== undefined && a.owner === other.owner) return a.id === other.id;
  return a.same(other);
}

const equalAcrossTypes = (a: Value, b: Value): false =>
  isModel(a) || isModel(b) ? false : throwIncomparable(a, b);

/**
 * TLA+ equality. Each `===` here sees only one type, so V8 compiles it to one instruction. On mixed
 * types it would be a call.
 */
export function equal(a: Value, b: Value): boolean {
  if (typeof a === 'object' && typeof b === 'object') return a === b || equalObjects(a, b);
  if (typeof a === 'number' && typeof b === 'number') return a === b;
  return typeof a === typeof b ? a === b : equalAcrossTypes(a, b);
}

/**
 * `equalsAtom` and `equalsInteger` are `equal` with a literal on one side. They are short enough
 * for V8 to inline at every call.
 */
export const equalsAtom = (value: Value, atom: Atom): boolean =>
  value === atom || ((value as Partial<Atom> | undefined)?.form !== 0 && equal(value, atom));

export const equalsInteger = (value: Value, integer: number): boolean =>
  typeof value === 'number' ? value === integer : equal(value, integer);

/** The same as `===`, but split by type for speed, as in `equal`. */
export function isIdentical(a: Value, b: Value | undefined): boolean {
  if (typeof a === 'number') return typeof b === 'number' && a === b;
  if (typeof a === 'boolean') return typeof b === 'boolean' && a === b;
  return typeof b !== 'number' && typeof b !== 'boolean' && a === b;
}

/**
 * Throws unless the value can be compared with the elements of a set. A set may mix model values
 * with one other type.
 */
export function checkComparableWith(items: readonly Value[], value: Value): void {
  if (isModel(value)) return;
  for (let i = 0; i < items.length; i++)
    if (!isModel(items[i]!)) return checkComparable(items[i]!, value);
}

export function checkComparable(a: Value, b: Value): void {
  const isSameType =
    typeof a === 'object' ? typeof b === 'object' && a.form === b.form : typeof a === typeof b;
  if (!isSameType) equalAcrossTypes(a, b);
}

/** Formats a value for error messages, as TLC prints it. */
export function show(value: Value): string {
  if (typeof value === 'boolean') return value ? 'TRUE' : 'FALSE';
  if (typeof value === 'number') return String(value);
  if (value instanceof Atom) return value.isModel ? value.text : JSON.stringify(value.text);
  // A variable is undefined while a constant expression is evaluated.
  return value instanceof Composite ? value.format() : 'nothing';
}
