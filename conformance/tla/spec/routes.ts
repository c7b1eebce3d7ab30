// Finds the routes by which the next-state relation reaches an operator, at any depth. A route is a
// subexpression of Next together with its path: one layer for each quantifier, call, condition or
// list of sibling conjuncts around it. Every step that a route allows is therefore a step of Next.
//
// An expression of level 2 is an action, which refers to the next state.

import { bodyInRoot } from './instanceBody.ts';
import type { LeafContext } from './nextLeaves.ts';
import { levelOf, type Definition, type SpecSyntax } from './syntax.ts';
import { child, childText, type XmlElement } from './xml.ts';

/** A layer that requires a value of the spec to match argument `index` of a recorded event. */
export interface ArgumentLayer {
  readonly kind: 'argument';
  readonly index: number;
  /** The expression to compare. Absent for a name that the action binds itself. */
  readonly operand?: XmlElement;
  /** The quantified name that supplies the value, if there is one. */
  readonly bound: BoundName | undefined;
}

export interface BoundName {
  readonly id: string;
  readonly name: string;
  readonly domain: XmlElement;
}

export type RouteLayer =
  | LeafContext
  | ArgumentLayer
  | { readonly kind: 'let'; readonly expression: XmlElement }
  | { readonly kind: 'condition'; readonly expression: XmlElement; readonly holds: boolean };

export interface Route {
  /** Outermost first. */
  readonly path: readonly RouteLayer[];
  readonly expression: XmlElement;
}

export const shortName = ({ name }: Definition): string => name.split('!').at(-1)!;

const descend = ({ path }: Route, expression: XmlElement, ...layers: RouteLayer[]): Route => ({
  path: [...path, ...layers],
  expression,
});

export class RouteFinder {
  readonly #namesByActionId = new Map<string, ReadonlySet<string>>();
  readonly #visibleIds: ReadonlySet<string>;
  readonly #syntax: SpecSyntax;
  /** Operators that the cfg overrides, whose bodies therefore do not apply. */
  readonly #overriddenNames: ReadonlySet<string>;

  constructor(syntax: SpecSyntax, overriddenNames: ReadonlySet<string>) {
    this.#syntax = syntax;
    this.#overriddenNames = overriddenNames;
    this.#visibleIds = new Set(syntax.visible.map(({ id }) => id));
  }

  /** The action that the route ends in, if a generated module can call it. */
  actionAt({ expression }: Route): Definition | undefined {
    const operator = this.#syntax.operator(expression);
    const isAction = operator?.kind === 'operator' && levelOf(expression) === 2;
    return isAction && !operator.isLocal && this.#visibleIds.has(operator.id)
      ? operator
      : undefined;
  }

  /** The routes that extend this route by one level. */
  children(route: Route): readonly Route[] {
    const { expression } = route;
    if (expression.name === 'LetInNode') {
      const body = child(expression, 'body')!.children[0]!;
      return [descend(route, body, { kind: 'let', expression })];
    }
    const operands = this.#syntax.operands(expression);
    switch (this.#syntax.operator(expression)?.name ?? '') {
      case '$DisjList':
      case '\\lor':
        return operands.map((each) => descend(route, each));
      case '$BoundedExists':
        return [descend(route, operands[0]!, { kind: 'exists', expression })];
      case '$ConjList':
      case '\\land':
        return operands.map((each, i) => {
          const [before, after] = [operands.slice(0, i), operands.slice(i + 1)];
          return descend(route, each, { kind: 'siblings', before, after });
        });
      case '$IfThenElse':
        return [true, false].map((holds, i) =>
          descend(route, operands[i + 1]!, { kind: 'condition', expression: operands[0]!, holds }),
        );
      case '$Case':
        return this.#routesIntoCaseArms(route, operands);
      default:
        return this.#routesIntoBody(route);
    }
  }

  /** TLC takes the first arm whose condition holds. */
  #routesIntoCaseArms(route: Route, pairs: readonly XmlElement[]): readonly Route[] {
    const arms = pairs.map((pair) => this.#syntax.operands(pair) as [XmlElement, XmlElement]);
    return arms.map(([, value], armIndex) => {
      const conditions = arms
        .slice(0, armIndex + 1)
        .map(
          ([expression], i) => ({ kind: 'condition', expression, holds: i === armIndex }) as const,
        )
        // SANY exports OTHER as a string.
        .filter(({ expression }) => expression.name !== 'StringNode');
      return descend(route, value, ...conditions);
    });
  }

