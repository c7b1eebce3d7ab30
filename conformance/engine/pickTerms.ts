// Finds the values that an action picks with `\E`, such as `m` in `\E m \in msgs : Receive(m)`, and
// rewrites the action to enumerate them or to take them as given. A quantifier counts only if its
// body changes the state: one inside a guard picks nothing.

import { accepts, builtin, parameter } from './actionSteps.ts';
import type { Operator, Parameter, Term } from './term.ts';

type Bound = ReadonlyMap<string, Parameter>;
type Quantifier = Extract<Term, { kind: 'binding' }>;
type Call = Extract<Term, { kind: 'call' }>;

/** What the candidates of one action are enumerated with. */
export interface Enumeration {
  /** Whether to evaluate guards, without which a set may be undefined: `Head(queue)`. */
  readonly isGuarded: boolean;
  /** The term that reports one combination of the picked values. */
  readonly report: (bound: Bound) => Term;
}

const isBuiltin = <Name extends string>(
  term: Term,
  ...names: Name[]
): term is Term & { kind: 'builtin'; name: Name } =>
  term.kind === 'builtin' && names.includes(term.name as Name);
const paramsOf = ({ binders }: Quantifier): Parameter[] => binders.flatMap(({ params }) => params);
const primingNames = ["'", 'UNCHANGED', '$SquareAct', '$AngleAct'] as const;

export class PickTerms {
  readonly #priming = new Map<string, boolean>();
  readonly #entered = new Set<string>();
  #copies = 0;

  /** @param replaced Operators that the cfg overrides, whose bodies are therefore not entered. */
  constructor(private readonly replaced: ReadonlySet<string>) {}

  /** Whether the term refers to the next state. */
  primes(term: Term): boolean {
    if (isBuiltin(term, 'ENABLED')) return false;
    if (isBuiltin(term, ...primingNames)) return true;
    if (term.kind === 'let' || term.kind === 'instance') return this.primes(term.body);
    if (term.kind === 'call' && this.#operatorPrimes(term.operator)) return true;
    return 'args' in term && term.args.some((each) => this.primes(each));
  }

  /** The names that every step of the term picks, outermost first. */
  names(term: Term): string[] {
    if (this.#isPick(term)) {
      const own = paramsOf(term).map(({ name }) => name);
      return [...new Set([...own, ...this.names(term.args[0]!)])];
    }
    if (isBuiltin(term, '\\land', '$ConjList'))
      return [...new Set(term.args.flatMap((each) => this.names(each)))];
    const [first, ...others] = branchesOf(term).map((each) => this.names(each));
    if (first !== undefined)
      return first.filter((name) => others.every((names) => names.includes(name)));
    if (term.kind === 'let' || term.kind === 'instance') return this.names(term.body);
    if (term.kind !== 'call' || !this.#canEnter(term.operator)) return [];
    this.#entered.add(term.operator.id);
    const names = this.names(term.operator.body);
    this.#entered.delete(term.operator.id);
    return names;
  }

  /** The term's steps in which each wanted name passes its filter in `given`. */
  given(term: Term, wanted: readonly string[], given: Bound): Term {
    if (wanted.length === 0) return term;
    const { span } = term;
    if (this.#isPick(term)) {
      const own = paramsOf(term).filter(({ name }) => wanted.includes(name));
      const checks = own.map((each) => accepts(given.get(each.name)!, parameter(each, span)));
      const body = this.given(term.args[0]!, without(wanted, own), given);
      return { ...term, args: [builtin('$ConjList', [...checks, body], span)] };
    }
    if (isBuiltin(term, '\\land', '$ConjList')) {
      const shares = this.#shares(term.args, wanted);
      return { ...term, args: term.args.map((each, i) => this.given(each, shares[i]!, given)) };
    }
    return this.#within(term, (inner) => this.given(inner, wanted, given));
  }

  /** A term with one step for each combination of the wanted values, enabled or not. */
  candidates(term: Term, wanted: readonly string[], o: Enumeration, bound: Bound): Term {
    if (wanted.length === 0) return o.report(bound);
    if (this.#isPick(term)) {
      const own = paramsOf(term).filter(({ name }) => wanted.includes(name));
      const more = new Map([...bound, ...own.map((each) => [each.name, each] as const)]);
      return { ...term, args: [this.candidates(term.args[0]!, without(wanted, own), o, more)] };
    }
    if (isBuiltin(term, '\\land', '$ConjList')) {
      const shares = this.#shares(term.args, wanted);
      const from = (at: number, known: Bound): Term => {
        if (shares.slice(at).every(({ length }) => length === 0)) return o.report(known);
        const [part, share] = [term.args[at]!, shares[at]!];
        const report = (more: Bound): Term => from(at + 1, more);
        if (share.length > 0) return this.candidates(part, share, { ...o, report }, known);
        if (!o.isGuarded || this.primes(part)) return report(known);
        return builtin('$ConjList', [part, report(known)], term.span);
      };
      return from(0, bound);
    }
    return this.#within(term, (inner) => this.candidates(inner, wanted, o, bound));
  }

  #isPick(term: Term): term is Quantifier {
    if (term.kind !== 'binding' || term.name !== '$BoundedExists') return false;
    const isKnown = term.binders.every(({ domain }) => domain && !this.primes(domain));
    return isKnown && this.primes(term.args[0]!);
  }

  #canEnter(operator: Operator): boolean {
    const { id, name } = operator;
    return !this.replaced.has(name) && !this.#entered.has(id) && this.#operatorPrimes(operator);
  }

  #operatorPrimes(operator: Operator): boolean {
    if (!this.#priming.has(operator.id)) {
      // A recursive call sees this value.
      this.#priming.set(operator.id, false);
      this.#priming.set(operator.id, this.primes(operator.body));
    }
    return this.#priming.get(operator.id)!;
  }

  /** Assigns each wanted name to the first conjunct that picks it. */
  #shares(parts: readonly Term[], wanted: readonly string[]): string[][] {
    const left = new Set(wanted);
    return parts.map((part) => this.names(part).filter((name) => left.delete(name)));
  }

  /** Rewrites the branches or the body of a term that `names` has looked into. */
  #within(term: Term, rewrite: (inner: Term) => Term): Term {
    if (isBuiltin(term, '$IfThenElse'))
      return { ...term, args: [term.args[0]!, ...branchesOf(term).map(rewrite)] };
    if (isBuiltin(term, '\\lor', '$DisjList')) return { ...term, args: term.args.map(rewrite) };
    if (term.kind === 'let' || term.kind === 'instance')
      return { ...term, body: rewrite(term.body) };
    // A local copy of the operator, in whose body the values picked so far remain in scope.
    const { operator, span } = term as Call;
    const id = `${operator.id} picking ${++this.#copies}`;
    const copy: Operator = { ...operator, id, body: rewrite(operator.body) };
    return { kind: 'let', operators: [copy], body: { ...(term as Call), operator: copy }, span };
  }
}

function branchesOf(term: Term): readonly Term[] {
  if (isBuiltin(term, '$IfThenElse')) return term.args.slice(1);
  return isBuiltin(term, '\\lor', '$DisjList') ? term.args : [];
}

const without = (names: readonly string[], params: readonly Parameter[]): string[] =>
  names.filter((name) => !params.some((each) => each.name === name));
