// Splits a next-state relation into leaves, which are the actions that users know its steps by.
//
// Invariants:
// - The disjunction of the leaves is the relation.
// - An operator that only groups named actions is expanded, such as a PlusCal process `worker(self)
//   == get(self) \/ put(self)`. Any other operator is an action itself.

import { inlineNext } from './behaviourSpec.ts';
import { bodyInRoot, isInstanced } from './instanceBody.ts';
import { callOf } from './rewritten.ts';
import { levelOf, type Definition, type SpecSyntax } from './syntax.ts';
import type { XmlElement } from './xml.ts';

/** One level of context around a leaf. A path lists these outermost first. */
export type Passed =
  | { readonly kind: 'exists'; readonly expression: XmlElement }
  /** An expanded operator. Its parameters are bound to the operands of `expression`. */
  | { readonly kind: 'call'; readonly expression: XmlElement; readonly operator: Definition }
  /** The sibling conjuncts before and after the leaf. */
  | {
      readonly kind: 'beside';
      readonly before: readonly XmlElement[];
      readonly after: readonly XmlElement[];
    };

export interface Leaf {
  readonly expression: XmlElement;
  /** The action that `expression` applies. Absent if the disjunct is unnamed. */
  readonly operator?: Definition;
  readonly path: readonly Passed[];
}

export interface Names {
  /** The operators that the cfg overrides, whose bodies therefore do not apply. */
  readonly replaced: ReadonlySet<string>;
  /**
   * The action names that the binding uses. Such an operator is not expanded, unless the binding
   * also names one of its parts.
   */
  readonly bound: ReadonlySet<string>;
}

const isOr = (name: string | undefined): boolean => name === '$DisjList' || name === '\\lor';
const isAnd = (name: string | undefined): boolean => name === '$ConjList' || name === '\\land';

export function nextLeaves(syntax: SpecSyntax, next: Definition, names: Names): readonly Leaf[] {
  const body = next.id === inlineNext ? next.body : bodyInRoot(syntax, next);
  if (body === undefined) return [];
  const leaves = new Walk(syntax, names).all(body, []);
  const isWhole =
    next.id !== inlineNext &&
    isInstanced(next) &&
    (body.name === 'SubstInNode' || staysWhole(next, leaves, names));
  return isWhole ? [{ expression: callOf(next), operator: next, path: [] }] : leaves;
}

function staysWhole({ name }: Definition, parts: readonly Leaf[], { bound }: Names): boolean {
  return bound.has(name.split('!').at(-1)!) && !parts.some((leaf) => bound.has(nameOf(leaf)));
}

class Walk {
  constructor(
    private readonly syntax: SpecSyntax,
    private readonly names: Names,
  ) {}

  /** Splits an expression of the relation itself, where an unnamed disjunct is also a leaf. */
  all(expression: XmlElement, path: readonly Passed[]): readonly Leaf[] {
    const { syntax } = this;
    const operator = syntax.operator(expression);
    if (isOr(operator?.name)) {
      return syntax.operands(expression).flatMap((each) => this.all(each, path));
    }
    if (operator?.name === '$BoundedExists') {
      const inner = [...path, { kind: 'exists', expression } as const];
      return syntax.operands(expression).flatMap((each) => this.all(each, inner));
    }
    if (isAnd(operator?.name)) return this.besides(expression, path);
    if (operator?.kind !== 'operator') return [{ expression, path }];
    return this.group(expression, operator, path) ?? [{ expression, operator, path }];
  }

  /**
   * Splits a conjunction such as `(Send \/ Receive) /\ log' = ...`. If exactly one conjunct names
   * actions, the other conjuncts apply to each of those actions.
   */
  private besides(expression: XmlElement, path: readonly Passed[]): readonly Leaf[] {
    const parts = this.syntax.operands(expression);
    const named = parts.filter((each) => this.isNamed(each));
    const [one] = named;
    if (one === undefined || named.length > 1) return [{ expression, path }];
    const at = parts.indexOf(one);
    const beside = { kind: 'beside', before: parts.slice(0, at), after: parts.slice(at + 1) };
    return this.all(one, [...path, beside as Passed]);
  }

  private isNamed(expression: XmlElement): boolean {
    const operator = this.syntax.operator(expression);
    if (operator?.kind === 'operator') return operator.level === 2;
    const through = isOr(operator?.name) || operator?.name === '$BoundedExists';
    return through && this.syntax.operands(expression).every((each) => this.isNamed(each));
  }

  /** The actions that an operator groups, or undefined if the operator is an action itself. */
  private group(
    application: XmlElement,
    operator: Definition,
    path: readonly Passed[],
  ): readonly Leaf[] | undefined {
    const body = bodyInRoot(this.syntax, operator);
    const isKnown = body !== undefined && !this.names.replaced.has(operator.name);
    const isInside = path.some((each) => each.kind === 'call' && each.operator === operator);
    if (!isKnown || isInside || !this.canEnter(application, operator, path)) return undefined;
    const call = { kind: 'call', expression: application, operator } as const;
    const inner = this.named(body, [...path, call]);
    if (inner === undefined || inner.length === 0) return undefined;
    return staysWhole(operator, inner, this.names) ? undefined : inner;
  }

  /**
   * Splits an expression that consists only of named actions, quantified over constant sets.
   * Returns undefined for anything else.
   */
  private named(expression: XmlElement, path: readonly Passed[]): readonly Leaf[] | undefined {
    const { syntax } = this;
    const operator = syntax.operator(expression);
    if (operator?.kind === 'operator') {
      if (operator.level !== 2) return undefined;
      // A generated module cannot call a LOCAL operator.
      const leaf = operator.isLocal ? undefined : [{ expression, operator, path }];
      return this.group(expression, operator, path) ?? leaf;
    }
    const exists = operator?.name === '$BoundedExists';
    if (!exists && !isOr(operator?.name)) return undefined;
    if (exists) {
      const binders = syntax.binders(expression);
      const isConstant = binders?.every(({ domain }) => levelOf(domain) === 0) === true;
      const taken = this.boundIn(path);
      if (!isConstant || binders.some(({ names }) => names.some((name) => taken.has(name))))
        return undefined;
    }
    const inner = exists ? [...path, { kind: 'exists', expression } as const] : path;
    const found: Leaf[] = [];
    for (const each of syntax.operands(expression)) {
      const leaves = this.named(each, inner);
      if (leaves === undefined) return undefined;
      found.push(...leaves);
    }
    return found;
  }

  /**
   * Whether the operator's parameters can be bound inside the enclosing quantifiers. TLA+ does not
   * allow shadowing.
   */
  private canEnter(
    application: XmlElement,
    operator: Definition,
    path: readonly Passed[],
  ): boolean {
    const taken = this.boundIn(path);
    const operands = this.syntax.operands(application);
    return this.syntax.parameters(operator).every((name, at) => {
      const given = operands[at] && this.syntax.operator(operands[at]);
      const isSame = given?.kind === 'parameter' && given.name === name;
      return isSame || !taken.has(name);
    });
  }

  private boundIn(path: readonly Passed[]): ReadonlySet<string> {
    return new Set(
      path.flatMap((each) => {
        if (each.kind === 'exists')
          return (this.syntax.binders(each.expression) ?? []).flatMap(({ names }) => names);
        return each.kind === 'call' ? this.syntax.parameters(each.operator) : [];
      }),
    );
  }
}

/** The leaf's action name without any INSTANCE prefix: `Lift!Open` becomes `Open`. */
export const nameOf = ({ operator }: Leaf): string => operator?.name.split('!').at(-1) ?? '';
