// Recognizes a recursion that sums over a set, such as
//
//   Sum(f, S) == IF S = {} THEN 0 ELSE LET x == CHOOSE x \in S : TRUE IN f[x] + Sum(f, S \ {x})
//
// Recognition is an induction over the set. The body is evaluated with an opaque set in place of S,
// which can only be tested for emptiness, chosen from, and passed on without the chosen element.
// The recursive call yields an unknown number. If the body returns that number plus a term that
// depends only on the element, the recursion is the sum of these terms, in whatever order they are
// chosen. An accumulator, a parameter that carries the sum so far, is a second unknown.
//
// This covers RECURSIVE operators and recursive functions, and so the folds of the
// CommunityModules, which are defined by them. Any other recursion is unrolled.

import type { Operator, Term } from '../../engine/entry/terms.ts';
import { freshVariable, integer, TRUE, booleanLiteral, type Expr } from '../logic/expr.ts';
import { ite, minus, plus } from '../logic/operators.ts';
import { isSubset } from '../symbolic/sets.ts';
import {
  isEnumerated,
  maxListSize,
  scalar,
  type Part,
  type SetValue,
  type Value,
} from '../symbolic/value.ts';
import { Untranslatable } from '../translation.ts';
import type { Evaluator } from './evaluator.ts';
import { bind, builtinOf, operandsOf, type Closure } from './scope.ts';

class NotASum extends Untranslatable {}

function throwNotASum(): never {
  throw new NotASum('the recursion is not a sum');
}

const opaqueSet = (): SetValue => ({ kind: 'set', has: throwNotASum, parts: throwNotASum });

/** A definition that may be a sum. Parameters are given by their ids. */
interface Recursion {
  readonly set: string;
  readonly accumulator?: string | undefined;
  /** The recursive calls, with their arguments for the set and for the accumulator. */
  readonly calls: ReadonlyMap<Term, readonly [Term, Term | undefined]>;
}

/** One evaluation of the body. `element` is undefined for the empty set. */
interface Step {
  readonly recursion: Recursion;
  readonly element: Value | undefined;
  /** The set without `element`. */
  readonly rest: SetValue;
  /** What the recursion adds for `rest`. */
  readonly restSum: Expr;
}

function subterms(root: Term): readonly Term[] {
  const terms = [root];
  for (const term of terms) {
    if ('args' in term) terms.push(...term.args);
    if ('body' in term) terms.push(term.body);
    if (term.kind === 'let') terms.push(...term.operators.map(({ body }) => body));
    if (term.kind === 'binding') terms.push(...term.binders.flatMap(({ domain }) => domain ?? []));
  }
  return terms;
}

const isParameter = (term: Term, id: string): boolean =>
  term.kind === 'parameter' && term.id === id && term.args.length === 0;

/** Whether the argument is the parameter itself, which for an operator takes the form of a LAMBDA. */
function passesOn(argument: Term, id: string): boolean {
  if (argument.kind !== 'operator') return isParameter(argument, id);
  const { body, params } = argument.operator;
  return (
    body.kind === 'parameter' &&
    body.id === id &&
    body.args.every((each, i) => isParameter(each, params[i]!.id))
  );
}

/** The `S` of `S = {}`, `S # {}` or `Cardinality(S) = 0`. */
function testedForEmptiness(term: Term): Term | undefined {
  if (term.kind !== 'builtin' || !['=', '/='].includes(term.name)) return undefined;
  const [a, b] = term.args as [Term, Term];
  const isEmpty = (each: Term): boolean =>
    each.kind === 'builtin' && each.name === '$SetEnumerate' && each.args.length === 0;
  if (isEmpty(a) || isEmpty(b)) return isEmpty(a) ? b : a;
  const isCount =
    a.kind === 'call' && a.operator.name === 'Cardinality' && a.operator.module === 'FiniteSets';
  return isCount && b.kind === 'number' && b.value === 0 ? a.args[0] : undefined;
}

