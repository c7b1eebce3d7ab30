// Renders a route from Next to an action as TLA+ text for a generated module. Each operator on it
// becomes a definition of its own, because TLA+ does not allow the shadowing that inlining could
// cause. The text uses the name `bisimArgs`, the tuple that its argument layers compare with.

import { shortName, type Route, type RouteLayer } from './routes.ts';
import type { TextAt } from './sourceText.ts';
import { spanOf, type SpecSyntax } from './syntax.ts';
import { child, type XmlElement } from './xml.ts';

export class RouteRenderer {
  readonly definitions: string[] = [];
  readonly #model: { readonly syntax: SpecSyntax; readonly text: TextAt };
  readonly #prefix: string;

  constructor(model: { readonly syntax: SpecSyntax; readonly text: TextAt }, prefix: string) {
    this.#model = model;
    this.#prefix = prefix;
  }

  /**
   * Renders the route with `formula` in place of the action's body, and without the conjuncts that
   * follow the action.
   */
  renderGuard({ path, expression }: Route, name: string, formula: string): string {
    const actionCallIndex = path.findIndex(
      (each) => each.kind === 'call' && shortName(each.operator) === name,
    );
    const operator = this.#model.syntax.operator(expression);
    const call =
      operator?.kind === 'operator' ? [{ kind: 'call', expression, operator } as const] : [];
    const layers = actionCallIndex < 0 ? [...path, ...call] : path.slice(0, actionCallIndex + 1);
    const guards = layers.map((each) => (each.kind === 'siblings' ? { ...each, after: [] } : each));
    return this.#wrapInPath(guards, formula);
  }

  render({ path, expression }: Route): string {
    return this.#wrapInPath(path, this.#operandText(expression));
  }

  #wrapInPath(path: Route['path'], inner: string): string {
    return path.reduceRight((body, layer) => `(${this.#wrapInLayer(layer, body, path)})`, inner);
  }

  #operandText(expression: XmlElement): string {
    const text = this.#model.text(spanOf(expression));
    return expression.name === 'OpArgNode' ? text : `(${text})`;
  }

  #wrapInLayer(layer: RouteLayer, body: string, path: Route['path']): string {
    const textOf = (each: XmlElement): string => this.#operandText(each);
    switch (layer.kind) {
      case 'exists':
        return `${this.#quantifiers(layer.expression, path)} ${body}`;
      // The conjuncts that stand before and after the action.
      case 'siblings':
        return [...layer.before.map(textOf), body, ...layer.after.map(textOf)].join(' /\\ ');
      case 'condition':
        return `IF ${layer.holds ? '' : '~'}${textOf(layer.expression)} THEN ${body} ELSE FALSE`;
      case 'argument': {
        // The argument is compared after the action, because the operand may be defined only if the
        // action's guards hold.
        const value = layer.operand ? textOf(layer.operand) : layer.bound!.name;
        return `${body} /\\ BisimMatches(bisimArgs[${layer.index + 1}], ${value})`;
      }
      case 'let': {
        const { line, column } = spanOf(child(layer.expression, 'body')!.children[0]!);
        const opening = { ...spanOf(layer.expression), endLine: line, endColumn: column - 1 };
        // The span of the body excludes its parentheses.
        return `${this.#model.text(opening).replace(/[\s(]+$/, '')}\n ${body}`;
      }
      case 'call':
        return this.#call(layer, body);
    }
  }

  #quantifiers(exists: XmlElement, path: Route['path']): string {
    const quantifiers = this.#model.syntax.binders(exists)!.flatMap(({ names, isTuple, domain }) =>
      (isTuple ? [`<<${names.join(', ')}>>`] : names).map((name) => {
        const argumentLayer = path.find(
          (each) =>
            each.kind === 'argument' && each.bound?.domain === domain && each.bound.name === name,
        );
        const set = this.#operandText(domain);
        const narrowedSet =
          argumentLayer?.kind === 'argument'
            ? `BisimMatchingElements(bisimArgs[${argumentLayer.index + 1}], ${set})`
            : set;
        return `\\E ${name} \\in ${narrowedSet} :\n`;
      }),
    );
    return quantifiers.join('');
  }

  #call({ operator, expression }: Extract<RouteLayer, { kind: 'call' }>, body: string): string {
    const { syntax } = this.#model;
    const definitionName = `${this.#prefix}_${this.definitions.length}`;
    const params = operator.params.map((id) => {
      const { name, arity } = syntax.definition(id)!;
      return arity === 0 ? name : `${name}(${Array(arity).fill('_').join(', ')})`;
    });
    this.definitions.push(`${definitionName}(${['bisimArgs', ...params].join(', ')}) ==\n ${body}`);
    const operands = syntax.operands(expression).map((each) => this.#operandText(each));
    return `${definitionName}(${['bisimArgs', ...operands].join(', ')})`;
  }
}
