// The operators of the standard module TLC that have no side effects, and `atoi` of IOUtils.

import { Random } from '../../../base/runtime/random.ts';
import { AssertFailed, EvaluationError, UnsupportedError } from '../errors.ts';
import { spend } from './budget.ts';
import { fromPairs } from './functions.ts';
import { asSet, elements, partSetsOf } from './sets.ts';
import { Atom, Composite, Fcn, setOf, show, string, type SetLike, type Value } from './value.ts';

export function checkAssert(holds: boolean, message: () => Value): true {
  if (holds) return true;
  const output = show(message());
  throw new AssertFailed(`Assert: ${output}`, output);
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

/** RandomElement. The same seed gives the same element. */
export function randomElement(set: Value, seed: number): Value {
  const random = new Random(seed);
  const draw = (from: SetLike): Value => {
    const parts = partSetsOf(from);
    if (parts?.domain) return new Fcn(parts.domain, parts.ranges.map(draw));
    if (parts) return setOf(elements(parts.ranges[0]!).filter(() => random.below(2) === 1));
    const items = elements(from);
    if (items.length === 0) throw new EvaluationError('RandomElement of the empty set');
    return items[random.below(items.length)]!;
  };
  return draw(asSet(set));
}

export function atoi(digits: Value): number {
  const text = digits instanceof Atom && !digits.isModel ? digits.text : '';
  const number = /^[+-]?\d+$/.test(text) ? Number(text) : NaN;
  if (number === (number | 0)) return number | 0;
  throw new EvaluationError(`atoi: ${show(digits)} is not a 32-bit integer`);
}
