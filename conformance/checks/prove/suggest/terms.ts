// Builds and rewrites the terms (TLA+ expressions) of suggested lemmas. A lemma is appended to the
// root module, so its terms may use only names that are visible there.

import { builtin, parameter } from '../../../tla/engine/entry/programs.ts';
import { spend, UnsupportedError } from '../../../tla/engine/entry/values.ts';
import {
  operandsOf,
  writtenOperator,
  type Operator,
  type Parameter,
  type Term,
  type TermReader,
} from '../../../tla/engine/entry/terms.ts';
import { calleeOf, tryWithEngine, noSpan, type Evaluator } from '../counterexample/evaluator.ts';
import { isNot } from '../counterexample/formulaParts.ts';
import { headOf, printTerm } from './printTerm.ts';

/**
 * The term that replaces each parameter or variable, by id. Undefined marks a name that a lemma
 * cannot refer to.
 */
export type Substitution = ReadonlyMap<string, Term | undefined>;

/**
 * A term with the meaning of the names in it, and the number of calls (`depth`) unfolded to reach
 * it.
 */
export interface ScopedTerm {
  readonly term: Term;
  readonly names: Substitution;
  /**
   * Whether the term is within an INSTANCE, where an operator does not mean what its name means in
   * the root module.
   */
  readonly isInstance: boolean;
  readonly depth: number;
}

const depthMax = 16;

export const atRoot = (term: Term): ScopedTerm => ({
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

/** Reads a term again under the cfg of another reader, which may have other overrides. */
export function rereadWith(reader: TermReader, term: Term): Term {
  const reread = (each: Term): Term => rereadWith(reader, each);
  const rereadOperator = (operator: Operator): Operator => {
    const definition = reader.syntax.definition(operator.id);
    return definition ? reader.operator(definition) : { ...operator, body: reread(operator.body) };
  };
  if (term.kind === 'operator') return { ...term, operator: rereadOperator(term.operator) };
  if (term.kind === 'let')
    return { ...term, operators: term.operators.map(rereadOperator), body: reread(term.body) };
  if (term.kind === 'instance') {
    const substitutions = [...term.substitutions].map(([id, each]) => [id, reread(each)] as const);
    return { ...term, substitutions: new Map(substitutions), body: reread(term.body) };
  }
  if (!('args' in term)) return term;
  const args = term.args.map(reread);
  if (term.kind === 'binding') {
    const binders = term.binders.map((each) => ({
      ...each,
      domain: each.domain && reread(each.domain),
    }));
    return { ...term, binders, args };
  }
  const id = term.kind === 'constant' ? term.id : writtenOperator(term)?.id;
  const definition = reader.syntax.definition(id ?? '');
  return definition ? reader.apply(definition, args, term.span) : { ...term, args };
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
  #parameterCount = 0;

  constructor(readonly evaluator: Evaluator) {
    // Named theorems, assumptions and instances also occupy a name.
    const { definitions, visible } = evaluator.syntax;
    const otherDefinitions = [...definitions].filter(({ kind }) => kind === 'other');
    this.reservedNames = new Set(
      [...visible, ...otherDefinitions].map(({ name }) => name.split('!')[0]!),
    );
  }

  print(term: Term, free?: readonly Parameter[]): string {
    return printTerm(term, this.reservedNames, free);
  }

  freshParameter(name: string): Parameter {
    return { id: `bound ${++this.#parameterCount}`, name, arity: 0 };
  }

  /**
   * Builds a call of a standard operator, such as `Len`. Returns undefined unless the root module
   * imports it.
   */
  standardCall(name: string, ...args: readonly Term[]): Term | undefined {
    const { syntax, reader } = this.evaluator;
    const definition = syntax.named(name);
    const call =
      definition?.kind === 'operator' ? reader.apply(definition, args, noSpan) : undefined;
    return call && !calleeOf(call) ? call : undefined;
  }

  negated(term: Term): Term {
    const [name, args] = [headOf(term), operandsOf(term)];
    if (isNot(name)) return args[0]!;
    const opposite = opposites.get(name);
    if (opposite === undefined) return op('\\lnot', term);
    if (term.kind === 'builtin') return op(opposite, ...args);
    return this.standardCall(opposite, ...args) ?? op('\\lnot', term);
  }

  /**
   * Returns the body of a call, LET or INSTANCE. A definition that the cfg overrides is not
   * unfolded, because the proof may ignore that override.
   */
  unfold(scoped: ScopedTerm): ScopedTerm | undefined {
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
    if (term.overridden !== undefined || !calleeOf(term)) return undefined;
    const body = tryWithEngine(() => operator.body);
    const names = bind(operator.params.map(({ id }, i) => [id, args[i]!]));
    return body && { ...scoped, term: body, names, depth: depth + 1 };
  }

  /**
   * Rewrites a term for use in the root module: applies its substitution, and inlines the operators
   * that the root module cannot name. Returns undefined if that is impossible.
   */
  resolve(scoped: ScopedTerm): Term | undefined {
    return tryWithEngine(() => this.#resolve(scoped));
  }

  #resolve(scoped: ScopedTerm): Term {
    const { term, names } = scoped;
    if (term.kind === 'number' || term.kind === 'string') return term;
    if (term.kind === 'binding') return this.#renameBoundVariables(scoped, term);
    const args = (): Term[] =>
      operandsOf(term).map((each) => this.#resolve({ ...scoped, term: each }));
    const written = writtenOperator(term);
    const isKept = written
      ? this.#isNameable(scoped, written)
      : !('id' in term && names.has(term.id));
    if (isKept && 'args' in term) return { ...term, args: args() };
    const body = this.unfold(scoped);
    const resolved = 'id' in term ? names.get(term.id) : body && this.#resolve(body);
    if (resolved === undefined) throw new UnsupportedError('this expression in a lemma');
    return resolved;
  }

  #isNameable({ term, isInstance }: ScopedTerm, { name, id }: Operator): boolean {
    if (!calleeOf(term) && this.standardCall(name)) return true;
    const visible = this.evaluator.syntax.named(name);
    return (
      !isInstance &&
      visible?.id === id &&
      !visible.isLocal &&
      visible.level < 2 &&
      /^\w+$/.test(name)
    );
  }

  #renameBoundVariables(scoped: ScopedTerm, term: Extract<Term, { kind: 'binding' }>): Term {
    const names = new Map(scoped.names);
    const binders = term.binders.map(({ params, domain, isTuple }) => ({
      isTuple,
      domain: domain && this.#resolve({ ...scoped, term: domain }),
      params: params.map(({ id, name }) => {
        const param = this.freshParameter(name);
        names.set(id, reference(param));
        return param;
      }),
    }));
    const args = term.args.map((each) => this.#resolve({ ...scoped, names, term: each }));
    return { ...term, binders, args };
  }
}
