// Splits a next-state relation into leaves: the individual actions by which its steps are named.
//
// Invariants:
// - The disjunction of the leaves is the relation.
// - An operator that only groups named actions is expanded, such as a PlusCal process `worker(self)
//   == get(self) \/ put(self)`. Any other operator is an action itself.

import { inlineNextId } from './behaviourSpec.ts';
import { bodyInRoot, isInstanced } from './instanceBody.ts';
import { descendants } from './mistakes/assignments.ts';
import { callOf } from './rewritten.ts';
import { SpecError } from './specError.ts';
import { levelOf, spanLocation, spanOf, type Definition, type SpecSyntax } from './syntax.ts';
import type { XmlElement } from './xml.ts';

/** One level of context around a leaf. A path lists these outermost first. */
export type LeafContext =
  | { readonly kind: 'exists'; readonly expression: XmlElement }
  /** An expanded operator. Its parameters are bound to the operands of `expression`. */
  | { readonly kind: 'call'; readonly expression: XmlElement; readonly operator: Definition }
  /** The sibling conjuncts before and after the leaf. */
  | {
      readonly kind: 'siblings';
      readonly before: readonly XmlElement[];
      readonly after: readonly XmlElement[];
    };

export interface Leaf {
  readonly expression: XmlElement;
  /** The action that `expression` applies. Absent if the disjunct is unnamed. */
  readonly operator?: Definition;
  readonly path: readonly LeafContext[];
}

export interface SplitRules {
  /** The operators that the cfg overrides, whose bodies therefore do not apply. */
  readonly overriddenNames: ReadonlySet<string>;
  /**
   * The action names that the binding uses. Such an operator is not expanded, unless the binding
   * also names one of several actions that it groups.
   */
  readonly bindingActions: ReadonlySet<string>;
}

const isOr = (name: string | undefined): boolean => name === '$DisjList' || name === '\\lor';
const isAnd = (name: string | undefined): boolean => name === '$ConjList' || name === '\\land';

export function nextLeaves(
  syntax: SpecSyntax,
  next: Definition,
  rules: SplitRules,
): readonly Leaf[] {
  const body = next.id === inlineNextId ? next.body : bodyInRoot(syntax, next);
  if (body === undefined) return [];
  const outerLeaves = new NextSplitter(syntax, rules, new Set()).split(body, []);
  const outerNames = new Set(outerLeaves.map(leafActionName));
  const missing = new Set([...rules.bindingActions].filter((name) => !outerNames.has(name)));
  const leaves =
    missing.size === 0 ? outerLeaves : new NextSplitter(syntax, rules, missing).split(body, []);
  const isSingleAction =
    next.id !== inlineNextId &&
    isInstanced(next) &&
    (body.name === 'SubstInNode' || isOneActionInBinding(next, leaves, rules));
  return isSingleAction ? [{ expression: callOf(next), operator: next, path: [] }] : leaves;
}

function isOneActionInBinding(
  { name }: Definition,
  leaves: readonly Leaf[],
  { bindingActions }: SplitRules,
): boolean {
  return (
    bindingActions.has(name.split('!').at(-1)!) &&
    !leaves.some((leaf) => bindingActions.has(leafActionName(leaf)))
  );
}

/** Whether the leaves below the first `depth` contexts of their paths are all in calls of one operator. */
function haveOneCallee(leaves: readonly Leaf[], depth: number): boolean {
  const calleeOf = ({ path, operator }: Leaf): Definition | undefined =>
    path.slice(depth).find((each) => each.kind === 'call')?.operator ?? operator;
  return new Set(leaves.map(calleeOf)).size === 1;
}

class NextSplitter {
  readonly #syntax: SpecSyntax;
  readonly #rules: SplitRules;
  /**
   * The binding's actions that the usual split lacks: the handlers in an operator such as `Receive`,
   * and `Stop == Fill` where `Fill` is an action too.
   */
  readonly #missing: ReadonlySet<string>;

  constructor(syntax: SpecSyntax, rules: SplitRules, missing: ReadonlySet<string>) {
    this.#syntax = syntax;
    this.#rules = rules;
    this.#missing = missing;
  }

  /** Splits an expression of the relation itself, where an unnamed disjunct is also a leaf. */
  split(expression: XmlElement, path: readonly LeafContext[]): readonly Leaf[] {
    const syntax = this.#syntax;
    const operator = syntax.operator(expression);
    if (isOr(operator?.name)) {
      return syntax.operands(expression).flatMap((each) => this.split(each, path));
    }
    if (operator?.name === '$BoundedExists') {
      const inner = [...path, { kind: 'exists', expression } as const];
      return syntax.operands(expression).flatMap((each) => this.split(each, inner));
    }
    if (isAnd(operator?.name)) return this.#splitConjunction(expression, path);
    if (operator?.kind !== 'operator') return [{ expression, path }];
    return this.#expandGroup(expression, operator, path) ?? [{ expression, operator, path }];
  }

  /**
   * Splits a conjunction such as `(Send \/ Receive) /\ log' = ...`. If exactly one conjunct names
   * actions, the other conjuncts apply to each of those actions.
   */
  #splitConjunction(expression: XmlElement, path: readonly LeafContext[]): readonly Leaf[] {
    const conjuncts = this.#syntax.operands(expression);
    const namedConjuncts = conjuncts.filter((each) => this.#namesActions(each));
    const [namedConjunct] = namedConjuncts;
    if (namedConjunct === undefined || namedConjuncts.length > 1) return [{ expression, path }];
    const index = conjuncts.indexOf(namedConjunct);
    const siblings = {
      kind: 'siblings',
      before: conjuncts.slice(0, index),
      after: conjuncts.slice(index + 1),
    };
    return this.split(namedConjunct, [...path, siblings as LeafContext]);
  }

