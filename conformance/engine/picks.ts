// Evaluates which values an action can pick with `\E`, such as `m` in `\E m \in msgs : Receive(m)`, and
// where each choice leads. TLC's edges name only constant arguments, so this supplies the others.

import { formatCfg, withoutChecks } from '../spec/cfg.ts';
import { leavesOf, readBehaviour, type BehaviourSource } from '../spec/declarations.ts';
import { loadSyntax } from '../spec/loadSpec.ts';
import type { Leaf } from '../spec/nextLeaves.ts';
import type { ParameterNames } from '../spec/parameterNames.ts';
import { levelOf } from '../spec/syntax.ts';
import { accepts, builtin, parameter, leafRoute, type Action } from './actionSteps.ts';
import { exactly } from './filters.ts';
import type { Program, State } from './program.ts';
import { EvaluationError } from './refused.ts';
import { TermReader, type Operator, type Parameter, type Term } from './term.ts';
import { asFunction } from './value/functions.ts';
import type { Value } from './value/value.ts';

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

/**
 * Rewrites an action to enumerate its picks or to take them as given. A quantifier counts only if its
 * body changes the state: one inside a guard picks nothing.
 */
class PickTerms {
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

/** One disjunct of Next. */
interface PickingLeaf {
  readonly action: string;
  readonly leaf: Leaf;
  /** The names of its constant operands. */
  readonly params: readonly string[];
  /** Its expression, in which the other operands are bound by `\E` too. */
  readonly term: Term;
}

/** Each leaf compiles to these searches, in this order. */
const searches = ['candidates', 'guardedCandidates', 'steps'] as const;
type Search = (typeof searches)[number];

export class Picks {
  constructor(
    /** By action, for those that pick anything. */
    readonly names: ParameterNames,
    private readonly actions: readonly string[],
    private readonly program: Program,
  ) {}

  get variables(): readonly string[] {
    return this.program.variables;
  }

  /** Every combination that the action's quantifiers range over, possibly with repeats. */
  candidates(action: string, args: readonly Value[], now: State): (readonly Value[])[] {
    const found: (readonly Value[])[] = [];
    const take = (): void => void found.push(asFunction(this.program.next[0]!).values);
    try {
      this.#run('candidates', action, { args, now }, take);
    } catch (error) {
      if (!(error instanceof EvaluationError)) throw error;
      this.#run('guardedCandidates', action, { args, now }, take);
    }
    return found;
  }

  /** The states to which the action leads, given its constant and then its picked arguments. */
  successors(action: string, args: readonly Value[], now: State): State[] {
    const found: State[] = [];
    this.#run('steps', action, { args, now }, () => void found.push([...this.program.next]));
    return found;
  }

  #run(
    search: Search,
    action: string,
    { args, now }: { readonly args: readonly Value[]; readonly now: State },
    found: () => void,
  ): void {
    const given = args.map(exactly);
    this.actions.forEach((name, leaf) => {
      if (name !== action) return;
      this.program.act(leaf * searches.length + searches.indexOf(search), now, given, found);
    });
  }
}

/** Undefined if no action picks anything, apart from those in `except`. */
export async function loadPicks(
  o: BehaviourSource,
  except: readonly string[],
): Promise<Picks | undefined> {
  const { disjuncts, actions } = await readBehaviour(o);
  const syntax = await loadSyntax(o);
  const reader = new TermReader(syntax);
  const terms = new PickTerms(new Set(o.cfg.constants.map(({ name }) => name)));
  const all = leavesOf(syntax, o).flatMap((leaf, i): PickingLeaf[] => {
    const { action, params } = disjuncts[i]!;
    if (except.includes(action) || !actions.some(({ name }) => name === action)) return [];
    const declared = leaf.operator === undefined ? [] : syntax.parameters(leaf.operator);
    const given = params.map((name) => declared.indexOf(name));
    return [{ action, leaf, params, term: boundOperands(reader, terms, leaf, given) }];
  });
  const names: Record<string, readonly string[]> = {};
  for (const { name, params } of actions) {
    const [first = [], ...others] = all
      .filter(({ action }) => action === name)
      .map(({ term }) => terms.names(term));
    const common = first.filter((each) => others.every((other) => other.includes(each)));
    const picked = common.filter((each) => !params.includes(each));
    if (picked.length > 0) names[name] = picked;
  }
  const picking = all.filter(({ action }) => Object.hasOwn(names, action));
  if (picking.length === 0) return undefined;
  const compiled = picking.flatMap((each) => searchesOf(reader, terms, each, names[each.action]!));
  const { loadProgram } = await import('./loadProgram.ts');
  const program = await loadProgram({
    ...o,
    cfgText: formatCfg(withoutChecks(o.cfg)),
    actions: compiled,
  });
  return new Picks(
    names,
    picking.map(({ action }) => action),
    program,
  );
}

