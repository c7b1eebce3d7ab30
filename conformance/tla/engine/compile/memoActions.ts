// Compiles the next-state relation for the memo (conformance/tla/engine/memo/memo.ts). For
//
//   Ask(p) == /\ pc[p] = "idle"
//             /\ pc' = [pc EXCEPT ![p] = "waiting"]
//             /\ msgs' = msgs \cup {p}
//   Next == \E p \in Procs : Ask(p)
//
// it generates this code, shown with comments and without its blocks and backtracking:
//
//   function M2(x1) {                                             // Ask(p)
//     currentAction = 0;
//     if (equalsAtom(memo.read(memo.select(s0, 0, x1)), k0)) {    // pc[p] = "idle"
//       const t3 = memo.update(s0, [x1], 18, k1);                 // 18 is `replace`
//       n0 = t3;
//       const t5 = memo.update(s1, [], 21, new SetValue([x1]));   // 21 is `union`
//       n1 = t5;
//       addSuccessor();
//     }
//   }
//
// The loop over Procs then calls `memo.search(0, M2, [x1])`. A function such as M2, whose results
// the memo remembers for each list of arguments, is a "site". Next is split into nested sites at its
// disjunctions, IFs and quantifiers, up to the first conjunct that may assign a variable. A site such
// as one label of a PlusCal process, or the handling of one message, then reads little of the state.
//
// Invariants:
// - The successors are found in the same order as by steps.ts alone.
// - A site starts with no variable assigned, and includes all conjuncts that follow it. Its
//   arguments are the quantified names, from which it binds all other names again.

import type { Term } from '../term.ts';
import { forEachBinding, forEachInTlcOrder } from './bindings.ts';
import type { Compiler } from './compiler.ts';
import { boundName, type MemoSites } from './memoSites.ts';
import type { NextActions } from './nextActions.ts';
import { withNames, withoutLocals, type Scope } from './scope.ts';
import { SearchCompiler } from './steps.ts';

/**
 * The LETs, calls and INSTANCEs around a term, innermost first. A site is a top-level function and
 * cannot see its caller's variables, so it calls each `enter` to emit those bindings again.
 */
interface Context {
  readonly outer: Context | undefined;
  readonly enter: (outerScope: Scope) => Scope;
}

interface Conjunct {
  readonly term: Term;
  readonly context: Context;
}

/** The generated function that is being written. */
interface Frame {
  readonly params: readonly string[];
  readonly scopes: Map<Context, Scope>;
}

/** Splitting copies the conjuncts that follow a disjunction, so it could grow exponentially. */
const sitesMax = 2_000;

export class MemoActions {
  readonly #c: Compiler;
  readonly #sites: MemoSites;
  readonly #nextActions: NextActions;
  readonly #rootScope: Scope;

  constructor(c: Compiler, sites: MemoSites, nextActions: NextActions, rootScope: Scope) {
    this.#c = c;
    this.#sites = sites;
    this.#nextActions = nextActions;
    this.#rootScope = rootScope;
  }

  writeSolutions(term: Term): void {
    const context: Context = { outer: undefined, enter: (scope) => scope };
    this.#write([{ term, context }], { params: [], scopes: new Map() });
  }

  #scopeOf(context: Context | undefined, frame: Frame): Scope {
    if (context === undefined) return this.#rootScope;
    const scope = frame.scopes.get(context) ?? context.enter(this.#scopeOf(context.outer, frame));
    frame.scopes.set(context, scope);
    return scope;
  }

