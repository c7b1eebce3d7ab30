// IF-THEN-ELSE over symbolic values.

import { and, anyOf, ite, not } from '../logic/operators.ts';
import { countStep, FALSE, TRUE, type Expr } from '../logic/expr.ts';
import { filter, makeSet, memoized, range, union } from './sets.ts';
import {
  casesOf,
  constantText,
  mapTable,
  scalar,
  tagOf,
  undefinedValue,
  type FunctionValue,
  type Part,
  type Scalar,
  type Sequence,
  type SetValue,
  type Table,
  type NonVariant,
  type Value,
} from './value.ts';

/**
 * Merges the parts (guarded elements) of a set that hold the same constant. Listing each constant
 * once keeps quantifiers over `f[x]` small.
 */
function mergeConstants(parts: readonly Part[]): readonly Part[] {
  const merged = new Map<string | Part, Part>();
  for (const part of parts) {
    const key = (part.variables.length === 0 ? constantText(part.value) : undefined) ?? part;
    merged.set(key, { ...part, guard: anyOf([merged.get(key)?.guard ?? FALSE, part.guard]) });
  }
  return [...merged.values()];
}

function mergeSets(condition: Expr, a: SetValue, b: SetValue): SetValue {
  if (a === b) return a;
  if (a.range && b.range)
    return range(
      ite(condition, a.range.low, b.range.low),
      ite(condition, a.range.high, b.range.high),
    );
  const both = union([filter(a, () => condition), filter(b, () => not(condition))]);
  return makeSet({
    has: (value) => ite(condition, a.has(value), b.has(value)),
    parts: (limit) => mergeConstants(both.parts(limit)),
    superset: both.superset,
  });
}

/** Like `merge`, for values with the same representation, as `tagOf` identifies it. */
function mergeSameTag(condition: Expr, a: NonVariant, b: NonVariant): NonVariant {
  switch (a.kind) {
    case 'scalar':
      return scalar(ite(condition, a.expr, (b as Scalar).expr));
    case 'set':
      return mergeSets(condition, a, b as SetValue);
    case 'table':
      return mapTable(a, ({ value }, text) =>
        merge(condition, value, (b as Table).entries.get(text)!.value),
      );
    case 'sequence': {
      const other = b as Sequence;
      const at = (index: Expr): Value => merge(condition, a.at(index), other.at(index));
      return { kind: 'sequence', length: ite(condition, a.length, other.length), at };
    }
    case 'function': {
      const other = b as FunctionValue;
      const at = memoized((key) => merge(condition, a.at(key), other.at(key)));
      return { kind: 'function', domain: mergeSets(condition, a.domain, other.domain), at };
    }
  }
}

/**
 * `IF condition THEN a ELSE b`. If their representations differ, the result is a variant: a value
 * with one guarded case for each representation.
 */
export function merge(condition: Expr, a: Value, b: Value): Value {
  countStep();
  if (condition === TRUE || a === b) return a;
  if (condition === FALSE || a === undefinedValue) return b;
  if (b === undefinedValue) return a;
  const [left, right] = [a, b].map(
    (value) => new Map(casesOf(value).map((each) => [tagOf(each.value), each])),
  );
  const cases = [...new Set([...left!.keys(), ...right!.keys()])].map((tag) => {
    const [x, y] = [left!.get(tag), right!.get(tag)];
    return {
      guard: ite(condition, x?.guard ?? FALSE, y?.guard ?? FALSE),
      value: x && y ? mergeSameTag(condition, x.value, y.value) : (x ?? y)!.value,
    };
  });
  return cases.length === 1 ? cases[0]!.value : { kind: 'variant', cases };
}

/** Evaluates only the branches that are possible. */
export function conditional(condition: Expr, then: () => Value, otherwise: () => Value): Value {
  if (condition === TRUE) return then();
  return condition === FALSE ? otherwise() : merge(condition, then(), otherwise());
}

/** The value of the first item whose guard holds; arbitrary if there is none. */
export function firstMatch<T>(
  items: readonly T[],
  guardOf: (item: T, index: number) => Expr,
  valueOf: (item: T, index: number) => Value,
): Value {
  const possibleMatches: (readonly [Expr, Value])[] = [];
  for (const [i, item] of items.entries()) {
    const guard = guardOf(item, i);
    if (guard !== FALSE) possibleMatches.push([guard, valueOf(item, i)]);
    if (guard === TRUE) break;
  }
  return possibleMatches.reduceRight<Value>(
    (rest, [guard, value]) => merge(guard, value, rest),
    undefinedValue,
  );
}

/** Applies `map` to each representation that the value may have. */
export function mapCases(value: Value, map: (value: NonVariant) => Value): Value {
  if (value.kind !== 'variant') return map(value);
  return firstMatch(
    casesOf(value),
    ({ guard }) => guard,
    (each) => map(each.value),
  );
}

/** The condition that `test` holds for the representation that the value has. */
export function testCases(value: Value, test: (value: NonVariant) => Expr): Expr {
  if (value.kind !== 'variant') return test(value);
  const results = value.cases.map((each) => test(each.value));
  if (results.length > 0 && results.every((each) => each === TRUE)) return TRUE;
  return anyOf(value.cases.map(({ guard }, i) => and(guard, results[i]!)));
}