  /** Whether the expression is a call of an action (level 2), or a disjunction of such calls. */
  #namesActions(expression: XmlElement): boolean {
    const operator = this.#syntax.operator(expression);
    if (operator?.kind === 'operator') return operator.level === 2;
    const isDisjunctive = isOr(operator?.name) || operator?.name === '$BoundedExists';
    return (
      isDisjunctive && this.#syntax.operands(expression).every((each) => this.#namesActions(each))
    );
  }

  /** The actions that an operator groups, or undefined if the operator is an action itself. */
  #expandGroup(
    application: XmlElement,
    operator: Definition,
    path: readonly LeafContext[],
  ): readonly Leaf[] | undefined {
    const body = bodyInRoot(this.#syntax, operator);
    const hasUsableBody = body !== undefined && !this.#rules.overriddenNames.has(operator.name);
    const isRecursive = path.some((each) => each.kind === 'call' && each.operator === operator);
    if (!hasUsableBody || isRecursive || !this.#canBindParameters(application, operator, path))
      return undefined;
    const call = { kind: 'call', expression: application, operator } as const;
    const inner =
      this.#splitNamed(body, [...path, call]) ??
      this.#splitIntoHandlers(operator, body, [...path, call]);
    if (inner === undefined || inner.length === 0) return undefined;
    const isOneAction =
      isOneActionInBinding(operator, inner, this.#rules) ||
      (this.#missing.has(operator.name.split('!').at(-1)!) &&
        haveOneCallee(inner, path.length + 1));
    return isOneAction ? undefined : inner;
  }

  /** Splits an operator that picks a message, if the binding implements its handlers instead. */
  #splitIntoHandlers(
    { name }: Definition,
    body: XmlElement,
    path: readonly LeafContext[],
  ): readonly Leaf[] | undefined {
    if (this.#missing.size === 0 || this.#rules.bindingActions.has(name.split('!').at(-1)!))
      return undefined;
    const leaves = this.split(body, path);
    const hasBoundHandlers =
      leaves.every(({ operator }) => operator?.level === 2 && !operator.isLocal) &&
      leaves.some((leaf) => this.#missing.has(leafActionName(leaf)));
    if (!hasBoundHandlers) return undefined;
    this.#rejectShadowing(name, body, path);
    return leaves;
  }

  /** A generated module puts the body inside the quantifiers around the call. */
  #rejectShadowing(operator: string, body: XmlElement, path: readonly LeafContext[]): void {
    const outerNames = this.#namesBoundIn(path);
    for (const each of descendants(body)) {
      const names = (this.#syntax.binders(each) ?? []).flatMap((binder) => binder.names);
      const name = names.find((bound) => outerNames.has(bound));
      if (name === undefined) continue;
      throw new SpecError(
        'name-clash',
        `the handlers in ${operator} cannot be bound separately, because ${name} is bound both there and around the call of ${operator}`,
        `Rename one ${name} in the spec, or implement ${operator} as one action.`,
        spanLocation(spanOf(each)),
      );
    }
  }

  /**
   * Splits an expression that consists only of named actions, quantified over constant sets.
   * Returns undefined for anything else.
   */
  #splitNamed(expression: XmlElement, path: readonly LeafContext[]): readonly Leaf[] | undefined {
    const syntax = this.#syntax;
    const operator = syntax.operator(expression);
    if (operator?.kind === 'operator') {
      if (operator.level !== 2) return undefined;
      // A generated module cannot call a LOCAL operator.
      const leaf = operator.isLocal ? undefined : [{ expression, operator, path }];
      return this.#expandGroup(expression, operator, path) ?? leaf;
    }
    const isExists = operator?.name === '$BoundedExists';
    if (!isExists && !isOr(operator?.name)) return undefined;
    if (isExists) {
      const binders = syntax.binders(expression);
      const isConstant = binders?.every(({ domain }) => levelOf(domain) === 0) === true;
      const boundNames = this.#namesBoundIn(path);
      if (!isConstant || binders.some(({ names }) => names.some((name) => boundNames.has(name))))
        return undefined;
    }
    const inner = isExists ? [...path, { kind: 'exists', expression } as const] : path;
    const found: Leaf[] = [];
    for (const each of syntax.operands(expression)) {
      const leaves = this.#splitNamed(each, inner);
      if (leaves === undefined) return undefined;
      found.push(...leaves);
    }
    return found;
  }

  /**
   * Whether the operator's parameters can be bound inside the enclosing quantifiers. TLA+ does not
   * allow shadowing.
   */
  #canBindParameters(
    application: XmlElement,
    operator: Definition,
    path: readonly LeafContext[],
  ): boolean {
    const boundNames = this.#namesBoundIn(path);
    const operands = this.#syntax.operands(application);
    return this.#syntax.parameters(operator).every((name, index) => {
      const argument = operands[index] && this.#syntax.operator(operands[index]);
      const isPassedThrough = argument?.kind === 'parameter' && argument.name === name;
      return isPassedThrough || !boundNames.has(name);
    });
  }

  #namesBoundIn(path: readonly LeafContext[]): ReadonlySet<string> {
    return new Set(
      path.flatMap((each) => {
        if (each.kind === 'exists')
          return (this.#syntax.binders(each.expression) ?? []).flatMap(({ names }) => names);
        return each.kind === 'call' ? this.#syntax.parameters(each.operator) : [];
      }),
    );
  }
}

/** The leaf's action name without any INSTANCE prefix: `Lift!Open` becomes `Open`. */
export const leafActionName = ({ operator }: Leaf): string =>
  operator?.name.split('!').at(-1) ?? '';
