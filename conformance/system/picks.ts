// Evaluates which values an action can pick with `\E`, such as `m` in `\E m \in msgs : Receive(m)`, and
// where each choice leads. TLC's edges name only constant arguments, so this supplies the others.

import { accepts, builtin, parameter, leafRoute } from '../engine/actionSteps.ts';
import type { Action, ActionRoute } from '../engine/actionSteps.ts';
import { EvaluationError } from '../engine/errors.ts';
import { TermReader, type Operator, type Parameter, type Term } from '../engine/term.ts';
import { asFunction } from '../engine/value/functions.ts';
import type { Value } from '../engine/value/value.ts';
import { formatCfg, withoutChecks } from '../spec/cfg.ts';
import { leavesOf, readBehaviour, type BehaviourSource } from '../spec/declarations.ts';
import { loadSyntax } from '../spec/loadSpec.ts';
import type { Leaf } from '../spec/nextLeaves.ts';
import type { ParameterNames } from '../spec/parameterNames.ts';
import { levelOf } from '../spec/syntax.ts';
import { EngineSystem, exactCall, fixedTable } from './engineSystem.ts';
import type { State } from './transitionSystem.ts';

type ParametersByName = ReadonlyMap<string, Parameter>;
type Quantifier = Extract<Term, { kind: 'binding' }>;
type Call = Extract<Term, { kind: 'call' }>;

/** Options for enumerating the candidates of one action. */
interface Enumeration {
  /** Whether to evaluate guards. Without them, a set that uses `Head(queue)` may be undefined. */
  readonly isGuarded: boolean;
  /** Builds the term that reports one combination of the picked values. */
  readonly report: (bound: ParametersByName) => Term;
}

const isBuiltin = <Name extends string>(
  term: Term,
  ...names: Name[]
): term is Term & { kind: 'builtin'; name: Name } =>
  term.kind === 'builtin' && names.includes(term.name as Name);
const paramsOf = ({ binders }: Quantifier): Parameter[] => binders.flatMap(({ params }) => params);
const primingNames = ["'", 'UNCHANGED', '$SquareAct', '$AngleAct'] as const;

/**
 * Rewrites an action either to enumerate its picks or to take them as arguments. A quantifier is a
 * pick only if its body changes the state, so a quantifier inside a guard is not one.
 */
class PickRewriter {
  readonly #primesByOperator = new Map<string, boolean>();
  readonly #entered = new Set<string>();
  #copyCount = 0;

  /** @param replaced Operators that the cfg overrides, whose bodies are therefore not entered. */
  constructor(private readonly replaced: ReadonlySet<string>) {}