  #routesIntoBody(route: Route): readonly Route[] {
    const operator = this.actionAt(route);
    if (operator === undefined || this.#overriddenNames.has(operator.name)) return [];
    if (route.path.some((each) => each.kind === 'call' && each.operator === operator)) return [];
    const body = bodyInRoot(this.#syntax, operator);
    const call = { kind: 'call', expression: route.expression, operator } as const;
    return body === undefined ? [] : [descend(route, body, call)];
  }

  /** The names of all actions at or below the end of a route. */
  namesBelow(route: Route): ReadonlySet<string> {
    const action = this.actionAt(route);
    const cached = action && this.#namesByActionId.get(action.id);
    if (cached !== undefined) return cached;
    const names = new Set(action && [shortName(action)]);
    for (const each of this.children(route)) {
      for (const name of this.namesBelow(each)) names.add(name);
    }
    if (action !== undefined) this.#namesByActionId.set(action.id, names);
    return names;
  }

  routesTo(name: string, start: Route): readonly Route[] {
    const action = this.actionAt(start);
    if (action !== undefined && shortName(action) === name) return [start];
    if (action !== undefined && !this.namesBelow(start).has(name)) return [];
    return this.children(start).flatMap((each) => this.routesTo(name, each));
  }

  /** The conjuncts around a route that may change variables. */
  effectsOf({ path }: Route): readonly XmlElement[] {
    return path
      .flatMap((each) => (each.kind === 'siblings' ? [...each.before, ...each.after] : []))
      .filter((each) => levelOf(each) === 2 && this.#syntax.operator(each)?.name !== 'UNCHANGED');
  }

  /**
   * Extends a route into the body of a quantifier that encloses all of its steps, if there is one.
   */
  intoQuantifier(route: Route): Route | undefined {
    const { expression } = route;
    const name = this.#syntax.operator(expression)?.name ?? expression.name;
    if (name === '$BoundedExists') return this.children(route)[0];
    if (!['$ConjList', '\\land', 'LetInNode'].includes(name)) return undefined;
    const found = this.children(route).flatMap((each) => this.intoQuantifier(each) ?? []);
    return found.find((each) => levelOf(each.expression) === 2) ?? found[0];
  }

  /** The names that a layer quantifies over, except for the components of tuples. */
  namesBoundBy(layer: RouteLayer): readonly BoundName[] {
    const bounds = layer.kind === 'exists' ? child(layer.expression, 'boundSymbols')!.children : [];
    return bounds
      .filter((bound) => child(bound, 'tuple') === undefined)
      .flatMap(({ children }) =>
        children
          .filter(({ name }) => name === 'FormalParamNodeRef')
          .map((reference) => this.#syntax.definition(childText(reference, 'UID'))!)
          .map(({ id, name }) => ({ id, name, domain: children.at(-1)! })),
      );
  }

  /**
   * Whether the expression's value depends on the state. Its level is not enough to decide this,
   * because the parser treats every parameter and bound name as a constant.
   */
  dependsOnState(expression: XmlElement, route: Route): boolean {
    const { source } = this.originOf(expression, route);
    const subexpressions = source === expression ? this.#syntax.operands(expression) : [source];
    return (
      levelOf(expression) > 0 || subexpressions.some((each) => this.dependsOnState(each, route))
    );
  }

  /** Follows an operand back through parameters to the expression or quantifier that supplies it. */
  originOf(operand: XmlElement, { path }: Route): { source: XmlElement; bound?: BoundName } {
    let source = operand;
    for (const layer of path.toReversed()) {
      const id = this.#syntax.operator(source)?.id ?? '';
      const bound = this.namesBoundBy(layer).find((each) => each.id === id);
      if (bound !== undefined) return { source: bound.domain, bound };
      if (layer.kind === 'call')
        source =
          this.#syntax.operands(layer.expression)[layer.operator.params.indexOf(id)] ?? source;
    }
    return { source };
  }
}
