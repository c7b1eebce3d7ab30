// Images and cardinality of symbolic sets, and substitution in symbolic values.

import { and, anyOf, ite, not, plus } from '../logic/operators.ts';
import { freshVariable, integer, type Expr } from '../logic/expr.ts';
import { substitute, type Substitution } from '../logic/rewrite.ts';
import { Untranslatable } from '../translation.ts';
import { firstMatch } from './conditional.ts';
import { equal, listedSet } from './equality.ts';
import { sizeOfRange } from './functions.ts';
import { makeSet, memoized, nestParts, range, some } from './sets.ts';
import {
  isListed,
  mapTable,
  maxListSize,
  scalar,
  type Part,
  type SetValue,
  type Value,
} from './value.ts';

/** `UNION {map(x) : x \in set}` */
export function flatMap(set: SetValue, map: (value: Value) => SetValue): SetValue {
  const inner = memoized(map);
  return makeSet({
    has: (value) => some(set, (each) => inner(each).has(value)),
    parts: (limit) => nestParts(set.parts(limit), (each) => inner(each).parts(limit)),
  });
}

export const image = (set: SetValue, map: (value: Value) => Value): SetValue =>
  flatMap(set, (each) => listedSet([map(each)]));

export function listedParts(set: SetValue, operator: string): readonly Part[] {
  const parts = set.parts(maxListSize);
  if (isListed(parts)) return parts;
  throw new Untranslatable(
    `${operator} needs a set with at most ${maxListSize} possible elements`,
    'fix the constants that the set depends on, or state quorums by an ASSUME that they intersect',
  );
}

export function cardinality(set: SetValue): Expr {
  if (set.range !== undefined) return sizeOfRange(set.range.low, set.range.high);
  const parts = listedParts(set, 'Cardinality');
  return parts.reduce((sum, { guard, value }, i) => {
    const repeats = parts.slice(0, i).map((each) => and(equal(each.value, value), each.guard));
    return plus(sum, ite(and(guard, not(anyOf(repeats))), integer(1), integer(0)));
  }, integer(0));
}

function replaceInSet(set: SetValue, by: Substitution, inward: Substitution): SetValue {
  if (set.range) return range(substitute(set.range.low, by), substitute(set.range.high, by));
  return makeSet({
    has: (value) => substitute(set.has(replaceIn(value, inward, inward)), by),
    parts: (limit) =>
      set.parts(limit).map(({ variables, guard, value }) => ({
        variables,
        guard: substitute(guard, by),
        value: replaceIn(value, by, inward),
      })),
  });
}

/** `inward` is applied to the arguments of sets and functions, and `by` to their results. */
function replaceIn(value: Value, by: Substitution, inward: Substitution): Value {
  if (by.size === 0) return value;
  switch (value.kind) {
    case 'scalar':
      return scalar(substitute(value.expr, by));
    case 'set':
      return replaceInSet(value, by, inward);
    case 'table':
      return mapTable(value, (each) => replaceIn(each.value, by, inward));
    case 'sequence': {
      const at = (index: Expr): Value => replaceIn(value.at(substitute(index, inward)), by, inward);
      return { kind: 'sequence', length: substitute(value.length, by), at };
    }
    case 'function': {
      const at = memoized((key) => replaceIn(value.at(replaceIn(key, inward, inward)), by, inward));
      return { kind: 'function', domain: replaceInSet(value.domain, by, inward), at };
    }
    case 'variant':
      return firstMatch(
        value.cases,
        ({ guard }) => substitute(guard, by),
        (each) => replaceIn(each.value, by, inward),
      );
  }
}

/**
 * Sets and functions are evaluated on demand, possibly on arguments that contain the substituted
 * variables. Swapping these variables with fresh ones keeps the substitution from capturing them.
 */
export function substituteValue(value: Value, by: Substitution): Value {
  const [swap, outward] = [new Map<Expr, Expr>(), new Map<Expr, Expr>()];
  for (const [variable, replacement] of by) {
    const fresh = freshVariable(variable.sort);
    swap.set(variable, fresh).set(fresh, variable);
    outward.set(fresh, replacement);
  }
  return replaceIn(replaceIn(value, swap, swap), outward, new Map());
}
