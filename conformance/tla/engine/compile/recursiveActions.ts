// Compiles the actions that the search cannot inline: recursive operators, and functions whose
// values are actions. Each becomes a closure whose last parameter continues the search. For
// `Pay(n) == IF n = 0 THEN x' = 0 ELSE Pay(n - 1)`, that is roughly:
//
//   const R = (n, then) => { if (n === 0) { n0 = 0; then(); n0 = undefined; } else R(n - 1, then); };
//
// An argument such as a variable to assign, an action or an operator is needed as an expression and
// not as a value. It is "inlined": the closure is compiled for that particular argument.

import type { Operator, Term } from '../term.ts';
import { dependsOnNext, type Dependencies } from './analysis.ts';
import { bindArgument, domainOf } from './bindings.ts';
import { forwardedParameter } from './calls.ts';
import type { Compiler } from './compiler.ts';
import { bodyOf, enterBody, type ScopedTerm } from './definitions.ts';
import { byName, withNames, type Scope, type ScopeEntry } from './scope.ts';

type Continuation = () => void;

/** The parts of the search that are needed here. They assume of no variable that it is unassigned. */
interface Search {
  search(term: Term, scope: Scope, then: Continuation): void;
  /** Evaluates an action that cannot be searched. */
  test(term: Term, scope: Scope, then: Continuation): void;
}

interface Closure {
  readonly js: string;
  readonly operator: Operator;
  /** Everything for which the closure was compiled. Only a call with the same key may use it. */
  readonly key: readonly unknown[];
}

/** A recursion that builds a new action at each level would need a closure for each. */
const closuresPerOperatorMax = 4;

const functionForms = new Set(['$FcnConstructor', '$RecursiveFcnSpec', '$NonRecursiveFcnSpec']);

/** A LET or an INSTANCE may be entered again within itself, and then rebinds the same names. */
const meaningsOf = ({ free }: Dependencies, { names, substitution }: Scope): unknown[] => [
  substitution?.isLocal ? substitution : substitution?.key,
  ...[...free].map((id) => names.get(id)),
];

export class RecursiveActions {
  /** The closures around the code that is being written. */
  readonly #enclosing: Closure[] = [];
  /** The closures of recursive functions, by the entry through which each refers to itself. */
  readonly #functions = new Map<ScopeEntry | undefined, string>();
  readonly #c: Compiler;
  readonly #steps: Search;

  constructor(c: Compiler, steps: Search) {
    this.#c = c;
    this.#steps = steps;
  }

  searchCall(call: Extract<Term, { kind: 'call' }>, scope: Scope, then: Continuation): void {
    const { code, calls, analysis } = this.#c;
    const { operator, args } = call;
    const enclosing = this.#enclosing.filter((each) => each.operator === operator);
    const identities = args.map(
      (arg) => this.#isInlined(operator, arg, scope) && this.#identityOf(arg, scope),
    );
    const bound = calls.bindParameters(operator, args, scope, scope);
    const entries = operator.params.map(({ id }) => bound.names.get(id)!);
    const passed = entries.flatMap((entry, i) =>
      identities[i] || entry.kind === 'operator' ? [] : { ...entry, id: operator.params[i]!.id },
    );
    const key = [
      scope.isNext,
      ...meaningsOf(analysis.operatorDependencies(operator), scope),
      ...passed.map((each) => [each.id, each.kind, each.isRigid, each.mayPrime].join()),
      ...identities.flat(),
    ];
    let js = enclosing.find((each) => each.key.every((part, i) => part === key[i]))?.js;
    if (js === undefined) {
      if (enclosing.length === closuresPerOperatorMax) return this.#steps.test(call, scope, then);
      js = code.fresh('R');
      const params = passed.map(({ source: _, ...entry }) => ({ ...entry, js: code.fresh('a') }));
      const inside = withNames(
        bound,
        params.map((each) => [each.id, each]),
      );
      this.#enclosing.push({ js, operator, key });
      this.#define(
        js,
        params.map((each) => each.js),
        () => [operator.body, inside],
      );
      this.#enclosing.pop();
    }
    this.#call(
      js,
      passed.map((each) => each.js),
      then,
    );
  }

  #isInlined(operator: Operator, arg: Term, scope: Scope): boolean {
    const { analysis } = this.#c;
    if (arg.kind === 'operator') return true;
    const level = this.#c.level(arg, scope);
    const mayBePrimed = level.readsState && analysis.primesArguments(operator);
    if (!mayBePrimed && !dependsOnNext(level, scope)) return false;
    if (arg.kind === 'parameter' && arg.args.length === 0)
      return bodyOf(this.#c, arg, scope) !== undefined;
    const isFirstCall = this.#enclosing.every((each) => each.operator !== operator);
    return isFirstCall || analysis.dependencies(arg).free.size === 0;
  }

  /** The expression that was first passed as this argument, and the meanings of its names. */
  #identityOf(arg: Term, scope: Scope): unknown[] {
    const source = arg.kind === 'parameter' && arg.args.length === 0 && bodyOf(this.#c, arg, scope);
    if (source) return this.#identityOf(...source);
    const meanings = meaningsOf(this.#c.analysis.dependencies(arg), scope);
    if (arg.kind !== 'operator') return [arg, ...meanings];
    const forwarded = scope.names.get(forwardedParameter(arg.operator) ?? '');
    return forwarded?.kind === 'operator'
      ? this.#identityOf({ ...arg, operator: forwarded.operator }, forwarded.scope)
      : [arg.operator, ...meanings];
  }

  /** Searches `f[a]` as the body of the function's definition. */
  searchApplication(
    term: Extract<Term, { kind: 'builtin' }>,
    scope: Scope,
    then: Continuation,
  ): void {
    const c = this.#c;
    const callWithArgument = (js: string): void =>
      this.#call(js, [c.value(term.args[1]!, scope)], then);
    let [fn, at]: ScopedTerm = [term.args[0]!, scope];
    while (fn.kind !== 'binding' || !functionForms.has(fn.name)) {
      const known = fn.kind === 'parameter' && this.#functions.get(at.names.get(fn.id));
      if (known) return callWithArgument(known);
      const body = enterBody(c, fn, at);
      if (body === undefined) return this.#steps.test(term, scope, then);
      [fn, at] = body;
    }
    const [js, argument, body] = [c.code.fresh('R'), c.code.fresh('x'), fn.args[0]!];
    const self = byName(fn, at);
    this.#functions.set(self, js);
    const ownNames = fn.binders.flatMap(({ domain, params }) => (domain ? [] : params));
    const inside = withNames(
      at,
      ownNames.map(({ id }) => [id, self]),
    );
    const binders = fn.binders.filter(({ domain }) => domain !== undefined);
    this.#define(js, [argument], () => {
      c.code.add(`checkArgument(${argument}, ${domainOf(c, binders, inside)});`);
      return [body, bindArgument(c, binders, argument, inside)];
    });
    callWithArgument(js);
  }

  #define(js: string, params: readonly string[], enter: () => ScopedTerm): void {
    const { code } = this.#c;
    const then = code.fresh('g');
    code.block(`const ${js} = (${[...params, then].join(', ')}) =>`, () => {
      code.add('spend(1);');
      this.#steps.search(...enter(), () => code.add(`${then}();`));
    });
  }

  #call(js: string, args: readonly string[], then: Continuation): void {
    const { code } = this.#c;
    code.add(`${js}(${[...args, `() => {\n${code.capture(then).lines}\n}`].join(', ')});`);
  }
}
