// Infers the type of a TLA+ expression by abstract interpretation. This file resolves names: it
// follows definitions, operator arguments, INSTANCE substitutions and the cfg's overrides, and
// iterates recursion to a fixed point. `operatorRules.ts` has the rule for each operator.
//
// Invariants:
// - An inferred type admits every value that the expression can have.
// - Inference ends: nesting, work and the size of types are limited. Beyond a limit, the type is
//   `unknown`, with its location and the reason.

import { UnsupportedError } from '../../tla/engine/entry/values.ts';
import type { Binder, Operator, Term } from '../../tla/engine/entry/terms.ts';
import { spanLocation, type Span } from '../../tla/spec/syntax.ts';
import { isStandardOperator, oldValueId, typeAt, typeByRule } from './operatorRules.ts';
import {
  areEqual,
  asSet,
  join,
  limitSize,
  noType,
  unknownType,
  widenLiterals,
  type SetType,
  type TlaType,
} from './tlaType.ts';

/** An expression with the scope in which it was written. */
export interface Closure {
  readonly term: Term;
  readonly scope: TypeScope;
}

/** What a name stands for. If it has a source, its type is inferred when it is first needed. */
interface Meaning {
  readonly source?: Closure;
  type?: TlaType;
}

/** A call in progress, which a recursive call of the same operator joins. */
interface Activation {
  /** The joined argument types of the recursive calls. Undefined if there has been none. */
  args?: readonly TlaType[];
  result: TlaType;
}

/** Binds names by their SANY node IDs. A call extends the scope of its caller. */
export class TypeScope {
  readonly #parent: TypeScope | undefined;
  readonly names = new Map<string, Meaning>();
  readonly #activations = new Map<string, Activation>();
  /** The scope of the innermost INSTANCE, in which top-level definitions have their meaning. */
  readonly module: TypeScope;

  constructor(parent?: TypeScope, isModule = false) {
    this.#parent = parent;
    this.module = parent === undefined || isModule ? this : parent.module;
  }

  lookUp(id: string): Meaning | undefined {
    return this.names.get(id) ?? this.#parent?.lookUp(id);
  }

  with(id: string, type: TlaType): TypeScope {
    const inner = new TypeScope(this);
    inner.names.set(id, { type });
    return inner;
  }

  activationOf(operator: Operator): Activation | undefined {
    return this.#activations.get(operator.id) ?? this.#parent?.activationOf(operator);
  }

  activate({ id }: Operator, activation: Activation): void {
    this.#activations.set(id, activation);
  }
}

/** What the cfg substitutes for constants and definitions, by SANY node ID. */
export type Overrides = ReadonlyMap<string, TlaType | Operator>;

type Application = Extract<Term, { kind: 'call' | 'parameter' | 'constant' | 'variable' }>;

const depthMax = 200;
const stepsPerExpressionMax = 50_000;
const recursionRoundsMax = 20;

export class ExpressionTypes {
  readonly #overrides: Overrides;
  /** The variable types inferred so far. */
  readonly variables = new Map<string, TlaType>();
  /** The number of subexpressions typed so far. */
  steps = 0;
  #stepLimit = 0;
  #depth = 0;

  constructor(overrides: Overrides) {
    this.#overrides = overrides;
  }

  /** Creates an unknown type whose reason includes a location. */
  unknown({ span }: { readonly span: Span }, reason: string): TlaType {
    const { file, line } = spanLocation(span);
    return unknownType(`${file} line ${line}: ${reason}`);
  }