  #search(conjuncts: readonly Conjunct[], frame: Frame, then?: () => void): void {
    const search = new SearchCompiler(this.#c);
    search.nextActions = this.#nextActions;
    const parts = conjuncts.map(
      ({ term, context }) => [term, this.#scopeOf(context, frame)] as const,
    );
    search.writeConjunction(parts, then);
  }

  #write(conjuncts: readonly Conjunct[], frame: Frame): void {
    const [first, ...rest] = conjuncts;
    if (first === undefined || this.#sites.count > sitesMax) return this.#search(conjuncts, frame);
    const scope = this.#scopeOf(first.context, frame);
    this.#nextActions.enter(first.term, scope, () => {
      const opened = this.#open(first, scope);
      if (opened === undefined) this.#split(first, rest, frame);
      else this.#write([...opened, ...rest], frame);
    });
  }

  /** Returns the conjuncts of a conjunction, or the body of a LET, an INSTANCE or a call. */
  #open({ term, context }: Conjunct, scope: Scope): readonly Conjunct[] | undefined {
    const c = this.#c;
    const within = (body: Term, enter: Context['enter']): Conjunct[] => [
      { term: body, context: { outer: context, enter } },
    ];
    if (term.kind === 'let')
      return within(term.body, (outer) => c.calls.bindDefinitions(term, outer));
    if (term.kind === 'instance') return within(term.body, (outer) => c.enterInstance(term, outer));
    if (term.kind === 'builtin' && term.name === '\\land')
      return term.args.map((each) => ({ term: each, context }));
    if (term.kind !== 'call') return undefined;
    const { operator } = term;
    if (scope.names.has(operator.id) || c.calls.isStandard(operator)) return undefined;
    if (c.analysis.isRecursive(operator) || c.analysis.operatorDependencies(operator).free.size > 0)
      return undefined;
    return within(operator.body, (outer) =>
      this.#sites.bindParameters(term, outer, { ...withoutLocals(outer), isSearching: true }),
    );
  }

  #split(first: Conjunct, rest: readonly Conjunct[], frame: Frame): void {
    const { code } = this.#c;
    const { term, context } = first;
    const scope = this.#scopeOf(context, frame);
    const mayPrime = (each: Term | undefined): boolean =>
      each === undefined || this.#sites.mayPrime(each, scope);
    const writeBranch = (branch: Term): void =>
      code.add(`${this.#defineSite([{ term: branch, context }, ...rest], frame.params).call};`);
    if (term.kind === 'binding' && term.name === '$BoundedExists') {
      if (!term.binders.some(({ domain }) => mayPrime(domain)))
        return this.#writeExists(term, context, rest, frame);
    } else if (!mayPrime(term)) return this.#search([first], frame, () => this.#write(rest, frame));
    else if (term.kind === 'builtin' && term.name === '\\lor')
      return term.args.forEach(writeBranch);
    else if (term.kind === 'builtin' && term.name === '$IfThenElse' && !mayPrime(term.args[0])) {
      code.block(`if (${this.#c.truth(term.args[0]!, scope)})`, () => writeBranch(term.args[1]!));
      return code.block('else', () => writeBranch(term.args[2]!));
    }
    this.#search([first, ...rest], frame);
  }

  #defineSite(
    conjuncts: readonly Conjunct[],
    params: readonly string[],
  ): ReturnType<MemoSites['defineSite']> {
    return this.#sites.defineSite('search', { args: params, params }, 'isOn(false)', () => {
      const frame: Frame = { params, scopes: new Map() };
      this.#nextActions.resume();
      // Scopes are bound first, so that their JavaScript names are visible in all later blocks.
      for (const { context } of conjuncts) this.#scopeOf(context, frame);
      this.#write(conjuncts, frame);
    });
  }

  #writeExists(
    term: Extract<Term, { kind: 'binding' }>,
    outer: Context,
    rest: readonly Conjunct[],
    frame: Frame,
  ): void {
    const c = this.#c;
    const { code } = c;
    const names = term.binders.flatMap(({ params }) =>
      params.map(({ id }) => [id, code.fresh('x')] as const),
    );
    const entries = names.map(([id, js]) => [id, boundName(js)] as const);
    const context: Context = { outer, enter: (scope) => withNames(scope, entries) };
    const params = [...frame.params, ...names.map(([, js]) => js)];
    const site = this.#defineSite([{ term: term.args[0]!, context }, ...rest], params);
    let [loop, scope] = [term, this.#scopeOf(outer, frame)];
    const binder = this.#sites.filterableBinder(term, scope);
    if (binder !== undefined) {
      const left = this.#sites.searchEach(c.value(binder.domain, scope), site, frame.params);
      const set = this.#sites.relevant(left, frame.params, () => {
        const probe = code.fresh('P');
        // A probe runs the site without a state, to skip elements for which it never has a step.
        // One that finds a successor is abandoned, possibly with some variables assigned.
        code.defineFunction(probe, params, () =>
          code.add(
            `try { ${site.name}(${params.join(', ')}); return true; } finally { unassign(); }`,
          ),
        );
        return probe;
      });
      [loop, scope] = this.#sites.withDomain(term, scope, set);
    }
    (c.isInTlcOrder ? forEachInTlcOrder : forEachBinding)(c, loop.binders, scope, (inside) => {
      for (const [id, js] of names)
        code.add(`const ${js} = ${(inside.names.get(id) as { js: string }).js};`);
      code.add(`${site.call};`);
    });
  }
}
