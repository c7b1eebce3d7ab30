// Static analysis of terms: which names a term uses, whether it reads state variables, and which
// subterms are always evaluated with it.
//
// Invariant: every result is conservative, so that the compiler never evaluates a term too early.

import type { Operator, Term } from '../term.ts';
import { volatileBit } from '../variableBit.ts';
import type { Named, Scope } from './scope.ts';
import { isComparison, isJavaOnly, isStandard, isVolatile } from './standard.ts';

export interface Needs {
  /** The ids of the free parameters, which are bound outside the term. */
  readonly free: ReadonlySet<string>;
  readonly readsState: boolean;
  /** Whether the term refers to the next state. */
  readonly primes: boolean;
  /** The free parameters that the term may prime. */
  readonly primed: ReadonlySet<string>;
  /** Whether the term calls an operator parameter, which may refer to the next state too. */
  readonly applies: boolean;
  /** A bit mask of the variables that the term may read. */
  readonly variables: number;
}

const noIds: ReadonlySet<string> = new Set();
const none: Needs = {
  free: noIds,
  primed: noIds,
  readsState: false,
  primes: false,
  applies: false,
  variables: 0,
};

function all(parts: readonly Needs[]): Needs {
  const some = parts.filter((each) => each !== none);
  if (some.length < 2) return some[0] ?? none;
  return {
    free: new Set(some.flatMap(({ free }) => [...free])),
    primed: new Set(some.flatMap(({ primed }) => [...primed])),
    readsState: some.some((each) => each.readsState),
    primes: some.some((each) => each.primes),
    applies: some.some((each) => each.applies),
    variables: some.reduce((bits, each) => bits | each.variables, 0),
  };
}

const without = (needs: Needs, ids: readonly string[]): Needs =>
  ids.some((id) => needs.free.has(id))
    ? { ...needs, free: new Set([...needs.free].filter((id) => !ids.includes(id))) }
    : needs;

/**
 * Modules whose definitions are placeholders, and whose operators evaluate all of their operands.
 */
const arithmetic = new Set(['Naturals', 'Integers']);

/** Operators that prime their last operand. */
const priming = new Set(["'", 'UNCHANGED', '$SquareAct', '$AngleAct']);

/** Operators that evaluate their operands in other states. */
const temporal = new Set(['[]', '<>', '~>', '\\cdot']);
/** Short-circuiting operators: only the first operand is always evaluated. */
const lazyAfterFirst = new Set(['$ConjList', '$DisjList', '\\land', '\\lor', '=>', '$Accepts']);
const truths = new Set([
  'TRUE',
  'FALSE',
  '=',
  '/=',
  '\\lnot',
  '\\neg',
  '\\land',
  '\\lor',
  '=>',
  '\\equiv',
  '\\in',
  '\\notin',
  '\\subseteq',
  '$ConjList',
  '$DisjList',
  '$BoundedExists',
  '$BoundedForall',
  'ENABLED',
  'UNCHANGED',
  '$SquareAct',
  '$AngleAct',
]);

export class Analysis {
  readonly #needs = new WeakMap<Term, Needs>();
  readonly #ofOperators = new Map<string, Needs>();
  readonly #primesArguments = new Set<string>();
  readonly #surely = new Map<string, boolean>();
  readonly #isTruth = new Map<string, boolean>();
  readonly #reached = new WeakMap<Term, ReadonlySet<string>>();
  /**
   * Operators still being analysed whose recursive calls were assumed to have no dependencies. No
   * result is cached while this set is non-empty.
   */
  readonly #guessed = new Set<string>();
  readonly #underWay = new Set<string>();

  constructor(
    /** Returns the operator with which the cfg overrides a definition, if any. */
    readonly standIn: (id: string) => Operator | undefined,
    /**
     * Returns the bit of a root module's variable. A variable of an INSTANCE has none: the
     * substituted expression is analysed instead.
     */
    readonly bitOf: (id: string) => number,
  ) {}