  typeOf(term: Term, scope: TypeScope): TlaType {
    if (this.#depth === 0) this.#stepLimit = this.steps + stepsPerExpressionMax;
    if (this.#depth >= depthMax) return this.unknown(term, 'definitions nest too deeply');
    if (++this.steps > this.#stepLimit) return this.unknown(term, 'the expression is too large');
    this.#depth += 1;
    try {
      return this.limitSize(this.#inferType(term, scope), term);
    } catch (error) {
      if (error instanceof UnsupportedError) return this.unknown(term, error.message);
      throw error;
    } finally {
      this.#depth -= 1;
    }
  }

  limitSize(type: TlaType, term: Term): TlaType {
    return limitSize(type, () => this.unknown(term, 'values nest too deeply'));
  }

  #inferType(term: Term, scope: TypeScope): TlaType {
    switch (term.kind) {
      case 'number':
        return { kind: 'integer', min: term.value, max: term.value };
      case 'string':
        return { kind: 'literals', values: [term.value] };
      case 'at':
        return scope.lookUp(oldValueId)?.type ?? this.unknown(term, '@ outside of EXCEPT');
      case 'let':
      case 'instance':
        return this.typeOf(term.body, this.enter(term, scope));
      case 'operator':
        return this.unknown(term, 'an operator is not a value');
      case 'builtin':
      case 'binding':
        return typeByRule(this, term.name, term, scope);
      default:
        return this.#typeOfApplication(term, scope);
    }
  }

  #typeOfApplication(term: Application, scope: TypeScope): TlaType {
    const id = term.kind === 'call' ? term.operator.id : term.id;
    const meaning = term.args.length === 0 ? scope.lookUp(id) : undefined;
    if (meaning !== undefined) return this.#typeOfMeaning(meaning);
    const override = scope.lookUp(id) ? undefined : this.#overrides.get(id);
    if (override !== undefined && 'kind' in override) return override;
    const callee = this.calleeOf(term, scope);
    if (callee === undefined) {
      const name = term.kind === 'call' ? term.operator.name : term.name;
      if (term.kind === 'call') return typeByRule(this, name.split('!').at(-1)!, term, scope);
      const type = term.kind === 'variable' ? this.variables.get(name) : undefined;
      return type ?? this.unknown(term, `${name} ${undefinedNameReasons[term.kind]}`);
    }
    if (term.args.length > 0) return this.#typeOfCall(callee, term, scope);
    // A top-level definition without parameters has one type throughout its module.
    const { module } = scope;
    const cacheKey = `${id} in module`;
    const cached = module.names.get(cacheKey) ?? {
      source: { term: callee.operator.body, scope: module },
    };
    module.names.set(cacheKey, cached);
    const type = this.#typeOfMeaning(cached);
    // Another cfg may substitute other values.
    return override === undefined ? type : widenLiterals(type);
  }

  #typeOfMeaning(meaning: Meaning): TlaType {
    return (meaning.type ??= this.typeOf(meaning.source!.term, meaning.source!.scope));
  }

  /**
   * Finds the definition that an application calls, and the scope that its body extends. Returns
   * undefined for standard operators, values from the cfg and names that stand for no operator.
   */
  calleeOf(
    term: Application,
    scope: TypeScope,
  ): { readonly operator: Operator; readonly scope: TypeScope } | undefined {
    const id = term.kind === 'call' ? term.operator.id : term.id;
    const meaning = scope.lookUp(id);
    if (meaning !== undefined) {
      const { source } = meaning;
      return source?.term.kind === 'operator'
        ? { operator: source.term.operator, scope: source.scope }
        : undefined;
    }
    const operator = this.#overrides.get(id) ?? (term.kind === 'call' ? term.operator : undefined);
    if (operator === undefined || 'kind' in operator) return undefined;
    return isStandardOperator(operator) ? undefined : { operator, scope };
  }

  #typeOfCall(
    { operator, scope: outer }: { readonly operator: Operator; readonly scope: TypeScope },
    call: Application,
    scope: TypeScope,
  ): TlaType {
    const { params } = operator;
    const argumentTypes = (): TlaType[] =>
      call.args.map((each, i) => (params[i]!.arity > 0 ? noType : this.typeOf(each, scope)));
    const joinEach = (a: readonly TlaType[], b: readonly TlaType[]): TlaType[] =>
      a.map((each, i) => this.limitSize(join(each, b[i] ?? noType), call));
    const running = outer.activationOf(operator);
    if (running !== undefined) {
      if (!call.args.every((each, i) => each.kind !== 'operator' || forwards(each, params[i]!.id)))
        return this.unknown(call, `${operator.name} calls itself with another operator`);
      running.args = joinEach(argumentTypes(), running.args ?? []);
      return running.result;
    }
    const activation: Activation = { result: noType };
    let args: readonly TlaType[] | undefined;
    for (let round = 0; round < recursionRoundsMax; round += 1) {
      const inner = this.bindParameters(operator, call.args, scope, outer);
      inner.activate(operator, activation);
      for (const [i, type] of args?.entries() ?? [])
        if (params[i]!.arity === 0) inner.names.set(params[i]!.id, { type });
      const result = this.limitSize(
        join(activation.result, this.typeOf(operator.body, inner)),
        call,
      );
      if (activation.args === undefined || result.kind === 'unknown') return result;
      const widened = joinEach(args ?? argumentTypes(), activation.args);
      const hasSameArgs = args?.every((each, i) => areEqual(each, widened[i]!)) === true;
      if (hasSameArgs && areEqual(result, activation.result)) return result;
      args = widened;
      activation.result = result;
    }
    return this.unknown(call, `the type of ${operator.name} grows with each call`);
  }

