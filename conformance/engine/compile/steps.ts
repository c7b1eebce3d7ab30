// The next-state relation as a search: every way to make it true, as TLC goes through them. Invariants: a primed
// variable takes the value of the first conjunct that says `x' = e` or `x' \in S`, and later ones are tests; what is
// true in two ways gives two steps.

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

/** Within an operator that the search goes into. */
const inside = (scope: Scope): Scope => ({ ...bare(scope), isSearching: true });

/** The variable of the root module that a substituted expression is, if it is one. */
function rootVariable(term: Term, given: Given | undefined): string | undefined {
  if (term.kind !== 'variable') return undefined;
  const by = given?.terms.get(term.id);
  return by === undefined ? term.id : rootVariable(by, given!.scope.given);
}

/** ENABLED ranges over the variables of its own module, so it commutes only with a renaming. */
function isRenaming(c: Compiler, { terms, scope }: Given): boolean {
  const targets = [...terms]
    .filter(([id]) => c.isVariable(id))
    .map(([, by]) => rootVariable(by, scope.given));
  return !targets.includes(undefined) && new Set(targets).size === targets.length;
}

/** Whether there is a step at all, from the state that the scope speaks of. */
export function enabled(c: Compiler, action: Term, scope: Scope): string {
  if (scope.given !== undefined && !isRenaming(c, scope.given)) {
    // Only when it is evaluated: an oracle never evaluates the cfg's invariants.
    const { module, line } = action.span;
    const what = `ENABLED under an INSTANCE that does more than rename variables (${module}.tla:${line})`;
    return `refuse(${c.literal(string(what))})`;
  }
  const { code } = c;
  const [is, before] = [code.fresh('q'), code.fresh('h')];
  code.add(`let ${is} = false;`);
  code.add(`const ${before} = leave(${scope.isNext});`);
  code.block('try', () => new Steps(c, `${is} = true;`).all(action, withinEnabled(scope)));
  code.add(`finally { comeBack(${before}); }`);
  return is;
}

const nextValues = (c: Compiler): string =>
  `[${[...c.declared.variables.values()].map((i) => `n${i}`).join(', ')}]`;

/** Names an array of the next states, perhaps partial, that `A \cdot B` allows. */
export function composed(c: Compiler, [first, second]: readonly Term[], scope: Scope): string {
  if (!c.hasHost || scope.isNext || (scope.given !== undefined && !isRenaming(c, scope.given)))
    throw new UnsupportedError('\\cdot', first!.span);
  const { code, declared } = c;
  const [middles, ends, before] = [code.name('[]'), code.name('[]'), code.name('leave(false)')];
  const given = code.name(`${before}.slice(${declared.variables.size})`);
  // As in TLC, A need not mention a variable whose next value is already known.
  const middle = [...declared.variables.values()].map(
    (i) => `n${i} ?? (${given}[${i}] === undefined ? lacks(${i}) : s${i})`,
  );
  code.block('try', () => {
    new Steps(c, `${middles}.push([${middle.join(', ')}]);`).all(first!, withinEnabled(scope));
    code.block(`for (const middle of ${middles})`, () => {
      code.add(`comeBack([...middle, ...${given}]);`);
      new Steps(c, `${ends}.push(${nextValues(c)});`).completions(
        second!,
        withinEnabled({ ...scope, isNext: true }),
      );
    });
  });
  code.add(`finally { comeBack(${before}); }`);
  return ends;
}

export class Steps {
  readonly #c: Compiler;
  readonly #functions = new Map<string, string>();
  /** Where a step is whole: nothing is left to be made true. */
  readonly #found: Then;
  readonly #isInner: boolean;
  readonly #isInOrder: boolean;
  readonly #guards: Guards | undefined;
  readonly #probes: Instrumentation | undefined;

  /** Variables that have no next value yet, for certain. */
  #open: ReadonlySet<number>;

  /** Steps within an expression end in a line of their own there. */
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

  /** Writes what calls `found` once for each way. An initial predicate speaks of the next state alone. */
  all(term: Term, scope: Scope): void {
    this.#take(term, scope, this.#found);
  }

  /** Like `all`, where some variables may have their values already. */
  completions(term: Term, scope: Scope): void {
    this.#with(new Set(), () => this.all(term, scope));
  }

