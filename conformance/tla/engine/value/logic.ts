// The logic of compiled specs at run time: truth values, CHOOSE, tuple patterns, and the errors of
// expressions that have no value.

import { isEvaluationFailure, Unassigned, EvaluationError, UnsupportedError } from '../errors.ts';
import { spend } from './budget.ts';
import { asFunction } from './functions.ts';
import { asSet, elements, sortedEnumeration } from './sets.ts';
import {
  hashOf,
  describeValue,
  show,
  type Atom,
  type SetValue,
  type TlcOrder,
  type Value,
} from './value.ts';

export function truth(value: Value): boolean {
  return value === true || (value !== false && throwNotBoolean(value));
}

function throwNotBoolean(value: Value): never {
  throw new EvaluationError(`${describeValue(value)} where TRUE or FALSE should be`, {
    problem: { kind: 'not-boolean' },
  });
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
  throw new EvaluationError('no condition of the CASE holds', { problem: { kind: 'case' } });
}

export function throwUnassigned(variable: number): never {
  throw new Unassigned(`the next value of variable ${variable + 1} is not assigned yet`, {
    problem: { kind: 'unassigned', variable },
  });
}

/** Evaluates an action that the engine cannot search. That is enough unless it must assign a variable. */
export function testAction(evaluate: () => boolean, description: Atom): boolean {
  try {
    return evaluate();
  } catch (error) {
    if (error instanceof Unassigned) throwUnsupported(description);
    throw error;
  }
}

/** Returns the elements of a tuple that is destructured into `count` names. */
export function tupleElements(value: Value, count: number): readonly Value[] {
  const { values, domain } = asFunction(value);
  if (domain.isSequence && values.length === count) return values;
  throw new EvaluationError(`${show(value)} where a tuple of ${count} should be`, {
    problem: { kind: 'not-boolean' },
  });
}

/**
 * CHOOSE: returns the first matching element in TLC's order. Throws if that order could only be
 * guessed and several elements match.
 */
export function choose(from: Value, holds: (each: Value) => boolean, order: TlcOrder): Value {
  const { guesses: guessesBefore } = order;
  const enumeration = sortedEnumeration(from, order);
  const set = enumeration ? from : asSet(from).materialize();
  const items =
    enumeration ?? (elements(set).length < 2 ? elements(set) : (set as SetValue).ordered(order));
  const isOrderUncertain = order.guesses > guessesBefore;
  for (let i = 0, item; (item = items.at(i)) !== undefined; i++) {
    if (!holds(item)) continue;
    if (isOrderUncertain && elements(set).filter(holds).length > 1)
      throw new UnsupportedError(
        'the order in which CHOOSE tries strings that appear in no module',
      );
    return item;
  }
  throw new EvaluationError(`CHOOSE finds no matching element in ${show(set)}`, {
    problem: { kind: 'choose' },
  });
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