  /** Extends `outer` with an operator's parameters, for arguments that were written in `scope`. */
  bindParameters(
    { params }: Operator,
    args: readonly Term[],
    scope: TypeScope,
    outer: TypeScope = scope,
  ): TypeScope {
    const inner = new TypeScope(outer);
    for (const [i, term] of args.entries())
      inner.names.set(params[i]!.id, { source: { term, scope } });
    return inner;
  }

  /** Returns the scope of the body of a LET, or of an expression under an INSTANCE. */
  enter(term: Extract<Term, { kind: 'let' | 'instance' }>, scope: TypeScope): TypeScope {
    const inner = new TypeScope(scope, term.kind === 'instance');
    if (term.kind === 'instance') {
      for (const [id, substitute] of term.substitutions)
        inner.names.set(id, { source: { term: substitute, scope } });
      return inner;
    }
    for (const operator of term.operators) {
      if (operator.params.length === 0)
        inner.names.set(operator.id, { source: { term: operator.body, scope: inner } });
    }
    return inner;
  }

  /** Extends the scope with the names that a quantifier, CHOOSE or function constructor binds. */
  bind(binders: readonly Binder[], scope: TypeScope): TypeScope {
    const inner = new TypeScope(scope);
    for (const { params, isTuple, domain } of binders) {
      if (domain === undefined) continue;
      const element = this.setTypeOf(domain, scope).of;
      for (const [index, { id }] of params.entries())
        inner.names.set(id, { type: isTuple ? typeAt(element, { index: index + 1 }) : element });
    }
    return inner;
  }

  /** Returns an expression's type as a set. Where a set is needed, TLC fails on other values. */
  setTypeOf(term: Term, scope: TypeScope): SetType {
    return asSet(this.typeOf(term, scope));
  }

  /** Replaces names with what they stand for, until an operator or an opaque name is on top. */
  unfold(closure: Closure): Closure {
    let current = closure;
    for (let depth = 0; depth < depthMax; depth += 1) {
      const next = this.unfoldOnce(current);
      if (next === undefined) break;
      current = next;
    }
    return current;
  }

  unfoldOnce({ term, scope }: Closure): Closure | undefined {
    if (term.kind === 'let' || term.kind === 'instance')
      return { term: term.body, scope: this.enter(term, scope) };
    if (!isApplication(term)) return undefined;
    const callee = this.calleeOf(term, scope);
    if (callee === undefined)
      return scope.lookUp(term.kind === 'call' ? term.operator.id : term.id)?.source;
    const { operator } = callee;
    const inner = this.bindParameters(operator, term.args, scope, callee.scope);
    return { term: operator.body, scope: inner };
  }
}

const undefinedNameReasons = {
  parameter: 'is bound without a set',
  constant: 'has no value in the cfg',
  variable: 'has no known type',
} as const;

export const isApplication = (term: Term): term is Application =>
  ['call', 'parameter', 'constant', 'variable'].includes(term.kind);

/** Whether an operator argument is just the parameter with this ID. */
const forwards = ({ operator }: Extract<Term, { kind: 'operator' }>, id: string): boolean =>
  operator.id.startsWith('lambda') && operator.body.kind === 'parameter' && operator.body.id === id;
