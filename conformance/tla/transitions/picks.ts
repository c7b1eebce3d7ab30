// Evaluates which values an action can choose with `\E`, and which states each choice leads to.
// TLC's edges name only constant arguments, so this supplies the others.
//
// A pick is such a choice, like `m` in `\E m \in msgs : Receive(m)`. The candidates of an action
// are the combinations of values that its picks range over, whether or not they enable the action.
// A guard is a conjunct that does not refer to the next state.
//
// Probes cannot list the candidates, because they evaluate the whole action: an empty set or an
// undefined condition in a conjunct that picks nothing would hide them.

import {
  accepts,
  builtin,
  leafRoute,
  parameter,
  type Action,
  type ActionRoute,
  type ArgumentFilter,
  type Evaluation,
} from '../engine/entry/programs.ts';
import {
  anyValue,
  exactly,
  UnsupportedError,
  valueIfAny,
  type Value,
} from '../engine/entry/values.ts';
import {
  operandsOf,
  TermReader,
  writtenOperator,
  type Operator,
  type Parameter,
  type Term,
} from '../engine/entry/terms.ts';
import { formatCfg, withoutChecks, type Cfg } from '../spec/cfg.ts';
import { leavesOf, readSpecBehaviour, type BehaviourSource } from '../spec/declarations.ts';
import { loadSyntax } from '../spec/loadSpec.ts';
import type { Leaf } from '../spec/nextLeaves.ts';
import type { ParameterNames } from '../spec/parameterNames.ts';
import { levelOf, type SpecSyntax } from '../spec/syntax.ts';
import { EngineSystem, exactCall, fixedTable } from './engineSystem.ts';
import type { State } from './transitionSystem.ts';

export const unpickableArgumentsAdvice =
  'Quantify its arguments over constant sets in Next, or list it under "chooses" in the greeting and pick them in the adapter.';

type ParametersByName = ReadonlyMap<string, Parameter>;
type Quantifier = Extract<Term, { kind: 'binding' }>;
type Call = Extract<Term, { kind: 'call' }>;

/** Says what becomes of the parts of an action that pick none of the wanted names. */
interface Remainder {
  /** Replaces the body of the innermost pick. */
  readonly body: (term: Term) => Term;
  readonly conjunct: (term: Term, precedesPick: boolean) => Term;
}

const isBuiltin = <Name extends string>(
  term: Term,
  ...names: Name[]
): term is Term & { kind: 'builtin'; name: Name } =>
  term.kind === 'builtin' && names.includes(term.name as Name);
const paramsOf = ({ binders }: Quantifier): Parameter[] => binders.flatMap(({ params }) => params);
const nextStateOperators = ["'", 'UNCHANGED', '$SquareAct', '$AngleAct'] as const;

/**
 * Rewrites an action to take its picks as arguments. A quantifier is a pick only if its body changes
 * the state, so a quantifier inside a guard is not one.
 */
class PickRewriter {
  readonly #refersToNextStateByOperator = new Map<string, boolean>();
  readonly #enclosingOperatorIds = new Set<string>();
  #copyCount = 0;

  refersToNextState(term: Term): boolean {
    if (isBuiltin(term, 'ENABLED')) return false;
    if (isBuiltin(term, ...nextStateOperators)) return true;
    if (term.kind === 'let' || term.kind === 'instance') return this.refersToNextState(term.body);
    if (term.kind === 'call' && this.#operatorRefersToNextState(term.operator)) return true;
    return 'args' in term && term.args.some((each) => this.refersToNextState(each));
  }

  /** The names that are picked in every step of the term, outermost first. */
  pickedNames(term: Term): string[] {
    if (this.#isPick(term)) {
      const ownParameters = paramsOf(term).map(({ name }) => name);
      return [...new Set([...ownParameters, ...this.pickedNames(term.args[0]!)])];
    }
    if (isBuiltin(term, '\\land'))
      return [...new Set(term.args.flatMap((each) => this.pickedNames(each)))];
    const [first, ...others] = branchesOf(term).map((each) => this.pickedNames(each));
    if (first !== undefined)
      return first.filter((name) => others.every((pickedNames) => pickedNames.includes(name)));
    if (term.kind === 'let' || term.kind === 'instance') return this.pickedNames(term.body);
    if (term.kind !== 'call' || !this.#canEnter(term)) return [];
    this.#enclosingOperatorIds.add(term.operator.id);
    const pickedNames = this.pickedNames(term.operator.body);
    this.#enclosingOperatorIds.delete(term.operator.id);
    return pickedNames;
  }

  /** Passes each of the picked `names` through its filter. */
  filterPicks(
    term: Term,
    names: readonly string[],
    filters: ParametersByName,
    remainder: Remainder,
  ): Term {
    if (names.length === 0) return remainder.body(term);
    const rewrite = (inner: Term, innerNames = names): Term =>
      this.filterPicks(inner, innerNames, filters, remainder);
    const { span } = term;
    if (this.#isPick(term)) {
      const ownParameters = paramsOf(term).filter(({ name }) => names.includes(name));
      const checks = ownParameters.map((each) =>
        accepts(filters.get(each.name)!, parameter(each, span)),
      );
      const body = rewrite(term.args[0]!, excludeParams(names, ownParameters));
      return { ...term, args: [builtin('\\land', [...checks, body], span)] };
    }
    if (!isBuiltin(term, '\\land')) return this.#rewriteInside(term, (inner) => rewrite(inner));
    const namesByConjunct = this.#assignNames(term.args, names);
    const lastPick = namesByConjunct.findLastIndex(({ length }) => length > 0);
    const args = term.args.map((each, i) =>
      namesByConjunct[i]!.length > 0
        ? rewrite(each, namesByConjunct[i])
        : remainder.conjunct(each, i < lastPick),
    );
    return { ...term, args };
  }

  #isPick(term: Term): term is Quantifier {
    if (term.kind !== 'binding' || term.name !== '$BoundedExists') return false;
    const hasUnprimedDomains = term.binders.every(
      ({ domain }) => domain && !this.refersToNextState(domain),
    );
    return hasUnprimedDomains && this.refersToNextState(term.args[0]!);
  }

  /** An adapter is written against the spec, so it does not know what an override picks. */
  #canEnter({ operator, overridden }: Call): boolean {
    return (
      overridden === undefined &&
      !this.#enclosingOperatorIds.has(operator.id) &&
      this.#operatorRefersToNextState(operator)
    );
  }

