// Symbolic evaluation of the built-in operators of TLA+, and those of Naturals, Integers,
// Sequences, FiniteSets and TLC.
//
// Each `Rule` evaluates one operator, and receives the evaluator `e`, the unevaluated operands and
// the whole term. `e.require` records a condition without which the term has no value, and which
// the solver must later prove.

import {
  allOf,
  and,
  atMost,
  lessThan,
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
import { flatMap } from '../symbolic/derivedSets.ts';
import { apply, domainOf, equal, isInDomain, enumeratedSet } from '../symbolic/equality.ts';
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
  isEnumerated,
  isOfKind,
  maxTableSize,
  tupleEntries,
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
  (e, [a, b], wholeTerm) => {
    const [dividend, divisor] = [e.integer(a!), e.integer(b!)];
    e.require(wholeTerm, 'the divisor is not positive', () => lessThan(integer(0), divisor));
    return scalar(operate(dividend, divisor));
  };

const power: Rule = (e, [a, b], wholeTerm) => {
  const [base, exponent, zero] = [e.integer(a!), e.integer(b!), integer(0)];
  const max = boundsOf(exponent)?.max;
  if (max === undefined || max > maxExponent)
    throw new Untranslatable(`^ needs an exponent that is known to be at most ${maxExponent}`);
  e.require(wholeTerm, 'the exponent is negative, or the power is 0^0', () =>
    or(lessThan(zero, exponent), and(eq(exponent, zero), not(eq(base, zero)))),
  );
  let [result, product] = [integer(1), integer(1)];
  for (let n = 1; n <= max; n++) {
    product = times(product, base);
    result = ite(eq(exponent, integer(n)), product, result);
  }
  return scalar(result);
};

const arithmeticRules: Readonly<Record<string, Rule>> = {
  Nat: () => filter(wholeSort('Int'), (each) => atMost(integer(0), asSort(each, 'Int'))),
  Int: () => wholeSort('Int'),
  '+': onIntegers(plus),
  '-': onIntegers(minus),
  '*': onIntegers(times),
  '-.': (e, [a]) => scalar(minus(integer(0), e.integer(a!))),
  '^': power,
  '\\div': division(quotient),
  '%': division(remainder),
  '<': onIntegers(lessThan),
  '>': onIntegers((a, b) => lessThan(b, a)),
  '\\leq': onIntegers(atMost),
  '\\geq': onIntegers((a, b) => atMost(b, a)),
  '..': (e, [a, b]) => range(e.integer(a!), e.integer(b!)),
};

function requireNonEmptySequence(e: Evaluator, operand: Closure, wholeTerm: Closure): Sequence {
  const sequence = e.sequence(operand);
  e.require(wholeTerm, 'the sequence is empty', () => atMost(integer(1), sequence.length));
  return sequence;
}

const selectSeq: Rule = (e, [a, b]) => {
  const sequence = e.sequence(a!);
  const { term, scope } = b!;
  const indexes = domainOf(sequence).parts(maxTableSize);
  if (term.kind !== 'operator' || !isEnumerated(indexes))
    throw new Untranslatable('SelectSeq needs a sequence with a small, fixed maximum length');
  return indexes.reduce<Value>((selected, { guard, value: index }) => {
    const element = apply(sequence, index);
    const passes = e.underGuard(guard, () => e.boolean(invoke(term.operator, scope, [element])));
    return merge(and(guard, passes), append(asSequence(selected), element), selected);
  }, tuple([]));
};

const sequenceRules: Readonly<Record<string, Rule>> = {
  Seq: (e, [a]) => sequenceSet(e.set(a!)),
  Len: (e, [a]) => scalar(e.sequence(a!).length),
  '\\o': (e, [a, b]) => concatenate(e.sequence(a!), e.sequence(b!)),
  Append: (e, [a, b]) => append(e.sequence(a!), e.value(b!)),
  Head: (e, [a], wholeTerm) => requireNonEmptySequence(e, a!, wholeTerm).at(integer(1)),
  Tail: (e, [a], wholeTerm) => {
    const { length, at } = requireNonEmptySequence(e, a!, wholeTerm);
    return makeSequence(minus(length, integer(1)), (index) => at(plus(index, integer(1))));
  },
  SubSeq: (e, [a, b, c], wholeTerm) => {
    const [sequence, from, to] = [e.sequence(a!), e.integer(b!), e.integer(c!)];
    e.require(wholeTerm, 'SubSeq reaches outside the sequence', () =>
      implies(atMost(from, to), and(atMost(integer(1), from), atMost(to, sequence.length))),
    );
    return subSequence(sequence, from, to);
  },
  SelectSeq: selectSeq,
};

const finiteSetRules: Readonly<Record<string, Rule>> = {
  Cardinality: (e, [a], wholeTerm) => {
    const set = e.set(a!);
    e.requireFinite(wholeTerm, set);
    return scalar(e.environment.counting.cardinality(set));
  },
  IsFiniteSet: (e, [a]) => scalar(e.environment.counting.statedFinite(e.set(a!))),
};

const lastOperand: Rule = (e, operands) => operands.map((each) => e.value(each)).at(-1)!;

const tlcRules: Readonly<Record<string, Rule>> = {
  ':>': (e, [a, b]) => {
    const [key, value] = [e.value(a!), e.value(b!)];
    return makeFunction(enumeratedSet([key]), () => value);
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
  Assert: (e, [condition], wholeTerm) => {
    const holds = e.boolean(condition!);
    e.require(wholeTerm, 'the assertion fails', () => holds);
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
  Naturals: arithmeticRules,
  Integers: arithmeticRules,
  Sequences: sequenceRules,
  FiniteSets: finiteSetRules,
  TLC: tlcRules,
};

export const standardRules: Readonly<Record<string, Rule>> = Object.fromEntries(
  Object.entries(modules).flatMap(([module, rules]) =>
    Object.entries(rules).map(([name, rule]) => [`${module}!${name}`, rule]),
  ),
);

type Formula = (...args: Parameters<Rule>) => Expr;

const incomparableMessage = 'values of different types are compared';
export const noCaseAppliesMessage = 'no arm of the CASE applies';

function requireFunction(e: Evaluator, term: Closure, value: Value): Value {
  e.require(term, 'the value is not a function', () => isOfKind(value, isFunction));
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
    const result = e.underGuard(reachCondition, () => e.boolean(operand));
    results.push(result);
    reachCondition = and(reachCondition, continues(result));
  }
  return results;
}

const equals: Formula = (e, [a, b], wholeTerm) => {
  const [x, y] = [e.value(a!), e.value(b!)];
  e.require(wholeTerm, incomparableMessage, () => areComparable(e.environment.atoms, x, y));
  return equal(x, y);
};

const isElement: Formula = (e, [a, b], wholeTerm) => {
  const [element, set] = [e.value(a!), e.set(b!)];
  e.require(wholeTerm, incomparableMessage, () =>
    isComparableWithElements(e.environment.atoms, element, set),
  );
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
    return implies(premise, () => e.underGuard(premise, () => e.boolean(b!)));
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

function ifThenElse(
  e: Evaluator,
  condition: Expr,
  then: () => Value,
  otherwise: () => Value,
): Value {
  return conditional(
    condition,
    () => e.underGuard(condition, then),
    () => e.underGuard(not(condition), otherwise),
  );
}

/** Evaluates the condition of a CASE arm. SANY, the TLA+ parser, exports OTHER as a string. */
export const armCondition = (e: Evaluator, condition: Closure): Expr =>
  condition.term.kind === 'string' ? TRUE : e.boolean(condition);

/** As in TLC, the first arm that applies is taken. */
const cases: Rule = (e, [arm, ...others], wholeTerm) => {
  if (arm === undefined) {
    e.require(wholeTerm, noCaseAppliesMessage, () => FALSE);
    return undefinedValue;
  }
  const [condition, result] = operandsOf(arm);
  return ifThenElse(
    e,
    armCondition(e, condition!),
    () => e.value(result!),
    () => cases(e, others, wholeTerm),
  );
};

function evaluateFields<T>(
  e: Evaluator,
  pairs: readonly Closure[],
  read: (operand: Closure) => T,
): Entry<T>[] {
  return pairs.map(operandsOf).map(([key, value]) => ({ key: e.value(key!), value: read(value!) }));
}

const except: Rule = (e, [f, ...changes], wholeTerm) => {
  const change = (old: Value, [key, ...path]: readonly Value[], replacement: Closure): Value => {
    if (key === undefined)
      return e.value({ term: replacement.term, scope: bind(replacement.scope, [['@', old]]) });
    const isChanged = isInDomain(requireFunction(e, wholeTerm, old), key);
    if (isChanged === FALSE) return old;
    const value = e.underGuard(isChanged, () => change(apply(old, key), path, replacement));
    return update(old, key, value);
  };
  return changes.map(operandsOf).reduce((old, [path, replacement]) => {
    const keys = operandsOf(path!).map((each) => e.value(each));
    return change(old, keys, replacement!);
  }, e.value(f!));
};

const intersection: Rule = (e, operands) => {
  const [a, b] = operands.map((each) => e.set(each));
  // Filter the operand that can be enumerated, so that the elements of a set such as `Nat \cap {1}`
  // can still be counted.
  return isEnumerated(b!.parts(maxTableSize)) ? filter(b!, a!.has) : filter(a!, b!.has);
};

const unionOfAll: Rule = (e, [a], wholeTerm) => {
  const sets = e.set(a!);
  e.require(wholeTerm, 'an element is not a set', () =>
    every(sets, (each) => isOfKind(each, ({ kind }) => kind === 'set')),
  );
  const parts = sets.parts(maxTableSize);
  if (!isEnumerated(parts)) return flatMap(sets, asSet);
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
  STRING: (e) => e.environment.atoms.allStrings(),
  '\\union': (e, operands) => union(operands.map((each) => e.set(each))),
  '\\intersect': intersection,
  '\\': (e, [a, b]) => e.environment.choices.difference(e.set(a!), e.set(b!)),
  SUBSET: (e, [a]) => powerSet(e.set(a!)),
  UNION: unionOfAll,
  DOMAIN: (e, [f]) => domainOf(requireFunction(e, f!, e.value(f!))),
  $SetEnumerate: (e, operands) => enumeratedSet(operands.map((each) => e.value(each))),
  $Tuple: (e, operands) => tuple(operands.map((each) => e.value(each))),
  $RcdConstructor: (e, pairs) => table(evaluateFields(e, pairs, (each) => e.value(each))),
  $SetOfRcds: (e, pairs) => product(evaluateFields(e, pairs, (each) => e.set(each))),
  $CartesianProd: (e, operands) => product(tupleEntries(operands.map((each) => e.set(each)))),
  $SetOfFcns: (e, [a, b]) => functionSet(e.set(a!), e.set(b!)),
  $FcnApply: (e, [a, b], wholeTerm) => {
    const [f, key] = [e.value(a!), e.value(b!)];
    e.require(wholeTerm, 'a function or record is applied outside its domain', () =>
      isInDomain(f, key),
    );
    return apply(f, key);
  },
  $Except: except,
  $Case: cases,
  $IfThenElse: (e, [condition, a, b]) =>
    ifThenElse(
      e,
      e.boolean(condition!),
      () => e.value(a!),
      () => e.value(b!),
    ),
};
