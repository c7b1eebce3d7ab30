// Finds the variables that every step of an action leaves unchanged, or changes only at the index
// that an argument gives. A step that changes anything more cannot be a step of that action.
// Results are bit masks of variables. The analysis is conservative: it omits a variable if it
// cannot decide.

import { plainBodyOf, type Operator, type Term } from '../term.ts';
import { variableBit, volatileBit } from '../variableBit.ts';
import type { Compiler } from './compiler.ts';
import type { Substitution, Scope } from './scope.ts';

/** Variables beyond this number share one bit, so they are never reported as unchanged. */
const bitsMax = 30;

/** The value of an arm of a CASE. */
const valueOf = (pair: Term): Term | undefined =>
  pair.kind === 'builtin' ? pair.args[1] : undefined;

/** The keys of one update of an EXCEPT, such as `![a].b`. */
const pathOf = (pair: Term): readonly Term[] => {
  const path = pair.kind === 'builtin' ? pair.args[0] : undefined;
  return path?.kind === 'builtin' ? path.args : [];
};

type BodyAnalysis = (body: Term, param: string | undefined) => number;

export class UnchangedAnalysis {
  readonly #c: Compiler;
  /**
   * Caches of results, keyed by operator and parameter. An entry is 0 while it is being computed,
   * which ends a recursion.
   */
  readonly #actionCache = new Map<string, number>();
  readonly #variableBitsCache = new Map<string, number>();
  readonly #valueCache = new Map<string, number>();

  constructor(c: Compiler) {
    this.#c = c;
  }

