// Applies the substitutions of an INSTANCE to its terms, so that the compiler sees the root module's
// variables in them. Its analyses (which variables a term reads, which an action leaves unchanged)
// then work as well for an instantiated module as for an extended one.
//
// Under `INSTANCE M WITH x <- y`, a call of M's operator Op becomes a call of a copy of Op, in whose
// body y replaces x. Copies are made on demand, once for each INSTANCE statement.
//
// Invariant: only closed expressions are substituted, so no name can be captured.

import { isStandard } from './compile/standard.ts';
import type { SpecSyntax } from '../spec/syntax.ts';
import type { InstanceResolver, Operator, Term } from './term.ts';

type Instance = Extract<Term, { kind: 'instance' }>;

/**
 * These range over the variables of their own module, which only a renaming preserves. Under any
 * other substitution they stay as they are, for the compiler.
 */
const enablingOperators: ReadonlySet<string> = new Set(['ENABLED', '\\cdot', '$WF', '$SF']);

/** Shared by all resolvers, so that their terms can be compiled together. */
let instanceCount = 0;

class Substituter {
  readonly #suffix = ` in instance ${++instanceCount}`;
  readonly #copies = new Map<string, Operator>();
  readonly #inner = new Map<string, Substituter>();
  readonly #substitutions: ReadonlyMap<string, Term>;
  readonly #isRenaming: boolean;

  constructor(substitutions: ReadonlyMap<string, Term>, isRenaming: boolean) {
    this.#substitutions = substitutions;
    this.#isRenaming = isRenaming;
  }

