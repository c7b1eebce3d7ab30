// Turns the routes of a recordable action into one term, whose parameters are `ArgumentFilter`s.

import type { RecordableAction } from '../spec/recordableActions.ts';
import type { ArgumentLayer, Route, RouteLayer } from '../spec/routes.ts';
import { aroundAction, builtin, parameter, type ActionSteps } from './actionSteps.ts';
import type { Binder, Parameter, Term, TermReader } from './term.ts';
import type { Value } from './value/value.ts';

/** What compiled code asks about one argument of an event. */
export interface ArgumentFilter {
  /** The elements of a quantifier's set that the argument may be. */
  narrow(set: Value): Value;
  /**
   * Asked before the action, where an operand like `Head(queue)` may have no value because a guard
   * is false. Computed operands are therefore checked again after it, with `isFinal`.
   */
  accepts(operand: () => Value, isFinal: boolean): boolean;
}

class RouteWriter {
  constructor(
    private readonly reader: TermReader,
    private readonly given: readonly Parameter[],
    private readonly route: Route,
  ) {}

  term(key: string): Term {
    const { path, expression } = this.route;
    const action = this.reader.term(expression);
    return path.reduceRight((body, layer, i) => this.#around(layer, body, `${key} ${i}`), action);
  }

  #around(layer: RouteLayer, body: Term, key: string): Term {
    if (layer.kind === 'argument') return this.#checked(layer, body);
    if (layer.kind === 'beside' || layer.kind === 'call')
      return aroundAction(this.reader, layer, body, key);
    const term = this.reader.term(layer.expression);
    const { span } = term;
    if (layer.kind === 'condition') {
      const negated = builtin('\\lnot', [term], { ...span, parts: ['~(', span, ')'] });
      // As a bare conjunct, a disjunction would branch and lose its short circuit.
      const test = layer.holds ? builtin('\\lnot', [negated], span) : negated;
      return builtin('$ConjList', [test, body], span);
    }
    if (term.kind === 'let') return { ...term, body };
    const exists = term as Extract<Term, { kind: 'binding' }>;
    return exists.binders
      .flatMap((binder) => this.#narrowed(binder))
      .reduceRight<Term>(
        (inner, binder) => ({ ...exists, binders: [binder], args: [inner] }),
        body,
      );
  }

  #checked({ index, operand, bound }: ArgumentLayer, body: Term): Term {
    const value =
      operand === undefined
        ? parameter({ ...bound!, arity: 0 }, body.span)
        : this.reader.term(operand);
    const { span } = value;
    const check = (isFinal: string): Term => {
      const args = [parameter(this.given[index]!, span), value, builtin(isFinal, [], span)];
      return builtin('$Accepts', args, span);
    };
    const conjuncts = bound ? [check('TRUE'), body] : [check('FALSE'), body, check('TRUE')];
    return builtin('$ConjList', conjuncts, body.span);
  }

  #narrowed(binder: Binder): readonly Binder[] {
    const { params, isTuple, domain } = binder;
    if (isTuple || domain === undefined) return [binder];
    return params.map((param) => {
      const layer = this.route.path.find(
        (each): each is ArgumentLayer => each.kind === 'argument' && each.bound?.id === param.id,
      );
      const filter = layer && parameter(this.given[layer.index]!, domain.span);
      const set = filter ? builtin('$Narrowed', [filter, domain], domain.span) : domain;
      return { params: [param], isTuple, domain: set };
    });
  }
}

export function routeSteps(
  reader: TermReader,
  { number, params, routes }: RecordableAction,
): ActionSteps {
  const given = params.map((name, i) => ({ id: `given ${number} ${i}`, name, arity: 0 }));
  const terms = routes.map((route, i) =>
    new RouteWriter(reader, given, route).term(`${number} ${i}`),
  );
  return { given, term: builtin('$DisjList', terms, terms[0]!.span) };
}