  #operatorRefersToNextState(operator: Operator): boolean {
    if (!this.#refersToNextStateByOperator.has(operator.id)) {
      // A recursive call sees this provisional value.
      this.#refersToNextStateByOperator.set(operator.id, false);
      this.#refersToNextStateByOperator.set(operator.id, this.refersToNextState(operator.body));
    }
    return this.#refersToNextStateByOperator.get(operator.id)!;
  }

  /** Assigns each wanted name to the first conjunct that picks it. */
  #assignNames(conjuncts: readonly Term[], pickNames: readonly string[]): string[][] {
    const unassigned = new Set(pickNames);
    return conjuncts.map((conjunct) =>
      this.pickedNames(conjunct).filter((name) => unassigned.delete(name)),
    );
  }

  /** Rewrites the branches or the body of a term that `pickedNames` has looked into. */
  #rewriteInside(term: Term, rewrite: (inner: Term) => Term): Term {
    if (isBuiltin(term, '$IfThenElse'))
      return { ...term, args: [term.args[0]!, ...branchesOf(term).map(rewrite)] };
    if (isBuiltin(term, '\\lor')) return { ...term, args: term.args.map(rewrite) };
    if (term.kind === 'let' || term.kind === 'instance')
      return { ...term, body: rewrite(term.body) };
    // A local copy of the operator, in whose body the filters remain in scope.
    const { operator, span } = term as Call;
    const id = `${operator.id} picking ${++this.#copyCount}`;
    const copy: Operator = { ...operator, id, body: rewrite(operator.body) };
    return { kind: 'let', operators: [copy], body: { ...(term as Call), operator: copy }, span };
  }
}

