// Takes a next-state relation apart, down to the actions by which people know its steps. What must hold: together the
// leaves are the relation; an operator that only groups named actions (`worker(self) == get(self) \/ put(self)`, as
// PlusCal writes its processes) is looked into, any other is an action itself.

import { inlineNext } from './behaviourSpec.ts';
import { bodyInRoot, isInstanced } from './instanceBody.ts';
import { callOf } from './rewritten.ts';
import { levelOf, type Definition, type SpecSyntax } from './syntax.ts';
import type { XmlElement } from './xml.ts';

/** What stands around a leaf, outermost first. */
export type Passed =
  | { readonly kind: 'exists'; readonly expression: XmlElement }
  /** An operator was looked into: its parameters stand for the operands of `expression`. */
  | { readonly kind: 'call'; readonly expression: XmlElement; readonly operator: Definition }
  /** Conjuncts that hold beside the leaf, before and after it. */
  | {
      readonly kind: 'beside';
      readonly before: readonly XmlElement[];
      readonly after: readonly XmlElement[];
    };

export interface Leaf {
  readonly expression: XmlElement;
  /** The action that `expression` applies; absent where the disjunct has no name of its own. */
  readonly operator?: Definition;
  readonly path: readonly Passed[];
}

export interface Names {
  /** What the cfg puts something else in the place of: its body says nothing. */
  readonly replaced: ReadonlySet<string>;
  /** What a binding calls its actions: an operator among them stays whole, unless its parts are there too. */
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

  /** In the relation itself: whatever has no name is a leaf as well. */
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

  /** `(Send \/ Receive) /\ log' = ...`: what stands beside the one part that names actions belongs to each of them. */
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

  /** The actions that an operator groups; undefined where it is one itself. */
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

  /** Named actions alone, over sets that do not depend on the state: undefined for anything else. */
  private named(expression: XmlElement, path: readonly Passed[]): readonly Leaf[] | undefined {
    const { syntax } = this;
    const operator = syntax.operator(expression);
    if (operator?.kind === 'operator') {
      if (operator.level !== 2) return undefined;
      // No other module can call what is LOCAL.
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

  /** May the parameters be written as names beside those of the quantifiers around? TLA+ has no name twice. */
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

/** `Lift!Open` of an INSTANCE is known as Open. */
export const nameOf = ({ operator }: Leaf): string => operator?.name.split('!').at(-1) ?? '';
