// Rewrites the body of a definition that an INSTANCE imports in terms of the root module:
// substitutions are applied, and `Op` becomes `I!Op`. The body can then be split into actions or
// conjuncts and quoted in a generated module, like a definition that EXTENDS imports.
//
// The input is the XML tree of SANY, the TLA+ parser. It wraps an imported body in one
// `SubstInNode` for each INSTANCE, and these nested elements are called layers here.

import { callOf, joinSpans, node, rewritten, spliceSpans } from './rewritten.ts';
import { spanOf, type Definition, type Span, type SpecSyntax } from './syntax.ts';
import { child, childText, type XmlElement } from './xml.ts';

/** Thrown if the expression cannot be written in the root module. */
class NotExpressibleError extends Error {}

/**
 * The layers of a definition: the INSTANCE substitutions around it, outermost first, followed by
 * its own body.
 */
export function layersOf({ instance, body }: Definition): readonly XmlElement[] {
  const layers: XmlElement[] = [];
  for (let layer = instance ?? body; layer !== undefined;) {
    layers.push(layer);
    layer = layer.name === 'SubstInNode' ? child(layer, 'body')?.children[0] : undefined;
  }
  return layers;
}

/** The body of a definition as it is written, without the substitutions of any INSTANCE. */
export const ownBodyOf = (definition: Definition): XmlElement | undefined =>
  layersOf(definition).at(-1);

const keyOf = (layers: readonly XmlElement[]): string => JSON.stringify(layers.map(spanOf));

const rewrittenSpans = ({ children }: XmlElement): readonly Span[] =>
  children.flatMap((each) => ('span' in each ? [spanOf(each)] : rewrittenSpans(each)));

const containerElementNames = new Set(['operands', 'boundSymbols', 'bound', 'unbound']);
const junctionSeparators: Readonly<Record<string, string>> = {
  $ConjList: ') /\\ (',
  $DisjList: ') \\/ (',
};

/**
 * For each temporal operator that can be split: the text before, between and after its operands.
 */
const formulaForms: Readonly<Record<string, readonly [string, string, string]>> = {
  $ConjList: ['((', ') /\\ (', '))'],
  '\\land': ['((', ') /\\ (', '))'],
  '[]': ['[]', '', ''],
  $SquareAct: ['[', ']_(', ')'],
};

class Rewriter {
  /** The visible operators, keyed by the locations of their substitutions and their body. */
  readonly #visibleOperators = new Map<string, Definition>();
  readonly #syntax: SpecSyntax;

  constructor(syntax: SpecSyntax) {
    this.#syntax = syntax;
    for (const each of syntax.visible) {
      const key = keyOf(layersOf(each));
      if (each.kind === 'operator' && !(this.#visibleOperators.has(key) && each.name.includes('!')))
        this.#visibleOperators.set(key, each);
    }
  }

  /**
   * Rewrites a temporal formula. A subformula that cannot be rewritten is referred to by its
   * position, as in `I!Spec!2`, so that the formula can still be split.
   */
  rewriteFormula(
    element: XmlElement,
    enclosingLayers: readonly XmlElement[],
    position: string,
  ): XmlElement {
    try {
      return this.rewrite(element, enclosingLayers);
    } catch (error) {
      if (!(error instanceof NotExpressibleError)) throw error;
    }
    const syntax = this.#syntax;
    const span = spanOf(element);
    const form = formulaForms[syntax.operator(element)?.name ?? ''];
    if (form === undefined) {
      const level = node('level', [], childText(element, 'level'));
      const wrapped = enclosingLayers.reduceRight(
        (body, layer) =>
          node('SubstInNode', [level, child(layer, 'substs')!, node('body', [body])]),
        element,
      );
      return rewritten(wrapped, span, [position]);
    }
    const operands = syntax
      .operands(element)
      .map((each, i) => this.rewriteFormula(each, enclosingLayers, `${position}!${i + 1}`));
    const children = element.children.map((each) =>
      each.name === 'operands' ? node('operands', operands) : each,
    );
    const [before, between, after] = form;
    return rewritten({ ...element, children }, span, [
      before,
      ...joinSpans(operands, between),
      after,
    ]);
  }

  rewrite(element: XmlElement, enclosingLayers: readonly XmlElement[]): XmlElement {
    const { name } = element;
    if (enclosingLayers.length === 0 && name === 'LetInNode') return element;
    if (name === 'OpApplNode') return this.#rewriteApplication(element, enclosingLayers);
    if (containerElementNames.has(name)) return this.#rewriteChildren(element, enclosingLayers);
    const boundName =
      name === 'FormalParamNodeRef'
        ? this.#syntax.definition(childText(element, 'UID'))
        : undefined;
    // TLA+ has no shadowing, so a bound name must not clash with a name of the root module.
    if (boundName !== undefined && this.#syntax.named(boundName.name))
      throw new NotExpressibleError();
    if (['LetInNode', 'OpArgNode', 'SubstInNode', 'LabelNode'].includes(name))
      throw new NotExpressibleError();
    return element;
  }

  #rewriteChildren(element: XmlElement, enclosingLayers: readonly XmlElement[]): XmlElement {
    return {
      ...element,
      children: element.children.map((each) => this.rewrite(each, enclosingLayers)),
    };
  }

  #rewriteApplication(element: XmlElement, enclosingLayers: readonly XmlElement[]): XmlElement {
    const syntax = this.#syntax;
    const operator = syntax.operator(element);
    const span = spanOf(element);
    const copy = this.#rewriteChildren(element, enclosingLayers);
    if (operator === undefined) throw new NotExpressibleError();
    if (operator.kind === 'constant' || operator.kind === 'variable') {
      const replacement = this.#substitutionFor(operator, enclosingLayers);
      if (replacement !== undefined) {
        const isName = syntax.operator(replacement)?.arity === 0;
        return rewritten(
          replacement,
          span,
          isName ? [spanOf(replacement)] : ['(', spanOf(replacement), ')'],
        );
      }
      // An implicit substitution has the location of its whole INSTANCE.
      if (operator.arity === 0) return rewritten(copy, span, [operator.name]);
    }
    if (operator.kind === 'operator') return this.#rewriteCall(operator, copy, enclosingLayers);
    // ENABLED does not commute with substitution.
    if (operator.name === 'ENABLED') throw new NotExpressibleError();
    const junction = junctionSeparators[operator.name];
    // Use the infix form, because rewriting shifts the columns that bulleted lists depend on.
    if (junction !== undefined)
      return rewritten(copy, span, ['((', ...joinSpans(syntax.operands(copy), junction), '))']);
    return this.#spliceRewrittenChildren(copy);
  }

  #spliceRewrittenChildren(copy: XmlElement): XmlElement {
    const span = spanOf(copy);
    const changedSpans = rewrittenSpans(copy);
    return changedSpans.length === 0
      ? copy
      : rewritten(copy, span, spliceSpans(span, changedSpans));
  }

