// Compiles TLA+ terms to JavaScript expressions.
//
// Invariants:
// - A term that TLC would not evaluate is not evaluated, since its evaluation may fail.
// - A constant term is evaluated only once.

import { UnsupportedError } from '../refused.ts';
import type { Span } from '../../spec/syntax.ts';
import type { Operator, Term } from '../term.ts';
import { Atom, string, type Domain, type Value } from '../value/value.ts';
import { variableBit } from '../variableBit.ts';
import { Analysis, levelOf, type Level } from './analysis.ts';
import { bindings } from './bindings.ts';
import { builtins } from './builtins.ts';
import { Calls } from './calls.ts';
import { Code } from './code.ts';
import { outermost, type Given, type Scope } from './scope.ts';
import { refusePlaceholder } from './standard.ts';

export interface Declared {
  /** The index of each variable in a state, by id. */
  readonly variables: ReadonlyMap<string, number>;
  /**
   * The values that the cfg assigns to constants and definitions, by id. `operators` has its `<-`
   * overrides.
   */
  readonly values: ReadonlyMap<string, Value>;
  readonly operators: ReadonlyMap<string, Operator>;
  /** The ids that are overridden only within one module: `Name <- [Module] Other`. */
  readonly moduleOverrides?: ReadonlySet<string>;
}

/** Returns the id of the operator or constant, if the term is only a name without arguments. */
function nameOf(term: Term): string | undefined {
  if (term.kind === 'call' && term.args.length === 0) return term.operator.id;
  return term.kind === 'constant' && term.args.length === 0 ? term.id : undefined;
}

export class Compiler {
  readonly code = new Code();
  readonly analysis: Analysis;
  readonly literals: Value[] = [];
  /** The record domains that the generated code refers to as d0, d1 and so on. */
  readonly objects: Domain[] = [];
  readonly declared: Declared;
  readonly calls: Calls;
  readonly #literalNames = new Map<Value, string>();
  readonly #constants = new Map<string, string>();
  readonly #termIds = new WeakMap<Term, number>();
  #terms = 0;

  constructor(declared: Declared) {
    this.declared = declared;
    this.analysis = new Analysis(
      (id) => declared.operators.get(id),
      (id) => variableBit(declared.variables.get(id)),
    );
    this.calls = new Calls(this);
  }

  /** Returns an expression for a value that is known at compile time. */
  literal(value: Value): string {
    if (typeof value !== 'object')
      return value === true || value === false ? `${value}` : `(${value})`;
    const known = this.#literalNames.get(value);
    if (known !== undefined) return known;
    const name = `k${this.literals.length}`;
    this.literals.push(value);
    this.#literalNames.set(value, name);
    return name;
  }

  /**
   * Returns the name of the fastest runtime function that compares a value with the expression
   * `js`.
   */
  equalTo(js: string): string {
    if (/^\(\d+\)$/.test(js)) return 'isInteger';
    return this.isAtom(js) ? 'isAtom' : 'equal';
  }

  /** Whether the expression is a literal string or model value. */
  isAtom(js: string): boolean {
    return /^k\d+$/.test(js) && this.literals[Number(js.slice(1))] instanceof Atom;
  }

  /** Returns the name by which generated code refers to a record domain. */
  constantObject(object: Domain): string {
    const name = `d${this.objects.indexOf(object)}`;
    if (name !== 'd-1') return name;
    this.objects.push(object);
    return `d${this.objects.length - 1}`;
  }

  /**
   * Returns an expression for the term's value. The caller must emit it exactly once, at the
   * current position.
   */
  value(term: Term, scope: Scope): string {
    return this.#isConstant(term, scope) ? this.#constant(term, scope) : this.computed(term, scope);
  }

  /** Like `value`, but the generated code also checks that the result is a boolean. */
  truth(term: Term, scope: Scope): string {
    const value = this.value(term, scope);
    const isTruth = this.analysis.isTruth(term) || value === 'true' || value === 'false';
    return isTruth ? value : `truth(${value})`;
  }

