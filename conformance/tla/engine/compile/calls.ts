// Compiles TLA+ operator calls and their arguments to JavaScript. "The search" is the generated
// code that enumerates successor states by assigning the next-state variables one at a time. A
// value is "rigid" if it is the same in every state.
//
// Invariants:
// - An argument that may be unused is evaluated lazily.
// - An operator that captures no names compiles to a shared function instead of being inlined at
//   each call.

import { UnsupportedError } from '../errors.ts';
import type { Operator, Term } from '../term.ts';
import { hashText } from '../value/hash.ts';
import { levelOf, dependsOnNext, randomDraw, type Analysis } from './analysis.ts';
import type { Code } from './code.ts';
import type { Compiler } from './compiler.ts';
import { needsLazyCode } from './lazySets.ts';
import { byName, withoutLocals, withNames, type ScopeEntry, type Scope } from './scope.ts';
import { isJavaOnly, isStandard, compileStandardOperator } from './standard.ts';

/** Sets of variables are bit masks, in which all variables from this index on share one bit. */
const bitsMax = 30;
/** An operator that reads more variables than this is not memoized. */
const memoizedVariablesMax = 12;

/**
 * Memoizes operators that iterate over a set and take at most one argument. A cached value is used only
 * while every variable that it was computed from is unchanged.
 */
class Memoizer {
  readonly #analysis: Analysis;
  readonly #code: Code;

  constructor(analysis: Analysis, code: Code) {
    this.#analysis = analysis;
    this.#code = code;
  }

  /**
   * Returns the JavaScript names of the variables that the operator reads, or undefined if it
   * should not be memoized.
   */
  variablesRead(
    operator: Operator,
    { isNext, substitution }: Scope,
  ): readonly string[] | undefined {
    if (operator.params.length > 1 || substitution !== undefined) return undefined;
    const { variables, primes, callsParameter } = this.#analysis.operatorDependencies(operator);
    if (primes || callsParameter || !this.#analysis.iterates(operator.body)) return undefined;
    if (variables >>> bitsMax !== 0) return undefined;
    const indexes = Array.from({ length: bitsMax }, (_, i) => i).filter(
      (i) => (variables >> i) & 1,
    );
    return indexes.length > memoizedVariablesMax
      ? undefined
      : indexes.map((i) => `${isNext ? 'n' : 's'}${i}`);
  }

  /** Returns the name of a function that calls `name` only on a cache miss. */
  function(name: string, param: string | undefined, variablesRead: readonly string[]): string {
    const code = this.#code;
    const [wrapper, cache] = [code.fresh('g'), code.fresh('r')];
    code.addTopLevel(`const ${cache} = new RecentResults();`);
    if (variablesRead.length > 0)
      code.addTopLevel(`var ${variablesRead.map((each) => `${cache}${each}`).join(', ')};`);
    const anyVariableChanged = variablesRead
      .map((each) => `${cache}${each} !== ${each}`)
      .join(' || ');
    const cacheKey = param ?? '0';
    code.defineFunction(`${cache}f`, [], () => {
      for (const each of variablesRead) code.add(`${cache}${each} = ${each};`);
      code.add(`${cache}.clear();`);
    });
    code.defineFunction(wrapper, param === undefined ? [] : [param], () => {
      if (variablesRead.length > 0) code.add(`if (${anyVariableChanged}) ${cache}f();`);
      code.add(`const hit = ${cache}.get(${cacheKey});`);
      code.add('if (hit !== undefined) return hit;');
      code.add(`const found = ${name}(${param ?? ''});`);
      // The call may have switched to another state, so the cache is validated again.
      if (variablesRead.length > 0) code.add(`if (${anyVariableChanged}) ${cache}f();`);
      code.add(`return ${cache}.set(${cacheKey}, found);`);
    });
    return wrapper;
  }
}

const inlineDepthMax = 100;
/** The longest definition to inline, in characters: a function has a cost even if it is never called. */
const inlineLengthMax = 500;

/**
 * A lazily computed value: the JavaScript variable that caches it, and the code that computes it.
 */
interface LazyValue {
  readonly js: string;
  readonly lines: string;
  readonly result: string;
}

const cachingThunk = ({ js, lines, result }: LazyValue): string =>
  `(() => {\nif (${js} !== undefined) return ${js};\n${lines}\nreturn (${js} = ${result});\n})`;

/** Returns the id of `Op` if the operator is `LAMBDA a, b : Op(a, b)`. */
export function forwardedParameter({ params, body }: Operator): string | undefined {
  if (body.kind !== 'parameter' || body.args.length !== params.length) return undefined;
  const isSame = body.args.every((arg, i) => arg.kind === 'parameter' && arg.id === params[i]!.id);
  return isSame ? body.id : undefined;
}

export class Calls {
  readonly #c: Compiler;
  readonly #functions = new Map<string, string>();
  readonly #memoizer: Memoizer;
  #inlineDepth = 0;

