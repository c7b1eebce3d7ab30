// The built-in operators of TLA+, and those of Naturals, Integers, Sequences, FiniteSets and TLC.

import {
  allOf,
  and,
  atMost,
  below,
  boundsOf,
  eq,
  implies,
  ite,
  minus,
  not,
  or,
  plus,
  quotient,
  remainder,
  times,
} from '../logic/operators.ts';
import { FALSE, integer, TRUE, type Expr } from '../logic/expr.ts';
import { areComparable, isComparableWithElements } from '../symbolic/comparable.ts';
import { conditional, merge } from '../symbolic/conditional.ts';
import { cardinality, flatMap, listedParts } from '../symbolic/derivedSets.ts';
import { apply, domainOf, equal, isInDomain, listedSet } from '../symbolic/equality.ts';
import {
  append,
  asSequence,
  concatenate,
  makeFunction,
  makeSequence,
  subSequence,
  update,
} from '../symbolic/functions.ts';
import { asSet, every, filter, isSubset, range, union, wholeSort } from '../symbolic/sets.ts';
import { functionSet, powerSet, product, sequenceSet } from '../symbolic/typeSets.ts';
import {
  asSort,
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
  type Sequence,
  type Value,
} from '../symbolic/value.ts';
import { Untranslatable } from '../translation.ts';
import type { Evaluator, Rule } from './evaluator.ts';
import { bind, invoke, operandsOf, type Closure } from './scope.ts';

const maxExponent = 256;

const onIntegers =
  (operate: (a: Expr, b: Expr) => Expr): Rule =>
  (e, [a, b]) =>
    scalar(operate(e.integer(a!), e.integer(b!)));

const division =
  (operate: (a: Expr, b: Expr) => Expr): Rule =>
  (e, [a, b], whole) => {
    const [dividend, divisor] = [e.integer(a!), e.integer(b!)];
    e.require(whole, 'the divisor is not positive', () => below(integer(0), divisor));
    return scalar(operate(dividend, divisor));
  };

const power: Rule = (e, [a, b], whole) => {
  const [base, exponent, zero] = [e.integer(a!), e.integer(b!), integer(0)];
  const max = boundsOf(exponent)?.max;
  if (max === undefined || max > maxExponent)
    throw new Untranslatable(`^ needs an exponent that is known to be at most ${maxExponent}`);
  e.require(whole, 'the exponent is negative, or the power is 0^0', () =>
    or(below(zero, exponent), and(eq(exponent, zero), not(eq(base, zero)))),
  );
  let [result, product] = [integer(1), integer(1)];
  for (let n = 1; n <= max; n++) {
    product = times(product, base);
    result = ite(eq(exponent, integer(n)), product, result);
  }
  return scalar(result);
};

const arithmetic: Readonly<Record<string, Rule>> = {
  Nat: () => filter(wholeSort('Int'), (each) => atMost(integer(0), asSort(each, 'Int'))),
  Int: () => wholeSort('Int'),
  '+': onIntegers(plus),
  '-': onIntegers(minus),
  '*': onIntegers(times),
  '-.': (e, [a]) => scalar(minus(integer(0), e.integer(a!))),
  '^': power,
  '\\div': division(quotient),
  '%': division(remainder),
  '<': onIntegers(below),
  '>': onIntegers((a, b) => below(b, a)),
  '\\leq': onIntegers(atMost),
  '\\geq': onIntegers((a, b) => atMost(b, a)),
  '..': (e, [a, b]) => range(e.integer(a!), e.integer(b!)),
};

function nonEmpty(e: Evaluator, operand: Closure, whole: Closure): Sequence {
  const sequence = e.sequence(operand);
  e.require(whole, 'the sequence is empty', () => atMost(integer(1), sequence.length));
  return sequence;
}

const select: Rule = (e, [a, b]) => {
  const sequence = e.sequence(a!);
  const { term, scope } = b!;
  const indexes = domainOf(sequence).parts(maxTableSize);
  if (term.kind !== 'operator' || !isListed(indexes))
    throw new Untranslatable('SelectSeq needs a sequence with a small, fixed maximum length');
  return indexes.reduce<Value>((selected, { guard, value: index }) => {
    const element = apply(sequence, index);
    const passes = e.when(guard, () => e.boolean(invoke(term.operator, scope, [element])));
    return merge(and(guard, passes), append(asSequence(selected), element), selected);
  }, tuple([]));
};