  needs(term: Term): Needs {
    const known = this.#needs.get(term);
    if (known !== undefined) return known;
    const needs = this.#needsOf(term);
    if (this.#guessed.size === 0) this.#needs.set(term, needs);
    return needs;
  }

  needsOfOperator(operator: Operator): Needs {
    const by = this.standIn(operator.id);
    if (by !== undefined && by !== operator) return this.needsOfOperator(by);
    if (isVolatile(operator)) return { ...none, readsState: true, variables: volatileBit };
    const { id } = operator;
    const known = this.#ofOperators.get(id);
    if (known !== undefined) {
      if (this.#underWay.has(id)) this.#guessed.add(id);
      return known;
    }
    this.#underWay.add(id);
    this.#ofOperators.set(id, none);
    const params = operator.params.map((each) => each.id);
    const whole = this.needs(operator.body);
    if (params.some((each) => whole.primed.has(each))) this.#primesArguments.add(id);
    const needs = without(whole, params);
    this.#underWay.delete(id);
    this.#guessed.delete(id);
    if (this.#guessed.size === 0) this.#ofOperators.set(id, needs);
    else this.#ofOperators.delete(id);
    return needs;
  }

  /** Whether the operator may prime one of its arguments, as `Bump(v) == v' = v + 1` does. */
  primesArguments(operator: Operator): boolean {
    this.needsOfOperator(operator);
    return this.#primesArguments.has(operator.id);
  }

  #needsOf(term: Term): Needs {
    switch (term.kind) {
      case 'number':
      case 'string':
        return none;

      case 'at':
        return { ...none, free: new Set(['@']) };
      case 'operator':
        return this.needsOfOperator(term.operator);
      case 'variable':
        return { ...none, readsState: true, variables: this.bitOf(term.id) };
      case 'parameter':
        return all([
          { ...none, free: new Set([term.id]), applies: term.args.length > 0 },
          ...this.#each(term.args),
        ]);
      case 'constant': {
        const by = this.standIn(term.id);
        return all([by ? this.needsOfOperator(by) : none, ...this.#each(term.args)]);
      }
      case 'call': {
        const given = all(this.#each(term.args));
        const { operator } = term;
        const primed = this.primesArguments(operator) ? given.free : given.primed;
        return all([this.needsOfOperator(operator), { ...given, primed }]);
      }
      case 'let':
        return this.needs(term.body);
      case 'instance':
        return all([this.needs(term.body), ...this.#each([...term.given.values()])]);
      case 'builtin':
        return this.#ofBuiltin(term.name, term.args);
      case 'binding': {
        const domains = term.binders.flatMap(({ domain }) => domain ?? []);
        const bound = term.binders.flatMap(({ params }) => params.map(({ id }) => id));
        return all([...this.#each(domains), without(all(this.#each(term.args)), bound)]);
      }
    }
  }

  #ofBuiltin(name: string, args: readonly Term[]): Needs {
    if (name === '$Except') {
      const [whole, ...pairs] = args;
      // EXCEPT binds @ only within the new values.
      const values = pairs.map((pair) => without(this.needs(pair), ['@']));
      return all([this.needs(whole!), ...values]);
    }
    const needs = all(this.#each(args));
    // ENABLED has a next state of its own, in which it may prime any free parameter.
    if (name === 'ENABLED') return { ...needs, primed: needs.free };
    if (temporal.has(name)) return { ...needs, readsState: true, primes: true, primed: needs.free };
    if (!priming.has(name)) return needs;
    const primed = new Set([...needs.primed, ...this.needs(args.at(-1)!).free]);
    return { ...needs, readsState: true, primes: true, primed };
  }

  #each(terms: readonly Term[]): readonly Needs[] {
    return terms.map((each) => this.needs(each));
  }

  /**
   * Whether evaluating the term always evaluates the parameter or nullary operator with this id.
   */
  surely(term: Term, id: string): boolean {
    const any = (terms: readonly (Term | undefined)[]): boolean =>
      terms.some((each) => each !== undefined && this.surely(each, id));
    switch (term.kind) {
      case 'parameter':
        // The operator that is passed for this parameter may ignore its arguments.
        return term.id === id;
      case 'call':
        if (term.operator.id === id) return true;
        return term.args.some((each, i) => this.isStrict(term.operator, i) && any([each]));
      case 'let':
      case 'instance':
        return any([term.body]);
      case 'binding':
        return any([term.binders[0]?.domain]);
      case 'builtin':
        break;
      default:
        return false;
    }
    const { name, args } = term;
    const [first, second, third] = args;
    if (name === 'ENABLED' || temporal.has(name)) return false;
    // EXCEPT does not evaluate the new value if the key is outside the domain.
    if (name === '$Except') return any([first]);
    if (name === '$IfThenElse') return any([first]) || (any([second]) && any([third]));
    if (name === '$Case') return any([first?.kind === 'builtin' ? first.args[0] : undefined]);
    return lazyAfterFirst.has(name) ? any([first]) : any(args);
  }

  /**
   * Whether the operator always evaluates this argument, so that the caller may evaluate it
   * eagerly.
   */
  isStrict(operator: Operator, index: number): boolean {
    const param = operator.params[index];
    if (param === undefined || param.arity > 0 || this.standIn(operator.id)) return false;
    if (arithmetic.has(operator.module)) return true;
    const key = `${operator.id} ${index}`;
    const known = this.#surely.get(key);
    if (known !== undefined) return known;
    this.#surely.set(key, false);
    const is = this.surely(operator.body, param.id);
    this.#surely.set(key, is);
    return is;
  }

  /** Whether the operator calls itself, directly or indirectly. */
  isRecursive(operator: Operator): boolean {
    return this.reached(operator.body).has(operator.id);
  }

  /** Returns the ids of the operators that a term refers to, directly or indirectly. */
  reached(term: Term): ReadonlySet<string> {
    const known = this.#reached.get(term);
    if (known !== undefined) return known;
    const found = new Set<string>();
    const look = (each: Term | undefined): void => {
      if (each === undefined) return;
      if (each.kind === 'let' || each.kind === 'instance') look(each.body);
      if (each.kind === 'instance') each.given.forEach(look);
      if (each.kind === 'binding') each.binders.forEach(({ domain }) => look(domain));
      if ('args' in each) each.args.forEach(look);
      if (each.kind !== 'call' && each.kind !== 'operator') return;
      if (found.has(each.operator.id)) return;
      found.add(each.operator.id);
      look(each.operator.body);
    };
    look(term);
    this.#reached.set(term, found);
    return found;
  }

  /** Whether the term is known to be a boolean whenever it has a value. */
  isTruth(term: Term): boolean {
    if (term.kind === 'builtin' || term.kind === 'binding') {
      if (term.name === '$IfThenElse')
        return term.args.slice(1).every((each) => this.isTruth(each));
      return truths.has(term.name);
    }
    if (term.kind === 'let' || term.kind === 'instance') return this.isTruth(term.body);
    if (term.kind !== 'call' || this.standIn(term.operator.id)) return false;
    if (isStandard(term.operator.name, term.operator.module)) return isComparison(term.operator);
    if (isJavaOnly(term.operator)) return false;
    const { id } = term.operator;
    const known = this.#isTruth.get(id);
    if (known !== undefined) return known;
    this.#isTruth.set(id, false);
    const is = this.isTruth(term.operator.body);
    this.#isTruth.set(id, is);
    return is;
  }
}

export interface Level {
  readonly readsState: boolean;
  /** Whether the term refers to the next state, or calls an operator that may. */
  readonly mayPrime: boolean;
}

/** Resolves each free name to its definition, so an argument that is passed on keeps its level. */
export function levelOf(analysis: Analysis, needs: Needs, scope: Scope): Level {
  const named = [...needs.free].flatMap((id) => scope.names.get(id) ?? []);
  const levels = named.map((each) => levelOfName(analysis, each));
  return {
    readsState: needs.readsState || levels.some(({ readsState }) => readsState),
    mayPrime: needs.primes || needs.applies || levels.some(({ mayPrime }) => mayPrime),
  };
}

function levelOfName(analysis: Analysis, named: Named): Level {
  if (named.kind === 'operator')
    return levelOf(analysis, analysis.needsOfOperator(named.operator), named.scope);
  return { readsState: !named.isRigid, mayPrime: named.mayPrime === true };
}

/**
 * Whether the term depends on the next state, so that the search may change its value or assign
 * variables from it.
 */
export const speaksOfNext = ({ readsState, mayPrime }: Level, { isNext }: Scope): boolean =>
  mayPrime || (isNext && readsState);
