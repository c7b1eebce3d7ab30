// Argument filters and helpers that compare the engine's values with observed ones. A value of the
// wrong type is a mismatch, never an evaluation error.

import type { ArgumentFilter } from './actionSteps.ts';
import { isEvaluationFailure, EvaluationError, UnsupportedError } from './errors.ts';
import { asSet, elements, isIn } from './value/sets.ts';
import { Composite, emptySet, equal, setOf, type Value } from './value/value.ts';

/** Evaluates an expression, and returns undefined if it has no value. */
export function valueIfAny<T>(evaluate: () => T): T | undefined {
  try {
    return evaluate();
  } catch (error) {
    if (error instanceof EvaluationError) return undefined;
    throw error;
  }
}

export function isSame(value: Value, recorded: Value): boolean {
  try {
    return equal(value, recorded);
  } catch (error) {
    // If the spec's own value is at fault, such as an infinite set, hashing it throws again.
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

export const anyValue: ArgumentFilter = { narrow: (set) => set, accepts: () => true };

export function matching(matches: (value: Value) => boolean): ArgumentFilter {
  return {
    narrow: (set) => setOf(elements(asSet(set)).filter(matches)),
    accepts: (operand, isFinal) => {
      const value = isFinal ? operand() : valueIfAny(operand);
      return value === undefined || matches(value);
    },
  };
}

export function exactly(exact: Value): ArgumentFilter {
  const matches = (value: Value): boolean => isSame(value, exact);
  const only = setOf([exact]);
  return {
    accepts: matching(matches).accepts,
    narrow: (domain) => {
      const set = asSet(domain);
      // The set may be too large to enumerate.
      const isMember =
        valueIfAny(() => isIn(exact, set)) ?? valueIfAny(() => elements(set).some(matches));
      return isMember ? only : emptySet;
    },
  };
}
