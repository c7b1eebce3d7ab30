// The operators of Naturals, Integers, Sequences, FiniteSets and TLC.

import {
  atMost,
  below,
  boundsOf,
  minus,
  plus,
  quotient,
  remainder,
  times,
} from '../logic/arithmetic.ts';
import { and, eq, implies, ite, not, or } from '../logic/connectives.ts';
import { integer, TRUE, type Expr } from '../logic/expr.ts';
import { conditional, merge } from '../symbolic/conditional.ts';
import { cardinality, listedParts } from '../symbolic/derivedSets.ts';
import { apply, domainOf, listedSet } from '../symbolic/equality.ts';
import {
  append,
  asSequence,
  concatenate,
  makeFunction,
  makeSequence,
  subSequence,
} from '../symbolic/functions.ts';
import { filter, range, union, wholeSort } from '../symbolic/sets.ts';
import { sequenceSet } from '../symbolic/typeSets.ts';
import {
  asSort,
  isListed,
  maxTableSize,
  scalar,
  tuple,
  type Sequence,
  type Value,
} from '../symbolic/value.ts';
import { Untranslatable } from '../translation.ts';
import { requireFunction } from './builtins.ts';
import type { Evaluator, Rule } from './evaluator.ts';
import { invoke, type Closure } from './scope.ts';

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
