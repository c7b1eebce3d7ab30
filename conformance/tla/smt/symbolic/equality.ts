// Extensional equality of symbolic values, and the operations that are mutually recursive with it.
// Each comparison returns an SMT formula. A table is a function with a constant domain, such as a
// record or tuple.

import { allOf, and, anyOf, eq, not, or } from '../logic/operators.ts';
import { countStep, FALSE, integer, TRUE, type Expr } from '../logic/expr.ts';
import { noteComparison } from './comparisons.ts';
import { firstMatch, mapCases, testCases } from './conditional.ts';
import {
  asSet,
  every,
  isNonEmpty,
  isSubset,
  singletonPart,
  makeSet,
  quantifiedPart,
  range,
} from './sets.ts';
import {
  asSort,
  constantText,
  isFunction,
  isTuple,
  tagOf,
  undefinedValue,
  type Part,
  type SetValue,
  type Table,
  type NonVariant,
  type Value,
} from './value.ts';

/** `{a, b, c}`. A long list of scalars of one sort is described by a variable instead. */
export function enumeratedSet(elements: readonly Value[]): SetValue {
  const has = (value: Value): Expr => anyOf(elements.map((each) => () => equal(value, each)));
  const sorts = new Set(elements.map((each) => each.kind === 'scalar' && each.expr.sort));
  const [sort] = sorts;
  const parts = (limit: number): readonly Part[] =>
    elements.length > Math.max(limit, 1) && sorts.size === 1 && typeof sort === 'string'
      ? [quantifiedPart(sort, has)]
      : elements.map((each) => singletonPart(each));
  return makeSet({ has, parts });
}

export function domainOf(f: Value): SetValue {
  const domain = (each: NonVariant): Value => {
    if (each.kind === 'function') return each.domain;
    if (each.kind === 'sequence') return range(integer(1), each.length);
    if (each.kind !== 'table') return undefinedValue;
    if (isTuple(each)) return range(integer(1), integer(each.entries.size));
    return enumeratedSet([...each.entries.values()].map(({ key }) => key));
  };
  return asSet(mapCases(f, domain));
}

/** False if `f` is not a function. */
export const isInDomain = (f: Value, key: Value): Expr =>
  testCases(f, (each) => domainOf(each).has(key));

function lookUp({ entries }: Table, key: Value): Value {
  const text = constantText(key);
  if (text !== undefined) return entries.get(text)?.value ?? undefinedValue;
  return firstMatch(
    [...entries.values()],
    (each) => equal(key, each.key),
    ({ value }) => value,
  );
}

export function apply(f: Value, key: Value): Value {
  return mapCases(f, (each) => {
    if (each.kind === 'table') return lookUp(each, key);
    if (each.kind === 'sequence') return each.at(asSort(key, 'Int'));
    return each.kind === 'function' ? each.at(key) : undefinedValue;
  });
}

function equalSets(a: SetValue, b: SetValue): Expr {
  if (a.range === undefined || b.range === undefined)
    return and(isSubset(a, b), () => isSubset(b, a));
  const sameBounds = and(eq(a.range.low, b.range.low), eq(a.range.high, b.range.high));
  return or(sameBounds, and(not(isNonEmpty(a)), not(isNonEmpty(b))));
}

function equalNonVariants(a: NonVariant, b: NonVariant): Expr {
  noteComparison(a, b);
  if (a.kind === 'scalar' && b.kind === 'scalar') return eq(a.expr, b.expr);
  if (a.kind === 'set' && b.kind === 'set') return equalSets(a, b);
  if (!isFunction(a) || !isFunction(b)) return FALSE;
  if (a.kind === 'table' && b.kind === 'table') {
    if (tagOf(a) !== tagOf(b)) return FALSE;
    return allOf(
      [...a.entries.values()].map((each) => () => equal(each.value, apply(b, each.key))),
    );
  }
  const sameDomain =
    a.kind === 'sequence' && b.kind === 'sequence'
      ? eq(a.length, b.length)
      : equal(domainOf(a), domainOf(b));
  const keys = domainOf(b.kind === 'table' ? b : a);
  return and(sameDomain, () => every(keys, (key) => equal(apply(a, key), apply(b, key))));
}

/** Values of different kinds are unequal. */
export function equal(a: Value, b: Value): Expr {
  countStep();
  return a === b ? TRUE : testCases(a, (x) => testCases(b, (y) => equalNonVariants(x, y)));
}
