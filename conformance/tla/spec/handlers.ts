/**
 * Finds the message handlers of a next-state relation: the named actions whose arguments come from
 * the state. TLC stops splitting Next at such a choice, so it would count these as one action:
 *
 *     Receive == \E m \in net : /\ m.to \in alive
 *                               /\ OnPing(m) \/ OnPong(m)
 *
 * A dispatcher, such as `Receive`, is an operator that chooses among at least two named actions, of
 * which one is a handler. An action that it calls beside changes of its own must be called nowhere
 * else. Otherwise it is a helper, such as `Reply`, and its steps are the caller's.
 *
 * Invariant: each step of Next is a step of one of the parts, and the reverse.
 */
import { behaviourSpec, inlineNextId, resolveOverride } from './behaviourSpec.ts';
import type { Cfg } from './cfg.ts';
import { bodyInRoot } from './instanceBody.ts';
import { descendants } from './mistakes/assignments.ts';
import { RouteFinder, type BoundName, type Route, type RouteLayer } from './routes.ts';
import { SpecError } from './specError.ts';
import { levelOf, type Definition, type SpecSyntax } from './syntax.ts';
import type { XmlElement } from './xml.ts';

/** One alternative of Next. */
export interface NextPart {
  readonly route: Route;
  /** The action that it calls. Undefined if its steps are those of `owner` itself. */
  readonly action: Definition | undefined;
  /** The dispatcher in whose body it is, or Next. */
  readonly owner: Definition;
  /** Whether it is chosen by a value from the state. */
  readonly receives: boolean;
  /** The action that TLC counts it as, if that is not its own. */
  readonly group: Definition | undefined;
}

export type Handler = NextPart & { readonly action: Definition };

export const isHandler = (part: NextPart): part is Handler =>
  part.action !== undefined && part.receives;

/** Whether TLC counts it together with other parts. If no part is, TLC's own actions are kept. */
export const isHiddenHandler = (part: NextPart): boolean =>
  isHandler(part) && part.group !== undefined;

type Alternative = Pick<NextPart, 'route' | 'action' | 'owner'>;

const countActions = (parts: readonly Alternative[]): number =>
  new Set(parts.flatMap(({ action }) => action ?? [])).size;

const isConjunction = (operator: Definition | undefined): boolean =>
  operator?.name === '$ConjList' || operator?.name === '\\land';

/** For each action below Next, the definitions that call it. */
export function callersBelow(
  syntax: SpecSyntax,
  next: Definition,
): Map<Definition, Set<Definition>> {
  const callers = new Map<Definition, Set<Definition>>();
  const reached = new Set([next]);
  for (const caller of reached) {
    for (const each of caller.body ? descendants(caller.body) : []) {
      const callee = syntax.operator(each);
      if (callee?.kind !== 'operator' || callee.level !== 2) continue;
      reached.add(callee);
      callers.set(callee, (callers.get(callee) ?? new Set()).add(caller));
    }
  }
  return callers;
}

/** Helpers that call helpers multiply the routes, so a larger relation is not split. */
const routesMax = 20_000;

class HandlerFinder {
  readonly #finder: RouteFinder;
  #callers: ReadonlyMap<Definition, ReadonlySet<Definition>> | undefined;
  #routeCount = 0;
  readonly #syntax: SpecSyntax;
  readonly #next: Definition;

  constructor(syntax: SpecSyntax, next: Definition, overriddenNames: ReadonlySet<string>) {
    this.#syntax = syntax;
    this.#next = next;
    this.#finder = new RouteFinder(syntax, overriddenNames);
  }

