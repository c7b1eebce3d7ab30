// The operators of the standard module TLC that have no side effects, and `atoi` of IOUtils.

import { AssertFailed, EvaluationError, UnsupportedError } from '../errors.ts';
import { spend } from './budget.ts';
import { fromPairs } from './functions.ts';
import { asSet, elements } from './sets.ts';
import { Atom, Composite, Fcn, setOf, show, string, type SetLike, type Value } from './value.ts';

export function checkAssert(holds: boolean, message: () => Value): true {
  if (holds) return true;
  throw new AssertFailed(`Assert: ${show(message())}`);
}

export const singletonFunction = (key: Value, value: Value): Fcn => fromPairs([[key, value]]);
export const identity = (value: Value): Value => value;
/**
 * ToString. Sets and functions are not supported, because TLC prints their parts in its own order.
 */
export function toTlaString(value: Value): Value {
  if (value instanceof Composite) throw new UnsupportedError('ToString of a set or a function');
  return string(show(value));
}

/** Returns the set of all bijections from a set to itself. */
export function permutations(value: Value): SetLike {
  const items = elements(value);
  const { domain } = asSet(value).materialize();
  const results: Value[] = [];
  const extend = (chosen: readonly Value[]): void => {
    spend(items.length);
    if (chosen.length === items.length) results.push(new Fcn(domain, chosen));
    for (const each of items) if (!chosen.includes(each)) extend([...chosen, each]);
  };
  extend([]);
  return setOf(results);
}

export function atoi(digits: Value): number {
  const text = digits instanceof Atom && !digits.isModel ? digits.text : '';
  const number = /^[+-]?\d+$/.test(text) ? Number(text) : NaN;
  if (number === (number | 0)) return number | 0;
  throw new EvaluationError(`atoi: ${show(digits)} is not a 32-bit integer`);
}
