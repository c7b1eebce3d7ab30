/**
 * Finds the named disjuncts of Next whose steps go by the name of a helper:
 *
 *     Reset == Become(0)
 *     Tick == Become(x + 1)
 *
 * TLC names a step after the last operator that it enters, so it counts both as `Become`. The split
 * for a binding does much the same, unless the binding names them. Nothing here changes a name.
 */
import { unlessThrown } from '../../base/errors/attempt.ts';
import { pushTo } from '../../base/collections/groupBy.ts';
import { behaviourSpec, inlineNextId, resolveOverride } from './behaviourSpec.ts';
import type { Cfg } from './cfg.ts';
import { splitRulesFor } from './declarations.ts';
import { callersBelow, splitAtHandlers } from './handlers.ts';
import { bodyInRoot } from './instanceBody.ts';
import { nextLeaves } from './nextLeaves.ts';
import { RouteFinder, shortName, type Route, type RouteLayer } from './routes.ts';
import { SpecError } from './specError.ts';
import { levelOf, spanOf, type Definition, type SpecSyntax } from './syntax.ts';
import type { XmlElement } from './xml.ts';

export interface RenamedAction {
  readonly action: Definition;
  /** The operator under whose name the checkers count it together with other steps, if they do. */
  readonly mergedInto: Definition | undefined;
  /** Every route by which Next reaches it. */
  readonly routes: () => readonly Route[];
  /** Says what happens, and how to keep the name. */
  readonly note: string;
}

type Call = Extract<RouteLayer, { kind: 'call' }>;

/** The calls from Next down to the operator after which some steps are named, outermost first. */
type CallChain = readonly Call[];

const callsIn = (path: readonly RouteLayer[]): Call[] =>
  path.filter((layer) => layer.kind === 'call');

/** Helpers that call helpers multiply the routes, so a larger relation is not examined. */
const routesMax = 20_000;

/** TLC follows disjunctions, LETs, quantifiers over constants, and calls with constant arguments. */
function countedChains(syntax: SpecSyntax, finder: RouteFinder, root: Route): CallChain[] {
  const chains: CallChain[] = [];
  const routes = [root];
  for (const route of routes) {
    if (routes.length > routesMax) return [];
    const { expression, path } = route;
    const operator = syntax.operator(expression);
    const isCall = operator?.kind === 'operator';
    const isFollowed = isCall
      ? syntax.operands(expression).every((each) => each.name !== 'OpArgNode' && !levelOf(each))
      : operator?.name === '$BoundedExists'
        ? syntax.binders(expression)?.every(({ domain }) => levelOf(domain) === 0)
        : ['$DisjList', '\\lor', 'LetInNode'].includes(operator?.name ?? expression.name);
    const inner = isFollowed ? finder.children(route) : [];
    routes.push(...inner);
    if (inner.length > 0) continue;
    chains.push(callsIn(isCall ? [...path, { kind: 'call', expression, operator }] : path));
  }
  return chains;
}

interface Renaming {
  /** The calls that the action's body consists of, which are all of one operator. */
  readonly calls: readonly Call[];
  readonly namedAfter: Definition;
}

class RenamingFinder {
  readonly #callers: ReadonlyMap<Definition, ReadonlySet<Definition>>;
  readonly #dispatchers: ReadonlySet<Definition>;
  readonly #syntax: SpecSyntax;

  constructor(syntax: SpecSyntax, next: Definition, cfg: Cfg) {
    this.#syntax = syntax;
    this.#callers = callersBelow(syntax, next);
    this.#dispatchers = new Set(splitAtHandlers(syntax, cfg).map(({ owner }) => owner));
  }