  /** The variable that a term names, in the state that is looked for. */
  #wanted(term: Term, scope: Scope): number | undefined {
    if (term.kind === 'builtin' && term.name === "'" && !scope.isNext)
      return this.#wanted(term.args[0]!, { ...scope, isNext: true });
    if (term.kind === 'parameter') return this.#wantedBy(scope.names.get(term.id), scope);
    if (!scope.isNext) return undefined;
    if (term.kind === 'variable') {
      const by = scope.given?.terms.get(term.id);
      if (by !== undefined) return this.#wanted(by, { ...scope.given!.scope, isNext: true });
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
    if (named === undefined || named.kind === 'operator' || named.of === undefined)
      return undefined;
    return this.#wanted(named.of.term, { ...named.of.scope, isNext: scope.isNext });
  }

  #take(term: Term, scope: Scope, then: Then): void {
    if (this.#probes === undefined) return this.#search(term, scope, then);
    this.#probes.around(this.#c, (...part) => this.#search(...part), [term, scope], then);
  }

  #search(term: Term, scope: Scope, then: Then): void {
    const { places, code } = this.#c;
    if (places !== undefined) code.add(`near = ${places.push(term.span) - 1};`);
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
    const by = scope.given?.terms.get(id);
    if (by?.kind === 'operator') {
      const outside = { ...scope.given!.scope, isNext: scope.isNext, isSearching: true };
      return code.block('', () =>
        this.#take(by.operator.body, calls.entered(by.operator, args, scope, outside), then),
      );
    }
    const operator = by === undefined ? declared.operators.get(id) : undefined;
    if (operator === undefined) return this.#test(term, scope, then);
    return this.#call({ kind: 'call', operator, args, span }, scope, then);
  }

  /** An action, or an operator that makes one, may be an argument. */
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
    if (named?.of === undefined || !this.#speaksOfNext(term, scope))
      return this.#test(term, scope, then);
    return this.#take(named.of.term, { ...named.of.scope, ...searching }, then);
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
    const before = code.name(next);
    code.block(`for (${next} of ${composed(this.#c, actions, scope)})`, () =>
      this.#with(new Set(), then),
    );
    code.add(`${next} = ${before};`);
  }

  #speaksOfNext(term: Term, scope: Scope): boolean {
    return speaksOfNext(this.#c.level(term, scope), scope);
  }

  /** All elements, one after the other. */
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

  /** Several ways to go on to one place: it is written once. */
  #once(then: Then, write: (then: Then) => void): void {
    if (then === this.#found) return write(then);
    const { code } = this.#c;
    const name = code.fresh('g');
    // By then each way may have given values to others.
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
    if (first?.kind !== 'builtin') return code.add('noCase();');
    const [condition, value] = first.args;
    if (condition!.kind === 'string') return this.#take(value!, scope, then);
    this.#if(
      ...([condition!, scope, then] as const),
      (next) => this.#take(value!, scope, next),
      (next) => this.#cases(others, scope, next),
    );
  }

  /** The variable takes the value, or has it already. */
  #bind(variable: number, js: string, then: Then): void {
    const { code } = this.#c;
    if (this.#open.has(variable)) {
      code.add(`n${variable} = ${js};`);
      this.#with(new Set([...this.#open].filter((each) => each !== variable)), then);
      return code.add(`n${variable} = undefined;`);
    }
    const [value, old] = [code.name(js), code.fresh('w')];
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
      const set = code.name(this.#c.value(term.args[1]!, scope));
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
      scope.given?.isLocal !== true &&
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

  /** An operator that ends steps is a function of its own: short ones are fast. */
  #function(operator: Operator, args: readonly Term[], scope: Scope): void {
    const { code, calls } = this.#c;
    const entered = calls.entered(operator, args, scope, inside(scope));
    const given = operator.params.map(({ id }) => entered.names.get(id) as Named & { js: string });
    const modes = given.map((each) => ('isRigid' in each ? `${each.kind} ${each.isRigid}` : ''));
    const isOpen = this.#open.size === this.#c.declared.variables.size;
    const key = [operator.id, scope.isNext, scope.given?.key, isOpen, ...modes].join('|');
    let name = this.#functions.get(key);
    if (name === undefined) {
      const own = (name = code.fresh('A'));
      this.#functions.set(key, own);
      const params = given.map(() => code.fresh('a'));
      const names = given.map((each, i): [string, Named] => {
        const { of: _, ...rest } = { of: undefined, ...each };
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