function operatorRecursion({ id, params, body }: Operator): Recursion | undefined {
  const terms = subterms(body);
  const calls = terms.flatMap((term) =>
    term.kind === 'call' && term.operator.id === id ? [term] : [],
  );
  const changed = [...params.keys()].filter((i) =>
    calls.some(({ args }) => !passesOn(args[i]!, params[i]!.id)),
  );
  const tested = terms.flatMap((term) => testedForEmptiness(term) ?? []);
  const set = changed.find((i) => tested.some((term) => isParameter(term, params[i]!.id)));
  if (set === undefined || changed.length > 2) return undefined;
  const accumulator = changed.find((i) => i !== set) ?? -1;
  return {
    set: params[set]!.id,
    accumulator: params[accumulator]?.id,
    calls: new Map(calls.map((call) => [call, [call.args[set]!, call.args[accumulator]]])),
  };
}

/** Returns `expr - unknown`, if that does not depend on `unknown`. */
function without(expr: Expr, unknown: Expr): Expr {
  if (expr === unknown) return integer(0);
  const [a, b, c] = expr.args as [Expr, Expr, Expr];
  const isFree = (each: Expr): boolean => !each.freeVariables.includes(unknown);
  if (expr.op === '+' && isFree(a)) return plus(a, without(b, unknown));
  if (expr.op === '+' && isFree(b)) return plus(without(a, unknown), b);
  if (expr.op === '-' && isFree(b)) return minus(without(a, unknown), b);
  if (expr.op === 'ite' && isFree(a)) return ite(a, without(b, unknown), without(c, unknown));
  return throwNotASum();
}

const integerIn = (value: Value): Expr =>
  value.kind === 'scalar' && value.expr.sort === 'Int' ? value.expr : throwNotASum();

export class Sums {
  readonly #recursions = new WeakMap<Operator, Recursion | undefined>();
  /** Keyed by the closure that stands for the opaque set. */
  readonly #steps = new WeakMap<object, Step>();
  /** The set parameter of the recursion to which each recursive call belongs. */
  readonly #callers = new WeakMap<Term, string>();
  /**
   * The calls that could not be translated as sums. Trying again at every level of a recursion would
   * double the work with each level.
   */
  readonly #untranslatable = new WeakSet<Term>();

  constructor(readonly e: Evaluator) {}

  /** The value of a sum, or of an operation on its opaque set. Undefined for any other term. */
  evaluate(closure: Closure, definition: Closure | undefined): Value | undefined {
    const { term } = closure;
    const operation = this.#recursiveCall(closure) ?? this.#operationOnSet(closure);
    if (operation !== undefined) return operation;
    if (builtinOf(closure) === '$FcnApply') return this.#functionSum(closure);
    if (term.kind !== 'call' || definition === undefined) return undefined;
    const { operator } = term;
    if (!this.#recursions.has(operator))
      this.#recursions.set(operator, operatorRecursion(operator));
    const recursion = this.#recursions.get(operator);
    if (recursion === undefined) return undefined;
    const argument = (id: string): Closure => definition.scope.names.get(id) as Closure;
    const { set, accumulator } = recursion;
    return this.#trySum(closure, argument(set), (elements) => {
      const initial = accumulator && integerIn(this.e.value(argument(accumulator)));
      return plus(initial || integer(0), this.#sum(recursion, definition, elements));
    });
  }