  /** Whether the term refers to the next state. */
  refersToNextState(term: Term): boolean {
    if (isBuiltin(term, 'ENABLED')) return false;
    if (isBuiltin(term, ...primingNames)) return true;
    if (term.kind === 'let' || term.kind === 'instance') return this.refersToNextState(term.body);
    if (term.kind === 'call' && this.#operatorPrimes(term.operator)) return true;
    return 'args' in term && term.args.some((each) => this.refersToNextState(each));
  }

  /** The names that every step of the term picks, outermost first. */
  pickedNames(term: Term): string[] {
    if (this.#isPick(term)) {
      const ownNames = paramsOf(term).map(({ name }) => name);
      return [...new Set([...ownNames, ...this.pickedNames(term.args[0]!)])];
    }
    if (isBuiltin(term, '\\land', '$ConjList'))
      return [...new Set(term.args.flatMap((each) => this.pickedNames(each)))];
    const [first, ...others] = branchesOf(term).map((each) => this.pickedNames(each));
    if (first !== undefined)
      return first.filter((name) => others.every((pickedNames) => pickedNames.includes(name)));
    if (term.kind === 'let' || term.kind === 'instance') return this.pickedNames(term.body);
    if (term.kind !== 'call' || !this.#canEnter(term.operator)) return [];
    this.#entered.add(term.operator.id);
    const pickedNames = this.pickedNames(term.operator.body);
    this.#entered.delete(term.operator.id);
    return pickedNames;
  }

  /** Restricts the term to the steps in which each wanted name passes its filter. */
  restrictPicks(term: Term, wanted: readonly string[], filters: ParametersByName): Term {
    if (wanted.length === 0) return term;
    const { span } = term;
    if (this.#isPick(term)) {
      const ownNames = paramsOf(term).filter(({ name }) => wanted.includes(name));
      const checks = ownNames.map((each) =>
        accepts(filters.get(each.name)!, parameter(each, span)),
      );
      const body = this.restrictPicks(term.args[0]!, excludeParams(wanted, ownNames), filters);
      return { ...term, args: [builtin('$ConjList', [...checks, body], span)] };
    }
    if (isBuiltin(term, '\\land', '$ConjList')) {
      const namesByConjunct = this.#assignNames(term.args, wanted);
      return {
        ...term,
        args: term.args.map((each, i) => this.restrictPicks(each, namesByConjunct[i]!, filters)),
      };
    }
    return this.#rewriteInside(term, (inner) => this.restrictPicks(inner, wanted, filters));
  }

  /** A term with one step for each combination of the wanted values, enabled or not. */
  candidates(
    term: Term,
    wanted: readonly string[],
    enumeration: Enumeration,
    bound: ParametersByName,
  ): Term {
    if (wanted.length === 0) return enumeration.report(bound);
    if (this.#isPick(term)) {
      const ownNames = paramsOf(term).filter(({ name }) => wanted.includes(name));
      const extended = new Map([...bound, ...ownNames.map((each) => [each.name, each] as const)]);
      return {
        ...term,
        args: [
          this.candidates(term.args[0]!, excludeParams(wanted, ownNames), enumeration, extended),
        ],
      };
    }
    if (isBuiltin(term, '\\land', '$ConjList')) {
      const namesByConjunct = this.#assignNames(term.args, wanted);
      const rewriteFrom = (at: number, known: ParametersByName): Term => {
        if (namesByConjunct.slice(at).every(({ length }) => length === 0))
          return enumeration.report(known);
        const [part, conjunctNames] = [term.args[at]!, namesByConjunct[at]!];
        const report = (extended: ParametersByName): Term => rewriteFrom(at + 1, extended);
        if (conjunctNames.length > 0)
          return this.candidates(part, conjunctNames, { ...enumeration, report }, known);
        if (!enumeration.isGuarded || this.refersToNextState(part)) return report(known);
        return builtin('$ConjList', [part, report(known)], term.span);
      };
      return rewriteFrom(0, bound);
    }
    return this.#rewriteInside(term, (inner) => this.candidates(inner, wanted, enumeration, bound));
  }

  #isPick(term: Term): term is Quantifier {
    if (term.kind !== 'binding' || term.name !== '$BoundedExists') return false;
    const hasUnprimedDomains = term.binders.every(
      ({ domain }) => domain && !this.refersToNextState(domain),
    );
    return hasUnprimedDomains && this.refersToNextState(term.args[0]!);
  }

  #canEnter(operator: Operator): boolean {
    const { id, name } = operator;
    return !this.replaced.has(name) && !this.#entered.has(id) && this.#operatorPrimes(operator);
  }