  apply(term: Term): Term {
    switch (term.kind) {
      case 'number':
      case 'string':
      case 'at':
        return term;
      case 'variable':
      case 'constant':
        return this.#applyToDeclared(term);
      case 'parameter':
        return { ...term, args: this.#applyToAll(term.args) };
      case 'builtin':
        return this.#applyToBuiltin(term);
      case 'binding': {
        const binders = term.binders.map((each) => ({
          ...each,
          domain: each.domain && this.apply(each.domain),
        }));
        return { ...term, binders, args: this.#applyToAll(term.args) };
      }
      case 'call':
        return { ...term, operator: this.#copy(term.operator), args: this.#applyToAll(term.args) };
      case 'operator':
        return { ...term, operator: this.#copy(term.operator) };
      case 'let': {
        const operators = term.operators.map((each) => this.#copy(each));
        return { ...term, operators, body: this.apply(term.body) };
      }
      case 'instance':
        return this.#applyToInstance(term);
    }
  }

  #applyToAll(terms: readonly Term[]): readonly Term[] {
    return terms.map((each) => this.apply(each));
  }

  #applyToDeclared(term: Extract<Term, { id: string }>): Term {
    const { span } = term;
    const args = this.#applyToAll(term.args);
    const substitute = this.#substitutions.get(term.id);
    if (substitute === undefined) {
      const operator = term.kind === 'constant' && term.operator && this.#copy(term.operator);
      return { ...term, args, ...(operator && { operator }) };
    }
    if (substitute.kind === 'operator')
      return { kind: 'call', operator: substitute.operator, args, span };
    if (substitute.kind === 'binding' && term.kind === 'variable')
      return { kind: 'call', operator: this.#definitionOf(term, substitute), args, span };
    // Reports about a name should point to its use, not to the INSTANCE statement.
    return 'id' in substitute && substitute.args.length === 0
      ? { ...substitute, span }
      : substitute;
  }

  /** As an operator, a refinement mapping is evaluated once for a state, instead of at each use. */
  #definitionOf({ id, name }: Extract<Term, { id: string }>, body: Term): Operator {
    const { span } = body;
    const created = { id: id + this.#suffix, name, module: span.module, params: [], span, body };
    return this.#copies.get(id) ?? this.#copies.set(id, created).get(id)!;
  }

  #applyToBuiltin(term: Extract<Term, { kind: 'builtin' }>): Term {
    if (this.#isRenaming || !enablingOperators.has(term.name))
      return { ...term, args: this.#applyToAll(term.args) };
    return { kind: 'instance', substitutions: this.#substitutions, body: term, span: term.span };
  }

  #applyToInstance(term: Instance): Term {
    const own = [...term.substitutions].map(([id, each]) => [id, this.apply(each)] as const);
    const substituter = term.isResolved ? this : this.#forBodyOf(term);
    return { ...term, substitutions: new Map(own), body: substituter.apply(term.body) };
  }

  /** An INSTANCE binds the names that it substitutes, but a nested module may use others too. */
  #forBodyOf({ substitutions }: Instance): Substituter {
    const visible = [...this.#substitutions].filter(([id]) => !substitutions.has(id));
    if (visible.length === this.#substitutions.size) return this;
    const key = visible.map(([id]) => id).join();
    const inner = this.#inner.get(key) ?? new Substituter(new Map(visible), this.#isRenaming);
    this.#inner.set(key, inner);
    return inner;
  }

  #copy(operator: Operator): Operator {
    const { id, name, module, params, span } = operator;
    if (isStandard(name, module)) return operator;
    const known = this.#copies.get(id);
    if (known !== undefined) return known;
    let body: Term | undefined;
    const readBody = (): Term => this.apply(operator.body);
    const copy: Operator = {
      id: id + this.#suffix,
      name,
      module,
      params,
      isLocal: operator.isLocal,
      span,
      get body() {
        return (body ??= readBody());
      },
    };
    this.#copies.set(id, copy);
    return copy;
  }
}

/** Whether the term means the same everywhere: it uses no parameter or LET definition from outside. */
function isClosed(term: Term, isLocal: (id: string) => boolean, bound: readonly string[]): boolean {
  const areClosed = (terms: readonly Term[], added: readonly string[] = []): boolean =>
    terms.every((each) => isClosed(each, isLocal, [...bound, ...added]));
  switch (term.kind) {
    case 'number':
    case 'string':
      return true;
    case 'at':
      return bound.includes('@');
    case 'parameter':
      return bound.includes(term.id) && areClosed(term.args);
    case 'variable':
    case 'constant':
      return areClosed(term.args);
    case 'call':
      return !isLocal(term.operator.id) && areClosed(term.args);
    case 'builtin':
      return term.name === '$Except'
        ? areClosed(term.args.slice(0, 1)) && areClosed(term.args.slice(1), ['@'])
        : areClosed(term.args);
    case 'binding':
      return (
        areClosed(term.binders.flatMap(({ domain }) => domain ?? [])) &&
        areClosed(
          term.args,
          term.binders.flatMap(({ params }) => params.map(({ id }) => id)),
        )
      );
    case 'operator':
      return areClosed(
        [term.operator.body],
        term.operator.params.map(({ id }) => id),
      );
    default:
      return false;
  }
}

/** Identifies an INSTANCE statement by source positions, because SANY repeats it for each operator. */
function statementKey({ substitutions }: Instance): string {
  const parts = [...substitutions].map(([id, term]) => {
    const name = term.kind === 'call' ? term.operator.id : 'id' in term ? term.id : '';
    return [id, name, term.span];
  });
  return JSON.stringify(parts);
}

/** Returns a resolver for one reader. It leaves an INSTANCE with parameters to the compiler. */
export function instanceResolver(syntax: SpecSyntax): InstanceResolver {
  const substituters = new Map<string, Substituter>();
  const substituterFor = (instance: Instance): Substituter => {
    const key = statementKey(instance);
    return substituters.getOrInsertComputed(key, () => {
      const targets = [...instance.substitutions]
        .filter(([id]) => syntax.definition(id)?.kind === 'variable')
        .map(([, term]) => (term.kind === 'variable' ? term.id : undefined));
      const isRenaming = !targets.includes(undefined) && new Set(targets).size === targets.length;
      return new Substituter(instance.substitutions, isRenaming);
    });
  };
  return (instance, isLocal) => {
    const substitutes = [...instance.substitutions.values()];
    if (substitutes.length === 0 || !substitutes.every((each) => isClosed(each, isLocal, [])))
      return instance;
    const body = substituterFor(instance).apply(instance.body);
    return { ...instance, substitutions: new Map(), body, isResolved: true };
  };
}