  /**
   * Returns a bit mask of the variables that an action leaves unchanged, or 0 under an unresolved
   * INSTANCE. If `indexParamId` is the id of a parameter, the variables may change at that index.
   */
  unchangedBy(term: Term | undefined, indexParamId?: string): number {
    if (term === undefined) return 0;
    if (term.kind === 'let') return this.unchangedBy(term.body, indexParamId);
    if (term.kind === 'instance') return this.unchangedBy(plainBodyOf(term), indexParamId);
    if (term.kind === 'call')
      return this.#analyseCall(term, indexParamId, this.#actionCache, (body, param) =>
        this.unchangedBy(body, param),
      );
    if (term.kind === 'binding')
      return term.name === '$BoundedExists' ? this.unchangedBy(term.args[0], indexParamId) : 0;
    if (term.kind !== 'builtin') return 0;
    const { name, args } = term;
    const [first, second, third] = args;
    switch (name) {
      case 'UNCHANGED':
        return this.#variableBits(first);
      case '=':
        return indexParamId === undefined
          ? 0
          : this.#primedBit(first) & this.#equalExceptAt(second, indexParamId);
      case '\\land':
        return args.reduce((bits, each) => bits | this.unchangedBy(each, indexParamId), 0);
      case '\\lor':
        return args.reduce((bits, each) => bits & this.unchangedBy(each, indexParamId), -1);
      case '$IfThenElse':
        return (
          (this.unchangedBy(first, indexParamId) | this.unchangedBy(second, indexParamId)) &
          this.unchangedBy(third, indexParamId)
        );
      case '$Case':
        return args.reduce(
          (bits, each) => bits & this.unchangedBy(valueOf(each), indexParamId),
          -1,
        );
      default:
        return 0;
    }
  }

  /** False if the action may change a variable, or if that cannot be ruled out. */
  isReadOnly(action: Term): boolean {
    const { size } = this.#c.declared.variables;
    return size <= bitsMax && this.unchangedBy(action) === 2 ** size - 1;
  }

  /**
   * Returns the variables that an action leaves unchanged, except at the index that this argument
   * gives.
   */
  unchangedExceptAtArgument(operator: Operator, index: number): number {
    const param = operator.params[index];
    return param === undefined || param.arity > 0 ? 0 : this.unchangedBy(operator.body, param.id);
  }

  #analyseCall(
    { operator, args }: { readonly operator: Operator; readonly args: readonly Term[] },
    indexParamId: string | undefined,
    cache: Map<string, number>,
    analyseBody: BodyAnalysis,
  ): number {
    if (this.#c.calls.isStandard(operator)) return 0;
    const { id, params } = operator;
    const index = args.findIndex((each) => each.kind === 'parameter' && each.id === indexParamId);
    const param = indexParamId === undefined ? undefined : params[index]?.id;
    const key = `${id} ${param ?? ''}`;
    const cached = cache.get(key);
    if (cached !== undefined) return cached;
    cache.set(key, 0);
    const bits = analyseBody(operator.body, param);
    cache.set(key, bits);
    return bits;
  }

  #bitOf(id: string): number {
    const index = this.#c.declared.variables.get(id);
    return index !== undefined && index < bitsMax ? variableBit(index) : 0;
  }

  /** Returns the bits of a variable or a tuple of variables, possibly behind a definition. */
  #variableBits(term: Term | undefined): number {
    if (term?.kind === 'variable') return this.#bitOf(term.id);
    if (term?.kind === 'instance') return this.#variableBits(plainBodyOf(term));
    if (term?.kind === 'call' && term.args.length === 0)
      return this.#analyseCall(term, undefined, this.#variableBitsCache, (body) =>
        this.#variableBits(body),
      );
    if (term?.kind !== 'builtin' || term.name !== '$Tuple') return 0;
    return term.args.reduce((bits, each) => bits | this.#variableBits(each), 0);
  }

  /** Returns the bit of a primed variable, or 0 for any other term. */
  #primedBit(term: Term | undefined): number {
    if (term?.kind !== 'builtin' || term.name !== "'") return 0;
    const [variable] = term.args;
    return variable?.kind === 'variable' ? this.#bitOf(variable.id) : 0;
  }

  /** Returns the bit of the variable that the term equals everywhere except at the index `indexParamId`. */
  #equalExceptAt(term: Term | undefined, indexParamId: string): number {
    if (term?.kind === 'variable') return this.#bitOf(term.id);
    if (term?.kind === 'call')
      return this.#analyseCall(term, indexParamId, this.#valueCache, (body, param) =>
        param === undefined ? 0 : this.#equalExceptAt(body, param),
      );
    if (term?.kind !== 'builtin') return 0;
    const { name, args } = term;
    if (name === '$IfThenElse')
      return (
        this.#equalExceptAt(args[1], indexParamId) & this.#equalExceptAt(args[2], indexParamId)
      );
    if (name === '$Case')
      return args.reduce(
        (bits, each) => bits & this.#equalExceptAt(valueOf(each), indexParamId),
        -1,
      );
    const [base, ...pairs] = args;
    const updatesOnlyIndex = pairs.every((pair) => {
      const [first] = pathOf(pair);
      return first?.kind === 'parameter' && first.id === indexParamId;
    });
    return name === '$Except' && updatesOnlyIndex ? this.#equalExceptAt(base, indexParamId) : 0;
  }
}

/** Whether the substitution maps every variable of the root module to itself. */
const isIdentity = (c: Compiler, substitution: Substitution | undefined): boolean =>
  substitution === undefined ||
  ([...substitution.terms].every(
    ([id, replacement]) =>
      !c.declared.variables.has(id) || (replacement.kind === 'variable' && replacement.id === id),
  ) &&
    isIdentity(c, substitution.scope.substitution));

/**
 * Returns a cheap JavaScript test that is true whenever the disjunct is, or undefined if there is
 * none. It tests that the variables that the disjunct leaves unchanged have equal hashes in both
 * states. This speeds up trace specs, which evaluate the whole of Next on every recorded step.
 */
export function frameCondition(c: Compiler, disjunct: Term, scope: Scope): string | undefined {
  if (!c.hasHost || scope.isNext || !isIdentity(c, scope.substitution)) return undefined;
  const { primes, variables } = c.analysis.dependencies(disjunct);
  if (!primes || (variables & volatileBit) !== 0) return undefined;
  const unchanged = new UnchangedAnalysis(c).unchangedBy(disjunct);
  const tests = [...c.declared.variables.values()]
    .filter((i) => (unchanged & variableBit(i)) !== 0)
    .map((i) => `!hashesDiffer(s${i}, n${i} ?? s${i})`);
  return tests.length === 0 ? undefined : tests.join(' && ');
}
