// What all values have in common: a kind, a hash, a text, and whether they equal another. Invariants: TLC stops where
// it compares what cannot be equal, and so does this.

import { EvaluationError } from '../refused.ts';
import { Atom } from './atom.ts';
import { mix } from './hash.ts';

export type Value = number | boolean | Atom | Composite;

/**
 * What has parts. Its fields are declared, and written by the constructor of each class that is made: initializers of
 * fields, and constructors that call others, take a third of all time where values are made by the million.
 */
export abstract class Composite {
  /** 0: not known yet. */
  declare hash: number;
  /** Its number in the table that `owner` stands for, where it stands in one. */
  declare id: number;
  declare owner: object | undefined;

  /** 1: a set, 2: a function; an atom has 0. A field is read several times faster than `instanceof` answers. */
  declare form: 1 | 2;

  abstract hashOf(): number;
  abstract same(other: Composite): boolean;
  abstract shown(): string;
}

/** The first thing that a constructor does. */
export function begin(value: Composite, form: 1 | 2): void {
  value.form = form;
  value.hash = 0;
  value.id = -1;
  value.owner = undefined;
}

export const hashOf = (value: Value): number => {
  if (typeof value === 'number') return mix(1, value);
  if (typeof value === 'boolean') return value ? 0x5bd1e995 : 0x1b873593;
  const { hash } = value;
  return hash === 0 && value.form !== 0 ? (value.hash = value.hashOf()) : hash;
};

/** The kinds between which no comparison is allowed. */
export const kindOf = (value: Value): string => {
  if (typeof value === 'number') return 'the integer';
  if (typeof value === 'boolean') return 'the boolean';
  if (value instanceof Atom) return value.isModel ? 'the model value' : 'the string';
  return value instanceof Composite && value.form === 2 ? 'the function' : 'the set';
};

export const isModel = (value: Value): boolean =>
  typeof value === 'object' && value.form === 0 && value.isModel;

function incomparable(a: Value, b: Value): never {
  throw new EvaluationError(`${kindOf(a)} ${show(a)} compared with ${kindOf(b)} ${show(b)}`);
}

/** Of values that are not identical. */
function sameParts(a: Atom | Composite, b: Atom | Composite): boolean {
  if (a.form !== b.form) return ofOtherKinds(a, b);
  if (a.form === 0) return false;
  const other = b as Composite;
  if (a.owner !== undefined && a.owner === other.owner) return a.id === other.id;
  return a.same(other);
}

const ofOtherKinds = (a: Value, b: Value): false =>
  isModel(a) || isModel(b) ? false : incomparable(a, b);

/** Each `===` sees one type alone, which makes it one instruction: between any two values it is a call. */
export function equal(a: Value, b: Value): boolean {
  if (typeof a === 'object' && typeof b === 'object') return a === b || sameParts(a, b);
  if (typeof a === 'number' && typeof b === 'number') return a === b;
  return typeof a === typeof b ? a === b : ofOtherKinds(a, b);
}

/** `equal` where the spec names one side: so short that V8 puts it wherever it is called. */
export const isAtom = (value: Value, atom: Atom): boolean =>
  value === atom || ((value as Partial<Atom> | undefined)?.form !== 0 && equal(value, atom));

export const isInteger = (value: Value, integer: number): boolean =>
  typeof value === 'number' ? value === integer : equal(value, integer);

/** `===`, as fast as in `equal`. */
export function isIdentical(a: Value, b: Value | undefined): boolean {
  if (typeof a === 'number') return typeof b === 'number' && a === b;
  if (typeof a === 'boolean') return typeof b === 'boolean' && a === b;
  return typeof b !== 'number' && typeof b !== 'boolean' && a === b;
}

/** Of the elements of a set, where model values may stand beside those of one other kind. */
export function comparableWith(items: readonly Value[], value: Value): void {
  if (isModel(value)) return;
  for (let i = 0; i < items.length; i++)
    if (!isModel(items[i]!)) return comparable(items[i]!, value);
}

export function comparable(a: Value, b: Value): void {
  const isAlike =
    typeof a === 'object' ? typeof b === 'object' && a.form === b.form : typeof a === typeof b;
  if (!isAlike) ofOtherKinds(a, b);
}

/** As TLC prints it, for errors. */
export function show(value: Value): string {
  if (typeof value === 'boolean') return value ? 'TRUE' : 'FALSE';
  if (typeof value === 'number') return String(value);
  if (value instanceof Atom) return value.isModel ? value.text : JSON.stringify(value.text);
  // A variable has no value where constants are asked for.
  return value instanceof Composite ? value.shown() : 'nothing';
}
