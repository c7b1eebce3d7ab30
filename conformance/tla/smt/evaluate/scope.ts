// Resolves names: parameters, LET, INSTANCE and definitions. Arguments are passed by name, because
// an operator may prime them.

import {
  declaredIn,
  isJavaOnly,
  isStandard,
  type Declared,
  type Operator,
  type Subformula,
  type Term,
  type TermReader,
} from '../../engine/entry/terms.ts';
import { countStep } from '../logic/expr.ts';
import type { Value } from '../symbolic/value.ts';

/** A term with the scope in which its names are resolved. */
export interface Closure {
  readonly term: Term;
  readonly scope: SymbolicScope;
}

export type Binding = Closure | Value;

/** The substitutions of the enclosing INSTANCEs. */
interface Instance {
  readonly substitutions: ReadonlyMap<string, Closure>;
  /** One closure for each definition without parameters, so that its value can be cached. */
  readonly definitions: Map<Operator, Closure>;
}

export interface SymbolicScope {
  /**
   * The bindings of parameters and LET names, keyed by id. `@` is the value that EXCEPT replaces.
   */
  readonly names: ReadonlyMap<string, Binding>;
  readonly instance: Instance;
}

export const bind = (
  scope: SymbolicScope,
  names: Iterable<readonly [string, Binding]>,
): SymbolicScope => ({
  instance: scope.instance,
  names: new Map([...scope.names, ...names]),
});

export const operandsOf = ({ term, scope }: Closure): readonly Closure[] =>
  'args' in term ? term.args.map((each) => ({ term: each, scope })) : [];

const aliases: Readonly<Record<string, string>> = {
  '\\neg': '\\lnot',
  '\\cup': '\\union',
  '\\cap': '\\intersect',
  $RcdSelect: '$FcnApply',
};

/** The name of the built-in operator or binder at the root of a term. */
export const builtinOf = ({ term }: Closure): string | undefined =>
  term.kind === 'builtin' || term.kind === 'binding'
    ? (aliases[term.name] ?? term.name)
    : undefined;

/** Whether the operator's definition is only a placeholder for Java code. */
const isPrimitive = (operator: Operator): boolean =>
  isJavaOnly(operator) || isStandard(operator.name, operator.module);

export const invoke = (
  operator: Operator,
  scope: SymbolicScope,
  args: readonly Binding[],
): Closure => ({
  term: operator.body,
  scope: bind(
    scope,
    operator.params.map(({ id }, i) => [id, args[i]!]),
  ),
});

function enterInstance(
  instanceSubstitutions: ReadonlyMap<string, Term>,
  scope: SymbolicScope,
): SymbolicScope {
  const substitutions = new Map(scope.instance.substitutions);
  for (const [id, term] of instanceSubstitutions) substitutions.set(id, { term, scope });
  return { names: scope.names, instance: { substitutions, definitions: new Map() } };
}

function enterLet(operators: readonly Operator[], outer: SymbolicScope): SymbolicScope {
  const names = new Map(outer.names);
  const scope = { names, instance: outer.instance };
  for (const operator of operators) {
    const { params, span } = operator;
    const term: Term = params.length === 0 ? operator.body : { kind: 'operator', operator, span };
    names.set(operator.id, { term, scope });
  }
  return scope;
}

export class NameResolver {
  readonly root: SymbolicScope = {
    names: new Map(),
    instance: { substitutions: new Map(), definitions: new Map() },
  };

  readonly declared: Declared;

  constructor(readonly reader: TermReader) {
    this.declared = declaredIn(reader).declared;
  }

  /** Whether an id belongs to a variable of any module. */
  isVariable(id: string): boolean {
    return this.reader.syntax.definition(id)?.kind === 'variable';
  }

  closureOf({ term, instances }: Subformula): Closure {
    const scope = instances.reduce(
      (outer, { substitutions }) => enterInstance(substitutions, outer),
      this.root,
    );
    return { term, scope };
  }

  /** Replaces a name by its definition. Undefined if there is nothing to replace. */
  unfold(closure: Closure): Closure | undefined {
    countStep();
    const { term, scope } = closure;
    if (term.kind === 'let') return { term: term.body, scope: enterLet(term.operators, scope) };
    if (term.kind === 'instance')
      return { term: term.body, scope: enterInstance(term.substitutions, scope) };
    if (term.kind !== 'call' && !('id' in term)) return undefined;
    const id = term.kind === 'call' ? term.operator.id : term.id;
    const bound = scope.names.get(id) ?? scope.instance.substitutions.get(id);
    if (bound === undefined) return this.#definition(closure);
    if (!('term' in bound)) return undefined;
    if (bound.term.kind !== 'operator') return bound;
    return invoke(bound.term.operator, bound.scope, operandsOf(closure));
  }

  /** Unfolds names until an operator, a value or a declaration of the root module is reached. */
  resolve(closure: Closure): Closure {
    const unfolded = this.unfold(closure);
    return unfolded === undefined ? closure : this.resolve(unfolded);
  }

  /** Splits a conjunction, looking into all definitions. */
  conjuncts(closure: Closure): readonly Closure[] {
    const resolved = this.resolve(closure);
    if (builtinOf(resolved) !== '\\land') return [resolved];
    return operandsOf(resolved).flatMap((each) => this.conjuncts(each));
  }

  #definition(closure: Closure): Closure | undefined {
    const { term, scope } = closure;
    const operator = 'operator' in term ? term.operator : undefined;
    if (operator === undefined) return undefined;
    const args = operandsOf(closure);
    if (isPrimitive(operator)) {
      if (term.kind === 'call') return undefined;
      const operands = args.map((each) => each.term);
      return { term: { kind: 'call', operator, args: operands, span: term.span }, scope };
    }
    const { instance } = scope;
    const body =
      instance.definitions.get(operator) ?? invoke(operator, { names: new Map(), instance }, args);
    if (args.length === 0) instance.definitions.set(operator, body);
    return body;
  }
}
