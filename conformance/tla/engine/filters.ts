// Argument filters, which restrict the search of an action to certain argument values, and helpers
// that compare the engine's values with observed ones. A value of the wrong type is a mismatch,
// never an evaluation error.

import { unlessThrown } from '../../base/errors/attempt.ts';
import type { ArgumentFilter } from './actionSteps.ts';
import { isEvaluationFailure, EvaluationError, UnsupportedError } from './errors.ts';
import { asSet, elements, isIn } from './value/sets.ts';
import { Composite, emptySet, equal, setOf, type Value } from './value/value.ts';

/** Evaluates an expression, and returns undefined if it has no value. */
export function valueIfAny<T>(evaluate: () => T): T | undefined {
  return unlessThrown(EvaluationError, evaluate);
}

/** Whether a value of the spec equals a recorded one. Values of different types are unequal. */
export function isSame(value: Value, recorded: Value): boolean {
  try {
    return equal(value, recorded);
  } catch (error) {
    // If the error comes from the spec's own value, such as an infinite set, it must not count as a
    // mismatch. Hashing that value then throws the error again.
    if (value instanceof Composite) value.hashOf();
    if (error instanceof EvaluationError || error instanceof UnsupportedError) return false;
    throw error;
  }
}

/**
 * Like `valueIfAny`, but also tolerates unsupported constructs and stack overflows. A diagnosis
 * evaluates more than the spec would, so an error should only make it less detailed.
 */
export function ifEvaluable<T>(evaluate: () => T): T | undefined {
  try {
    return evaluate();
  } catch (error) {
    if (isEvaluationFailure(error) || error instanceof UnsupportedError) return undefined;
    throw error;
  }
}

/** The filter that accepts every argument. */
export const anyValue: ArgumentFilter = { narrow: (set) => set, accepts: () => true };

/** Returns a filter that accepts the arguments that satisfy the predicate. */
export function matching(matches: (value: Value) => boolean): ArgumentFilter {
  return {
    narrow: (set) => setOf(elements(asSet(set)).filter(matches)),
    accepts: (operand, isFinal) => {
      const value = isFinal ? operand() : valueIfAny(operand);
      return value === undefined || matches(value);
    },
  };
}

/** Returns a filter that accepts only one value. */
export function exactly(expected: Value): ArgumentFilter {
  const matches = (value: Value): boolean => isSame(value, expected);
  const singleton = setOf([expected]);
  return {
    accepts: matching(matches).accepts,
    narrow: (domain) => {
      const set = asSet(domain);
      // The set may be too large to enumerate.
      const isMember =
        valueIfAny(() => isIn(expected, set)) ?? valueIfAny(() => elements(set).some(matches));
      return isMember ? singleton : emptySet;
    },
  };
}
