// Images, cardinality and substitution.

import { plus } from '../logic/arithmetic.ts';
import { and, anyOf, ite, not } from '../logic/connectives.ts';
import { integer, type Expr } from '../logic/expr.ts';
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

function substituteSet(set: SetValue, by: Substitution): SetValue {
  if (set.range) return range(substitute(set.range.low, by), substitute(set.range.high, by));
  return makeSet({
    has: (value) => substitute(set.has(value), by),
    parts: (limit) =>
      set.parts(limit).map(({ variables, guard, value }) => ({
        variables,
        guard: substitute(guard, by),
        value: substituteValue(value, by),
      })),
  });
}

/** The replaced variables must not occur in anything that the result is later applied to. */
export function substituteValue(value: Value, by: Substitution): Value {
  if (by.size === 0) return value;
  switch (value.kind) {
    case 'scalar':
      return scalar(substitute(value.expr, by));
    case 'set':
      return substituteSet(value, by);
    case 'table':
      return mapTable(value, (each) => substituteValue(each.value, by));
    case 'sequence': {
      const at = (index: Expr): Value => substituteValue(value.at(index), by);
      return { kind: 'sequence', length: substitute(value.length, by), at };
    }
    case 'function': {
      const at = memoized((key) => substituteValue(value.at(key), by));
      return { kind: 'function', domain: substituteSet(value.domain, by), at };
    }
    case 'variant':
      return firstMatch(
        value.cases,
        ({ guard }) => substitute(guard, by),
        (each) => substituteValue(each.value, by),
      );
  }
}
