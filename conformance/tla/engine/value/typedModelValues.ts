// TLC's typed model values. A model value such as `M_Ping` has the type `M`, and it is an error to
// test it for equality with anything but an untyped model value or one of the same type.
//
// Invariant: the engine fails only where TLC does. Whether TLC fails when it searches an explicit
// set depends on its version and on whether it has sorted the set, so there the engine gives the
// result that TLA+ defines.

import { EvaluationError } from '../errors.ts';
import type { Atom } from './atom.ts';
import {
  compareByHash,
  equal,
  Fcn,
  isModel,
  describeValue,
  SetValue,
  show,
  type Value,
} from './value.ts';

/** Returns the type of a typed model value, and undefined for any other value. */
export function modelTypeOf(value: Value): string | undefined {
  if (!isModel(value)) return undefined;
  const { text } = value as Atom;
  return text.length > 2 && text[1] === '_' ? text[0] : undefined;
}

/** Whether the value of a cfg, which is built from sets, contains a typed model value. */
export const containsTypedModelValue = (value: Value): boolean =>
  value instanceof SetValue
    ? value.items.some(containsTypedModelValue)
    : modelTypeOf(value) !== undefined;

const describeTyped = (value: Value): string =>
  modelTypeOf(value) === undefined
    ? describeValue(value)
    : `the model value ${show(value)} (of type ${modelTypeOf(value)})`;

/** Returns the parts of two values on which TLC's test for equality is certain to fail. */
function findMismatch(a: Value, b: Value): readonly [Value, Value] | undefined {
  if (a instanceof Fcn && b instanceof Fcn) return findMismatchInFunctions(a, b);
  if (a instanceof SetValue && b instanceof SetValue) return findMismatchInSets(a, b);
  const left = modelTypeOf(a);
  const right = modelTypeOf(b);
  if (left === right) return undefined;
  const other = left === undefined ? a : b;
  return isModel(other) && modelTypeOf(other) === undefined ? undefined : [a, b];
}

/**
 * TLC stops at the first difference. It compares sequences from the left, and other functions in an
 * order of its own, so these are certain to fail only if every difference is a mismatch.
 */
function findMismatchInFunctions(a: Fcn, b: Fcn): readonly [Value, Value] | undefined {
  if (a.domain !== b.domain && !a.domain.same(b.domain)) return undefined;
  let mismatch: readonly [Value, Value] | undefined;
  for (let i = 0; i < a.values.length; i++) {
    if (compareByHash(a.values[i]!, b.values[i]!) === 0) continue;
    mismatch = findMismatch(a.values[i]!, b.values[i]!);
    if (mismatch === undefined || a.domain.isSequence) break;
  }
  return mismatch;
}

/** TLC compares the least elements of two sets of equal size first. */
function findMismatchInSets(a: SetValue, b: SetValue): readonly [Value, Value] | undefined {
  if (a.items.length !== b.items.length || a.items.length === 0) return undefined;
  const isCertain = a.items.every((left) => b.items.every((right) => findMismatch(left, right)));
  return isCertain ? findMismatch(a.items[0]!, b.items[0]!) : undefined;
}

/** TLA+ equality for a model that has typed model values. */
export function equalTyped(a: Value, b: Value): boolean {
  if (equal(a, b)) return true;
  const mismatch = findMismatch(a, b);
  if (mismatch === undefined) return false;
  throw new EvaluationError(mismatch.map(describeTyped).join(' compared with '));
}

/** Tests whether a model value is in a set that cannot contain one, such as Nat. */
export function isModelValueIn(value: Value, description: string): false {
  if (modelTypeOf(value) === undefined) return false;
  throw new EvaluationError(`a test of whether ${describeTyped(value)} is in ${description}`);
}