  #operatorPrimes(operator: Operator): boolean {
    if (!this.#primesByOperator.has(operator.id)) {
      // A recursive call sees this provisional value.
      this.#primesByOperator.set(operator.id, false);
      this.#primesByOperator.set(operator.id, this.refersToNextState(operator.body));
    }
    return this.#primesByOperator.get(operator.id)!;
  }

  /** Assigns each wanted name to the first conjunct that picks it. */
  #assignNames(parts: readonly Term[], wanted: readonly string[]): string[][] {
    const unassigned = new Set(wanted);
    return parts.map((part) => this.pickedNames(part).filter((name) => unassigned.delete(name)));
  }

  /** Rewrites the branches or the body of a term that `pickedNames` has looked into. */
  #rewriteInside(term: Term, rewrite: (inner: Term) => Term): Term {
    if (isBuiltin(term, '$IfThenElse'))
      return { ...term, args: [term.args[0]!, ...branchesOf(term).map(rewrite)] };
    if (isBuiltin(term, '\\lor', '$DisjList')) return { ...term, args: term.args.map(rewrite) };
    if (term.kind === 'let' || term.kind === 'instance')
      return { ...term, body: rewrite(term.body) };
    // A local copy of the operator, in whose body the values picked so far remain in scope.
    const { operator, span } = term as Call;
    const id = `${operator.id} picking ${++this.#copyCount}`;
    const copy: Operator = { ...operator, id, body: rewrite(operator.body) };
    return { kind: 'let', operators: [copy], body: { ...(term as Call), operator: copy }, span };
  }
}

function branchesOf(term: Term): readonly Term[] {
  if (isBuiltin(term, '$IfThenElse')) return term.args.slice(1);
  return isBuiltin(term, '\\lor', '$DisjList') ? term.args : [];
}

const excludeParams = (names: readonly string[], params: readonly Parameter[]): string[] =>
  names.filter((name) => !params.some((each) => each.name === name));

/** One disjunct of Next. */
interface PickingLeaf {
  readonly action: string;
  readonly leaf: Leaf;
  /** The names of its constant operands. */
  readonly params: readonly string[];
  /** Its expression, in which the other operands are also bound by `\E`. */
  readonly term: Term;
}

/** The searches to which an action with picks is compiled. */
type Searches<T> = Readonly<Record<'candidates' | 'guardedCandidates' | 'steps', T>>;

export class Picks {
  readonly variables: readonly string[];

  constructor(
    /** The picked names of each action that has any. */
    readonly names: ParameterNames,
    private readonly searches: ReadonlyMap<string, Searches<Action>>,
    private readonly system: EngineSystem,
  ) {
    this.variables = system.variables;
  }

  /** Every combination that the action's quantifiers range over, possibly with repeats. */
  candidates(action: string, args: readonly Value[], now: State): (readonly Value[])[] {
    const { system } = this;
    const { program } = system;
    const { candidates, guardedCandidates } = this.searches.get(action)!;
    let found: State[] = [];
    try {
      // An error is expected here, so no time is spent on locating it.
      system.search(exactCall(candidates, args))!(program, now, () =>
        found.push([...program.next]),
      );
    } catch (error) {
      if (!(error instanceof EvaluationError)) throw error;
      found = found.concat(system.successors(now, exactCall(guardedCandidates, args)));
    }
    return found.map(([picked]) => asFunction(picked!).values);
  }

  /** The states to which the action leads, given its constant and then its picked arguments. */
  successors(action: string, args: readonly Value[], now: State): readonly State[] {
    return this.system.successors(now, exactCall(this.searches.get(action)!.steps, args));
  }
}

