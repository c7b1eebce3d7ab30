// The built-in operators of TLA+.

import { allOf, and, eq, implies, not, or } from '../logic/connectives.ts';
import { FALSE, TRUE, type Expr } from '../logic/expr.ts';
import { areComparable, isComparableWithElements } from '../symbolic/comparable.ts';
import { conditional } from '../symbolic/conditional.ts';
import { flatMap } from '../symbolic/derivedSets.ts';
import { apply, domainOf, equal, isInDomain, listedSet } from '../symbolic/equality.ts';
import { update } from '../symbolic/functions.ts';
import { asSet, every, filter, isSubset, union, wholeSort } from '../symbolic/sets.ts';
import { functionSet, powerSet, product } from '../symbolic/typeSets.ts';
import {
  isFunction,
  isListed,
  isOfKind,
  maxTableSize,
  numbered,
  scalar,
  table,
  tuple,
  undefinedValue,
  type Entry,
  type Value,
} from '../symbolic/value.ts';
import type { Evaluator, Rule } from './evaluator.ts';
import { bind, operandsOf, type Closure } from './scope.ts';

type Formula = (...args: Parameters<Rule>) => Expr;

const incomparable = 'values of different types are compared';
export const noCaseApplies = 'no arm of the CASE applies';

export function requireFunction(e: Evaluator, at: Closure, value: Value): Value {
  e.require(at, 'the value is not a function', () => isOfKind(value, isFunction));
  return value;
}

/** Evaluates from left to right, for as long as `continues` holds of each operand. */
function shortCircuit(
  e: Evaluator,
  operands: readonly Closure[],
  continues: (operand: Expr) => Expr,
): readonly Expr[] {
  const results: Expr[] = [];
  let reached = TRUE;
  for (const operand of operands) {
    if (reached === FALSE) break;
    const result = e.when(reached, () => e.boolean(operand));
    results.push(result);
    reached = and(reached, continues(result));
  }
  return results;
}

const equals: Formula = (e, [a, b], whole) => {
  const [x, y] = [e.value(a!), e.value(b!)];
  e.require(whole, incomparable, () => areComparable(x, y));
  return equal(x, y);
};

const isElement: Formula = (e, [a, b], whole) => {
  const [element, set] = [e.value(a!), e.set(b!)];
  e.require(whole, incomparable, () => isComparableWithElements(element, set));
  return set.has(element);
};

const unchanged = (e: Evaluator, operand: Closure): Expr =>
  equal(e.primed.value(operand), e.value(operand));

const formulas: Readonly<Record<string, Formula>> = {
  TRUE: () => TRUE,
  FALSE: () => FALSE,
  '\\lnot': (e, [a]) => not(e.boolean(a!)),
  '\\land': (e, operands) => allOf(shortCircuit(e, operands, (each) => each)),
  '\\lor': (e, operands) => or(...shortCircuit(e, operands, not)),
  '=>': (e, [a, b]) => {
    const premise = e.boolean(a!);
    return implies(premise, () => e.when(premise, () => e.boolean(b!)));
  },
  '\\equiv': (e, [a, b]) => eq(e.boolean(a!), e.boolean(b!)),
  '=': equals,
  '/=': (...args) => not(equals(...args)),
  '\\in': isElement,
  '\\notin': (...args) => not(isElement(...args)),
  '\\subseteq': (e, [a, b]) => isSubset(e.set(a!), e.set(b!)),
  UNCHANGED: (e, [a]) => unchanged(e, a!),
  $SquareAct: (e, [action, subscript]) => or(e.boolean(action!), unchanged(e, subscript!)),
  $AngleAct: (e, [action, subscript]) => and(e.boolean(action!), not(unchanged(e, subscript!))),
};

function branch(e: Evaluator, condition: Expr, then: () => Value, otherwise: () => Value): Value {
  return conditional(
    condition,
    () => e.when(condition, then),
    () => e.when(not(condition), otherwise),
  );
}

/** SANY exports OTHER as a string. */
export const armCondition = (e: Evaluator, condition: Closure): Expr =>
  condition.term.kind === 'string' ? TRUE : e.boolean(condition);