const sequences: Readonly<Record<string, Rule>> = {
  Seq: (e, [a]) => sequenceSet(e.set(a!)),
  Len: (e, [a]) => scalar(e.sequence(a!).length),
  '\\o': (e, [a, b]) => concatenate(e.sequence(a!), e.sequence(b!)),
  Append: (e, [a, b]) => append(e.sequence(a!), e.value(b!)),
  Head: (e, [a], whole) => nonEmpty(e, a!, whole).at(integer(1)),
  Tail: (e, [a], whole) => {
    const { length, at } = nonEmpty(e, a!, whole);
    return makeSequence(minus(length, integer(1)), (index) => at(plus(index, integer(1))));
  },
  SubSeq: (e, [a, b, c], whole) => {
    const [sequence, from, to] = [e.sequence(a!), e.integer(b!), e.integer(c!)];
    e.require(whole, 'SubSeq reaches outside the sequence', () =>
      implies(atMost(from, to), and(atMost(integer(1), from), atMost(to, sequence.length))),
    );
    return subSequence(sequence, from, to);
  },
  SelectSeq: select,
};

const finiteSets: Readonly<Record<string, Rule>> = {
  Cardinality: (e, [a]) => scalar(cardinality(e.set(a!))),
  IsFiniteSet: (e, [a]) => {
    const set = e.set(a!);
    if (set.range === undefined) listedParts(set, 'IsFiniteSet');
    return scalar(TRUE);
  },
};

const lastOperand: Rule = (e, operands) => operands.map((each) => e.value(each)).at(-1)!;

const tlc: Readonly<Record<string, Rule>> = {
  ':>': (e, [a, b]) => {
    const [key, value] = [e.value(a!), e.value(b!)];
    return makeFunction(listedSet([key]), () => value);
  },
  '@@': (e, operands) => {
    const [f, g] = operands.map((each) => requireFunction(e, each, e.value(each)));
    const preferred = domainOf(f!);
    return makeFunction(union([preferred, domainOf(g!)]), (key) =>
      conditional(
        preferred.has(key),
        () => apply(f!, key),
        () => apply(g!, key),
      ),
    );
  },
  Assert: (e, [condition], whole) => {
    const holds = e.boolean(condition!);
    e.require(whole, 'the assertion fails', () => holds);
    return scalar(TRUE);
  },
  TLCEval: lastOperand,
  Print: lastOperand,
  PrintT: (e, [a]) => {
    e.value(a!);
    return scalar(TRUE);
  },
};

const modules = {
  Naturals: arithmetic,
  Integers: arithmetic,
  Sequences: sequences,
  FiniteSets: finiteSets,
  TLC: tlc,
};

export const standardRules: Readonly<Record<string, Rule>> = Object.fromEntries(
  Object.entries(modules).flatMap(([module, rules]) =>
    Object.entries(rules).map(([name, rule]) => [`${module}!${name}`, rule]),
  ),
);

type Formula = (...args: Parameters<Rule>) => Expr;

const incomparable = 'values of different types are compared';
export const noCaseApplies = 'no arm of the CASE applies';

function requireFunction(e: Evaluator, at: Closure, value: Value): Value {
  e.require(at, 'the value is not a function', () => isOfKind(value, isFunction));
  return value;
}

/** Evaluates the operands from left to right, for as long as `continues` is true of each. */
function shortCircuit(
  e: Evaluator,
  operands: readonly Closure[],
  continues: (operand: Expr) => Expr,
): readonly Expr[] {
  const results: Expr[] = [];
  let reachCondition = TRUE;
  for (const operand of operands) {
    if (reachCondition === FALSE) break;
    const result = e.when(reachCondition, () => e.boolean(operand));
    results.push(result);
    reachCondition = and(reachCondition, continues(result));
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
  const change = (old: Value, [key, ...path]: readonly Value[], replacement: Closure): Value => {
    if (key === undefined)
      return e.value({ term: replacement.term, scope: bind(replacement.scope, [['@', old]]) });
    const isChanged = isInDomain(requireFunction(e, whole, old), key);
    if (isChanged === FALSE) return old;
    const value = e.when(isChanged, () => change(apply(old, key), path, replacement));
    return update(old, key, value);
  };
  return changes.map(operandsOf).reduce((old, [path, replacement]) => {
    const keys = operandsOf(path!).map((each) => e.value(each));
    return change(old, keys, replacement!);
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
