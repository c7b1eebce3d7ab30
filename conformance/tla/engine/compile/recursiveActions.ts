// Compiles the actions that the search cannot inline: recursive operators, and functions whose
// values are actions. Each becomes a closure whose last parameter continues the search. For
// `Pay(n) == IF n = 0 THEN x' = 0 ELSE Pay(n - 1)`, that is roughly:
//
//   const R = (n, then) => { if (n === 0) { n0 = 0; then(); n0 = undefined; } else R(n - 1, then); };
//
// An argument such as a variable to assign, an action or an operator is needed as an expression and
// not as a value. It is "inlined": the closure is compiled for that particular argument.

import type { Operator, Term } from '../term.ts';
import { dependsOnNext } from './analysis.ts';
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
  /** Describes the scope, and how each value is passed. */
  readonly signature: string;
  /** For each inlined argument: its entry in the scope, and what identifies it in the first call. */
  readonly inlined: readonly (readonly unknown[])[];
}

/** A recursion that builds a new action at each level would need a closure for each. */
const closuresPerOperatorMax = 4;

const functionForms = new Set(['$FcnConstructor', '$RecursiveFcnSpec', '$NonRecursiveFcnSpec']);

export class RecursiveActions {
  /** The closures around the code that is being written. */
  readonly #enclosing: Closure[] = [];
  /** The closures of recursive functions, by the entry through which each refers to itself. */
  readonly #functions = new Map<ScopeEntry | undefined, string>();

  constructor(
    private readonly c: Compiler,
    private readonly steps: Search,
  ) {}

  searchCall(call: Extract<Term, { kind: 'call' }>, scope: Scope, then: Continuation): void {
    const { code, calls } = this.c;
    const { operator, args } = call;
    const enclosing = this.#enclosing.filter((each) => each.operator === operator);
    const identities = args.map((arg) => this.#identityIfInlined(operator, arg, scope));
    const bound = calls.bindParameters(operator, args, scope, scope);
    const entries = operator.params.map(({ id }) => bound.names.get(id)!);
    const passed = entries.flatMap((entry, i) =>
      identities[i] || entry.kind === 'operator' ? [] : { ...entry, id: operator.params[i]!.id },
    );
    const kinds = passed.map(({ id, kind, isRigid, mayPrime }) => [id, kind, isRigid, mayPrime]);
    const signature = [scope.isNext, scope.substitution?.key, ...kinds].join();
    let js = enclosing.find(
      (each) =>
        each.signature === signature &&
        identities.every((identity, i) => !identity || each.inlined[i]!.includes(identity)),
    )?.js;
    if (js === undefined) {
      if (enclosing.length === closuresPerOperatorMax) return this.steps.test(call, scope, then);
      js = code.fresh('R');
      const params = passed.map(({ source: _, ...entry }) => ({ ...entry, js: code.fresh('a') }));
      const inlined = entries.map((entry, i) => [entry, identities[i]]);
      const inside = withNames(
        bound,
        params.map((each) => [each.id, each]),
      );
      this.#enclosing.push({ js, operator, signature, inlined });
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

  /** Two arguments with the same identity are the same expression, with the same names in it. */
  #identityIfInlined(operator: Operator, arg: Term, scope: Scope): object | undefined {
    const { analysis } = this.c;
    const isClosed = analysis.dependencies(arg).free.size === 0;
    if (arg.kind === 'operator')
      return scope.names.get(forwardedParameter(arg.operator) ?? '') ?? (isClosed ? arg : {});
    const level = this.c.level(arg, scope);
    const mayBePrimed = level.readsState && analysis.primesArguments(operator);
    if (!mayBePrimed && !dependsOnNext(level, scope)) return undefined;
    if (arg.kind === 'parameter' && arg.args.length === 0)
      return bodyOf(this.c, arg, scope) && scope.names.get(arg.id);
    if (isClosed) return arg;
    return this.#enclosing.some((each) => each.operator === operator) ? undefined : {};
  }

  /** Searches `f[a]` as the body of the function's definition. */
  searchApplication(
    term: Extract<Term, { kind: 'builtin' }>,
    scope: Scope,
    then: Continuation,
  ): void {
    const { c } = this;
    const callWithArgument = (js: string): void =>
      this.#call(js, [c.value(term.args[1]!, scope)], then);
    let [fn, at]: ScopedTerm = [term.args[0]!, scope];
    while (fn.kind !== 'binding' || !functionForms.has(fn.name)) {
      const known = fn.kind === 'parameter' && this.#functions.get(at.names.get(fn.id));
      if (known) return callWithArgument(known);
      const body = enterBody(c, fn, at);
      if (body === undefined) return this.steps.test(term, scope, then);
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
    const { code } = this.c;
    const then = code.fresh('g');
    code.block(`const ${js} = (${[...params, then].join(', ')}) =>`, () => {
      code.add('spend(1);');
      this.steps.search(...enter(), () => code.add(`${then}();`));
    });
  }

  #call(js: string, args: readonly string[], then: Continuation): void {
    const { code } = this.c;
    code.add(`${js}(${[...args, `() => {\n${code.capture(then).lines}\n}`].join(', ')});`);
  }
}
