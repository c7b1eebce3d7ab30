// Builds terms that can be written at the end of the root module.

import { builtin, parameter } from '../../engine/actionSteps.ts';
import { UnsupportedError } from '../../engine/errors.ts';
import type { Parameter, Term } from '../../engine/term.ts';
import { spend } from '../../engine/value/budget.ts';
import { attempt, noSpan, type Evaluator } from '../counterexample/evaluator.ts';
import { isNot } from '../counterexample/formulaParts.ts';
import { headOf, operandsOf, printTerm } from './printTerm.ts';

/** Replacements by id. Undefined marks a name that a lemma cannot refer to. */
export type Substitution = ReadonlyMap<string, Term | undefined>;

export interface Scoped {
  readonly term: Term;
  readonly names: Substitution;
  /** Within an INSTANCE, an operator does not mean what its name means in the root module. */
  readonly isInstance: boolean;
  readonly depth: number;
}

const depthMax = 16;

export const atRoot = (term: Term): Scoped => ({
  term,
  names: new Map(),
  isInstance: false,
  depth: 0,
});
export const op = (name: string, ...args: readonly Term[]): Term => builtin(name, args, noSpan);
export const integer = (value: number): Term => ({ kind: 'number', value, span: noSpan });
export const reference = (param: Parameter): Term => parameter(param, noSpan);

export function quantified(
  name: '$BoundedForall' | '$BoundedExists',
  bounds: readonly (readonly [params: readonly Parameter[], domain: Term])[],
  body: Term,
): Term {
  const binders = bounds.map(([params, domain]) => ({ params, domain, isTuple: false }));
  return bounds.length === 0
    ? body
    : { kind: 'binding', name, binders, args: [body], span: noSpan };
}

export function subterms(term: Term): readonly Term[] {
  const domains = term.kind === 'binding' ? term.binders.flatMap(({ domain }) => domain ?? []) : [];
  return [term, ...[...domains, ...operandsOf(term)].flatMap(subterms)];
}

const opposites: ReadonlyMap<string, string> = new Map(
  (
    [
      ['=', '/='],
      ['\\in', '\\notin'],
      ['<', '\\geq'],
      ['>', '\\leq'],
    ] as const
  ).flatMap(([a, b]) => [[a, b] as const, [b, a] as const]),
);

export class TermBuilder {
  readonly reservedNames: ReadonlySet<string>;
  #count = 0;

  constructor(readonly evaluator: Evaluator) {
    // Named theorems, assumptions and instances also occupy a name.
    const { definitions, visible } = evaluator.syntax;
    const others = [...definitions].filter(({ kind }) => kind === 'other');
    this.reservedNames = new Set([...visible, ...others].map(({ name }) => name.split('!')[0]!));
  }

  print(term: Term, free?: readonly Parameter[]): string {
    return printTerm(term, this.reservedNames, free);
  }

  fresh(name: string): Parameter {
    return { id: `bound ${++this.#count}`, name, arity: 0 };
  }

  /** Undefined unless the root module imports this standard operator. */
  standard(name: string, ...args: readonly Term[]): Term | undefined {
    const operator = this.evaluator.reader.named(name);
    if (operator === undefined || this.evaluator.definition(operator) !== undefined)
      return undefined;
    return { kind: 'call', operator, args, span: noSpan };
  }

  negated(term: Term): Term {
    const [name, args] = [headOf(term), operandsOf(term)];
    if (isNot(name)) return args[0]!;
    const opposite = opposites.get(name);
    if (opposite === undefined) return op('\\lnot', term);
    if (term.kind === 'builtin') return op(opposite, ...args);
    return this.standard(opposite, ...args) ?? op('\\lnot', term);
  }

  /**
   * Returns the body of a call, LET or INSTANCE. A definition that the cfg overrides is not
   * unfolded, because the proof may ignore that override.
   */
  unfold(scoped: Scoped): Scoped | undefined {
    const { term, depth } = scoped;
    const bind = (pairs: readonly (readonly [string, Term])[]): Substitution => {
      const names = new Map(scoped.names);
      for (const [id, each] of pairs) names.set(id, this.resolve({ ...scoped, term: each }));
      return names;
    };
    spend(100);
    if (term.kind === 'let') return { ...scoped, term: term.body };
    if (term.kind === 'instance')
      return { term: term.body, names: bind([...term.substitutions]), isInstance: true, depth };
    if (term.kind !== 'call' || depth >= depthMax) return undefined;
    const { operator, args } = term;
    if (this.evaluator.definition(operator) !== operator) return undefined;
    const body = attempt(() => operator.body);
    const names = bind(operator.params.map(({ id }, i) => [id, args[i]!]));
    return body && { ...scoped, term: body, names, depth: depth + 1 };
  }

  /** Applies the substitution, and inlines the operators that the root module cannot name. */
  resolve(scoped: Scoped): Term | undefined {
    return attempt(() => this.#resolve(scoped));
  }

  #resolve(scoped: Scoped): Term {
    const { term, names } = scoped;
    if (term.kind === 'number' || term.kind === 'string') return term;
    if (term.kind === 'binding') return this.#renameBoundVariables(scoped, term);
    const args = (): Term[] =>
      operandsOf(term).map((each) => this.#resolve({ ...scoped, term: each }));
    if (term.kind === 'builtin' || ('id' in term && !names.has(term.id)))
      return { ...term, args: args() };
    if (term.kind === 'call' && this.#isNameable(scoped, term)) return { ...term, args: args() };
    const body = this.unfold(scoped);
    const resolved = 'id' in term ? names.get(term.id) : body && this.#resolve(body);
    if (resolved === undefined) throw new UnsupportedError('this expression in a lemma');
    return resolved;
  }

  #isNameable({ isInstance }: Scoped, { operator }: Extract<Term, { kind: 'call' }>): boolean {
    const { name, id } = operator;
    if (this.evaluator.definition(operator) === undefined && this.standard(name)) return true;
    const visible = this.evaluator.syntax.named(name);
    return (
      !isInstance &&
      visible?.id === id &&
      !visible.isLocal &&
      visible.level < 2 &&
      /^\w+$/.test(name)
    );
  }

  #renameBoundVariables(scoped: Scoped, term: Extract<Term, { kind: 'binding' }>): Term {
    const names = new Map(scoped.names);
    const binders = term.binders.map(({ params, domain, isTuple }) => ({
      isTuple,
      domain: domain && this.#resolve({ ...scoped, term: domain }),
      params: params.map(({ id, name }) => {
        const param = this.fresh(name);
        names.set(id, reference(param));
        return param;
      }),
    }));
    const args = term.args.map((each) => this.#resolve({ ...scoped, names, term: each }));
    return { ...term, binders, args };
  }
}
