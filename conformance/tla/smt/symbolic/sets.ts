// The operations on symbolic sets, including quantifiers, that do not need equality of elements.
//
// A symbolic set has a membership test, `has`, and is the union of its `parts`. A part holds the
// values of an expression for all variables that satisfy a guard. `parts(limit)` enumerates up to
// about `limit` elements as parts without variables, and otherwise uses variables.

import { allOf, and, anyOf, atMost, boundsOf, implies } from '../logic/operators.ts';
import {
  countStep,
  FALSE,
  freshVariable,
  integer,
  tooLargeError,
  TRUE,
  type Expr,
  type Sort,
} from '../logic/expr.ts';
import { exists, forall } from '../logic/rewrite.ts';
import {
  asSort,
  casesOf,
  hasSort,
  isEnumerated,
  scalar,
  type Part,
  type SetValue,
  type Value,
} from './value.ts';

const maxParts = 20_000;

/** Caches by SMT expression for scalars, and by identity for other values. */
export function memoized<T>(compute: (value: Value) => T): (value: Value) => T {
  const results = new WeakMap<Value | Expr, T>();
  return (value) => {
    countStep();
    const key = value.kind === 'scalar' ? value.expr : value;
    const result = results.get(key) ?? compute(value);
    results.set(key, result);
    return result;
  };
}

export function makeSet(set: Omit<SetValue, 'kind'>): SetValue {
  const partsByLimit = new Map<number, readonly Part[]>();
  const parts = (limit: number): readonly Part[] => {
    countStep();
    const found =
      partsByLimit.get(limit) ?? set.parts(limit).filter(({ guard }) => guard !== FALSE);
    if (found.length > maxParts) throw tooLargeError();
    if (isEnumerated(found)) partsByLimit.set(limit, found);
    return found;
  };
  return { ...set, kind: 'set', has: memoized(set.has), parts };
}

export const emptySet: SetValue = { kind: 'set', has: () => FALSE, parts: () => [] };

export function asSet(value: Value): SetValue {
  for (const each of casesOf(value)) if (each.value.kind === 'set') return each.value;
  return emptySet;
}

export const singletonPart = (value: Value, guard: Expr = TRUE): Part => ({
  variables: [],
  guard,
  value,
});

export function quantifiedPart(sort: Sort, has: (value: Value) => Expr): Part {
  const value = scalar(freshVariable(sort));
  return { variables: [value.expr], guard: has(value), value };
}

export function wholeSort(sort: Sort): SetValue {
  const has = (value: Value): Expr => hasSort(value, sort);
  const parts = (limit: number): readonly Part[] =>
    sort === 'Bool' && limit >= 2
      ? [FALSE, TRUE].map((each) => singletonPart(scalar(each)))
      : [quantifiedPart(sort, has)];
  return makeSet({ has, parts });
}

export function range(low: Expr, high: Expr): SetValue {
  const has = (value: Value): Expr => {
    const number = asSort(value, 'Int');
    return and(hasSort(value, 'Int'), atMost(low, number), atMost(number, high));
  };
  const parts = (limit: number): readonly Part[] => {
    const [min, max] = [boundsOf(low)?.min, boundsOf(high)?.max];
    if (min === undefined || max === undefined || max - min >= limit)
      return [quantifiedPart('Int', has)];
    return Array.from({ length: Number(max - min) + 1 }, (_, i) => {
      const value = scalar(integer(min + BigInt(i)));
      return singletonPart(value, has(value));
    });
  };
  return makeSet({ has, parts, range: { low, high } });
}

export function filter(set: SetValue, predicate: (value: Value) => Expr): SetValue {
  const test = memoized(predicate);
  return makeSet({
    has: (value) => and(set.has(value), () => test(value)),
    parts: (limit) =>
      set.parts(limit).map((part) => ({ ...part, guard: and(part.guard, test(part.value)) })),
    superset: set.superset,
    within: set.within,
  });
}

export function union(sets: readonly SetValue[]): SetValue {
  if (sets.length === 1) return sets[0]!;
  const isStructured = sets.some(({ superset }) => superset !== undefined);
  return makeSet({
    has: (value) => anyOf(sets.map((set) => () => set.has(value))),
    parts: (limit) => sets.flatMap((set) => set.parts(limit)),
    superset: isStructured ? { kind: 'union', sets } : undefined,
  });
}

/** Every combination of a part of `outer` with a part that `inner` returns for its value. */
export function nestParts(
  outer: readonly Part[],
  inner: (value: Value) => readonly Part[],
): readonly Part[] {
  const parts: Part[] = [];
  for (const a of outer) {
    for (const b of inner(a.value)) {
      const variables = [...a.variables, ...b.variables];
      parts.push({ variables, guard: and(a.guard, b.guard), value: b.value });
    }
    if (parts.length > maxParts) throw tooLargeError();
  }
  return parts;
}

/** Nested quantifiers are expanded to about this many instances; the rest is left to the solver. */
const maxInstances = 2048;
const maxExpansion = 128;
let enclosingInstances = 1;

function expand(set: SetValue, combine: (parts: readonly Part[]) => Expr): Expr {
  const outer = enclosingInstances;
  const parts = set.parts(Math.max(4, Math.min(maxExpansion, Math.floor(maxInstances / outer))));
  enclosingInstances *= parts.length;
  try {
    return combine(parts);
  } finally {
    enclosingInstances = outer;
  }
}

export type Predicate = (value: Value, part: Part) => Expr;

export function every(set: SetValue, test: Predicate): Expr {
  const instance = (part: Part): Expr =>
    forall(part.variables, implies(part.guard, test(part.value, part)));
  return expand(set, (parts) => allOf(parts.map(instance)));
}

export function some(set: SetValue, test: Predicate): Expr {
  const instance = (part: Part): Expr =>
    exists(part.variables, and(part.guard, test(part.value, part)));
  return expand(set, (parts) => anyOf(parts.map(instance)));
}

export const isSubset = (a: SetValue, b: SetValue): Expr => (a === b ? TRUE : every(a, b.has));

export const isNonEmpty = ({ range: bounds, ...set }: SetValue): Expr =>
  bounds ? atMost(bounds.low, bounds.high) : some(set, () => TRUE);
