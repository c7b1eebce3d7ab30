// Compiles an initial predicate or next-state relation to a backtracking search that enumerates its
// solutions as TLC does. The code is written in continuation-passing style: `then` writes whatever
// follows a conjunct that holds.
//
// Invariants:
// - The first conjunct of the form `x' = e` or `x' \in S` assigns a primed variable, and later ones
//   only test it.
// - A formula that holds in two ways yields two steps.

import { UnsupportedError } from '../refused.ts';
import type { Operator, Term } from '../term.ts';
import { string } from '../value/value.ts';
import { domainOf, each, eachInTlcOrder, inAnyOrder, inTlcOrder, takenAll } from './bindings.ts';
import { same } from './builtins.ts';
import type { Compiler } from './compiler.ts';
import { levelOf, speaksOfNext } from './analysis.ts';
import type { Guards, Instrumentation } from './probes.ts';
import { bare, withinEnabled, withNames, type Named, type Scope, type Given } from './scope.ts';
import { refusePlaceholder } from './standard.ts';

type Then = () => void;

/** Returns the scope for the body of an operator that the search enters. */
const inside = (scope: Scope): Scope => ({ ...bare(scope), isSearching: true });

/**
 * Returns the id of the root module's variable that a term resolves to through substitutions, if
 * any.
 */
function rootVariable(term: Term, substitution: Given | undefined): string | undefined {
  if (term.kind !== 'variable') return undefined;
  const by = substitution?.terms.get(term.id);
  return by === undefined ? term.id : rootVariable(by, substitution!.scope.substitution);
}

/** ENABLED ranges over the variables of its own module, so it commutes only with a renaming. */
function isRenaming(c: Compiler, { terms, scope }: Given): boolean {
  const targets = [...terms]
    .filter(([id]) => c.isVariable(id))
    .map(([, by]) => rootVariable(by, scope.substitution));
  return !targets.includes(undefined) && new Set(targets).size === targets.length;
}

/** Compiles `ENABLED action`: whether the action has any step from the scope's state. */
export function enabled(c: Compiler, action: Term, scope: Scope): string {
  if (scope.substitution !== undefined && !isRenaming(c, scope.substitution)) {
    // This fails at run time, not now, because an oracle never evaluates the cfg's invariants.
    const { module, line } = action.span;
    const what = `ENABLED under an INSTANCE that does more than rename variables (${module}.tla:${line})`;
    return `throwUnsupported(${c.literal(string(what))})`;
  }
  const { code } = c;
  const [is, before] = [code.fresh('q'), code.fresh('h')];
  code.add(`let ${is} = false;`);
  code.add(`const ${before} = saveState(${scope.isNext});`);
  code.block('try', () => new Steps(c, `${is} = true;`).all(action, withinEnabled(scope)));
  code.add(`finally { restoreState(${before}); }`);
  return is;
}

const nextValues = (c: Compiler): string =>
  `[${[...c.declared.variables.values()].map((i) => `n${i}`).join(', ')}]`;

/**
 * Returns a variable that holds the array of next states, possibly partial, that `A \cdot B`
 * allows.
 */
export function composed(c: Compiler, [first, second]: readonly Term[], scope: Scope): string {
  if (!c.hasHost || scope.isNext || (scope.substitution !== undefined && !isRenaming(c, scope.substitution)))
    throw new UnsupportedError('\\cdot', first!.span);
  const { code, declared } = c;
  const [middles, ends, before] = [code.toVariable('[]'), code.toVariable('[]'), code.toVariable('saveState(false)')];
  const given = code.toVariable(`${before}.slice(${declared.variables.size})`);
  // As in TLC, A need not mention a variable whose next value is already known.
  const middle = [...declared.variables.values()].map(
    (i) => `n${i} ?? (${given}[${i}] === undefined ? throwUnassigned(${i}) : s${i})`,
  );
  code.block('try', () => {
    new Steps(c, `${middles}.push([${middle.join(', ')}]);`).all(first!, withinEnabled(scope));
    code.block(`for (const middle of ${middles})`, () => {
      code.add(`restoreState([...middle, ...${given}]);`);
      new Steps(c, `${ends}.push(${nextValues(c)});`).completions(
        second!,
        withinEnabled({ ...scope, isNext: true }),
      );
    });
  });
  code.add(`finally { restoreState(${before}); }`);
  return ends;
}