/** As in TLC, the first arm that applies is taken. */
const cases: Rule = (e, [arm, ...others], whole) => {
  if (arm === undefined) {
    e.require(whole, noCaseApplies, () => FALSE);
    return undefinedValue;
  }
  const [condition, result] = operandsOf(arm);
  return branch(
    e,
    armCondition(e, condition!),
    () => e.value(result!),
    () => cases(e, others, whole),
  );
};

function fields<T>(e: Evaluator, pairs: readonly Closure[], read: (of: Closure) => T): Entry<T>[] {
  return pairs.map(operandsOf).map(([key, value]) => ({ key: e.value(key!), value: read(value!) }));
}

const except: Rule = (e, [f, ...changes], whole) => {
  const change = (old: Value, [key, ...path]: readonly Value[], by: Closure): Value => {
    if (key === undefined) return e.value({ term: by.term, scope: bind(by.scope, [['@', old]]) });
    const isChanged = isInDomain(requireFunction(e, whole, old), key);
    if (isChanged === FALSE) return old;
    const value = e.when(isChanged, () => change(apply(old, key), path, by));
    return update(old, key, value);
  };
  return changes.map(operandsOf).reduce((old, [path, by]) => {
    const keys = operandsOf(path!).map((each) => e.value(each));
    return change(old, keys, by!);
  }, e.value(f!));
};

const intersection: Rule = (e, operands) => {
  const [a, b] = operands.map((each) => e.set(each));
  // Starting from the smaller operand keeps `Nat \cap {1}` countable.
  return isListed(b!.parts(maxTableSize)) ? filter(b!, a!.has) : filter(a!, b!.has);
};

const unionOfAll: Rule = (e, [a], whole) => {
  const sets = e.set(a!);
  e.require(whole, 'an element is not a set', () =>
    every(sets, (each) => isOfKind(each, ({ kind }) => kind === 'set')),
  );
  const parts = sets.parts(maxTableSize);
  if (!isListed(parts)) return flatMap(sets, asSet);
  return union(parts.map(({ guard, value }) => filter(asSet(value), () => guard)));
};

export const builtinRules: Readonly<Record<string, Rule>> = {
  ...Object.fromEntries(
    Object.entries(formulas).map(([name, formula]): [string, Rule] => [
      name,
      (...args) => scalar(formula(...args)),
    ]),
  ),
  "'": (e, [a]) => e.primed.value(a!),
  BOOLEAN: () => wholeSort('Bool'),
  STRING: (e) => union(e.environment.atoms.stringSorts.map(wholeSort)),
  '\\union': (e, operands) => union(operands.map((each) => e.set(each))),
  '\\intersect': intersection,
  '\\': (e, [a, b]) => e.environment.choices.difference(e.set(a!), e.set(b!)),
  SUBSET: (e, [a]) => powerSet(e.set(a!)),
  UNION: unionOfAll,
  DOMAIN: (e, [f]) => domainOf(requireFunction(e, f!, e.value(f!))),
  $SetEnumerate: (e, operands) => listedSet(operands.map((each) => e.value(each))),
  $Tuple: (e, operands) => tuple(operands.map((each) => e.value(each))),
  $RcdConstructor: (e, pairs) => table(fields(e, pairs, (each) => e.value(each))),
  $SetOfRcds: (e, pairs) => product(fields(e, pairs, (each) => e.set(each))),
  $CartesianProd: (e, operands) => product(numbered(operands.map((each) => e.set(each)))),
  $SetOfFcns: (e, [a, b]) => functionSet(e.set(a!), e.set(b!)),
  $FcnApply: (e, [a, b], whole) => {
    const [f, key] = [e.value(a!), e.value(b!)];
    e.require(whole, 'a function or record is applied outside its domain', () =>
      isInDomain(f, key),
    );
    return apply(f, key);
  },
  $Except: except,
  $Case: cases,
  $IfThenElse: (e, [condition, a, b]) =>
    branch(
      e,
      e.boolean(condition!),
      () => e.value(a!),
      () => e.value(b!),
    ),
};