  #substitutionFor(
    { id }: Definition,
    enclosingLayers: readonly XmlElement[],
  ): XmlElement | undefined {
    const innermost = enclosingLayers.at(-1);
    const substitutions = (innermost && child(innermost, 'substs')?.children) ?? [];
    const replacement = substitutions.find(({ children }) => childText(children[0]!, 'UID') === id)
      ?.children[1];
    return replacement && this.rewrite(replacement, enclosingLayers.slice(0, -1));
  }

  #rewriteCall(
    operator: Definition,
    copy: XmlElement,
    enclosingLayers: readonly XmlElement[],
  ): XmlElement {
    const layers = layersOf(operator);
    // If a module has no constants or variables, SANY wraps its operators in no substitution.
    const target =
      this.#visibleOperators.get(keyOf([...enclosingLayers, ...layers])) ??
      this.#visibleOperators.get(keyOf(layers));
    if (target === undefined || target.arity !== operator.arity) throw new NotExpressibleError();
    const call = callOf(target, this.#syntax.operands(copy), spanOf(copy));
    // The level of a call depends on its arguments too.
    const children = call.children.map((each) =>
      each.name === 'level' ? (child(copy, 'level') ?? each) : each,
    );
    const keepsCallSyntax = target.name === operator.name && operator.arity > 0;
    return {
      ...(keepsCallSyntax ? this.#spliceRewrittenChildren(copy) : call),
      children: [...children, node('location', child(copy, 'location')?.children ?? [])],
    };
  }
}

const rewriters = new WeakMap<SpecSyntax, Rewriter>();
const bodyCache = new WeakMap<Definition, XmlElement>();

export const isInstanced = (definition: Definition): boolean => layersOf(definition).length > 1;

/** The module in which the body is written. */
export function sourceModule(definition: Definition): string {
  const body = layersOf(definition).at(-1);
  return (body ? spanOf(body) : definition.span).module;
}

/**
 * The body as it would be written in the root module. If that is impossible, the body as SANY
 * exports it.
 */
export function bodyInRoot(syntax: SpecSyntax, definition: Definition): XmlElement | undefined {
  if (!isInstanced(definition)) return definition.body;
  const cached = bodyCache.get(definition);
  if (cached !== undefined) return cached;
  const rewriter = rewriters.get(syntax) ?? new Rewriter(syntax);
  rewriters.set(syntax, rewriter);
  const layers = layersOf(definition);
  let body: XmlElement;
  try {
    const [ownBody, enclosingLayers] = [layers.at(-1)!, layers.slice(0, -1)];
    const isFormula = definition.level === 3 && definition.arity === 0;
    body = isFormula
      ? rewriter.rewriteFormula(ownBody, enclosingLayers, definition.name)
      : rewriter.rewrite(ownBody, enclosingLayers);
  } catch (error) {
    if (!(error instanceof NotExpressibleError)) throw error;
    // A named INSTANCE hides its operators even if it substitutes nothing.
    body = definition.name.includes('!') ? layers[0]! : definition.body!;
  }
  bodyCache.set(definition, body);
  return body;
}
