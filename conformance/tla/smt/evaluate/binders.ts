// Symbolic evaluation of quantifiers, CHOOSE, and set and function constructors.
//
// Each `Rule` evaluates one operator, and receives the evaluator, the operands and the whole term.

import type { Parameter } from '../../engine/entry/terms.ts';
import { and } from '../logic/operators.ts';
import { integer, TRUE, type Expr } from '../logic/expr.ts';
import { firstMatch } from '../symbolic/conditional.ts';
import { image } from '../symbolic/derivedSets.ts';
import { apply, domainOf, equal } from '../symbolic/equality.ts';
import { makeFunction } from '../symbolic/functions.ts';
import { every, filter, isNonEmpty, memoized, range, some } from '../symbolic/sets.ts';
import { product } from '../symbolic/typeSets.ts';
import {
  constantElements,
  isFunction,
  isOfKind,
  maxListSize,
  tupleEntries,
  scalar,
  type SetValue,
  type Value,
} from '../symbolic/value.ts';
import { Untranslatable } from '../translation.ts';
import { limitRecursion, type Evaluator, type Rule } from './evaluator.ts';
import { bind, type Closure } from './scope.ts';

/** One `x \in S` or `<<x, y>> \in S` of a quantifier or constructor. */
export interface QuantifierBound {
  readonly name: string;
  readonly set: SetValue;
  /** Returns `body` with the bound names standing for `element`. */
  readonly bind: (body: Closure, element: Value) => Closure;
}

const tupleComponent = (value: Value, index: number): Value =>
  apply(value, scalar(integer(index + 1)));

const bindParameter = ({ term, scope }: Closure, { id }: Parameter, value: Value): Closure => ({
  term,
  scope: bind(scope, [[id, value]]),
});

function tupleBound(e: Evaluator, params: readonly Parameter[], domain: Closure): QuantifierBound {
  const set = e.set(domain);
  const indexes = range(integer(1), integer(params.length));
  e.require(domain, `an element is not a tuple of length ${params.length}`, () =>
    every(set, (each) => and(isOfKind(each, isFunction), equal(domainOf(each), indexes))),
  );
  return {
    name: 'tuple',
    set,
    bind: (body, element) =>
      params.reduce(
        (inner, param, i) => bindParameter(inner, param, tupleComponent(element, i)),
        body,
      ),
  };
}

export function quantifierBoundsOf(
  e: Evaluator,
  { term, scope }: Closure,
): readonly QuantifierBound[] {
  const binders = term.kind === 'binding' ? term.binders : [];
  return binders.flatMap(({ params, isTuple, domain }): readonly QuantifierBound[] => {
    // A binder without a domain is the name of a recursive function.
    if (domain === undefined) return [];
    if (isTuple) return [tupleBound(e, params, { term: domain, scope })];
    const set = e.set({ term: domain, scope });
    return params.map((param) => ({
      name: param.name,
      set,
      bind: (body, element) => bindParameter(body, param, element),
    }));
  });
}

/** Combines several bounds into one bound over their Cartesian product. */
function jointBound(e: Evaluator, wholeTerm: Closure): QuantifierBound {
  const bounds = quantifierBoundsOf(e, wholeTerm);
  if (bounds.length === 1) return bounds[0]!;
  return {
    name: 'tuple',
    set: product(tupleEntries(bounds.map(({ set }) => set))),
    bind: (body, element) =>
      bounds.reduce((inner, bound, i) => bound.bind(inner, tupleComponent(element, i)), body),
  };
}

/**
 * Records the condition that `evaluate` is defined for every element of `set`. Returns a version of
 * `evaluate` that can be applied to any element without recording that condition again.
 */
export function requireDefinedOn<T>(
  { definedness }: Evaluator,
  set: SetValue,
  evaluate: (element: Value) => T,
): (element: Value) => T {
  if (definedness.isCollecting)
    every(set, (element, part) => {
      definedness.underGuard(part, () => evaluate(element));
      return TRUE;
    });
  return (element) => definedness.withoutCollecting(() => evaluate(element));
}

const quantifierRule =
  (quantify: typeof every): Rule =>
  (e, [body], wholeTerm) => {
    const quantifyOver = ([bound, ...others]: readonly QuantifierBound[], inner: Closure): Expr =>
      bound === undefined
        ? e.boolean(inner)
        : quantify(bound.set, (element, part) =>
            e.definedness.underGuard(part, () => quantifyOver(others, bound.bind(inner, element))),
          );
    return scalar(quantifyOver(quantifierBoundsOf(e, wholeTerm), body!));
  };

function filterByPredicate(e: Evaluator, bound: QuantifierBound, predicate: Closure): SetValue {
  const test = requireDefinedOn(e, bound.set, (element) =>
    e.boolean(bound.bind(predicate, element)),
  );
  return filter(bound.set, test);
}

/** The rule for `{e : x \in S}` or `[x \in S |-> e]`, which both map each element to a value. */
const mappingRule =
  (construct: typeof makeFunction): Rule =>
  (e, [body], wholeTerm) => {
    const bound = jointBound(e, wholeTerm);
    const map = requireDefinedOn(e, bound.set, (element) => e.value(bound.bind(body!, element)));
    return construct(bound.set, map);
  };

const choose: Rule = (e, [predicate], wholeTerm) => {
  const bound = jointBound(e, wholeTerm);
  const candidates = filterByPredicate(e, bound, predicate!);
  e.require(wholeTerm, 'no element satisfies the CHOOSE', () => isNonEmpty(candidates));
  return e.environment.choices.choose(bound.set, candidates);
};

/**
 * Evaluates `f[x \in S] == ...` where the body refers to `f`. The function is unrolled for every
 * key, which also shows that its recursion ends.
 */
const recursiveFunction: Rule = (e, [body], wholeTerm) => {
  const binders = wholeTerm.term.kind === 'binding' ? wholeTerm.term.binders : [];
  const self = binders.find(({ domain }) => domain === undefined)!.params[0]!;
  const bound = jointBound(e, wholeTerm);
  const keys = constantElements(bound.set, maxListSize);
  if (keys === undefined)
    throw new Untranslatable(`the recursive function ${self.name} needs a small, fixed domain`);
  const evaluate = (key: Value): Value =>
    limitRecursion(self.name, () => e.value(bindParameter(bound.bind(body!, key), self, f)));
  const valueAt = memoized((key) => e.definedness.withoutCollecting(() => evaluate(key)));
  // A recursive call on a key such as `S \ {CHOOSE x \in S : TRUE}` is evaluated directly, because
  // its size bound shrinks and ends the recursion. Matching it against the fixed keys would not
  // end, because the translator cannot tell that it differs from `S`.
  const at = (key: Value): Value =>
    key.kind === 'set' && key.maxSize !== undefined
      ? valueAt(key)
      : firstMatch(keys, (each) => equal(key, each), valueAt);
  const f: Value = { kind: 'function', domain: bound.set, at };
  keys.forEach(evaluate);
  return makeFunction(bound.set, at);
};

export const binderRules: Readonly<Record<string, Rule>> = {
  $BoundedForall: quantifierRule(every),
  $BoundedExists: quantifierRule(some),
  $BoundedChoose: choose,
  $SubsetOf: (e, [predicate], wholeTerm) =>
    filterByPredicate(e, jointBound(e, wholeTerm), predicate!),
  $SetOfAll: mappingRule(image),
  $FcnConstructor: mappingRule(makeFunction),
  $NonRecursiveFcnSpec: mappingRule(makeFunction),
  $RecursiveFcnSpec: recursiveFunction,
};
