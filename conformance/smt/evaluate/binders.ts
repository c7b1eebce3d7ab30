// Symbolic evaluation of quantifiers, CHOOSE, and set and function constructors.

import type { Parameter } from '../../engine/term.ts';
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
  numbered,
  scalar,
  type SetValue,
  type Value,
} from '../symbolic/value.ts';
import { Untranslatable } from '../translation.ts';
import { limitRecursion, type Evaluator, type Rule } from './evaluator.ts';
import { bind, type Closure } from './scope.ts';

/** One `x \in S` or `<<x, y>> \in S`. */
export interface Bound {
  readonly name: string;
  readonly set: SetValue;
  readonly bind: (body: Closure, element: Value) => Closure;
}

const component = (value: Value, index: number): Value => apply(value, scalar(integer(index + 1)));

const withName = ({ term, scope }: Closure, { id }: Parameter, value: Value): Closure => ({
  term,
  scope: bind(scope, [[id, value]]),
});

function tupleBound(e: Evaluator, params: readonly Parameter[], domain: Closure): Bound {
  const set = e.set(domain);
  const indexes = range(integer(1), integer(params.length));
  e.require(domain, `an element is not a tuple of length ${params.length}`, () =>
    every(set, (each) => and(isOfKind(each, isFunction), equal(domainOf(each), indexes))),
  );
  return {
    name: 'tuple',
    set,
    bind: (body, element) =>
      params.reduce((inner, param, i) => withName(inner, param, component(element, i)), body),
  };
}

export function boundsOf(e: Evaluator, { term, scope }: Closure): readonly Bound[] {
  const binders = term.kind === 'binding' ? term.binders : [];
  return binders.flatMap(({ params, isTuple, domain }): readonly Bound[] => {
    // A binder without a domain is the name of a recursive function.
    if (domain === undefined) return [];
    if (isTuple) return [tupleBound(e, params, { term: domain, scope })];
    const set = e.set({ term: domain, scope });
    return params.map((param) => ({
      name: param.name,
      set,
      bind: (body, element) => withName(body, param, element),
    }));
  });
}

/** Combines several bounds into one bound over their Cartesian product. */
function jointBound(e: Evaluator, whole: Closure): Bound {
  const bounds = boundsOf(e, whole);
  if (bounds.length === 1) return bounds[0]!;
  return {
    name: 'tuple',
    set: product(numbered(bounds.map(({ set }) => set))),
    bind: (body, element) =>
      bounds.reduce((inner, bound, i) => bound.bind(inner, component(element, i)), body),
  };
}

/** Requires `evaluate` to be defined on all of `set`, and returns it for use on any element. */
export function checkedOn<T>(
  { definedness }: Evaluator,
  set: SetValue,
  evaluate: (element: Value) => T,
): (element: Value) => T {
  if (definedness.isCollecting)
    every(set, (element, part) => {
      definedness.under(part, () => evaluate(element));
      return TRUE;
    });
  return (element) => definedness.unchecked(() => evaluate(element));
}

const quantifier =
  (quantify: typeof every): Rule =>
  (e, [body], whole) => {
    const nested = ([bound, ...others]: readonly Bound[], inner: Closure): Expr =>
      bound === undefined
        ? e.boolean(inner)
        : quantify(bound.set, (element, part) =>
            e.definedness.under(part, () => nested(others, bound.bind(inner, element))),
          );
    return scalar(nested(boundsOf(e, whole), body!));
  };

function filterByPredicate(e: Evaluator, bound: Bound, predicate: Closure): SetValue {
  const test = checkedOn(e, bound.set, (element) => e.boolean(bound.bind(predicate, element)));
  return filter(bound.set, test);
}

const mapping =
  (construct: typeof makeFunction): Rule =>
  (e, [body], whole) => {
    const bound = jointBound(e, whole);
    const map = checkedOn(e, bound.set, (element) => e.value(bound.bind(body!, element)));
    return construct(bound.set, map);
  };

const choose: Rule = (e, [predicate], whole) => {
  const bound = jointBound(e, whole);
  const candidates = filterByPredicate(e, bound, predicate!);
  e.require(whole, 'no element satisfies the CHOOSE', () => isNonEmpty(candidates));
  return e.environment.choices.choose(bound.set, candidates);
};

/** The function is unrolled for every key, which also shows that its recursion ends. */
const recursiveFunction: Rule = (e, [body], whole) => {
  const binders = whole.term.kind === 'binding' ? whole.term.binders : [];
  const self = binders.find(({ domain }) => domain === undefined)!.params[0]!;
  const bound = jointBound(e, whole);
  const keys = constantElements(bound.set, maxListSize);
  if (keys === undefined)
    throw new Untranslatable(`the recursive function ${self.name} needs a small, fixed domain`);
  const evaluate = (key: Value): Value =>
    limitRecursion(self.name, () => e.value(withName(bound.bind(body!, key), self, f)));
  const valueAt = memoized((key) => e.definedness.unchecked(() => evaluate(key)));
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
  $BoundedForall: quantifier(every),
  $BoundedExists: quantifier(some),
  $BoundedChoose: choose,
  $SubsetOf: (e, [predicate], whole) => filterByPredicate(e, jointBound(e, whole), predicate!),
  $SetOfAll: mapping(image),
  $FcnConstructor: mapping(makeFunction),
  $NonRecursiveFcnSpec: mapping(makeFunction),
  $RecursiveFcnSpec: recursiveFunction,
};
