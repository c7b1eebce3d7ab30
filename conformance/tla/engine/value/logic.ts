// The logic of compiled specs at run time: truth values, CHOOSE, tuple patterns, and the errors of
// expressions that have no value.

import {
  isEvaluationFailure,
  NotComputable,
  EvaluationError,
  UnsupportedError,
} from '../errors.ts';
import { spend } from './budget.ts';
import { asFunction } from './functions.ts';
import { asSet, elements } from './sets.ts';
import { hashOf, describeValue, show, type Atom, type TlcOrder, type Value } from './value.ts';

export function truth(value: Value): boolean {
  return value === true || (value !== false && throwNotBoolean(value));
}

function throwNotBoolean(value: Value): never {
  throw new EvaluationError(`${describeValue(value)} where TRUE or FALSE should be`);
}

/** Evaluates a predicate, and returns false if its evaluation fails. */
export function falseOnError(evaluate: () => boolean): boolean {
  try {
    return evaluate();
  } catch (error) {
    if (isEvaluationFailure(error)) return false;
    throw error;
  }
}

/** A cheap, one-sided comparison: true proves that the values differ, but false proves nothing. */
export const hashesDiffer = (a: Value, b: Value): boolean => a !== b && hashOf(a) !== hashOf(b);

export function throwUnsupported({ text }: Atom): never {
  throw new UnsupportedError(text);
}

export function throwNoCaseArm(): never {
  throw new EvaluationError('no condition of the CASE holds');
}

export function throwUnassigned(variable: number): never {
  throw new NotComputable(`the next value of variable ${variable + 1} is not assigned yet`);
}

/** Returns the elements of a tuple that is destructured into `count` names. */
export function tupleElements(value: Value, count: number): readonly Value[] {
  const { values, domain } = asFunction(value);
  if (domain.isSequence && values.length === count) return values;
  throw new EvaluationError(`${show(value)} where a tuple of ${count} should be`);
}

/**
 * CHOOSE: returns the first matching element in TLC's order. Throws if that order could only be
 * guessed and several elements match.
 */
export function choose(from: Value, holds: (each: Value) => boolean, order: TlcOrder): Value {
  const set = asSet(from).materialize();
  const { guesses: guessesBefore } = order;
  const items = set.items.length < 2 ? set.items : set.ordered(order);
  const isOrderUncertain = order.guesses > guessesBefore;
  for (let i = 0; i < items.length; i++) {
    if (!holds(items[i]!)) continue;
    if (isOrderUncertain && items.slice(i + 1).some((each) => holds(each)))
      throw new UnsupportedError(
        'the order in which CHOOSE tries strings that appear in no module',
      );
    return items[i]!;
  }
  throw new EvaluationError(`CHOOSE finds no matching element in ${show(set)}`);
}

/** Returns the minimum or maximum of a set of integers, or undefined for any other set. */
export function minOrMax(from: Value, isLeast: boolean): number | undefined {
  const items = elements(from);
  spend(items.length);
  let found: number | undefined;
  for (let i = 0; i < items.length; i++) {
    const each = items[i]!;
    if (typeof each !== 'number') return undefined;
    if (found === undefined || each < found === isLeast) found = each;
  }
  return found;
}