  /** `f[S]` where `f[s \in SUBSET T] == ...` is recursive. */
  #functionSum(application: Closure): Value | undefined {
    const { e } = this;
    const [f, argument] = operandsOf(application);
    const { term, scope } = e.environment.names.resolve(f!);
    if (term.kind !== 'binding' || term.name !== '$RecursiveFcnSpec') return undefined;
    const [self, ...others] = term.binders.toSorted((a) => (a.domain === undefined ? -1 : 1));
    const [{ params, domain, isTuple }] = others as [(typeof others)[number]];
    const subsets = e.environment.names.resolve({ term: domain!, scope });
    if (others.length > 1 || params.length > 1 || isTuple || builtinOf(subsets) !== 'SUBSET')
      return undefined;
    const body = term.args[0]!;
    const calls = subterms(body).flatMap((each) =>
      each.kind === 'builtin' &&
      each.name === '$FcnApply' &&
      isParameter(each.args[0]!, self!.params[0]!.id)
        ? [[each, [each.args[1]!, undefined]] as const]
        : [],
    );
    return this.#trySum(application, argument!, (elements) => {
      const superset = e.set(operandsOf(subsets)[0]!);
      e.require(application, 'a function or record is applied outside its domain', () =>
        isSubset(elements, superset),
      );
      // Any use of the function other than a recursive call ends the recognition.
      const inner = bind(scope, [[self!.params[0]!.id, e.local(opaqueSet(), term.span)]]);
      const recursion = { set: params[0]!.id, calls: new Map(calls) };
      return this.#sum(recursion, { term: body, scope: inner }, elements);
    });
  }

  #trySum(whole: Closure, set: Closure, sum: (elements: SetValue) => Expr): Value | undefined {
    const { e } = this;
    const { definedness } = e;
    let canUnroll = false;
    const evaluate = (): Expr => {
      const elements = e.set(set);
      canUnroll = isEnumerated(elements.parts(maxListSize));
      if (canUnroll && this.#untranslatable.has(whole.term)) throwNotASum();
      const result = sum(elements);
      e.requireFinite(whole, elements);
      return result;
    };
    try {
      if (!definedness.isCollecting) return scalar(evaluate());
      const { result, conditions } = definedness.collect(evaluate);
      definedness.add(conditions);
      return scalar(result);
    } catch (error) {
      if (error instanceof NotASum) return undefined;
      if (!(canUnroll && error instanceof Untranslatable)) throw error;
      this.#untranslatable.add(whole.term);
      return undefined;
    }
  }

  /** What the recursion adds to the initial value of its accumulator. */
  #sum(recursion: Recursion, { term, scope }: Closure, elements: SetValue): Expr {
    const { e } = this;
    for (const call of recursion.calls.keys()) this.#callers.set(call, recursion.set);
    const contribution = (part: Part | undefined): Expr => {
      const [restSum, sumSoFar] = [freshVariable('Int'), freshVariable('Int')];
      const set = e.local(opaqueSet(), term.span);
      this.#steps.set(set, { recursion, element: part?.value, rest: opaqueSet(), restSum });
      const { accumulator } = recursion;
      const bindings = new Map([[recursion.set, set]]);
      if (accumulator !== undefined)
        bindings.set(accumulator, e.local(scalar(sumSoFar), term.span));
      const variables = [...(part?.variables ?? []), restSum, sumSoFar];
      const result = e.definedness.underGuard({ guard: part?.guard ?? TRUE, variables }, () =>
        integerIn(e.value({ term, scope: bind(scope, bindings) })),
      );
      const added = accumulator === undefined ? result : without(result, sumSoFar);
      return part === undefined ? added : without(added, restSum);
    };
    return plus(contribution(undefined), e.environment.counting.sum(elements, contribution));
  }

  #stepOf(set: Closure): Step | undefined {
    return this.#steps.get(this.e.environment.names.resolve(set));
  }

  #recursiveCall({ term, scope }: Closure): Value | undefined {
    const set = scope.names.get(this.#callers.get(term) ?? '');
    const step = set && this.#steps.get(set);
    if (step === undefined) return undefined;
    const [rest, accumulator] = step.recursion.calls.get(term) ?? throwNotASum();
    if (this.e.value({ term: rest, scope }) !== step.rest) throwNotASum();
    const sumSoFar = accumulator && integerIn(this.e.value({ term: accumulator, scope }));
    return scalar(plus(sumSoFar ?? integer(0), step.restSum));
  }

  #operationOnSet(closure: Closure): Value | undefined {
    const { term, scope } = closure;
    const tested = testedForEmptiness(term);
    if (tested !== undefined) {
      const step = this.#stepOf({ term: tested, scope });
      const isEquation = builtinOf(closure) === '=';
      return step && scalar(booleanLiteral((step.element === undefined) === isEquation));
    }
    if (term.kind === 'binding' && term.name === '$BoundedChoose') {
      const [{ domain, isTuple }] = term.binders as [(typeof term.binders)[number]];
      const isArbitrary = !isTuple && builtinOf(operandsOf(closure)[0]!) === 'TRUE';
      return isArbitrary ? this.#stepOf({ term: domain!, scope })?.element : undefined;
    }
    if (builtinOf(closure) !== '\\') return undefined;
    const [set, removed] = operandsOf(closure);
    const step = this.#stepOf(set!);
    if (step === undefined) return undefined;
    const singleton = this.e.environment.names.resolve(removed!);
    const [element, ...others] = operandsOf(singleton);
    const removesElement =
      builtinOf(singleton) === '$SetEnumerate' &&
      element !== undefined &&
      others.length === 0 &&
      this.e.value(element) === step.element;
    return removesElement ? step.rest : undefined;
  }
}
