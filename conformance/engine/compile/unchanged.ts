// Finds the variables that every step of an action leaves unchanged, or changes only at the index
// that an argument gives. A step that changes anything more cannot be a step of that action. The
// analysis is conservative: it omits a variable if it cannot decide.

import type { Operator, Term } from '../term.ts';
import { variableBit, volatileBit } from '../variableBit.ts';
import type { Compiler } from './compiler.ts';
import type { Given, Scope } from './scope.ts';

/** Variables beyond this number share one bit, so they are never reported as unchanged. */
const bitsMax = 30;

/** The value of an arm of a CASE. */
const valueOf = (pair: Term): Term | undefined =>
  pair.kind === 'builtin' ? pair.args[1] : undefined;

const pathOf = (pair: Term): readonly Term[] => {
  const path = pair.kind === 'builtin' ? pair.args[0] : undefined;
  return path?.kind === 'builtin' ? path.args : [];
};

type Find = (body: Term, param: string | undefined) => number;

export class UnchangedAnalysis {
  readonly #c: Compiler;
  /** Caches, keyed by operator and parameter. A recursive call gets 0. */
  readonly #actions = new Map<string, number>();
  readonly #names = new Map<string, number>();
  readonly #values = new Map<string, number>();

  constructor(c: Compiler) {
    this.#c = c;
  }

  /**
   * Returns a bit mask of the variables that an action leaves unchanged, or 0 under an INSTANCE. If
   * `at` is the id of a parameter, the variables may change at that index.
   */
  by(term: Term | undefined, at?: string): number {
    if (term === undefined) return 0;
    if (term.kind === 'let') return this.by(term.body, at);
    if (term.kind === 'call')
      return this.#of(term, at, this.#actions, (body, param) => this.by(body, param));
    if (term.kind === 'binding')
      return term.name === '$BoundedExists' ? this.by(term.args[0], at) : 0;
    if (term.kind !== 'builtin') return 0;
    const { name, args } = term;
    const [first, second, third] = args;
    switch (name) {
      case 'UNCHANGED':
        return this.#named(first);
      case '=':
        return at === undefined ? 0 : this.#next(first) & this.#only(second, at);
      case '\\land':
      case '$ConjList':
        return args.reduce((bits, each) => bits | this.by(each, at), 0);
      case '\\lor':
      case '$DisjList':
        return args.reduce((bits, each) => bits & this.by(each, at), -1);
      case '$IfThenElse':
        return (this.by(first, at) | this.by(second, at)) & this.by(third, at);
      case '$Case':
        return args.reduce((bits, each) => bits & this.by(valueOf(each), at), -1);
      default:
        return 0;
    }
  }

  /** False if the action may change a variable, or if that cannot be ruled out. */
  isReadOnly(action: Term): boolean {
    const { size } = this.#c.declared.variables;
    return size <= bitsMax && this.by(action) === 2 ** size - 1;
  }

  /**
   * Returns the variables that an action leaves unchanged, except at the index that this argument
   * gives.
   */
  byArgument(operator: Operator, index: number): number {
    const param = operator.params[index];
    return param === undefined || param.arity > 0 ? 0 : this.by(operator.body, param.id);
  }

  #of(
    { operator, args }: { readonly operator: Operator; readonly args: readonly Term[] },
    at: string | undefined,
    known: Map<string, number>,
    find: Find,
  ): number {
    const { declared, calls } = this.#c;
    const { id, params } = operator;
    const isOther = declared.operators.has(id) || declared.values.has(id);
    if (isOther || calls.isStandard(operator)) return 0;
    const index = args.findIndex((each) => each.kind === 'parameter' && each.id === at);
    const param = at === undefined ? undefined : params[index]?.id;
    const key = `${id} ${param ?? ''}`;
    const before = known.get(key);
    if (before !== undefined) return before;
    known.set(key, 0);
    const bits = find(operator.body, param);
    known.set(key, bits);
    return bits;
  }

  #bitOf(id: string): number {
    const index = this.#c.declared.variables.get(id);
    return index !== undefined && index < bitsMax ? variableBit(index) : 0;
  }

  /** Returns the bits of a variable or a tuple of variables, possibly behind a definition. */
  #named(term: Term | undefined): number {
    if (term?.kind === 'variable') return this.#bitOf(term.id);
    if (term?.kind === 'call' && term.args.length === 0)
      return this.#of(term, undefined, this.#names, (body) => this.#named(body));
    if (term?.kind !== 'builtin' || term.name !== '$Tuple') return 0;
    return term.args.reduce((bits, each) => bits | this.#named(each), 0);
  }

  /** Returns the bit of a primed variable, or 0 for any other term. */
  #next(term: Term | undefined): number {
    if (term?.kind !== 'builtin' || term.name !== "'") return 0;
    const [variable] = term.args;
    return variable?.kind === 'variable' ? this.#bitOf(variable.id) : 0;
  }

  /** Returns the bit of the variable that the term equals everywhere except at the index `at`. */
  #only(term: Term | undefined, at: string): number {
    if (term?.kind === 'variable') return this.#bitOf(term.id);
    if (term?.kind === 'call')
      return this.#of(term, at, this.#values, (body, param) =>
        param === undefined ? 0 : this.#only(body, param),
      );
    if (term?.kind !== 'builtin') return 0;
    const { name, args } = term;
    if (name === '$IfThenElse') return this.#only(args[1], at) & this.#only(args[2], at);
    if (name === '$Case')
      return args.reduce((bits, each) => bits & this.#only(valueOf(each), at), -1);
    const [whole, ...pairs] = args;
    const isThere = pairs.every((pair) => {
      const [first] = pathOf(pair);
      return first?.kind === 'parameter' && first.id === at;
    });
    return name === '$Except' && isThere ? this.#only(whole, at) : 0;
  }
}

/** Whether every variable of the root module stands for itself. */
const isIdentity = (c: Compiler, substitution: Given | undefined): boolean =>
  substitution === undefined ||
  ([...substitution.terms].every(
    ([id, by]) => !c.declared.variables.has(id) || (by.kind === 'variable' && by.id === id),
  ) &&
    isIdentity(c, substitution.scope.substitution));

/**
 * A cheap condition that holds whenever the disjunct does, if there is one. It speeds up the refinement
 * property of a trace spec, which evaluates the whole of Next on every step.
 */
export function frameCondition(c: Compiler, disjunct: Term, scope: Scope): string | undefined {
  if (!c.hasHost || scope.isNext || !isIdentity(c, scope.substitution)) return undefined;
  const { primes, variables } = c.analysis.needs(disjunct);
  if (!primes || (variables & volatileBit) !== 0) return undefined;
  const unchanged = new UnchangedAnalysis(c).by(disjunct);
  const tests = [...c.declared.variables.values()]
    .filter((i) => (unchanged & variableBit(i)) !== 0)
    .map((i) => `!hashesDiffer(s${i}, n${i} ?? s${i})`);
  return tests.length === 0 ? undefined : tests.join(' && ');
}
