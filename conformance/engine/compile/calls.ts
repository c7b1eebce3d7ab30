// Compiles operator calls and their arguments.
//
// Invariants:
// - An argument that may be unused is evaluated lazily.
// - An operator that captures no names compiles to a shared function instead of being inlined at
//   each call.

import { UnsupportedError } from '../refused.ts';
import type { Operator, Term } from '../term.ts';
import { levelOf, speaksOfNext, type Analysis } from './analysis.ts';
import type { Code } from './code.ts';
import type { Compiler } from './compiler.ts';
import { bare, withNames, type Named, type Scope } from './scope.ts';
import { isJavaOnly, isStandard, standardOperator } from './standard.ts';

/** Variables beyond this number share a bit. */
const bitsMax = 30;
const readsMax = 12;

/**
 * Memoizes operators that iterate over a set and take at most one argument. A cached value is used only
 * while every variable that it was computed from is unchanged.
 */
class Memoizer {
  readonly #loops = new Map<string, boolean>();

  constructor(
    private readonly analysis: Analysis,
    private readonly code: Code,
  ) {}

  /** Whether the term iterates over a set, directly or through a call. */
  #isLong(term: Term | undefined): boolean {
    if (term === undefined) return false;
    if (term.kind === 'binding') return true;
    if (term.kind === 'let' || term.kind === 'instance') return this.#isLong(term.body);
    if ('args' in term && term.args.some((each) => this.#isLong(each))) return true;
    if (term.kind !== 'call') return false;
    const { id, body, name, module } = term.operator;
    if (isStandard(name, module)) return false;
    const known = this.#loops.get(id);
    if (known !== undefined) return known;
    this.#loops.set(id, false);
    const is = this.#isLong(body);
    this.#loops.set(id, is);
    return is;
  }

  /**
   * Returns the JavaScript names of the variables that the operator reads, or undefined if it
   * should not be memoized.
   */
  reads(operator: Operator, { isNext, substitution }: Scope): readonly string[] | undefined {
    if (operator.params.length > 1 || substitution !== undefined) return undefined;
    const { variables, primes, applies } = this.analysis.needsOfOperator(operator);
    if (primes || applies || !this.#isLong(operator.body)) return undefined;
    if (variables >>> bitsMax !== 0) return undefined;
    const places = Array.from({ length: bitsMax }, (_, i) => i).filter((i) => (variables >> i) & 1);
    return places.length > readsMax ? undefined : places.map((i) => `${isNext ? 'n' : 's'}${i}`);
  }

  /** Returns the name of a function that calls `name` only on a cache miss. */
  function(name: string, param: string | undefined, reads: readonly string[]): string {
    const { code } = this;
    const [own, known] = [code.fresh('g'), code.fresh('r')];
    code.outside(`const ${known} = new Recent();`);
    if (reads.length > 0) code.outside(`var ${reads.map((each) => `${known}${each}`).join(', ')};`);
    const differs = reads.map((each) => `${known}${each} !== ${each}`).join(' || ');
    const given = param ?? '0';
    code.functionNamed(`${known}f`, [], () => {
      for (const each of reads) code.add(`${known}${each} = ${each};`);
      code.add(`${known}.clear();`);
    });
    code.functionNamed(own, param === undefined ? [] : [param], () => {
      if (reads.length > 0) code.add(`if (${differs}) ${known}f();`);
      code.add(`const hit = ${known}.get(${given});`);
      code.add('if (hit !== undefined) return hit;');
      code.add(`const found = ${name}(${param ?? ''});`);
      // The call may have evaluated another state.
      if (reads.length > 0) code.add(`if (${differs}) ${known}f();`);
      code.add(`return ${known}.set(${given}, found);`);
    });
    return own;
  }
}

const inlineMax = 100;
/** The longest definition to inline, in characters: a function has a cost even if it is never called. */
const shortMax = 500;

/**
 * A lazily computed value: the JavaScript variable that caches it, and the code that computes it.
 */
interface Kept {
  readonly js: string;
  readonly lines: string;
  readonly result: string;
}

const keeping = ({ js, lines, result }: Kept): string =>
  `(() => {\nif (${js} !== undefined) return ${js};\n${lines}\nreturn (${js} = ${result});\n})`;

export class Calls {
  readonly #c: Compiler;
  readonly #functions = new Map<string, string>();
  readonly #memoizer: Memoizer;
  #inlined = 0;

  constructor(c: Compiler) {
    this.#c = c;
    this.#memoizer = new Memoizer(c.analysis, c.code);
  }

  call(called: Operator, args: readonly Term[], scope: Scope): string {
    const { declared, analysis } = this.#c;
    const operator = declared.operators.get(called.id) ?? called;
    const value = declared.values.get(called.id);
    if (value !== undefined) return this.#c.literal(value);
    const written = standardOperator(this.#c, operator, args, scope);
    if (written !== undefined) return written;
    const named = scope.names.get(operator.id);
    if (named !== undefined) return this.#named(named, args, scope);
    const isWhole =
      analysis.needsOfOperator(operator).free.size === 0 && scope.substitution?.isLocal !== true;
    const isOfNext = this.primesState(operator, args, scope);
    // Under a parameterized INSTANCE, a recursive operator captures names but cannot be inlined.
    if (
      !isWhole &&
      analysis.isRecursive(operator) &&
      operator.params.every(({ arity }) => arity === 0)
    )
      return this.#named(this.#local(operator, scope), args, scope);
    if (!isWhole || isOfNext || operator.params.some(({ arity }) => arity > 0))
      return this.inline(operator, args, scope, bare(scope));
    const given = operator.params.map((_, i) => this.#argument(operator, i, args[i]!, scope));
    const name = this.#functionOf(operator, given, scope);
    return `${name}(${given.map(({ js }) => js).join(', ')})`;
  }

  /** Whether the operator may prime an argument whose value differs in the next state. */
  primesState(operator: Operator, args: readonly Term[], scope: Scope): boolean {
    if (!this.#c.analysis.primesArguments(operator)) return false;
    return args.some((each) => this.#c.level(each, scope).readsState);
  }

  isStandard(operator: Operator): boolean {
    return isStandard(operator.name, operator.module) || (this.#c.hasHost && isJavaOnly(operator));
  }

  parameter(term: Extract<Term, { id: string; args: readonly Term[] }>, scope: Scope): string {
    const named = scope.names.get(term.id);
    if (named === undefined)
      throw new UnsupportedError(`${term.name}, which has no value here`, term.span);
    return this.#named(named, term.args, scope);
  }

  #named(named: Named, args: readonly Term[], scope: Scope): string {
    if (named.kind === 'operator') {
      const { operator } = named;
      const inside = { ...named.scope, isNext: scope.isNext };
      return operator.params.length === 0
        ? this.#c.value(operator.body, inside)
        : this.inline(operator, args, scope, inside);
    }
    if (named.isStale === true || (named.isNext !== scope.isNext && !named.isRigid)) {
      if (named.source === undefined || named.kind === 'function')
        throw new UnsupportedError('a primed name that was already evaluated');
      return this.#c.value(named.source.term, { ...named.source.scope, isNext: scope.isNext });
    }
    if (named.kind === 'value') return named.js;
    if (named.kind === 'lazy') return `${named.js}()`;
    if (named.kind === 'short') return this.#short(named);
    if (this.primesState(named.operator, args, scope))
      throw new UnsupportedError(
        `${named.operator.name}, which is recursive and primes an argument`,
        named.operator.span,
      );
    const given = args.map((each, i) =>
      this.#c.analysis.isStrict(named.operator, i)
        ? this.#c.value(each, scope)
        : this.#lazy(each, scope),
    );
    return `${named.js}(${given.join(', ')})`;
  }

  #short({ js, lines, result }: Extract<Named, { kind: 'short' }>): string {
    if (lines === '') return `(${js} ??= ${result})`;
    this.#c.code.add(`if (${js} === undefined) {\n${lines}\n${js} = ${result};\n}`);
    return js;
  }

  /**
   * Inlines the operator's body. The arguments are resolved in `scope`, and the body in `inside`.
   */
  inline(operator: Operator, args: readonly Term[], scope: Scope, inside: Scope): string {
    if (++this.#inlined > inlineMax)
      throw new UnsupportedError(
        `${operator.name}, which is recursive and takes an operator argument`,
        operator.span,
      );
    try {
      return this.#c.value(operator.body, this.entered(operator, args, scope, inside));
    } finally {
      this.#inlined--;
    }
  }

  /** Binds each parameter to its argument, and returns the scope of the operator's body. */
  entered(operator: Operator, args: readonly Term[], scope: Scope, inside: Scope): Scope {
    const { code } = this.#c;
    const names = operator.params.map((param, i): [string, Named] => {
      const arg = args[i];
      if (arg === undefined) throw new UnsupportedError(`${operator.name} without its arguments`);
      if (param.arity > 0) return [param.id, this.#operatorGiven(arg, scope)];
      // An argument that refers to the next state may be the one that assigns it.
      const isOpen = inside.isSearching && speaksOfNext(this.#c.level(arg, scope), scope);
      const { js, named } = this.#argument(operator, i, arg, scope, isOpen);
      return [param.id, { ...named, js: code.toVariable(js) }];
    });
    return withNames(inside, names);
  }

  #operatorGiven(arg: Term, scope: Scope): Named {
    if (arg.kind !== 'operator') throw new UnsupportedError('such an argument', arg.span);
    return { kind: 'operator', operator: arg.operator, scope };
  }

  #argument(operator: Operator, index: number, arg: Term, scope: Scope, isOpen = false) {
    const { analysis } = this.#c;
    const { readsState, mayPrime } = this.#c.level(arg, scope);
    const found = { isNext: scope.isNext, isRigid: !readsState, mayPrime };
    const source = { term: arg, scope };
    if (!isOpen && (analysis.isStrict(operator, index) || this.#isSure(arg, scope))) {
      const js = this.#c.value(arg, scope);
      return { js, named: { kind: 'value', js, ...found, source } as const };
    }
    const js = this.#lazy(arg, scope);
    return { js, named: { kind: 'lazy', js, ...found, source } as const };
  }

  /**
   * Compiles a term to a thunk. The thunk caches its value, unless the search may change it between
   * uses.
   */
  #lazy(term: Term, scope: Scope): string {
    if (this.#isOpen(term, scope)) return `(${this.#c.later(() => this.#c.value(term, scope))})`;
    return keeping(this.#kept(term, scope));
  }

  #isOpen(term: Term, scope: Scope): boolean {
    return scope.isSearching && speaksOfNext(this.#c.level(term, scope), scope);
  }

  #kept(term: Term, scope: Scope): Kept {
    const { code } = this.#c;
    const js = code.fresh('v');
    const written = code.apart(() => this.#c.value(term, scope));
    code.add(`let ${js};`);
    return { js, ...written };
  }

  /** Whether evaluating the term costs nothing and cannot fail. */
  #isSure(term: Term, scope: Scope): boolean {
    if (term.kind === 'number' || term.kind === 'string' || term.kind === 'at') return true;
    if (term.kind === 'parameter') return scope.names.get(term.id)?.kind === 'value';
    // A nullary built-in, such as TRUE, {} or <<>>.
    if (term.kind === 'builtin') return term.args.length === 0;
    return term.kind === 'variable' && !scope.isNext && scope.substitution === undefined;
  }

  #functionOf(
    operator: Operator,
    given: readonly { readonly named: Extract<Named, { kind: 'value' | 'lazy' }> }[],
    scope: Scope,
  ): string {
    const modes = given.map(({ named }) => `${named.kind}${named.isRigid ? '' : ' of a state'}`);
    const key = [operator.id, scope.isNext, scope.substitution?.key, ...modes].join('|');
    const known = this.#functions.get(key);
    if (known !== undefined) return known;
    const { code } = this.#c;
    const name = code.fresh('f');
    const params = operator.params.map(() => code.fresh('a'));
    const isPlain =
      given.every(({ named }) => named.kind === 'value') && this.#c.places === undefined;
    const reads = isPlain ? this.#memoizer.reads(operator, scope) : undefined;
    const called = reads === undefined ? name : this.#memoizer.function(name, params[0], reads);
    this.#functions.set(key, called);
    const names = operator.params.map(({ id }, i): [string, Named] => {
      const { kind, isRigid } = given[i]!.named;
      return [id, { kind, js: params[i]!, isNext: scope.isNext, isRigid }];
    });
    code.functionNamed(name, params, () => {
      if (this.#c.analysis.isRecursive(operator)) code.add('spend(1);');
      code.add(`return ${this.#c.value(operator.body, withNames(bare(scope), names))};`);
    });
    return called;
  }

  /**
   * Binds the definitions of a LET, and returns the scope of its body. A definition that may be
   * unused is evaluated lazily.
   */
  defined(term: Extract<Term, { kind: 'let' }>, scope: Scope): Scope {
    const { analysis } = this.#c;
    const reached = analysis.reached(term.body);
    let inside = scope;
    for (const operator of term.operators) {
      // An unused definition may refer to names that are never resolved.
      if (!reached.has(operator.id)) continue;
      const needs = analysis.needsOfOperator(operator);
      if (needs.free.size === 0 && (!needs.readsState || operator.params.length > 0)) continue;
      inside = withNames(inside, [[operator.id, this.#definition(operator, term.body, inside)]]);
    }
    return inside;
  }

  #definition(operator: Operator, body: Term, scope: Scope): Named {
    const { analysis, code } = this.#c;
    const { id, params } = operator;
    if (params.length > 0) {
      if (!analysis.isRecursive(operator)) return { kind: 'operator', operator, scope };
      return this.#local(operator, scope);
    }
    const { readsState, mayPrime } = levelOf(analysis, analysis.needsOfOperator(operator), scope);
    const found = {
      isNext: scope.isNext,
      isRigid: !readsState,
      source: { term: operator.body, scope },
    };
    // A definition that refers to the next state is evaluated again, because that state may have changed.
    if (mayPrime) return { kind: 'operator', operator, scope };
    if (analysis.surely(body, id))
      return { kind: 'value', js: code.toVariable(this.#c.value(operator.body, scope)), ...found };
    if (this.#isOpen(operator.body, scope))
      return { kind: 'lazy', js: code.toVariable(this.#lazy(operator.body, scope)), ...found };
    const kept = this.#kept(operator.body, scope);
    const isShort = kept.lines.length + kept.result.length <= shortMax;
    if (isShort && this.#c.places === undefined) return { kind: 'short', ...kept, ...found };
    return { kind: 'lazy', js: code.toVariable(keeping(kept)), ...found };
  }

  /** Compiles a recursive operator that captures names from its scope to a local closure. */
  #local(operator: Operator, scope: Scope): Named {
    const { code, analysis } = this.#c;
    const js = code.fresh('f');
    const { readsState, mayPrime } = levelOf(analysis, analysis.needsOfOperator(operator), scope);
    const found = { isNext: scope.isNext, isRigid: true };
    const params = operator.params.map(() => code.fresh('a'));
    const names = operator.params.map(({ id, arity, name }, i): [string, Named] => {
      if (arity > 0)
        throw new UnsupportedError(`${operator.name}, which takes ${name}`, operator.span);
      const kind = this.#c.analysis.isStrict(operator, i) ? 'value' : 'lazy';
      return [id, { kind, js: params[i]!, ...found }];
    });
    const own: Named = { kind: 'function', js, operator, ...found, isRigid: !readsState, mayPrime };
    code.block(`const ${js} = (${params.join(', ')}) =>`, () => {
      const inside = withNames(scope, [...names, [operator.id, own]]);
      code.add('spend(1);');
      code.add(`return ${this.#c.value(operator.body, inside)};`);
    });
    return own;
  }
}
