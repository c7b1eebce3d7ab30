// Finds the routes by which the next-state relation reaches an operator, at any depth. A route
// includes every quantifier and conjunct around the call, so each of its steps is a step of Next.

import { bodyInRoot } from './instanceBody.ts';
import type { LeafContext } from './nextLeaves.ts';
import { levelOf, type Definition, type SpecSyntax } from './syntax.ts';
import { child, childText, type XmlElement } from './xml.ts';

/** Compares a value of the spec with argument `index` of an event. */
export interface ArgumentLayer {
  readonly kind: 'argument';
  readonly index: number;
  /** Absent for a name that the action binds itself. */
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
  readonly #names = new Map<string, ReadonlySet<string>>();
  readonly #visible: ReadonlySet<string>;

  constructor(
    private readonly syntax: SpecSyntax,
    /** Operators that the cfg overrides, whose bodies therefore do not apply. */
    private readonly replaced: ReadonlySet<string>,
  ) {
    this.#visible = new Set(syntax.visible.map(({ id }) => id));
  }

  /** The action that the route ends in, if a generated module can call it. */
  actionAt({ expression }: Route): Definition | undefined {
    const operator = this.syntax.operator(expression);
    const isAction = operator?.kind === 'operator' && levelOf(expression) === 2;
    return isAction && !operator.isLocal && this.#visible.has(operator.id) ? operator : undefined;
  }

  /** The routes that extend this route by one level. */
  children(route: Route): readonly Route[] {
    const { expression } = route;
    if (expression.name === 'LetInNode') {
      const body = child(expression, 'body')!.children[0]!;
      return [descend(route, body, { kind: 'let', expression })];
    }
    const operands = this.syntax.operands(expression);
    switch (this.syntax.operator(expression)?.name ?? '') {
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
        return this.#arms(route, operands);
      default:
        return this.#body(route);
    }
  }

  /** TLC takes the first arm whose condition holds. */
  #arms(route: Route, pairs: readonly XmlElement[]): readonly Route[] {
    const arms = pairs.map((pair) => this.syntax.operands(pair) as [XmlElement, XmlElement]);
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

  #body(route: Route): readonly Route[] {
    const operator = this.actionAt(route);
    if (operator === undefined || this.replaced.has(operator.name)) return [];
    if (route.path.some((each) => each.kind === 'call' && each.operator === operator)) return [];
    const body = bodyInRoot(this.syntax, operator);
    const call = { kind: 'call', expression: route.expression, operator } as const;
    return body === undefined ? [] : [descend(route, body, call)];
  }

  /** The names of all actions at or below the end of a route. */
  namesBelow(route: Route): ReadonlySet<string> {
    const action = this.actionAt(route);
    const cached = action && this.#names.get(action.id);
    if (cached !== undefined) return cached;
    const names = new Set(action && [shortName(action)]);
    for (const each of this.children(route)) {
      for (const name of this.namesBelow(each)) names.add(name);
    }
    if (action !== undefined) this.#names.set(action.id, names);
    return names;
  }

  routesTo(name: string, from: Route): readonly Route[] {
    const action = this.actionAt(from);
    if (action !== undefined && shortName(action) === name) return [from];
    if (action !== undefined && !this.namesBelow(from).has(name)) return [];
    return this.children(from).flatMap((each) => this.routesTo(name, each));
  }

  /** The conjuncts around a route that may change variables. */
  effectsOf({ path }: Route): readonly XmlElement[] {
    return path
      .flatMap((each) => (each.kind === 'siblings' ? [...each.before, ...each.after] : []))
      .filter((each) => levelOf(each) === 2 && this.syntax.operator(each)?.name !== 'UNCHANGED');
  }

  /**
   * Extends a route into the body of a quantifier that encloses all of its steps, if there is one.
   */
  intoQuantifier(route: Route): Route | undefined {
    const { expression } = route;
    const name = this.syntax.operator(expression)?.name ?? expression.name;
    if (name === '$BoundedExists') return this.children(route)[0];
    if (!['$ConjList', '\\land', 'LetInNode'].includes(name)) return undefined;
    const found = this.children(route).flatMap((each) => this.intoQuantifier(each) ?? []);
    return found.find((each) => levelOf(each.expression) === 2) ?? found[0];
  }

  /** The names that a layer quantifies over, except for the components of tuples. */
  boundBy(layer: RouteLayer): readonly BoundName[] {
    const bounds = layer.kind === 'exists' ? child(layer.expression, 'boundSymbols')!.children : [];
    return bounds
      .filter((bound) => child(bound, 'tuple') === undefined)
      .flatMap(({ children }) =>
        children
          .filter(({ name }) => name === 'FormalParamNodeRef')
          .map((reference) => this.syntax.definition(childText(reference, 'UID'))!)
          .map(({ id, name }) => ({ id, name, domain: children.at(-1)! })),
      );
  }

  /**
   * SANY's level is not enough to decide this, because SANY treats every parameter and bound name
   * as a constant.
   */
  dependsOnState(expression: XmlElement, route: Route): boolean {
    const { source } = this.originOf(expression, route);
    const parts = source === expression ? this.syntax.operands(expression) : [source];
    return levelOf(expression) > 0 || parts.some((each) => this.dependsOnState(each, route));
  }

  /** Follows an operand back through parameters to the expression or quantifier that supplies it. */
  originOf(operand: XmlElement, { path }: Route): { source: XmlElement; bound?: BoundName } {
    let source = operand;
    for (const layer of path.toReversed()) {
      const id = this.syntax.operator(source)?.id ?? '';
      const bound = this.boundBy(layer).find((each) => each.id === id);
      if (bound !== undefined) return { source: bound.domain, bound };
      if (layer.kind === 'call')
        source =
          this.syntax.operands(layer.expression)[layer.operator.params.indexOf(id)] ?? source;
    }
    return { source };
  }
}
