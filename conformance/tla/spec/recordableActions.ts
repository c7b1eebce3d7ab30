// The actions that an event in a recording of a program may name. Replay splits Next in one fixed
// way, into actions with constant arguments. A recording may also name a group (an operator that
// only chooses among other actions, its members) or a nested action, and may give arguments that
// depend on the state.
//
// A route is one occurrence of an action within Next, with the quantifiers and conjuncts around it.
// An effect is a conjunct that may change variables.
//
// An operator is split into handlers only if it chooses among at least two named actions, so a
// shared helper such as Reply is not counted.

import { behaviourSpec, inlineNextId, resolveOverride } from './behaviourSpec.ts';
import { leavesOf, type BehaviourSource, type SpecBehaviour } from './declarations.ts';
import { callOf } from './rewritten.ts';
import { RouteFinder, shortName, type ArgumentLayer, type Route } from './routes.ts';
import { levelOf, type SpecSyntax } from './syntax.ts';

export interface RecordableAction {
  /**
   * A one-based ID. The actions of `SpecBehaviour` get the first IDs, and their `params` start with
   * their constant parameters.
   */
  readonly number: number;
  readonly name: string;
  readonly params: readonly string[];
  /** The parameters whose values come from the state. */
  readonly stateDependentParams: ReadonlySet<string>;
  readonly routes: readonly Route[];
}

type Signature = Omit<RecordableAction, 'number'>;

export class RecordableActions {
  readonly #actions: RecordableAction[] = [];
  readonly #byName = new Map<string, RecordableAction>();
  readonly #extendedActions = new Map<RecordableAction, RecordableAction>();
  readonly #finder: RouteFinder;
  readonly #root: Route;
  readonly #leaves: readonly (readonly [string, Route])[];
  readonly #reachableNames: ReadonlySet<string>;
  readonly #syntax: SpecSyntax;

  constructor(syntax: SpecSyntax, spec: SpecBehaviour, source: BehaviourSource) {
    this.#syntax = syntax;
    const { cfg } = source;
    const finder = new RouteFinder(syntax, new Set(cfg.constants.map(({ name }) => name)));
    const next = resolveOverride(syntax, behaviourSpec(syntax, () => '', cfg).next, cfg);
    this.#finder = finder;
    this.#root = { path: [], expression: next.id === inlineNextId ? next.body! : callOf(next) };
    this.#reachableNames = finder.namesBelow(this.#root);
    const leaves = leavesOf(syntax, source);
    this.#leaves = leaves.map((leaf, i) => [spec.disjuncts[i]!.action, leaf]);
    for (const { name, params } of spec.actions) {
      const ownLeaves = leaves.filter((_, i) => spec.disjuncts[i]!.action === name);
      const routesInGroups = leaves
        .filter((leaf) => !ownLeaves.includes(leaf))
        .flatMap((leaf) => this.#allMembers(leaf))
        .filter((route) => this.#nameAt(route) === name);
      this.#byName.set(
        name,
        this.#add(this.#signature(name, [...ownLeaves, ...routesInGroups], params)),
      );
    }
  }

  at(number: number): RecordableAction | undefined {
    return this.#actions[number - 1];
  }

  named(name: string): RecordableAction | undefined {
    if (!this.#byName.has(name) && this.#reachableNames.has(name)) {
      const routes = this.#withoutHelperCalls(this.#finder.routesTo(name, this.#root));
      this.#byName.set(name, this.#add(this.#signature(name, routes, [])));
    }
    return this.#byName.get(name);
  }

  /**
   * Extends the action's parameters with the names that it binds itself, such as `m` in `Receive ==
   * \E m \in msgs : …`.
   */
  withBoundNames(action: RecordableAction): RecordableAction {
    let extended = this.#extendedActions.get(action);
    if (extended === undefined) {
      const signatures = action.routes.map((route) => this.#extendSignature(action, route));
      const { params, stateDependentParams } = signatures[0]!;
      const haveSameParams = signatures.every((each) => each.params.join() === params.join());
      const routes = signatures.flatMap((each) => each.routes);
      const hasMoreParams = haveSameParams && params.length > action.params.length;
      extended = hasMoreParams
        ? this.#add({ ...action, params, stateDependentParams, routes })
        : action;
      this.#extendedActions.set(action, extended);
    }
    return extended;
  }

  /**
   * The actions to show to a user whose recordings use these names. A group that is not recorded is
   * replaced by its members.
   */
  listForDisplay(recordedNames: ReadonlySet<string>): RecordableAction[] {
    const expand = (name: string, route: Route): string[] => {
      if (recordedNames.has(name)) return [name];
      const members = this.#directMembers(route);
      const isGroup =
        members.length > 1 ||
        this.#allMembers(route).some((each) => recordedNames.has(this.#nameAt(each)));
      return isGroup ? members.flatMap((each) => expand(this.#nameAt(each), each)) : [name];
    };
    const names = this.#leaves.flatMap(([name, leaf]) => {
      const groups = leaf.path.flatMap((each) =>
        each.kind === 'call' ? shortName(each.operator) : [],
      );
      return groups.find((group) => recordedNames.has(group)) ?? expand(name, leaf);
    });
    return [...new Set([...names, ...recordedNames])].flatMap((name) => this.named(name) ?? []);
  }

  #nameAt(route: Route): string {
    const action = this.#finder.actionAt(route);
    return action === undefined ? '' : shortName(action);
  }

  /** The actions among which an operator chooses. Empty if it also changes variables itself. */
  #directMembers(group: Route): readonly Route[] {
    const finder = this.#finder;
    const innermostRoutes = (route: Route): readonly Route[] => {
      const inner = finder.children(route).filter(({ expression }) => levelOf(expression) === 2);
      if (inner.length === 0) return [route];
      return inner.flatMap((each) => (finder.actionAt(each) ? [each] : innermostRoutes(each)));
    };
    const effectsAround = finder.effectsOf(group).length;
    const isMember = (each: Route): boolean =>
      each !== group &&
      this.#nameAt(each) !== '' &&
      finder.effectsOf(each).length === effectsAround;
    const found = innermostRoutes(group);
    return found.every(isMember) ? found : [];
  }

