// Evaluates which values an action can pick in a state, and where each choice leads. TLC's edges
// name only constant arguments, so this supplies the others.

import { type Cfg, formatCfg } from '../spec/cfg.ts';
import { contentKey } from '../spec/contentKey.ts';
import { type BehaviourSource, leavesOf, readBehaviour } from '../spec/declarations.ts';
import { loadSyntax } from '../spec/loadSpec.ts';
import type { Leaf } from '../spec/nextLeaves.ts';
import type { ParameterNames } from '../spec/parameterNames.ts';
import { levelOf } from '../spec/syntax.ts';
import { type Action, builtin, leafRoute, parameter } from './actionSteps.ts';
import { exactly } from './filters.ts';
import { PickTerms } from './pickTerms.ts';
import type { Program } from './program.ts';
import { NoValue } from './refused.ts';
import { type Parameter, type Term, TermReader } from './term.ts';
import { asFunction } from './value/functions.ts';
import type { Value } from './value/value.ts';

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
  candidates(action: string, args: readonly Value[], now: readonly Value[]): (readonly Value[])[] {
    const found: (readonly Value[])[] = [];
    const take = (): void => void found.push(asFunction(this.program.next[0]!).values);
    try {
      this.#run('candidates', action, { args, now }, take);
    } catch (error) {
      if (!(error instanceof NoValue)) throw error;
      this.#run('guardedCandidates', action, { args, now }, take);
    }
    return found;
  }

  /** The states to which the action leads, given its constant and then its picked arguments. */
  successors(action: string, args: readonly Value[], now: readonly Value[]): (readonly Value[])[] {
    const found: (readonly Value[])[] = [];
    this.#run('steps', action, { args, now }, () => void found.push([...this.program.next]));
    return found;
  }

  #run(
    search: Search,
    action: string,
    { args, now }: { readonly args: readonly Value[]; readonly now: readonly Value[] },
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
  const syntax = await loadSyntax(o, await contentKey(o));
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

function withoutChecks(cfg: Cfg): Cfg {
  return { ...cfg, invariants: [], properties: [], constraints: [], actionConstraints: [] };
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