  parts(): NextPart[] {
    const next = this.#next;
    const body = next.id === inlineNextId ? next.body : bodyInRoot(this.#syntax, next);
    const parts = (body ? this.#split({ path: [], expression: body }, next) : []).map((each) => ({
      ...each,
      receives: this.#receives(each.route),
      group: this.#groupOf(each),
    }));
    return this.#routeCount <= routesMax && parts.some(isHandler) ? parts : [];
  }

  #split(route: Route, owner: Definition): Alternative[] {
    const action = this.#finder.actionAt(route);
    const whole = [{ route, action, owner }];
    if (++this.#routeCount > routesMax || levelOf(route.expression) !== 2) return whole;
    if (action !== undefined) return this.#splitDispatcher(route, action) ?? whole;
    const inner = this.#finder.children(route).map((each) => this.#split(each, owner));
    if (!isConjunction(this.#syntax.operator(route.expression)))
      return countActions(inner.flat()) > 0 ? inner.flat() : whole;
    // The other conjuncts apply to each alternative of one that chooses, or else of the only call.
    const choices = inner.filter((each) => countActions(each) > 1);
    const candidates =
      choices.length > 0 ? choices : inner.filter((each) => countActions(each) > 0);
    return candidates.length === 1 ? candidates[0]! : whole;
  }

  #splitDispatcher(call: Route, operator: Definition): Alternative[] | undefined {
    const [body] = this.#finder.children(call);
    if (body === undefined) return undefined;
    const parts = this.#split(body, operator).map((part) =>
      this.#isHelper(part, body.path.length) ? { ...part, action: undefined } : part,
    );
    const hasHandler = parts.some(({ action, route }) => action && this.#receives(route));
    return hasHandler && countActions(parts) > 1 ? parts : undefined;
  }

  /** The layers of the part's route from `start` on are in the body of the operator in question. */
  #isHelper({ route, action }: Alternative, start: number): boolean {
    const layers = route.path.slice(start);
    const end = layers.findIndex(({ kind }) => kind === 'call');
    const hasOwnChanges = layers
      .slice(0, end < 0 ? undefined : end)
      .flatMap((each) => (each.kind === 'siblings' ? [...each.before, ...each.after] : []))
      .some((each) => levelOf(each) === 2);
    if (action === undefined || !hasOwnChanges) return false;
    const operands = this.#syntax.operands(route.expression);
    const takesMessage = operands.some((each) => this.#isMessage(each, route));
    if (!takesMessage) return true;
    this.#callers ??= callersBelow(this.#syntax, this.#next);
    return (this.#callers.get(action)?.size ?? 0) > 1;
  }

  #receives(route: Route): boolean {
    const operands = this.#finder.actionAt(route) ? this.#syntax.operands(route.expression) : [];
    const isUnderPick = route.path.some(
      (layer) =>
        layer.kind === 'exists' &&
        this.#syntax
          .binders(layer.expression)!
          .some(({ domain }) => this.#isMessage(domain, route)),
    );
    return isUnderPick || operands.some((each) => this.#isMessage(each, route));
  }

  /** Whether the value comes from the state, also as in `m \in net /\ OnPing(m)`. */
  #isMessage(operand: XmlElement, route: Route): boolean {
    const syntax = this.#syntax;
    const finder = this.#finder;
    if (levelOf(operand) > 1 || operand.name === 'OpArgNode') return false;
    if (finder.dependsOnState(operand, route)) return true;
    const id = finder.originOf(operand, route).bound?.id;
    const guards = route.path.flatMap((each) => (each.kind === 'siblings' ? each.before : []));
    return guards.some((guard) => {
      const [element, set] = syntax.operator(guard)?.name === '\\in' ? syntax.operands(guard) : [];
      const isOfOperand =
        id !== undefined && element && finder.originOf(element, route).bound?.id === id;
      return isOfOperand === true && levelOf(set!) === 1;
    });
  }

  /** TLC follows calls and quantifiers over constants, and names the rest after the last call. */
  #groupOf({ route, action, owner }: Alternative): Definition | undefined {
    const syntax = this.#syntax;
    const isConstant = (each: XmlElement): boolean => levelOf(each) === 0;
    const isFollowed = (layer: RouteLayer): boolean =>
      layer.kind === 'exists'
        ? syntax.binders(layer.expression)!.every(({ domain }) => isConstant(domain))
        : layer.kind === 'let' ||
          (layer.kind === 'call' && syntax.operands(layer.expression).every(isConstant));
    const stop = route.path.findIndex((layer) => !isFollowed(layer));
    if (stop < 0) return undefined;
    const last = route.path.slice(0, stop + 1).findLast((layer) => layer.kind === 'call');
    const group = last?.operator ?? this.#next;
    return group === (action ?? owner) ? undefined : group;
  }
}

/** The names that the route picks from the state, outermost first. */
export const pickedNames = (finder: RouteFinder, route: Route): BoundName[] =>
  route.path
    .flatMap((layer) => finder.namesBoundBy(layer))
    .filter(({ domain }) => finder.dependsOnState(domain, route));

const partsBySyntax = new WeakMap<SpecSyntax, Map<string, readonly NextPart[]>>();

/** The alternatives of the cfg's Next, down to its handlers. Empty if it has none. */
export function splitAtHandlers(syntax: SpecSyntax, cfg: Cfg): readonly NextPart[] {
  const key = JSON.stringify([cfg.specification, cfg.next, cfg.constants]);
  const known = partsBySyntax.get(syntax) ?? new Map<string, readonly NextPart[]>();
  partsBySyntax.set(syntax, known);
  if (!known.has(key)) known.set(key, findParts(syntax, cfg));
  return known.get(key)!;
}

function findParts(syntax: SpecSyntax, cfg: Cfg): readonly NextPart[] {
  try {
    const next = resolveOverride(syntax, behaviourSpec(syntax, () => '', cfg).next, cfg);
    return new HandlerFinder(syntax, next, new Set(cfg.constants.map(({ name }) => name))).parts();
  } catch (error) {
    // The checkers also accept specifications that are not of the form Init /\ [][Next]_vars.
    if (error instanceof SpecError) return [];
    throw error;
  }
}