/** Undefined if no action picks anything, apart from those in `excludedActions`. */
export async function loadPicks(
  source: BehaviourSource,
  excludedActions: readonly string[],
): Promise<Picks | undefined> {
  const { disjuncts, actions } = await readBehaviour(source);
  const syntax = await loadSyntax(source);
  const reader = new TermReader(syntax);
  const rewriter = new PickRewriter(new Set(source.cfg.constants.map(({ name }) => name)));
  const all = leavesOf(syntax, source).flatMap((leaf, i): PickingLeaf[] => {
    const { action, params } = disjuncts[i]!;
    if (excludedActions.includes(action) || !actions.some(({ name }) => name === action)) return [];
    const declared = leaf.operator === undefined ? [] : syntax.parameters(leaf.operator);
    const constantIndexes = params.map((name) => declared.indexOf(name));
    return [{ action, leaf, params, term: bindOperands(reader, rewriter, leaf, constantIndexes) }];
  });
  const names: Record<string, readonly string[]> = {};
  const searches = new Map<string, Searches<Action>>();
  for (const { name, params } of actions) {
    const actionLeaves = all.filter(({ action }) => action === name);
    const [first = [], ...others] = actionLeaves.map(({ term }) => rewriter.pickedNames(term));
    const common = first.filter((each) => others.every((other) => other.includes(each)));
    const picked = common.filter((each) => !params.includes(each));
    if (picked.length === 0) continue;
    names[name] = picked;
    const routes = actionLeaves.map((leaf) => routesOf(reader, rewriter, leaf, picked));
    const search = (kind: keyof Searches<Action>, searchParams = params): Action => ({
      name: `${name} ${kind}`,
      params: searchParams,
      routes: routes.map((each) => each[kind]),
    });
    searches.set(name, {
      candidates: search('candidates'),
      guardedCandidates: search('guardedCandidates'),
      steps: search('steps', [...params, ...picked]),
    });
  }
  if (searches.size === 0) return undefined;
  const table = fixedTable([...searches.values()].flatMap((each) => Object.values(each)));
  const cfgText = formatCfg(withoutChecks(source.cfg));
  return new Picks(names, searches, await EngineSystem.load({ ...source, cfgText }, table));
}

/**
 * Turns `Receive(Head(queue))` into `\E m \in {Head(queue)} : Receive(Head(queue))`, where `m` is
 * the operator's parameter name. An unnamed disjunct picks the names that Next binds around it.
 */
function bindOperands(
  reader: TermReader,
  rewriter: PickRewriter,
  { expression, path }: Leaf,
  constantIndexes: readonly number[],
): Term {
  const action = reader.term(expression);
  const { span } = action;
  const enclosingBindings = path
    .flatMap((each) => (each.kind === 'exists' ? [reader.term(each.expression)] : []))
    .flatMap((each) => (each.kind === 'binding' ? each.binders : []))
    .flatMap(({ params }) => params.map((each) => [each, parameter(each, span)] as const));
  const operands =
    action.kind === 'call'
      ? action.operator.params.map((each, at) => [each, action.args[at]!] as const)
      : enclosingBindings;
  const binders = operands
    .filter(
      ([{ arity }, value], at) =>
        !constantIndexes.includes(at) && arity === 0 && !rewriter.refersToNextState(value),
    )
    .map(([param, value]) => ({
      params: [{ ...param, id: `picked ${param.id}` }],
      isTuple: false,
      domain: builtin('$SetEnumerate', [value], span),
    }));
  if (binders.length === 0) return action;
  return { kind: 'binding', name: '$BoundedExists', binders, args: [action], span };
}

function routesOf(
  reader: TermReader,
  rewriter: PickRewriter,
  { leaf, params, term }: PickingLeaf,
  names: readonly string[],
): Searches<ActionRoute> {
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
  // Conditions that Next conjoins with the action, such as `bag[m] > 0`, limit the candidates. Each
  // route below replaces the action's own term with a rewritten term.
  const isCondition = (each: Leaf['expression']): boolean => levelOf(each) < 2;
  const path = leaf.path.map((each) =>
    each.kind === 'siblings'
      ? { ...each, before: each.before.filter(isCondition), after: each.after.filter(isCondition) }
      : each,
  );
  const candidateRoute = (isGuarded: boolean): ActionRoute => ({
    ...leafRoute(reader.syntax, { ...leaf, path }, params),
    buildTerm: () => rewriter.candidates(term, names, { isGuarded, report }, new Map()),
  });
  const buildTerm = (filters: readonly Parameter[]): Term =>
    rewriter.restrictPicks(term, names, new Map(filters.map((filter) => [filter.name, filter])));
  const steps: ActionRoute = { ...leafRoute(reader.syntax, leaf, params), buildTerm };
  return { candidates: candidateRoute(false), guardedCandidates: candidateRoute(true), steps };
}