  level(term: Term, scope: Scope): Level {
    const level = levelOf(this.analysis, this.analysis.needs(term), scope);
    // An INSTANCE may substitute a state expression for a constant.
    return scope.substitution?.isConstant === false ? { ...level, readsState: true } : level;
  }

  #isConstant(term: Term, { substitution }: Scope): boolean {
    // A constant that the cfg overrides with a definition is treated as that definition.
    const isDefined = term.kind === 'constant' && this.declared.operators.has(term.id);
    if (!isDefined && !['builtin', 'binding', 'call', 'let', 'instance'].includes(term.kind))
      return false;
    if (isDefined && substitution !== undefined) return false;
    if (term.kind === 'builtin' && term.args.length === 0) return false;
    const { free, readsState } = this.analysis.needs(term);
    return free.size === 0 && !readsState && substitution?.isConstant !== false;
  }

  #constant(term: Term, scope: Scope): string {
    const written = this.#writtenOut(term);
    if (written !== undefined) return this.computed(written, scope);
    const key = `${nameOf(term) ?? `term ${this.idOf(term)}`} ${scope.substitution?.key ?? ''}`;
    const known = this.#constants.get(key);
    if (known !== undefined) return `(${known}v ?? ${known}())`;
    const name = this.code.fresh('c');
    this.#constants.set(key, name);
    this.code.outside(`var ${name}v;`);
    this.code.functionNamed(name, [], () => {
      const inside = { ...outermost, substitution: scope.substitution };
      this.code.add(`return (${name}v = ${this.computed(term, inside)});`);
    });
    return `(${name}v ?? ${name}())`;
  }

  /**
   * Returns the body of a definition that only names a string or a number, such as `None ==
   * "none"`.
   */
  #writtenOut(term: Term): Term | undefined {
    if (term.kind !== 'call' || term.args.length > 0 || this.places !== undefined) return undefined;
    const { operator } = term;
    const { values, operators } = this.declared;
    if (values.has(operator.id) || operators.has(operator.id)) return undefined;
    if (this.calls.isStandard(operator)) return undefined;
    const { body } = operator;
    return body.kind === 'string' || body.kind === 'number' ? body : undefined;
  }

  /** Whether the cfg replaces the operator with a value or another definition. */
  isOverridden({ id }: Operator): boolean {
    return this.declared.values.has(id) || this.declared.operators.has(id);
  }

  idOf(term: Term): number {
    const id = this.#termIds.get(term) ?? ++this.#terms;
    this.#termIds.set(term, id);
    return id;
  }

  /**
   * Set if the search must enumerate in TLC's order. Under a VIEW or a SYMMETRY, for example, TLC
   * keeps the first state that it finds of each class.
   */
  isInTlcOrder = false;

  /** Wraps the array from which `x' \in S` chooses, to reorder it. */
  choices: (items: string) => string = (items) => items;

  /** Set if the program can call the operators of conformance/engine/host/operators.ts. */
  hasHost = false;

  /** Set if the program is given a whole behaviour on which to evaluate temporal formulas. */
  hasLasso = false;

  /**
   * Set if the program must track its source position to locate errors. Holds the spans of its
   * terms, by number.
   */
  places: Span[] | undefined;

  computed(term: Term, scope: Scope): string {
    if (this.places === undefined) return this.#written(term, scope);
    const place = this.places.push(term.span) - 1;
    return `trackPosition(${place}, ${this.later(() => this.#written(term, scope))})`;
  }

  #written(term: Term, scope: Scope): string {
    switch (term.kind) {
      case 'number':
        return this.literal(term.value);
      case 'string':
        return this.literal(string(term.value));
      case 'variable':
        return this.#variable(term, scope);
      case 'constant':
        return this.#declaredConstant(term, scope);
      case 'parameter':
        return this.calls.parameter(term, scope);
      case 'at':
        if (scope.at === undefined) throw new UnsupportedError('@ outside of EXCEPT', term.span);
        return scope.at;
      case 'call':
        if (!this.hasHost && !this.isOverridden(term.operator))
          refusePlaceholder(term.operator, term.span);
        return this.calls.call(term.operator, term.args, scope);
      case 'let':
        return this.value(term.body, this.calls.defined(term, scope));
      case 'instance':
        return this.value(term.body, this.given(term, scope));
      case 'builtin': {
        const write = builtins[term.name];
        if (write === undefined) throw new UnsupportedError(term.name, term.span);
        return write(this, term.args, scope, term);
      }
      case 'binding': {
        const write = bindings[term.name];
        if (write === undefined) throw new UnsupportedError(term.name.replace('$', ''), term.span);
        return write(this, term, scope);
      }
      default:
        throw new UnsupportedError('an operator where a value should be', term.span);
    }
  }

  given(term: Extract<Term, { kind: 'instance' }>, scope: Scope): Scope {
    const terms = [...term.given.values()];
    const needs = terms.map((each) => this.analysis.needs(each));
    const isLocal = needs.some(({ free }) => free.size > 0) || scope.substitution?.isLocal === true;
    const isConstant = [...term.given].every(([id, by]) => {
      return (
        this.declared.variables.has(id) ||
        this.#isVariableOf(id) ||
        !this.analysis.needs(by).readsState
      );
    });
    const substitution: Given = {
      key: `${terms.map((each) => this.idOf(each)).join()} in ${scope.substitution?.key ?? ''}`,
      terms: term.given,
      scope: { ...outermost, substitution: scope.substitution, ...(isLocal && { names: scope.names }) },
      isConstant: isConstant && !isLocal && scope.substitution?.isConstant !== false,
      isLocal,
    };
    return { ...scope, substitution };
  }

  /**
   * Compiles ENABLED. Injected by conformance/engine/write.ts, because it needs the step compiler,
   * which depends on this class.
   */
  enabled: (action: Term, scope: Scope) => string = (action) => {
    throw new UnsupportedError('ENABLED', action.span);
  };

  /** Compiles action composition. Injected together with `enabled`. */
  composed: (actions: readonly Term[], scope: Scope) => string = ([first]) => {
    throw new UnsupportedError('\\cdot', first?.span);
  };

  /**
   * Whether an id belongs to a VARIABLE declaration. Injected by the caller, which has the syntax
   * tree.
   */
  isVariable: (id: string) => boolean = () => false;
  #isVariableOf(id: string): boolean {
    return this.isVariable(id);
  }

  #variable(term: Extract<Term, { id: string }>, scope: Scope): string {
    const by = scope.substitution?.terms.get(term.id);
    if (by !== undefined) return this.value(by, { ...scope.substitution!.scope, isNext: scope.isNext });
    const index = this.declared.variables.get(term.id);
    if (index === undefined) throw new UnsupportedError(`the variable ${term.name}`);
    return scope.isNext ? `(n${index} ?? throwUnassigned(${index}))` : `s${index}`;
  }

  #declaredConstant(
    term: Extract<Term, { args: readonly Term[]; id: string }>,
    scope: Scope,
  ): string {
    const by = scope.substitution?.terms.get(term.id);
    if (by !== undefined) {
      const outside = { ...scope.substitution!.scope, isNext: scope.isNext };
      return by.kind === 'operator'
        ? this.calls.inline(by.operator, term.args, scope, outside)
        : this.value(by, outside);
    }
    const operator = this.declared.operators.get(term.id);
    if (operator !== undefined) return this.calls.call(operator, term.args, scope);
    const value = this.declared.values.get(term.id);
    if (value !== undefined) return this.literal(value);
    throw new UnsupportedError(
      `the constant ${term.name}, to which the cfg gives no value`,
      term.span,
    );
  }

  /** An expression for a function without parameters that has the value when it is called. */
  later(write: () => string): string {
    const { lines, result } = this.code.apart(write);
    return lines === '' ? `() => ${result}` : `() => {\n${lines}\nreturn ${result};\n}`;
  }
}