  constructor(c: Compiler) {
    this.#c = c;
    this.#memoizer = new Memoizer(c.analysis, c.code);
  }

  call(operator: Operator, args: readonly Term[], scope: Scope): string {
    const { analysis } = this.#c;
    const compiled = compileStandardOperator(this.#c, operator, args, scope);
    if (compiled !== undefined) return compiled;
    const entry = scope.names.get(operator.id);
    if (entry !== undefined) return this.#compileReference(entry, args, scope);
    const capturesNoNames =
      analysis.operatorDependencies(operator).free.size === 0 &&
      scope.substitution?.isLocal !== true;
    const primesArgument = this.primesStateArgument(operator, args, scope);
    const takesOperator = operator.params.some(({ arity }) => arity > 0);
    // A recursive operator cannot be inlined. It captures names under a parameterized INSTANCE.
    if ((!capturesNoNames || takesOperator || primesArgument) && analysis.isRecursive(operator))
      return this.#compileReference(this.#localFunction(operator, scope), args, scope);
    const takesLazySet =
      args.some((each) => needsLazyCode(this.#c, each, scope)) && !analysis.isRecursive(operator);
    if (!capturesNoNames || primesArgument || takesOperator || takesLazySet)
      return this.inline(operator, args, scope, withoutLocals(scope));
    const compiledArgs = operator.params.map((_, i) =>
      this.#compileArgument(operator, i, args[i]!, scope),
    );
    const name = this.#sharedFunctionFor(operator, compiledArgs, scope);
    // All programs of a model must agree on the constant, whatever each has drawn before.
    if (analysis.isRandomConstant(operator))
      return `withSeed(${hashText(operator.name.split('!').at(-1)!)}, ${name})`;
    const list = compiledArgs.map(({ js }) => js);
    const isEager = compiledArgs.every(({ scopeEntry }) => scopeEntry.kind === 'value');
    const derived = isEager ? this.#c.memo?.derive(operator, name, list, scope) : undefined;
    return derived ?? `${name}(${list.join(', ')})`;
  }

  /** Whether the operator may prime an argument whose value differs in the next state. */
  primesStateArgument(operator: Operator, args: readonly Term[], scope: Scope): boolean {
    if (!this.#c.analysis.primesArguments(operator)) return false;
    return args.some((each) => this.#c.level(each, scope).readsState);
  }

  isStandard(operator: Operator): boolean {
    return isStandard(operator.name, operator.module) || isJavaOnly(operator);
  }

  parameter(term: Extract<Term, { id: string; args: readonly Term[] }>, scope: Scope): string {
    const entry = scope.names.get(term.id);
    if (entry === undefined)
      throw new UnsupportedError(`${term.name}, which has no value here`, term.span);
    return this.#compileReference(entry, term.args, scope);
  }

  /**
   * Compiles a use of a local name. A value that was computed in another state is recomputed from
   * its source expression.
   */
  #compileReference(entry: ScopeEntry, args: readonly Term[], scope: Scope): string {
    if (entry.kind === 'operator') {
      const { operator } = entry;
      const bodyScope = { ...entry.scope, isNext: scope.isNext };
      return operator.params.length === 0
        ? this.#c.value(operator.body, bodyScope)
        : this.inline(operator, args, scope, bodyScope);
    }
    if (entry.isStale === true || (entry.isNext !== scope.isNext && !entry.isRigid)) {
      if (entry.source === undefined)
        throw new UnsupportedError('a primed name that was already evaluated');
      return this.#c.value(entry.source.term, { ...entry.source.scope, isNext: scope.isNext });
    }
    if (entry.kind === 'value') return entry.js;
    if (entry.kind === 'lazy') return `${entry.js}()`;
    if (entry.kind === 'inlinedLazy') return this.#inlineLazy(entry);
    if (entry.kind === 'callback')
      return `${entry.js}(${args.map((each) => this.#compileThunk(each, scope)).join(', ')})`;
    if (this.primesStateArgument(entry.operator, args, scope))
      throw new UnsupportedError(
        `${entry.operator.name}, which is recursive and primes an argument`,
        entry.operator.span,
      );
    const compiledArgs = args.map((each, i) => {
      if (each.kind === 'operator') return this.#compileCallback(each.operator, scope);
      return this.#c.analysis.isStrict(entry.operator, i)
        ? this.#c.value(each, scope)
        : this.#compileThunk(each, scope);
    });
    return `${entry.js}(${compiledArgs.join(', ')})`;
  }

  /** Compiles the operator argument of a recursive operator to a function that takes thunks. */
  #compileCallback(operator: Operator, scope: Scope): string {
    const { code, analysis } = this.#c;
    // Wrapping a callback at each level of the recursion would take quadratic time.
    const forwarded = scope.names.get(forwardedParameter(operator) ?? '');
    if (forwarded?.kind === 'callback') return forwarded.js;
    const js = code.fresh('f');
    const params = operator.params.map(() => code.fresh('a'));
    code.block(`const ${js} = (${params.join(', ')}) =>`, () => {
      // The arguments are not known here, so they may depend on the state.
      const info = { isNext: scope.isNext, isRigid: false };
      const names = operator.params.map(({ id }, i): [string, ScopeEntry] => [
        id,
        analysis.isStrict(operator, i)
          ? { kind: 'value', js: code.toVariable(`${params[i]}()`), ...info }
          : { kind: 'lazy', js: params[i]!, ...info },
      ]);
      code.add(`return ${this.#c.value(operator.body, withNames(scope, names))};`);
    });
    return js;
  }

  #inlineLazy({ js, lines, result }: Extract<ScopeEntry, { kind: 'inlinedLazy' }>): string {
    if (lines === '') return `(${js} ??= ${result})`;
    this.#c.code.add(`if (${js} === undefined) {\n${lines}\n${js} = ${result};\n}`);
    return js;
  }

  /**
   * Inlines the operator's body. The arguments are resolved in `scope`, and the body in `bodyScope`.
   */
  inline(operator: Operator, args: readonly Term[], scope: Scope, bodyScope: Scope): string {
    if (++this.#inlineDepth > inlineDepthMax)
      throw new UnsupportedError(
        `${operator.name}, which is inlined more than ${inlineDepthMax} calls deep`,
        operator.span,
      );
    try {
      return this.#c.value(operator.body, this.bindParameters(operator, args, scope, bodyScope));
    } finally {
      this.#inlineDepth--;
    }
  }

  /** Binds each parameter to its argument, and returns the scope of the operator's body. */
  bindParameters(operator: Operator, args: readonly Term[], scope: Scope, bodyScope: Scope): Scope {
    const { code, analysis } = this.#c;
    const names = operator.params.map((param, i): [string, ScopeEntry] => {
      const arg = args[i];
      if (arg === undefined) throw new UnsupportedError(`${operator.name} without its arguments`);
      if (param.arity > 0) return [param.id, this.#operatorArgument(arg, scope)];
      const level = this.#c.level(arg, scope);
      // An invariant is compiled as if it were primed, so an action has a meaning only within its ENABLED.
      if (
        scope.isNext &&
        level.mayPrime &&
        (analysis.primesArguments(operator) || analysis.dependencies(arg).primes)
      )
        return [param.id, byName(arg, scope)];
      // An argument that refers to the next state may itself assign that state, so it is not
      // evaluated in advance.
      const mayChange = bodyScope.isSearching && dependsOnNext(level, scope);
      const isDeferred = mayChange || needsLazyCode(this.#c, arg, scope);
      const { js, scopeEntry } = this.#compileArgument(operator, i, arg, scope, isDeferred);
      return [param.id, { ...scopeEntry, js: code.toVariable(js) }];
    });
    return withNames(bodyScope, names);
  }

  #operatorArgument(arg: Term, scope: Scope): ScopeEntry {
    if (arg.kind !== 'operator')
      throw new UnsupportedError(
        'an expression as the argument for an operator parameter',
        arg.span,
      );
    return { kind: 'operator', operator: arg.operator, scope };
  }

  #compileArgument(operator: Operator, index: number, arg: Term, scope: Scope, isDeferred = false) {
    const { analysis } = this.#c;
    const { readsState, mayPrime } = this.#c.level(arg, scope);
    const info = { isNext: scope.isNext, isRigid: !readsState, mayPrime };
    const source = { term: arg, scope };
    if (!isDeferred && (analysis.isStrict(operator, index) || this.#isTrivial(arg, scope))) {
      const js = this.#c.value(arg, scope);
      return { js, scopeEntry: { kind: 'value', js, ...info, source } as const };
    }
    const js = this.#compileThunk(arg, scope);
    return { js, scopeEntry: { kind: 'lazy', js, ...info, source } as const };
  }

  /**
   * Compiles a term to a thunk. The thunk caches its value, unless the search may change it between
   * uses.
   */
  #compileThunk(term: Term, scope: Scope): string {
    if (!this.#mayChange(term, scope)) return cachingThunk(this.#lazyValue(term, scope));
    this.#rejectRepeatedDraw(term);
    return `(${this.#c.thunk(() => this.#c.value(term, scope))})`;
  }

  /** A name that is evaluated at each use would have a different random value each time. */
  #rejectRepeatedDraw(term: Term): void {
    const { analysis } = this.#c;
    if (analysis.dependencies(term).free.has(randomDraw) && !analysis.isBoolean(term))
      throw new UnsupportedError(
        'a name for a RandomElement that depends on the new state',
        term.span,
      );
  }

  #mayChange(term: Term, scope: Scope): boolean {
    return scope.isSearching && dependsOnNext(this.#c.level(term, scope), scope);
  }

  #lazyValue(term: Term, scope: Scope): LazyValue {
    const { code } = this.#c;
    const js = code.fresh('v');
    const compiled = code.capture(() => this.#c.value(term, scope));
    code.add(`let ${js};`);
    return { js, ...compiled };
  }

  /** Whether evaluating the term costs nothing and cannot fail. */
  #isTrivial(term: Term, scope: Scope): boolean {
    if (term.kind === 'number' || term.kind === 'string' || term.kind === 'at') return true;
    if (term.kind === 'parameter') return scope.names.get(term.id)?.kind === 'value';
    // A nullary built-in, such as TRUE, {} or <<>>.
    if (term.kind === 'builtin') return term.args.length === 0;
    return term.kind === 'variable' && !scope.isNext && scope.substitution === undefined;
  }

  #sharedFunctionFor(
    operator: Operator,
    compiledArgs: readonly {
      readonly scopeEntry: Extract<ScopeEntry, { kind: 'value' | 'lazy' }>;
    }[],
    scope: Scope,
  ): string {
    const argumentKinds = compiledArgs.map(
      ({ scopeEntry }) => `${scopeEntry.kind}${scopeEntry.isRigid ? '' : ' of a state'}`,
    );
    const key = [operator.id, scope.isNext, scope.substitution?.key, ...argumentKinds].join('|');
    const cached = this.#functions.get(key);
    if (cached !== undefined) return cached;
    const { code } = this.#c;
    const name = code.fresh('f');
    const params = operator.params.map(() => code.fresh('a'));
    const hasOnlyEagerArguments =
      compiledArgs.every(({ scopeEntry }) => scopeEntry.kind === 'value') &&
      this.#c.trackedSpans === undefined;
    // A cache in front of the operator would hide its reads from the memo.
    const hidesReads =
      this.#c.memo !== undefined && this.#c.analysis.operatorDependencies(operator).readsState;
    const reads =
      hasOnlyEagerArguments && !hidesReads
        ? this.#memoizer.variablesRead(operator, scope)
        : undefined;
    const entryPoint = reads === undefined ? name : this.#memoizer.function(name, params[0], reads);
    this.#functions.set(key, entryPoint);
    const names = operator.params.map(({ id }, i): [string, ScopeEntry] => {
      const { kind, isRigid } = compiledArgs[i]!.scopeEntry;
      return [id, { kind, js: params[i]!, isNext: scope.isNext, isRigid }];
    });
    // A memoized result is reused without entering its branches, so they cannot be counted.
    const { branches } = this.#c;
    if (reads !== undefined) this.#c.branches = undefined;
    code.defineFunction(name, params, () => {
      if (this.#c.analysis.isRecursive(operator)) code.add('spend(1);');
      code.add(`return ${this.#c.value(operator.body, withNames(withoutLocals(scope), names))};`);
    });
    this.#c.branches = branches;
    return entryPoint;
  }

  /**
   * Binds the definitions of a LET, and returns the scope of its body. A definition that may be
   * unused is evaluated lazily.
   */
  bindDefinitions(term: Extract<Term, { kind: 'let' }>, scope: Scope): Scope {
    const { analysis } = this.#c;
    const used = analysis.reachableOperators(term.body);
    let bodyScope = scope;
    for (const operator of term.operators) {
      // An unused definition may refer to names that are never resolved.
      if (!used.has(operator.id)) continue;
      const dependencies = analysis.operatorDependencies(operator);
      if (dependencies.free.size === 0 && (!dependencies.readsState || operator.params.length > 0))
        continue;
      bodyScope = withNames(bodyScope, [
        [operator.id, this.#definition(operator, term.body, bodyScope)],
      ]);
    }
    return bodyScope;
  }

  #definition(operator: Operator, body: Term, scope: Scope): ScopeEntry {
    const { analysis, code } = this.#c;
    const { id, params } = operator;
    if (params.length > 0) {
      if (!analysis.isRecursive(operator)) return { kind: 'operator', operator, scope };
      return this.#localFunction(operator, scope);
    }
    const { readsState, mayPrime } = levelOf(
      analysis,
      analysis.operatorDependencies(operator),
      scope,
    );
    const info = {
      isNext: scope.isNext,
      isRigid: !readsState,
      source: { term: operator.body, scope },
    };
    // A definition that refers to the next state is evaluated again, because that state may have changed.
    if (mayPrime) {
      this.#rejectRepeatedDraw(operator.body);
      return { kind: 'operator', operator, scope };
    }
    if (this.#mayChange(operator.body, scope))
      return {
        kind: 'lazy',
        js: code.toVariable(this.#compileThunk(operator.body, scope)),
        ...info,
      };
    if (analysis.alwaysEvaluates(body, id) && !needsLazyCode(this.#c, operator.body, scope))
      return { kind: 'value', js: code.toVariable(this.#c.value(operator.body, scope)), ...info };
    const lazy = this.#lazyValue(operator.body, scope);
    const isShort = lazy.lines.length + lazy.result.length <= inlineLengthMax;
    if (isShort && this.#c.trackedSpans === undefined)
      return { kind: 'inlinedLazy', ...lazy, ...info };
    return { kind: 'lazy', js: code.toVariable(cachingThunk(lazy)), ...info };
  }

  /** Compiles a recursive operator that captures names or takes operators to a local closure. */
  #localFunction(operator: Operator, scope: Scope): ScopeEntry {
    const { code, analysis } = this.#c;
    const js = code.fresh('f');
    // Each call adds the levels of its operator arguments.
    const dependencies = { ...analysis.operatorDependencies(operator), callsParameter: false };
    const { readsState, mayPrime } = levelOf(analysis, dependencies, scope);
    const info = { isNext: scope.isNext, isRigid: true };
    const params = operator.params.map(() => code.fresh('a'));
    const names = operator.params.map(({ id, arity }, i): [string, ScopeEntry] => {
      if (arity > 0) return [id, { kind: 'callback', js: params[i]!, ...info }];
      const kind = this.#c.analysis.isStrict(operator, i) ? 'value' : 'lazy';
      return [id, { kind, js: params[i]!, ...info }];
    });
    const self: ScopeEntry = {
      kind: 'function',
      js,
      operator,
      ...info,
      isRigid: !readsState,
      mayPrime,
    };
    code.block(`const ${js} = (${params.join(', ')}) =>`, () => {
      const bodyScope = withNames(scope, [...names, [operator.id, self]]);
      code.add('spend(1);');
      code.add(`return ${this.#c.value(operator.body, bodyScope)};`);
    });
    return self;
  }
}