  #allMembers(group: Route): readonly Route[] {
    return this.#directMembers(group).flatMap((each) => [each, ...this.#allMembers(each)]);
  }

  /**
   * Drops the routes that use the action only as a helper. If `Send` is a step of its own and also
   * a conjunct of `Receive`, an event `Send` means the former.
   */
  #withoutHelperCalls(routes: readonly Route[]): readonly Route[] {
    const effectsAround = routes.map((route) => this.#finder.effectsOf(route));
    return routes.filter((_, i) => {
      const routeEffects = effectsAround[i]!;
      return !effectsAround.some(
        (other) =>
          other.length < routeEffects.length && other.every((each) => routeEffects.includes(each)),
      );
    });
  }

  #add(signature: Signature): RecordableAction {
    const action = { ...signature, number: this.#actions.length + 1 };
    this.#actions.push(action);
    return action;
  }

  #signature(name: string, calls: readonly Route[], constantParams: readonly string[]): Signature {
    const syntax = this.#syntax;
    const operands = calls.map(({ expression }) => {
      const operator = syntax.operator(expression);
      const names = operator?.kind === 'operator' ? syntax.parameters(operator) : [];
      const paramOperands = names.map(
        (param, i) => [param, syntax.operands(expression)[i]!] as const,
      );
      // Skip operands that are operators or actions (level 2), which an event cannot record.
      return new Map(
        paramOperands.filter(([, each]) => each.name !== 'OpArgNode' && levelOf(each) < 2),
      );
    });
    const commonParams = [...operands[0]!.keys()].filter((param) =>
      operands.every((operandsByParam) => operandsByParam.has(param)),
    );
    const params = [...new Set([...constantParams, ...commonParams])];
    const stateDependentParams = new Set<string>();
    const routes = calls.map((route, i) => {
      const layers = params.flatMap((param, index): ArgumentLayer[] => {
        const operand = operands[i]!.get(param);
        if (operand === undefined) return [];
        const { bound } = this.#finder.originOf(operand, route);
        if (this.#finder.dependsOnState(operand, route) && !constantParams.includes(param))
          stateDependentParams.add(param);
        return [{ kind: 'argument', index, operand, bound }];
      });
      return { expression: route.expression, path: [...route.path, ...layers] };
    });
    return { name, params, stateDependentParams, routes };
  }

  #extendSignature(action: RecordableAction, call: Route): Signature {
    const finder = this.#finder;
    const [params, stateDependentParams] = [
      [...action.params],
      new Set(action.stateDependentParams),
    ];
    let route = (finder.actionAt(call) && finder.children(call)[0]) ?? call;
    for (let inner; (inner = finder.intoQuantifier(route)) !== undefined;) {
      const layers = finder.namesBoundBy(inner.path.at(-1)!).map((bound): ArgumentLayer => {
        if (finder.dependsOnState(bound.domain, route)) stateDependentParams.add(bound.name);
        return { kind: 'argument', index: params.push(bound.name) - 1, bound };
      });
      route = { ...inner, path: [...inner.path, ...layers] };
    }
    return { name: action.name, params, stateDependentParams, routes: [route] };
  }
}
