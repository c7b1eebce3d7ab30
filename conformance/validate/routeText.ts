// A recordable action as TLA+ text for the generated module. Each operator on a route becomes a
// definition of its own, because TLA+ does not allow the shadowing that inlining could cause.

import type { RecordableAction } from '../spec/recordableActions.ts';
import { shortName, type Route, type RouteLayer } from '../spec/routes.ts';
import { spanOf } from '../spec/syntax.ts';
import { child, type XmlElement } from '../spec/xml.ts';
import type { LoadedModel } from './loadModel.ts';

class RouteText {
  readonly definitions: string[] = [];

  constructor(
    private readonly model: LoadedModel,
    private readonly prefix: string,
  ) {}

  /** With `formula` in place of the action's body, and without the effects beside it. */
  guard({ path, expression }: Route, name: string, formula: string): string {
    const entered = path.findIndex(
      (each) => each.kind === 'call' && shortName(each.operator) === name,
    );
    const operator = this.model.syntax.operator(expression);
    const call =
      operator?.kind === 'operator' ? [{ kind: 'call', expression, operator } as const] : [];
    const layers = entered < 0 ? [...path, ...call] : path.slice(0, entered + 1);
    const guards = layers.map((each) => (each.kind === 'beside' ? { ...each, after: [] } : each));
    return this.#within(guards, formula);
  }

  of({ path, expression }: Route): string {
    return this.#within(path, this.#quoted(expression));
  }

  #within(path: Route['path'], inner: string): string {
    return path.reduceRight((body, layer) => `(${this.#around(layer, body, path)})`, inner);
  }

  #quoted(expression: XmlElement): string {
    const text = this.model.text(spanOf(expression));
    return expression.name === 'OpArgNode' ? text : `(${text})`;
  }

  #around(layer: RouteLayer, body: string, path: Route['path']): string {
    const quoted = (each: XmlElement): string => this.#quoted(each);
    switch (layer.kind) {
      case 'exists':
        return `${this.#quantifiers(layer.expression, path)} ${body}`;
      case 'beside':
        return [...layer.before.map(quoted), body, ...layer.after.map(quoted)].join(' /\\ ');
      case 'condition':
        return `IF ${layer.holds ? '' : '~'}${quoted(layer.expression)} THEN ${body} ELSE FALSE`;
      case 'argument': {
        // After the action, whose guards may be what gives the operand a value.
        const value = layer.operand ? quoted(layer.operand) : layer.bound!.name;
        return `${body} /\\ BisimIs(bisimG[${layer.index + 1}], ${value})`;
      }
      case 'let': {
        const { line, column } = spanOf(child(layer.expression, 'body')!.children[0]!);
        const opening = { ...spanOf(layer.expression), endLine: line, endColumn: column - 1 };
        return `${this.model.text(opening)}\n ${body}`;
      }
      case 'call':
        return this.#call(layer, body);
    }
  }

  #quantifiers(exists: XmlElement, path: Route['path']): string {
    const all = this.model.syntax.binders(exists)!.flatMap(({ names, isTuple, domain }) =>
      (isTuple ? [`<<${names.join(', ')}>>`] : names).map((name) => {
        const given = path.find(
          (each) =>
            each.kind === 'argument' && each.bound?.domain === domain && each.bound.name === name,
        );
        const set = this.#quoted(domain);
        const narrowed =
          given?.kind === 'argument' ? `BisimPick(bisimG[${given.index + 1}], ${set})` : set;
        return `\\E ${name} \\in ${narrowed} :\n`;
      }),
    );
    return all.join('');
  }

  #call({ operator, expression }: Extract<RouteLayer, { kind: 'call' }>, body: string): string {
    const { syntax } = this.model;
    const own = `${this.prefix}_${this.definitions.length}`;
    const params = operator.params.map((id) => {
      const { name, arity } = syntax.definition(id)!;
      return arity === 0 ? name : `${name}(${Array(arity).fill('_').join(', ')})`;
    });
    this.definitions.push(`${own}(${['bisimG', ...params].join(', ')}) ==\n ${body}`);
    const operands = syntax.operands(expression).map((each) => this.#quoted(each));
    return `${own}(${['bisimG', ...operands].join(', ')})`;
  }
}

/** Defines `BisimAct<number>(given)`, or else an operator that evaluates a guard of the action. */
export function routeLines(
  model: LoadedModel,
  action: RecordableAction,
  guard?: { readonly name: string; readonly formula: string },
): string[] {
  const name = guard?.name ?? `BisimAct${action.number}`;
  const text = new RouteText(model, name);
  const bodies = action.routes.map((route) =>
    guard ? text.guard(route, action.name, guard.formula) : text.of(route),
  );
  return [...text.definitions, `${name}(bisimG) == ${bodies.join('\n  \\/ ')}`];
}