/**
 * Turns `Receive(Head(queue))` into `\E m \in {Head(queue)} : Receive(Head(queue))`, where `m` is
 * the operator's own name for it. An unnamed disjunct picks what Next binds around it.
 */
function boundOperands(
  reader: TermReader,
  terms: PickTerms,
  { expression, path }: Leaf,
  given: readonly number[],
): Term {
  const action = reader.term(expression);
  const { span } = action;
  const around = path
    .flatMap((each) => (each.kind === 'exists' ? [reader.term(each.expression)] : []))
    .flatMap((each) => (each.kind === 'binding' ? each.binders : []))
    .flatMap(({ params }) => params.map((each) => [each, parameter(each, span)] as const));
  const operands =
    action.kind === 'call'
      ? action.operator.params.map((each, at) => [each, action.args[at]!] as const)
      : around;
  const binders = operands
    .filter(([{ arity }, value], at) => !given.includes(at) && arity === 0 && !terms.primes(value))
    .map(([param, value]) => ({
      params: [{ ...param, id: `picked ${param.id}` }],
      isTuple: false,
      domain: builtin('$SetEnumerate', [value], span),
    }));
  if (binders.length === 0) return action;
  return { kind: 'binding', name: '$BoundedExists', binders, args: [action], span };
}

function searchesOf(
  reader: TermReader,
  terms: PickTerms,
  { action, leaf, params, term }: PickingLeaf,
  names: readonly string[],
): Action[] {
  const { span } = term;
  const variables = reader.syntax.visible
    .filter(({ kind }) => kind === 'variable')
    .sort((a, b) => Number(a.id) - Number(b.id));
  // A search reports only next states, so every variable is set to the tuple of picked values.
  const report = (bound: ReadonlyMap<string, Parameter>): Term => {
    const picked = names.map((name) => parameter(bound.get(name)!, span));
    const assignments = variables.map(({ id, name }) => {
      const primed = builtin("'", [{ kind: 'variable', id, name, args: [], span }], span);
      return builtin('=', [primed, builtin('$Tuple', picked, span)], span);
    });
    return builtin('$ConjList', assignments, span);
  };
  // Conditions that Next puts beside the action, such as `bag[m] > 0`, limit the candidates.
  const isCondition = (each: Leaf['expression']): boolean => levelOf(each) < 2;
  const path = leaf.path.map((each) =>
    each.kind === 'beside'
      ? { ...each, before: each.before.filter(isCondition), after: each.after.filter(isCondition) }
      : each,
  );
  const enumerating = (isGuarded: boolean): Action => {
    const instead = (): Term => terms.candidates(term, names, { isGuarded, report }, new Map());
    const route = leafRoute(reader.syntax, { ...leaf, path }, params);
    return { name: action, params, routes: [{ ...route, instead }] };
  };
  const instead = (filters: readonly Parameter[]): Term =>
    terms.given(term, names, new Map(filters.map((filter) => [filter.name, filter])));
  const routes = [{ ...leafRoute(reader.syntax, leaf, params), instead }];
  const taking = { name: action, params: [...params, ...names], routes };
  return [enumerating(false), enumerating(true), taking];
}
