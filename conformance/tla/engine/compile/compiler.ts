// Compiles terms (TLA+ expressions) to JavaScript expressions. In the generated code, `s0`, `s1`, …
// are the variables of the current state, `n0`, `n1`, … those of the next state, and `k0`, `k1`, …
// the literals.
//
// Invariants:
// - A term that TLC would not evaluate is not evaluated, since its evaluation may fail.
// - A constant term is evaluated only once.

import { CfgMismatch, UnsupportedError } from '../errors.ts';
import type { Span } from '../../spec/syntax.ts';
import type { Term } from '../term.ts';
import { containsTypedModelValue } from '../value/typedModelValues.ts';
import { Atom, string, type Domain, type Value } from '../value/value.ts';
import { variableBit } from '../variableBit.ts';
import { Analysis, levelOf, type Level } from './analysis.ts';
import { bindings } from './bindings.ts';
import { builtins } from './builtins.ts';
import { Calls } from './calls.ts';
import { Code } from './code.ts';
import { hasLazyFilter, markedLazy } from './lazySets.ts';
import type { MemoSites } from './memoSites.ts';
import type { Branches } from './probes.ts';
import { rootScope, type Substitution, type Scope } from './scope.ts';
import { compileRefusal, isJavaOnly } from './standard.ts';

/** The spec's variables, and the values that its cfg assigns. */
export interface Declared {
  /** The index of each variable in a state, by id. */
  readonly variables: ReadonlyMap<string, number>;
  /** The value of each constant term that has one, by id. */
  readonly values: ReadonlyMap<string, Value>;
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
  /** The updates of EXCEPT that have been compiled, by number. */
  readonly exceptSpans: Span[] = [];
  /** The marked actions that a search has entered. See namedActions.ts. */
  readonly takenPlaces = new Set<string>();
  readonly declared: Declared;
  readonly calls: Calls;
  readonly hasTypedModelValues: boolean;
  /** Set while the code being compiled must record the branches that it takes. */
  branches: Branches | undefined;
  /** Set if the program is compiled for the memo. */
  memo: MemoSites | undefined;
  readonly #literalNames = new Map<Value, string>();
  readonly #constants = new Map<string, string>();
  readonly #termIds = new WeakMap<Term, number>();
  #termCount = 0;
  #addedVariableCount = 0;

  constructor(declared: Declared) {
    this.declared = declared;
    this.hasTypedModelValues = [...declared.values.values()].some(containsTypedModelValue);
    this.analysis = new Analysis((id) => variableBit(declared.variables.get(id)));
    this.calls = new Calls(this);
  }

  /** Returns an expression for a value that is known at compile time. */
  literal(value: Value): string {
    if (typeof value !== 'object')
      return value === true || value === false ? `${value}` : `(${value})`;
    const cached = this.#literalNames.get(value);
    if (cached !== undefined) return cached;
    const name = `k${this.literals.length}`;
    this.literals.push(value);
    this.#literalNames.set(value, name);
    return name;
  }

  /**
   * Returns the name of the fastest runtime function that compares a value with the expression
   * `js`.
   */
  equalityFunctionFor(js: string): string {
    if (this.hasTypedModelValues) return 'equalTyped';
    if (/^\(\d+\)$/.test(js)) return 'equalsInteger';
    return this.isAtomLiteral(js) ? 'equalsAtom' : 'equal';
  }

  /** Whether the expression is a literal string or model value. */
  isAtomLiteral(js: string): boolean {
    return /^k\d+$/.test(js) && this.literals[Number(js.slice(1))] instanceof Atom;
  }

  /** Returns the name by which generated code refers to a record domain. */
  domainConstant(domain: Domain): string {
    const name = `d${this.objects.indexOf(domain)}`;
    if (name !== 'd-1') return name;
    this.objects.push(domain);
    return `d${this.objects.length - 1}`;
  }