  /** Of each chain, only the outermost renamed operator counts, since the rest are its helpers. */
  find(chains: readonly CallChain[]): Map<Definition, Renaming> {
    const tails = new Map<Definition, CallChain[]>();
    for (const chain of chains)
      for (const [index, { operator }] of chain.entries())
        pushTo(tails, operator, chain.slice(index + 1));
    const renamings = new Map([...tails].map(([each, below]) => [each, this.#of(each, below)]));
    return new Map(
      chains.flatMap((chain) => {
        const action = chain.find(({ operator }) => renamings.get(operator))?.operator;
        return action ? [[action, renamings.get(action)!] as const] : [];
      }),
    );
  }

  /** `tails` are the chains below the action. Undefined if it has steps of its own, or is a group. */
  #of(action: Definition, tails: readonly CallChain[]): Renaming | undefined {
    const [helper, namedAfter] = [tails[0]![0]?.operator, tails[0]!.at(-1)?.operator];
    if (helper === undefined || namedAfter === undefined) return undefined;
    if (tails.some((tail) => tail[0]?.operator !== helper || tail.at(-1)!.operator !== namedAfter))
      return undefined;
    if (shortName(action) === shortName(namedAfter) || this.#dispatchers.has(namedAfter))
      return undefined;
    const calls = tails.map((tail) => tail[0]!);
    return this.#isWrapper(action, calls) ? undefined : { calls, namedAfter };
  }

  /**
   * Whether the callee is meant to be the action: `AnySend == \E n \in Nodes : Send(n)`, a PlusCal
   * process with one label, or an alias of another module's action.
   */
  #isWrapper(action: Definition, calls: readonly Call[]): boolean {
    const syntax = this.#syntax;
    const callee = calls[0]!.operator;
    const isPassedOn = (operand: XmlElement): boolean =>
      syntax.operator(operand)?.kind === 'parameter';
    if ((this.#callers.get(callee)?.size ?? 0) > 1) return false;
    if (callee.span.module !== action.span.module || callee.name.includes('!')) return true;
    if (action.body && syntax.operator(action.body)?.name === '$BoundedExists') return true;
    return (
      syntax.named('pc')?.kind === 'variable' &&
      calls.every(({ expression }) => syntax.operands(expression).every(isPassedOn))
    );
  }
}

/** TLC does not look into a conjunction, even if it has only one conjunct. */
function editOf({ calls }: Renaming): string {
  const { line, column, endLine } = spanOf(calls[0]!.expression);
  const isOneCall = calls
    .map(({ expression }) => spanOf(expression))
    .every((span) => span.line === line && span.column === column);
  // A bullet would end at a later line that is indented less, and would split a disjunction.
  return isOneCall && line === endLine
    ? `write /\\ before ${calls[0]!.operator.name}`
    : 'write its body as TRUE /\\ (…)';
}

function noteOf(action: Definition, renaming: Renaming): string {
  return (
    `the action ${shortName(action)} appears as ${shortName(renaming.namedAfter)} in counts, ` +
    `because it only calls ${renaming.calls[0]!.operator.name}. To keep its name, ${editOf(renaming)}.`
  );
}

/** The actions that a binding must name, or else their steps go by the name of a helper. */
export function helperCallers(syntax: SpecSyntax, next: Definition, cfg: Cfg): Set<string> {
  const chains = nextLeaves(syntax, next, splitRulesFor(cfg, [])).map(
    ({ path, expression, operator }) =>
      callsIn(operator ? [...path, { kind: 'call', expression, operator }] : path),
  );
  const actions = [...new RenamingFinder(syntax, next, cfg).find(chains).keys()];
  // A generated module cannot call a LOCAL operator.
  return new Set(actions.filter(({ isLocal }) => !isLocal).map(shortName));
}

function findRenamed(syntax: SpecSyntax, cfg: Cfg): RenamedAction[] {
  const next = resolveOverride(syntax, behaviourSpec(syntax, () => '', cfg).next, cfg);
  const body = next.id === inlineNextId ? next.body : bodyInRoot(syntax, next);
  if (body === undefined) return [];
  const overriddenNames = new Set(cfg.constants.map(({ name }) => name));
  const routeFinder = new RouteFinder(syntax, overriddenNames);
  const root = { path: [], expression: body };
  const chains = countedChains(syntax, routeFinder, root);
  if (chains.length === 0) return [];
  const counted = new RenamingFinder(syntax, next, cfg).find(chains);
  const mergedInto = (action: Definition): Definition | undefined => {
    const helper = counted.get(action)?.namedAfter;
    const isOfOther = (chain: CallChain): boolean =>
      chain.at(-1)?.operator === helper && chain.every(({ operator }) => operator !== action);
    return chains.some(isOfOther) ? helper : undefined;
  };
  return [...counted.keys()]
    .sort((a, b) => a.span.line - b.span.line)
    .map((action) => ({
      action,
      mergedInto: mergedInto(action),
      routes: () => routeFinder.routesTo(shortName(action), root),
      note: noteOf(action, counted.get(action)!),
    }));
}

export function renamedActions(syntax: SpecSyntax, cfg: Cfg): RenamedAction[] {
  // The checkers also accept specifications that are not of the form Init /\ [][Next]_vars.
  return unlessThrown(SpecError, () => findRenamed(syntax, cfg)) ?? [];
}
