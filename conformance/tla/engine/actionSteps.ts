// Builds a separate successor search for one action of the next-state relation, restricted to the
// steps whose arguments pass a filter. If every filter accepts everything, the actions together
// find exactly the steps of Next.
//
// A term is a node of the engine's syntax tree, and a leaf is one occurrence of an action in Next.
// A route leads from Next to a leaf. Its layers are the constructs that enclose the leaf:
// quantifiers, calls, LETs, conditions and sibling conjuncts.

import type { Leaf } from '../spec/nextLeaves.ts';
import { RouteFinder, type ArgumentLayer, type Route, type RouteLayer } from '../spec/routes.ts';
import type { Span, SpecSyntax } from '../spec/syntax.ts';
import type { Binder, Operator, Parameter, Term, TermReader } from './term.ts';
import type { Value } from './value/value.ts';

export interface ActionRoute extends Route {
  /** Evaluated in place of the route's expression. `filters` has one entry for each parameter. */
  readonly buildTerm?: (filters: readonly Parameter[]) => Term;
}

/** An action, with every route by which Next reaches it. */
export interface Action {
  readonly name: string;
  readonly params: readonly string[];
  readonly routes: readonly ActionRoute[];
}

/**
 * A term that finds an action's steps, and its parameters, which are bound to `ArgumentFilter`s.
 */
export interface ActionSteps {
  readonly filters: readonly Parameter[];
  readonly term: Term;
}

/** Restricts one argument of an action. Compiled code calls these methods. */
export interface ArgumentFilter {
  /** Returns the elements of a quantifier's set that the argument may take. */
  narrow(set: Value): Value;
  /**
   * Called before the action, where an operand like `Head(queue)` may have no value because a guard
   * is false. Computed operands are therefore checked again after the action, with `isFinal`.
   */
  accepts(operand: () => Value, isFinal: boolean): boolean;
}

/**
 * Whether a parameter ID denotes an argument filter rather than a parameter of the spec.
 * `actionSteps` gives filters this prefix.
 */
export const isFilterParameterId = (id: string): boolean => id.startsWith('given ');

export const builtin = (name: string, args: readonly Term[], span: Span): Term => ({
  kind: 'builtin',
  name,
  args,
  span,
});

export const parameter = ({ id, name }: Parameter, span: Span): Term => ({
  kind: 'parameter',
  id,
  name,
  args: [],
  span,
});

/** Builds the term that tests whether a filter accepts a value. */
export function accepts(filter: Parameter, value: Term, isFinal = true): Term {
  const { span } = value;
  const args = [parameter(filter, span), value, builtin(isFinal ? 'TRUE' : 'FALSE', [], span)];
  return builtin('$Accepts', args, span);
}

/**
 * Returns the route to a leaf of Next, with a filter on each operand that `params` names. A layer's
 * `bound` is the quantified variable that supplies the operand, if there is one.
 */
export function leafRoute(syntax: SpecSyntax, leaf: Leaf, params: readonly string[]): Route {
  const finder = new RouteFinder(syntax, new Set());
  const declaredParams = leaf.operator === undefined ? [] : syntax.parameters(leaf.operator);
  const layers = params.map((name, index): ArgumentLayer => {
    const operand = syntax.operands(leaf.expression)[declaredParams.indexOf(name)]!;
    return { kind: 'argument', index, operand, bound: finder.originOf(operand, leaf).bound };
  });
  return { expression: leaf.expression, path: [...leaf.path, ...layers] };
}

class RouteWriter {
  readonly #reader: TermReader;
  readonly #filters: readonly Parameter[];
  readonly #route: ActionRoute;

  constructor(reader: TermReader, filters: readonly Parameter[], route: ActionRoute) {
    this.#reader = reader;
    this.#filters = filters;
    this.#route = route;
  }

  term(key: string): Term {
    const { path, expression, buildTerm } = this.#route;
    const action = buildTerm?.(this.#filters) ?? this.#reader.term(expression);
    return path.reduceRight(
      (body, layer, i) => this.#wrapInLayer(layer, body, `${key} ${i}`),
      action,
    );
  }

  #wrapInLayer(layer: RouteLayer, body: Term, key: string): Term {
    if (layer.kind === 'argument') return this.#withArgumentCheck(layer, body);
    const readTerm = (each: Leaf['expression']): Term => this.#reader.term(each);
    if (layer.kind === 'siblings') {
      const conjuncts = [...layer.before.map(readTerm), body, ...layer.after.map(readTerm)];
      return builtin('\\land', conjuncts, body.span);
    }
    if (layer.kind === 'call') {
      const { operator, expression } = layer;
      if (operator.params.length === 0) return body;
      // A local copy of the operator binds its parameters for `body`.
      const id = `${operator.id} of ${key}`;
      const copy: Operator = { ...this.#reader.operator(operator), id, body };
      const args = this.#reader.syntax.operands(expression).map(readTerm);
      const call: Term = { kind: 'call', operator: copy, args, span: body.span };
      return { kind: 'let', operators: [copy], body: call, span: body.span };
    }
    const term = readTerm(layer.expression);
    const { span } = term;
    if (layer.kind === 'condition') {
      const negated = builtin('\\lnot', [term], { ...span, parts: ['~(', span, ')'] });
      // `layer.holds` is the truth value that the condition has on this route. A true condition is
      // negated twice, because as a bare conjunct, a disjunction would branch and lose its short
      // circuit.
      const test = layer.holds ? builtin('\\lnot', [negated], span) : negated;
      return builtin('\\land', [test, body], span);
    }
    if (term.kind === 'let') return { ...term, body };
    const quantifier = term as Extract<Term, { kind: 'binding' }>;
    return quantifier.binders
      .flatMap((binder) => this.#narrowBinder(binder))
      .reduceRight<Term>(
        (inner, binder) => ({ ...quantifier, binders: [binder], args: [inner] }),
        body,
      );
  }

  #withArgumentCheck({ index, operand, bound: boundVariable }: ArgumentLayer, body: Term): Term {
    const value =
      operand === undefined
        ? parameter({ ...boundVariable!, arity: 0 }, body.span)
        : this.#reader.term(operand);
    const check = (isFinal: boolean): Term => accepts(this.#filters[index]!, value, isFinal);
    const conjuncts = boundVariable ? [check(true), body] : [check(false), body, check(true)];
    return builtin('\\land', conjuncts, body.span);
  }

  /**
   * Splits a binder into one for each variable, and has the variable's filter narrow its set before
   * enumeration, since the whole set may be too large to enumerate.
   */
  #narrowBinder(binder: Binder): readonly Binder[] {
    const { params, isTuple, domain } = binder;
    if (isTuple || domain === undefined) return [binder];
    return params.map((param) => {
      const layer = this.#route.path.find(
        (each): each is ArgumentLayer => each.kind === 'argument' && each.bound?.id === param.id,
      );
      const filter = layer && parameter(this.#filters[layer.index]!, domain.span);
      const set = filter ? builtin('$Narrowed', [filter, domain], domain.span) : domain;
      return { params: [param], isTuple, domain: set };
    });
  }
}

/**
 * Builds the term for one action. `actionNumber` identifies the action, and must be unique within a
 * program.
 */
export function actionSteps(
  reader: TermReader,
  { params, routes }: Action,
  actionNumber: number,
): ActionSteps {
  const filters = params.map((name, i) => ({ id: `given ${actionNumber} ${i}`, name, arity: 0 }));
  const terms = routes.map((route, i) =>
    new RouteWriter(reader, filters, route).term(`${actionNumber} ${i}`),
  );
  return { filters, term: builtin('\\lor', terms, terms[0]!.span) };
}