function branchesOf(term: Term): readonly Term[] {
  if (isBuiltin(term, '$IfThenElse')) return term.args.slice(1);
  return isBuiltin(term, '\\lor') ? term.args : [];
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

/**
 * The three versions of an action with picks: one that has a step for each candidate, one that also
 * evaluates the guards before the picks, and one that makes the action's own steps.
 */
type Searches<T> = Readonly<Record<'candidates' | 'guardedCandidates' | 'steps', T>>;

export class Picks {
  readonly variables: readonly string[];
  readonly #searches: ReadonlyMap<string, Searches<Action>>;
  readonly #system: EngineSystem;

  constructor(
    /** The picked names of each action that has any. */
    readonly names: ParameterNames,
    searches: ReadonlyMap<string, Searches<Action>>,
    system: EngineSystem,
  ) {
    this.#searches = searches;
    this.#system = system;
    this.variables = system.variables;
  }

  /** Every combination that the action's quantifiers range over, possibly with repeats. */
  candidates(action: string, args: readonly Value[], current: State): (readonly Value[])[] {
    const system = this.#system;
    const picked: Value[] = [];
    const recorders = this.names[action]!.map((_, i): ArgumentFilter => ({
      ...anyValue,
      accepts: (operand) => {
        picked[i] = operand();
        return true;
      },
    }));
    const filters = [...args.map(exactly), ...recorders];
    const found: (readonly Value[])[] = [];
    const listWith =
      ({ name, params }: Action): Evaluation<typeof found> =>
      (program) => {
        const call = {
          action: name,
          args: new Map(params.map((param, i) => [param, filters[i]!])),
        };
        system.search(call)!(program, current, () => found.push([...picked]));
        return found;
      };
    const { candidates, guardedCandidates } = this.#searches.get(action)!;
    // Without guards, a set that uses `Head(queue)` may be undefined. No time is spent on locating
    // that error.
    return (
      valueIfAny(() => listWith(candidates)(system.program)) ??
      system.evaluate(listWith(guardedCandidates))
    );
  }

  /** The states to which the action leads, given its constant and then its picked arguments. */
  successors(action: string, args: readonly Value[], current: State): readonly State[] {
    return this.#system.successors(current, exactCall(this.#searches.get(action)!.steps, args));
  }
}

function readerFor(syntax: SpecSyntax, { constants }: Cfg): TermReader {
  try {
    return new TermReader(syntax, constants);
  } catch (error) {
    // A spec without picks does not need the engine. With picks, loading the engine fails again.
    if (error instanceof UnsupportedError) return new TermReader(syntax, []);
    throw error;
  }
}

/** Undefined if no action picks anything, apart from those in `excludedActions`. */
export async function loadPicks(
  source: BehaviourSource,
  excludedActions: readonly string[],
): Promise<Picks | undefined> {
  const { disjuncts, actions } = await readSpecBehaviour(source);
  const syntax = await loadSyntax(source);
  const reader = readerFor(syntax, source.cfg);
  const rewriter = new PickRewriter();
  const pickingLeaves = leavesOf(syntax, source).flatMap((leaf, i): PickingLeaf[] => {
    const { action, params } = disjuncts[i]!;
    if (excludedActions.includes(action) || !actions.some(({ name }) => name === action)) return [];
    const declaredParams = leaf.operator === undefined ? [] : syntax.parameters(leaf.operator);
    const constantIndexes = params.map((name) => declaredParams.indexOf(name));
    return [{ action, leaf, params, term: bindOperands(reader, rewriter, leaf, constantIndexes) }];
  });
  const names: Record<string, readonly string[]> = {};
  const searches = new Map<string, Searches<Action>>();
  for (const { name, params } of actions) {
    const actionLeaves = pickingLeaves.filter(({ action }) => action === name);
    const [first = [], ...others] = actionLeaves.map(({ term }) => rewriter.pickedNames(term));
    const commonNames = first.filter((each) => others.every((other) => other.includes(each)));
    const picked = commonNames.filter((each) => !params.includes(each));
    if (picked.length === 0) continue;
    names[name] = picked;
    const routes = actionLeaves.map((leaf) => routesOf(reader, rewriter, leaf, picked));
    const search = (kind: keyof Searches<Action>): Action => ({
      name: `${name} ${kind}`,
      params: [...params, ...picked],
      routes: routes.map((each) => each[kind]),
    });
    searches.set(name, {
      candidates: search('candidates'),
      guardedCandidates: search('guardedCandidates'),
      steps: search('steps'),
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
    writtenOperator(action)?.params.map((each, i) => [each, operandsOf(action)[i]!] as const) ??
    enclosingBindings;
  const binders = operands
    .filter(
      ([{ arity }, value], index) =>
        !constantIndexes.includes(index) && arity === 0 && !rewriter.refersToNextState(value),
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
  // The evaluator reports only complete next states, so a candidate assigns every variable.
  const truth = builtin('TRUE', [], span);
  const assignments = reader.syntax.visible
    .filter(({ kind }) => kind === 'variable')
    .map(({ id, name }) => builtin("'", [{ kind: 'variable', id, name, args: [], span }], span))
    .map((primed) => builtin('=', [primed, truth], span));
  // Conditions that Next conjoins with the action, such as `bag[m] > 0`, limit the candidates. Each
  // route below replaces the action's own term with a rewritten term.
  const isCondition = (each: Leaf['expression']): boolean => levelOf(each) < 2;
  const path = leaf.path.map((each) =>
    each.kind === 'siblings'
      ? { ...each, before: each.before.filter(isCondition), after: each.after.filter(isCondition) }
      : each,
  );
  const route = (routeLeaf: Leaf, remainder: Remainder): ActionRoute => ({
    ...leafRoute(reader.syntax, routeLeaf, params),
    buildTerm: (filters) =>
      rewriter.filterPicks(
        term,
        names,
        new Map(filters.map((each) => [each.name, each])),
        remainder,
      ),
  });
  const guardsOf = (part: Term): Term => {
    if (!rewriter.refersToNextState(part)) return part;
    return isBuiltin(part, '\\land') ? { ...part, args: part.args.map(guardsOf) } : truth;
  };
  const candidateRoute = (isGuarded: boolean): ActionRoute =>
    route(
      { ...leaf, path },
      {
        body: () => builtin('\\land', assignments, span),
        conjunct: (each, precedesPick) => (isGuarded && precedesPick ? guardsOf(each) : truth),
      },
    );
  const steps = route(leaf, { body: (each) => each, conjunct: (each) => each });
  return { candidates: candidateRoute(false), guardedCandidates: candidateRoute(true), steps };
}