export class Steps {
  readonly #c: Compiler;
  readonly #functions = new Map<string, string>();
  /** The final continuation, which is reached when all conjuncts hold. */
  readonly #found: Then;
  readonly #isInner: boolean;
  readonly #isInOrder: boolean;
  readonly #guards: Guards | undefined;
  readonly #probes: Instrumentation | undefined;

  /** The variables that are certain to have no next value yet. */
  #open: ReadonlySet<number>;

  /**
   * `inner` is set for a search inside an expression, such as ENABLED. It is the statement to run
   * for each step.
   */
  constructor(c: Compiler, inner?: string, guards?: Guards, probes?: Instrumentation) {
    this.#probes = probes;
    this.#c = c;
    this.#guards = guards;
    this.#found = () => c.code.add(inner ?? 'found();');
    this.#isInner = inner !== undefined;
    this.#isInOrder = c.isInTlcOrder && !this.#isInner;
    this.#open = new Set(c.declared.variables.values());
  }

  #with(open: ReadonlySet<number>, write: () => void): void {
    const before = this.#open;
    this.#open = open;
    write();
    this.#open = before;
  }

  /**
   * Writes code that calls `found` once for each solution. An initial predicate is compiled as if
   * it were primed.
   */
  all(term: Term, scope: Scope): void {
    this.#take(term, scope, this.#found);
  }

  /** Like `all`, but some variables may already have their next values. */
  completions(term: Term, scope: Scope): void {
    this.#with(new Set(), () => this.all(term, scope));
  }

  /**
   * Returns the index of the variable if the term denotes its next value, and can therefore be
   * assigned.
   */
  #wanted(term: Term, scope: Scope): number | undefined {
    if (term.kind === 'builtin' && term.name === "'" && !scope.isNext)
      return this.#wanted(term.args[0]!, { ...scope, isNext: true });
    if (term.kind === 'parameter') return this.#wantedBy(scope.names.get(term.id), scope);
    if (!scope.isNext) return undefined;
    if (term.kind === 'variable') {
      const by = scope.substitution?.terms.get(term.id);
      if (by !== undefined) return this.#wanted(by, { ...scope.substitution!.scope, isNext: true });
      return this.#c.declared.variables.get(term.id);
    }
    if (term.kind !== 'call' || term.args.length > 0 || scope.names.has(term.operator.id))
      return undefined;
    if (this.#c.declared.values.has(term.operator.id)) return undefined;
    const { body } = this.#c.declared.operators.get(term.operator.id) ?? term.operator;
    return this.#wanted(body, scope);
  }

  /** An argument may name the variable: `Bump(v) == v' = v + 1`. */
  #wantedBy(named: Named | undefined, scope: Scope): number | undefined {
    if (named === undefined || named.kind === 'operator' || named.source === undefined)
      return undefined;
    return this.#wanted(named.source.term, { ...named.source.scope, isNext: scope.isNext });
  }

  #take(term: Term, scope: Scope, then: Then): void {
    if (this.#probes === undefined) return this.#search(term, scope, then);
    this.#probes.around(this.#c, (...part) => this.#search(...part), [term, scope], then);
  }

  #search(term: Term, scope: Scope, then: Then): void {
    const { places, code } = this.#c;
    if (places !== undefined) code.add(`lastPosition = ${places.push(term.span) - 1};`);
    if (term.kind === 'call') return this.#call(term, scope, then);
    if (term.kind === 'parameter') return this.#given(term, scope, then);
    if (term.kind === 'constant') return this.#constant(term, scope, then);
    if (term.kind === 'let') return this.#take(term.body, this.#c.calls.defined(term, scope), then);
    if (term.kind === 'instance') return this.#take(term.body, this.#c.given(term, scope), then);
    if (term.kind === 'binding' && term.name === '$BoundedExists')
      return (this.#isInOrder ? eachInTlcOrder : each)(this.#c, term.binders, scope, (inside) =>
        this.#take(term.args[0]!, inside, then),
      );
    if (
      term.kind === 'binding' &&
      term.name === '$BoundedForall' &&
      this.#speaksOfNext(term, scope)
    )
      return this.#forall(term, scope, then);
    if (term.kind !== 'builtin') return this.#test(term, scope, then);
    return this.#builtin(term, scope, then);
  }

  /** An INSTANCE or the cfg may substitute an action for a constant operator. */
  #constant(term: Extract<Term, { id: string }>, scope: Scope, then: Then): void {
    const { code, calls, declared } = this.#c;
    const { id, args, span } = term;
    const by = scope.substitution?.terms.get(id);
    if (by?.kind === 'operator') {
      const outside = { ...scope.substitution!.scope, isNext: scope.isNext, isSearching: true };
      return code.block('', () =>
        this.#take(by.operator.body, calls.entered(by.operator, args, scope, outside), then),
      );
    }
    const operator = by === undefined ? declared.operators.get(id) : undefined;
    if (operator === undefined) return this.#test(term, scope, then);
    return this.#call({ kind: 'call', operator, args, span }, scope, then);
  }

  /** Searches a parameter, whose argument may be an action or an operator that returns one. */
  #given(
    term: Extract<Term, { id: string; args: readonly Term[] }>,
    scope: Scope,
    then: Then,
  ): void {
    const { code, calls, analysis } = this.#c;
    const named = scope.names.get(term.id);
    const searching = { isNext: scope.isNext, isSearching: true };
    if (named?.kind === 'operator') {
      const { operator } = named;
      const level = levelOf(analysis, analysis.needsOfOperator(operator), named.scope);
      if (!speaksOfNext(level, scope)) return this.#test(term, scope, then);
      const within = { ...named.scope, ...searching };
      return code.block('', () =>
        this.#take(operator.body, calls.entered(operator, term.args, scope, within), then),
      );
    }
    if (named?.source === undefined || !this.#speaksOfNext(term, scope))
      return this.#test(term, scope, then);
    return this.#take(named.source.term, { ...named.source.scope, ...searching }, then);
  }

  #test(term: Term, scope: Scope, then: Then): void {
    this.#c.code.block(`if (${this.#guard(term, scope)})`, then);
  }

  #guard(term: Term, scope: Scope, isBranch = false): string {
    const truth = this.#c.truth(term, scope);
    return this.#guards?.reporting(this.#c, term, truth, isBranch) ?? truth;
  }

  #builtin(term: Extract<Term, { kind: 'builtin' }>, scope: Scope, then: Then): void {
    const { name, args } = term;
    const [first, second, third] = args;
    switch (name) {
      case '\\land':
      case '$ConjList':
        return this.#each(args, scope, then);
      case '\\lor':
      case '$DisjList':
        return this.#ways(
          args.map((each) => (next) => this.#take(each, scope, next)),
          then,
        );
      case '=>':
        return this.#if(first!, scope, then, (next) => this.#take(second!, scope, next), undefined);
      case '$IfThenElse':
        return this.#if(
          ...([first!, scope, then] as const),
          (next) => this.#take(second!, scope, next),
          (next) => this.#take(third!, scope, next),
        );
      case '$Case':
        return this.#cases(args, scope, then);
      case '=':
        return this.#equal(term, scope, then);
      case '\\in':
        return this.#in(term, scope, then);
      case 'UNCHANGED':
        return this.#unchanged(first!, scope, then);
      case '$SquareAct':
        return this.#ways(
          [
            (next) => this.#take(first!, scope, next),
            (next) => this.#take(same(second!, term), scope, next),
          ],
          then,
        );
      case '$AngleAct':
        return this.#take(first!, scope, () => {
          const truth = this.#c.truth(same(second!, term), scope);
          this.#c.code.block(`if (!${truth})`, then);
        });
      case '\\cdot':
        return this.#composed(args, scope, then);
      default:
        return this.#test(term, scope, then);
    }
  }

  #composed(actions: readonly Term[], scope: Scope, then: Then): void {
    const { code } = this.#c;
    const next = nextValues(this.#c);
    const before = code.toVariable(next);
    code.block(`for (${next} of ${composed(this.#c, actions, scope)})`, () =>
      this.#with(new Set(), then),
    );
    code.add(`${next} = ${before};`);
  }

  #speaksOfNext(term: Term, scope: Scope): boolean {
    return speaksOfNext(this.#c.level(term, scope), scope);
  }

  /** Searches `\A` as the conjunction of its body over all elements. */
  #forall(term: Extract<Term, { kind: 'binding' }>, scope: Scope, then: Then): void {
    const { code } = this.#c;
    const [set, next, i, x] = ['t', 'g', 'i', 'x'].map((letter) => code.fresh(letter));
    const over = domainOf(this.#c, term.binders, scope);
    const items = this.#isInOrder ? `sortedElements(${over}, tlcOrder)` : `elements(${over})`;
    code.add(`const ${set} = ${items};`);
    code.block(`const ${next} = (${i}) =>`, () => {
      code.block(`if (${i} === ${set}.length)`, () => this.#with(new Set(), then));
      code.block('else', () => {
        code.add(`const ${x} = ${set}[${i}];`);
        const each = takenAll(this.#c, term.binders, x!, scope);
        this.#with(new Set(), () =>
          this.#take(term.args[0]!, each, () => code.add(`${next}(${i} + 1);`)),
        );
      });
    });
    code.add(`${next}(0);`);
  }

  #each([first, ...others]: readonly Term[], scope: Scope, then: Then): void {
    if (first === undefined) return then();
    this.#take(first, scope, () => this.#each(others, scope, then));
  }

  /** Emits a continuation once, as a closure, so that several branches can share it. */
  #once(then: Then, write: (then: Then) => void): void {
    if (then === this.#found) return write(then);
    const { code } = this.#c;
    const name = code.fresh('g');
    // The branches may have assigned different variables, so none is known to be unassigned.
    code.block(`const ${name} = () =>`, () => this.#with(new Set(), then));
    write(() => code.add(`${name}();`));
  }

  #ways(ways: readonly ((then: Then) => void)[], then: Then): void {
    this.#once(then, (next) => {
      for (const way of ways) this.#c.code.block('', () => way(next));
    });
  }

  #if(
    condition: Term,
    scope: Scope,
    then: Then,
    yes: (then: Then) => void,
    no: ((then: Then) => void) | undefined,
  ): void {
    const { code } = this.#c;
    this.#once(then, (next) => {
      code.block(`if (${this.#guard(condition, scope, true)})`, () => yes(next));
      code.block('else', () => (no === undefined ? next() : no(next)));
    });
  }

  #cases([first, ...others]: readonly Term[], scope: Scope, then: Then): void {
    const { code } = this.#c;
    if (first?.kind !== 'builtin') return code.add('throwNoCaseArm();');
    const [condition, value] = first.args;
    if (condition!.kind === 'string') return this.#take(value!, scope, then);
    this.#if(
      ...([condition!, scope, then] as const),
      (next) => this.#take(value!, scope, next),
      (next) => this.#cases(others, scope, next),
    );
  }

  /** Assigns the variable's next value, or compares with it if it is already assigned. */
  #bind(variable: number, js: string, then: Then): void {
    const { code } = this.#c;
    if (this.#open.has(variable)) {
      code.add(`n${variable} = ${js};`);
      this.#with(new Set([...this.#open].filter((each) => each !== variable)), then);
      return code.add(`n${variable} = undefined;`);
    }
    const [value, old] = [code.toVariable(js), code.fresh('w')];
    code.add(`const ${old} = n${variable};`);
    code.add(`if (${old} === undefined) n${variable} = ${value};`);
    code.block(`if (${old} === undefined || equal(${old}, ${value}))`, then);
    code.add(`n${variable} = ${old};`);
  }

  #equal(term: Extract<Term, { kind: 'builtin' }>, scope: Scope, then: Then): void {
    const variable = this.#wanted(term.args[0]!, scope);
    if (variable === undefined) return this.#test(term, scope, then);
    this.#c.code.block('', () => this.#bind(variable, this.#c.value(term.args[1]!, scope), then));
  }

  #in(term: Extract<Term, { kind: 'builtin' }>, scope: Scope, then: Then): void {
    const variable = this.#wanted(term.args[0]!, scope);
    if (variable === undefined) return this.#test(term, scope, then);
    const { code } = this.#c;
    this.#once(then, (next) => {
      const set = code.toVariable(this.#c.value(term.args[1]!, scope));
      code.block(`if (n${variable} !== undefined)`, () => {
        code.block(`if (isIn(n${variable}, ${set}))`, next);
      });
      const items = (this.#isInOrder ? inTlcOrder : inAnyOrder)(this.#c, term.args[1]!, set);
      code.block(`else for (const each of ${this.#c.choices(items)})`, () => {
        code.add(`spend(1); n${variable} = each;`);
        next();
        code.add(`n${variable} = undefined;`);
      });
    });
  }

  #unchanged(term: Term, scope: Scope, then: Then): void {
    if (term.kind === 'builtin' && term.name === '$Tuple') {
      return this.#parts(term.args, scope, then);
    }
    const isName = term.kind === 'call' && term.args.length === 0;
    if (isName && this.#c.declared.values.has(term.operator.id)) return then();
    if (isName && !scope.names.has(term.operator.id)) {
      const { body } = this.#c.declared.operators.get(term.operator.id) ?? term.operator;
      return this.#unchanged(body, inside(scope), then);
    }
    if (term.kind === 'instance')
      return this.#unchanged(term.body, this.#c.given(term, scope), then);
    const variable = this.#wanted(term, { ...scope, isNext: true });
    if (variable === undefined) return this.#test(same(term, term), scope, then);
    this.#c.code.block('', () => this.#bind(variable, `s${variable}`, then));
  }

  #parts([first, ...others]: readonly Term[], scope: Scope, then: Then): void {
    if (first === undefined) return then();
    this.#unchanged(first, scope, () => this.#parts(others, scope, then));
  }

  #call(term: Extract<Term, { kind: 'call' }>, scope: Scope, then: Then): void {
    const { declared, analysis, calls } = this.#c;
    const { args } = term;
    const operator = declared.operators.get(term.operator.id) ?? term.operator;
    const named = scope.names.get(operator.id);
    if (named !== undefined && named.kind !== 'operator') return this.#test(term, scope, then);
    const isStandard = calls.isStandard(operator) || declared.values.has(operator.id);
    if (isStandard || analysis.isRecursive(operator)) return this.#test(term, scope, then);
    refusePlaceholder(operator, term.span);
    const within =
      named === undefined
        ? inside(scope)
        : { ...named.scope, isNext: scope.isNext, isSearching: true };
    const isWhole =
      named === undefined &&
      operator.params.every(({ arity }) => arity === 0) &&
      scope.substitution?.isLocal !== true &&
      !calls.primesState(operator, args, scope) &&
      !args.some((arg) => this.#speaksOfNext(arg, scope)) &&
      !args.some((arg) => this.#wanted(arg, { ...scope, isNext: true }) !== undefined);
    if (
      then !== this.#found ||
      this.#isInner ||
      this.#probes !== undefined ||
      !isWhole ||
      analysis.needsOfOperator(operator).free.size > 0
    ) {
      const { code } = this.#c;
      return code.block('', () =>
        this.#take(operator.body, calls.entered(operator, args, scope, within), then),
      );
    }
    this.#function(operator, args, scope);
  }

  /**
   * Compiles an action in tail position to a function of its own, because V8 optimizes short
   * functions better.
   */
  #function(operator: Operator, args: readonly Term[], scope: Scope): void {
    const { code, calls } = this.#c;
    const entered = calls.entered(operator, args, scope, inside(scope));
    const given = operator.params.map(({ id }) => entered.names.get(id) as Named & { js: string });
    const modes = given.map((each) => ('isRigid' in each ? `${each.kind} ${each.isRigid}` : ''));
    const isOpen = this.#open.size === this.#c.declared.variables.size;
    const key = [operator.id, scope.isNext, scope.substitution?.key, isOpen, ...modes].join('|');
    let name = this.#functions.get(key);
    if (name === undefined) {
      const own = (name = code.fresh('A'));
      this.#functions.set(key, own);
      const params = given.map(() => code.fresh('a'));
      const names = given.map((each, i): [string, Named] => {
        const { source: _, ...rest } = { source: undefined, ...each };
        return [operator.params[i]!.id, { ...rest, js: params[i]! } as Named];
      });
      code.functionNamed(own, params, () =>
        this.#with(isOpen ? this.#open : new Set(), () =>
          this.#take(operator.body, withNames(inside(scope), names), this.#found),
        ),
      );
    }
    code.add(`${name}(${given.map(({ js }) => js).join(', ')});`);
  }
}