  /**
   * Returns an expression for the term's value. The caller must emit it exactly once, at the
   * current position.
   */
  value(term: Term, scope: Scope): string {
    return this.#isConstant(term, scope)
      ? this.#compileConstantTerm(term, scope)
      : this.compileUncached(term, scope);
  }

  /** Like `value`, but the generated code also checks that the result is a boolean. */
  truth(term: Term, scope: Scope): string {
    const value = this.value(term, scope);
    const isBoolean = this.analysis.isBoolean(term) || value === 'true' || value === 'false';
    if (isBoolean) return value;
    if (this.trackedSpans === undefined) return `truth(${value})`;
    return `trackPosition(${this.trackedSpans.push(term.span) - 1}, () => truth(${value}))`;
  }

  level(term: Term, scope: Scope): Level {
    const level = levelOf(this.analysis, this.analysis.dependencies(term), scope);
    // An INSTANCE may substitute a state expression for a constant.
    return scope.substitution?.isConstant === false ? { ...level, readsState: true } : level;
  }

  #isConstant(term: Term, { substitution }: Scope): boolean {
    // A constant that the cfg overrides with a definition is treated as that definition.
    const isOverriddenConstant = term.kind === 'constant' && term.operator !== undefined;
    if (
      !isOverriddenConstant &&
      !['builtin', 'binding', 'call', 'let', 'instance'].includes(term.kind)
    )
      return false;
    if (isOverriddenConstant && substitution !== undefined) return false;
    if (term.kind === 'builtin' && term.args.length === 0) return false;
    return this.hasFixedValue(term, substitution);
  }

  /** Whether the term has the same value wherever it is evaluated under this substitution. */
  hasFixedValue(term: Term, substitution: Substitution | undefined): boolean {
    const { free, readsState } = this.analysis.dependencies(term);
    if (free.size > 0 || readsState) return false;
    if (substitution === undefined || substitution.isConstant) return true;
    // The INSTANCE substitutes a changing expression for some constant, but perhaps not for these.
    return (
      !substitution.isLocal &&
      [...this.analysis.reachableDeclarations(term)].every((id) => {
        const replacement = substitution.terms.get(id);
        return !replacement || this.hasFixedValue(replacement, substitution.scope.substitution);
      })
    );
  }

  #compileConstantTerm(term: Term, scope: Scope): string {
    const literalBody = this.#literalBody(term);
    if (literalBody !== undefined) return this.compileUncached(literalBody, scope);
    const key = `${nameOf(term) ?? `term ${this.idOf(term)}`} ${scope.substitution?.key ?? ''}`;
    const cached = this.#constants.get(key);
    if (cached !== undefined) return `(${cached}v ?? ${cached}())`;
    const name = this.code.fresh('c');
    this.#constants.set(key, name);
    this.code.addTopLevel(`var ${name}v;`);
    this.code.defineFunction(name, [], () => {
      const inside = { ...rootScope, substitution: scope.substitution };
      // A constant is evaluated once, so its branches belong to no particular step.
      const { branches } = this;
      this.branches = undefined;
      if (hasLazyFilter(this, term, inside)) {
        const set = this.compileUncached(markedLazy(term), inside);
        this.code.add(`${name}v = listIfSmall(${set}); failedPosition = -1; return ${name}v;`);
      } else this.code.add(`return (${name}v = ${this.compileUncached(term, inside)});`);
      this.branches = branches;
    });
    return `(${name}v ?? ${name}())`;
  }

  /**
   * Returns the body of a definition that only names a string or a number, such as `None ==
   * "none"`.
   */
  #literalBody(term: Term): Term | undefined {
    if (term.kind !== 'call' || term.args.length > 0 || this.trackedSpans !== undefined)
      return undefined;
    const { operator } = term;
    if (this.calls.isStandard(operator)) return undefined;
    const { body } = operator;
    return body.kind === 'string' || body.kind === 'number' ? body : undefined;
  }

  idOf(term: Term): number {
    const id = this.#termIds.get(term) ?? ++this.#termCount;
    this.#termIds.set(term, id);
    return id;
  }

  /**
   * Set if the search must enumerate in TLC's order. Under a VIEW or a SYMMETRY, for example, TLC
   * keeps the first state that it finds of each class.
   */
  isInTlcOrder = false;

  /**
   * Wraps the expression for the array of values that `x' \in S` or a probed `\E` tries, so that a caller can
   * reorder them.
   */
  reorderChoices: ((items: string) => string) | undefined;

  /**
   * Set if the program has a host: an object that provides the operators that need files,
   * environment variables or the progress of the search (conformance/tla/engine/host/operators.ts).
   */
  hasHost = false;

  /** Without a host: whether an operator that needs one is refused only when it is evaluated. */
  refusesLate = false;

  /**
   * Set if the program evaluates temporal formulas on a given lasso: a behaviour that ends in a
   * loop.
   */
  hasLasso = false;

  /**
   * Set if the program must track its source position to locate errors. Holds the spans of its
   * terms, by number.
   */
  trackedSpans: Span[] | undefined;

  compileUncached(term: Term, scope: Scope): string {
    if (this.memo !== undefined)
      return this.memo.compile(term, scope, (...part) => this.#compileTerm(...part));
    if (this.trackedSpans === undefined) return this.#compileTerm(term, scope);
    const spanNumber = this.trackedSpans.push(term.span) - 1;
    return `trackPosition(${spanNumber}, ${this.thunk(() => this.#compileTerm(term, scope))})`;
  }

  #compileTerm(term: Term, scope: Scope): string {
    switch (term.kind) {
      case 'number':
        return this.literal(term.value);
      case 'string':
        return this.literal(string(term.value));
      case 'variable':
        return this.#compileVariable(term, scope);
      case 'constant':
        return this.#compileDeclaredConstant(term, scope);
      case 'parameter':
        return this.calls.parameter(term, scope);
      case 'at':
        if (scope.at === undefined) throw new UnsupportedError('@ outside of EXCEPT', term.span);
        return scope.at;
      case 'call':
        if (!this.hasHost && isJavaOnly(term.operator))
          return compileRefusal(this, term.operator, term.span);
        return this.calls.call(term.operator, term.args, scope);
      case 'let':
        return this.value(term.body, this.calls.bindDefinitions(term, scope));
      case 'instance':
        return this.value(term.body, this.enterInstance(term, scope));
      case 'builtin': {
        const write = builtins[term.name];
        if (write === undefined) throw new UnsupportedError(term.name, term.span);
        return write(this, term.args, scope, term);
      }
      case 'binding': {
        const write = bindings[term.name];
        if (write === undefined)
          throw new UnsupportedError(term.name.replace('$', ''), term.span, term.name);
        return write(this, term, scope);
      }
      default:
        throw new UnsupportedError('an operator where a value should be', term.span);
    }
  }

  /** Returns the scope of an INSTANCE's body, in which its substitutions apply. */
  enterInstance(term: Extract<Term, { kind: 'instance' }>, scope: Scope): Scope {
    if (term.isResolved) return { ...scope, isInstantiated: true };
    if (scope.substitution !== undefined && this.#isIrrelevantTo(term)) return scope;
    this.#rejectHiddenSubstitution(term, scope.substitution);
    const terms = [...term.substitutions.values()];
    const dependencies = terms.map((each) => this.analysis.dependencies(each));
    const isLocal =
      dependencies.some(({ free }) => free.size > 0) || scope.substitution?.isLocal === true;
    const isConstant = [...term.substitutions].every(([id, replacement]) => {
      return (
        this.declared.variables.has(id) ||
        this.#isVariableOf(id) ||
        !this.analysis.dependencies(replacement).readsState
      );
    });
    const substitution: Substitution = {
      key: `${terms.map((each) => this.idOf(each)).join()} in ${scope.substitution?.key ?? ''}`,
      terms: term.substitutions,
      scope: {
        ...rootScope,
        substitution: scope.substitution,
        ...(isLocal && { names: scope.names }),
      },
      isConstant: isConstant && !isLocal && scope.substitution?.isConstant !== false,
      isLocal,
    };
    return { ...scope, substitution };
  }

  /** resolveInstance.ts also wraps an ENABLED in the INSTANCEs around that of its own module. */
  #isIrrelevantTo({ substitutions, body }: Extract<Term, { kind: 'instance' }>): boolean {
    if (body.kind !== 'builtin') return false;
    return ![...this.analysis.reachableDeclarations(body)].some((id) => substitutions.has(id));
  }

  /** A scope has only the innermost substitution, but a nested module may need an outer one too. */
  #rejectHiddenSubstitution(
    { substitutions, body, span }: Extract<Term, { kind: 'instance' }>,
    outer: Substitution | undefined,
  ): void {
    if (outer === undefined) return;
    for (const id of this.analysis.reachableDeclarations(body)) {
      const hidden = substitutions.has(id) ? undefined : outer.terms.get(id);
      if (hidden !== undefined && !('id' in hidden && hidden.id === id))
        throw new UnsupportedError('an INSTANCE of a nested module within another INSTANCE', span);
    }
  }

  /**
   * Compiles ENABLED. Injected by conformance/tla/engine/write.ts, because it needs the step compiler,
   * which depends on this class.
   */
  compileEnabled: (action: Term, scope: Scope) => string = (action) => {
    throw new UnsupportedError('ENABLED', action.span);
  };

  /** Compiles action composition. Injected together with `compileEnabled`. */
  compileComposition: (actions: readonly Term[], scope: Scope) => string = ([first]) => {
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

  #compileVariable(term: Extract<Term, { id: string }>, scope: Scope): string {
    const own = scope.isNext ? scope.substitution?.nextIndexes?.get(term.id) : undefined;
    if (own !== undefined) {
      const description = this.literal(string(`${term.name}' before ENABLED has given it a value`));
      return this.read(`(n${own} ?? throwUnsupported(${description}))`);
    }
    const replacement = scope.substitution?.terms.get(term.id);
    if (replacement !== undefined)
      return this.value(replacement, { ...scope.substitution!.scope, isNext: scope.isNext });
    const index = this.declared.variables.get(term.id);
    if (index === undefined) throw new UnsupportedError(`the variable ${term.name}`);
    return this.read(scope.isNext ? `(n${index} ?? throwUnassigned(${index}))` : `s${index}`);
  }

  /** Declares a further variable of the next state, and returns its index. See `nextIndexes`. */
  addNextVariable(): number {
    const index = this.declared.variables.size + this.#addedVariableCount++;
    this.code.addTopLevel(`var n${index};`);
    return index;
  }

  /** Returns an expression for the value of a generated variable, which the memo must see. */
  read(js: string): string {
    return this.memo?.read(js) ?? js;
  }

  #compileDeclaredConstant(term: Extract<Term, { kind: 'constant' }>, scope: Scope): string {
    const replacement = scope.substitution?.terms.get(term.id);
    if (replacement !== undefined) {
      const outerScope = { ...scope.substitution!.scope, isNext: scope.isNext };
      return replacement.kind === 'operator'
        ? this.calls.inline(replacement.operator, term.args, scope, outerScope)
        : this.value(replacement, outerScope);
    }
    if (term.operator !== undefined) return this.calls.call(term.operator, term.args, scope);
    const value = this.declared.values.get(term.id);
    if (value !== undefined) return this.literal(value);
    throw new CfgMismatch(`the constant ${term.name}, to which the cfg gives no value`, term.span);
  }

  /** Returns an expression for a parameterless function that computes what `write` compiles. */
  thunk(write: () => string): string {
    const { lines, result } = this.code.capture(write);
    return lines === '' ? `() => ${result}` : `() => {\n${lines}\nreturn ${result};\n}`;
  }
}
