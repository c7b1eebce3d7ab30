// What can be said of a term before it has a value: which names it needs, whether it speaks of variables, and what is
// evaluated whenever it is. Invariants: each answer errs to the side on which nothing is evaluated too early.

import type { Operator, Term } from '../term.ts';
import { volatileBit } from '../variableBit.ts';
import type { Named, Scope } from './scope.ts';
import { isComparison, isJavaOnly, isStandard, isVolatile } from './standard.ts';

export interface Needs {
  /** Ids of parameters that are bound outside. */
  readonly free: ReadonlySet<string>;
  readonly readsState: boolean;
  /** It speaks of the next state. */
  readonly primes: boolean;
  /** Of the free ones: those whose next value it may ask for. */
  readonly primed: ReadonlySet<string>;
  /** It applies an operator that it was given, which may speak of the next state too. */
  readonly applies: boolean;
  /** A bit for each variable that it may speak of. */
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

/** Their definitions say nothing, and their operators ask for all operands. */
const arithmetic = new Set(['Naturals', 'Integers']);

/** They ask for the next value of their last operand. */
const priming = new Set(["'", 'UNCHANGED', '$SquareAct', '$AngleAct']);

/** They evaluate their operands in other states. */
const temporal = new Set(['[]', '<>', '~>', '\\cdot']);
/** They evaluate their first operand, and perhaps no other. */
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
  /** Operators under way whose needs were taken for none: what was found by that is not kept. */
  readonly #guessed = new Set<string>();
  readonly #underWay = new Set<string>();

  constructor(
    /** What a cfg puts in the place of a definition. */
    readonly standIn: (id: string) => Operator | undefined,
    /** Of a variable of the root module; those of an INSTANCE are what it gives them. */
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

  /** Of an argument it may ask the next value, as `v' = v + 1` does. */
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
      // Of the new values alone @ is what stood there.
      const values = pairs.map((pair) => without(this.needs(pair), ['@']));
      return all([this.needs(whole!), ...values]);
    }
    const needs = all(this.#each(args));
    // Its next state is another one than that around it.
    if (name === 'ENABLED') return { ...needs, primed: needs.free };
    if (temporal.has(name)) return { ...needs, readsState: true, primes: true, primed: needs.free };
    if (!priming.has(name)) return needs;
    const primed = new Set([...needs.primed, ...this.needs(args.at(-1)!).free]);
    return { ...needs, readsState: true, primes: true, primed };
  }

  #each(terms: readonly Term[]): readonly Needs[] {
    return terms.map((each) => this.needs(each));
  }

  /** Whenever the term has a value, so has the parameter, or the operator without any, of this id. */
  surely(term: Term, id: string): boolean {
    const any = (terms: readonly (Term | undefined)[]): boolean =>
      terms.some((each) => each !== undefined && this.surely(each, id));
    switch (term.kind) {
      case 'parameter':
        // The operator that it stands for may ignore its arguments.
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
    // The new value of an EXCEPT is not evaluated outside the domain.
    if (name === '$Except') return any([first]);
    if (name === '$IfThenElse') return any([first]) || (any([second]) && any([third]));
    if (name === '$Case') return any([first?.kind === 'builtin' ? first.args[0] : undefined]);
    return lazyAfterFirst.has(name) ? any([first]) : any(args);
  }

  /** The operator has no value where its argument has none. */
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

  /** It calls itself, perhaps through others. */
  isRecursive(operator: Operator): boolean {
    return this.reached(operator.body).has(operator.id);
  }

  /** Ids of the operators that a term speaks of, some through others. */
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

  /** TRUE or FALSE, if anything. */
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
  /** It speaks of the next state, or applies an operator that may. */
  readonly mayPrime: boolean;
}

/** A name counts as what it stands for, so an argument that is passed on keeps its level. */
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

/** The search may give it another value, or be told by it which values there are. */
export const speaksOfNext = ({ readsState, mayPrime }: Level, { isNext }: Scope): boolean =>
  mayPrime || (isNext && readsState);
