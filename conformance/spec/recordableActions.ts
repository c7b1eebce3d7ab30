// The actions that a recorded event may name. Replay needs a single partition of Next with constant
// arguments, whereas a recording may also name a group of actions or a nested handler, and may give
// arguments that depend on the state.

import { behaviourSpec, inlineNext, resolveOverride } from './behaviourSpec.ts';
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
  readonly #all: RecordableAction[] = [];
  readonly #byName = new Map<string, RecordableAction>();
  readonly #withBoundNames = new Map<RecordableAction, RecordableAction>();
  readonly #finder: RouteFinder;
  readonly #root: Route;
  readonly #leaves: readonly (readonly [string, Route])[];
  readonly #reachable: ReadonlySet<string>;

  constructor(
    private readonly syntax: SpecSyntax,
    spec: SpecBehaviour,
    source: BehaviourSource,
  ) {
    const { cfg } = source;
    const finder = new RouteFinder(syntax, new Set(cfg.constants.map(({ name }) => name)));
    const next = resolveOverride(syntax, behaviourSpec(syntax, () => '', cfg).next, cfg);
    this.#finder = finder;
    this.#root = { path: [], expression: next.id === inlineNext ? next.body! : callOf(next) };
    this.#reachable = finder.namesBelow(this.#root);
    const leaves = leavesOf(syntax, source);
    this.#leaves = leaves.map((leaf, i) => [spec.disjuncts[i]!.action, leaf]);
    for (const { name, params } of spec.actions) {
      const ownLeaves = leaves.filter((_, i) => spec.disjuncts[i]!.action === name);
      const grouped = leaves
        .filter((leaf) => !ownLeaves.includes(leaf))
        .flatMap((leaf) => this.#members(leaf))
        .filter((route) => this.#nameAt(route) === name);
      this.#byName.set(name, this.#add(this.#signature(name, [...ownLeaves, ...grouped], params)));
    }
  }

  at(number: number): RecordableAction | undefined {
    return this.#all[number - 1];
  }

  named(name: string): RecordableAction | undefined {
    if (!this.#byName.has(name) && this.#reachable.has(name)) {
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
    let extended = this.#withBoundNames.get(action);
    if (extended === undefined) {
      const all = action.routes.map((route) => this.#extendSignature(action, route));
      const { params, stateDependentParams: picked } = all[0]!;
      const isUniform = all.every((each) => each.params.join() === params.join());
      const routes = all.flatMap((each) => each.routes);
      const hasMore = isUniform && params.length > action.params.length;
      extended = hasMore
        ? this.#add({ ...action, params, stateDependentParams: picked, routes })
        : action;
      this.#withBoundNames.set(action, extended);
    }
    return extended;
  }

  /**
   * The actions to show to a user whose recordings use these names. A group that is not recorded is
   * replaced by its members.
   */
  listed(recorded: ReadonlySet<string>): RecordableAction[] {
    const expand = (name: string, route: Route): string[] => {
      if (recorded.has(name)) return [name];
      const members = this.#alternatives(route);
      const isGroup =
        members.length > 1 || this.#members(route).some((each) => recorded.has(this.#nameAt(each)));
      return isGroup ? members.flatMap((each) => expand(this.#nameAt(each), each)) : [name];
    };
    const names = this.#leaves.flatMap(([name, leaf]) => {
      const groups = leaf.path.flatMap((each) =>
        each.kind === 'call' ? shortName(each.operator) : [],
      );
      return groups.find((group) => recorded.has(group)) ?? expand(name, leaf);
    });
    return [...new Set([...names, ...recorded])].flatMap((name) => this.named(name) ?? []);
  }

  #nameAt(route: Route): string {
    const action = this.#finder.actionAt(route);
    return action === undefined ? '' : shortName(action);
  }

  /** The actions among which an operator chooses. Empty if the operator has effects of its own. */
  #alternatives(group: Route): readonly Route[] {
    const finder = this.#finder;
    const innermostRoutes = (route: Route): readonly Route[] => {
      const inner = finder.children(route).filter(({ expression }) => levelOf(expression) === 2);
      if (inner.length === 0) return [route];
      return inner.flatMap((each) => (finder.actionAt(each) ? [each] : innermostRoutes(each)));
    };
    const effects = finder.effectsOf(group).length;
    const isMember = (each: Route): boolean =>
      each !== group && this.#nameAt(each) !== '' && finder.effectsOf(each).length === effects;
    const found = innermostRoutes(group);
    return found.every(isMember) ? found : [];
  }

  #members(group: Route): readonly Route[] {
    return this.#alternatives(group).flatMap((each) => [each, ...this.#members(each)]);
  }

  /** If `Send` is a step of its own and also a conjunct of `Receive`, an event `Send` means the former. */
  #withoutHelperCalls(routes: readonly Route[]): readonly Route[] {
    const effects = routes.map((route) => this.#finder.effectsOf(route));
    return routes.filter((_, i) => {
      const routeEffects = effects[i]!;
      return !effects.some(
        (other) =>
          other.length < routeEffects.length && other.every((each) => routeEffects.includes(each)),
      );
    });
  }

  #add(signature: Signature): RecordableAction {
    const action = { ...signature, number: this.#all.length + 1 };
    this.#all.push(action);
    return action;
  }

  #signature(name: string, calls: readonly Route[], constantParams: readonly string[]): Signature {
    const { syntax } = this;
    const operands = calls.map(({ expression }) => {
      const operator = syntax.operator(expression);
      const names = operator?.kind === 'operator' ? syntax.parameters(operator) : [];
      const all = names.map((param, i) => [param, syntax.operands(expression)[i]!] as const);
      // Operators and actions are not values that an event could record.
      return new Map(all.filter(([, each]) => each.name !== 'OpArgNode' && levelOf(each) < 2));
    });
    const common = [...operands[0]!.keys()].filter((param) =>
      operands.every((operandsByParam) => operandsByParam.has(param)),
    );
    const params = [...new Set([...constantParams, ...common])];
    const picked = new Set<string>();
    const routes = calls.map((route, i) => {
      const layers = params.flatMap((param, index): ArgumentLayer[] => {
        const operand = operands[i]!.get(param);
        if (operand === undefined) return [];
        const { bound } = this.#finder.originOf(operand, route);
        if (this.#finder.dependsOnState(operand, route) && !constantParams.includes(param))
          picked.add(param);
        return [{ kind: 'argument', index, operand, bound }];
      });
      return { expression: route.expression, path: [...route.path, ...layers] };
    });
    return { name, params, stateDependentParams: picked, routes };
  }

  #extendSignature(action: RecordableAction, call: Route): Signature {
    const finder = this.#finder;
    const [params, picked] = [[...action.params], new Set(action.stateDependentParams)];
    let route = (finder.actionAt(call) && finder.children(call)[0]) ?? call;
    for (let inner; (inner = finder.intoQuantifier(route)) !== undefined;) {
      const layers = finder.boundBy(inner.path.at(-1)!).map((bound): ArgumentLayer => {
        if (finder.dependsOnState(bound.domain, route)) picked.add(bound.name);
        return { kind: 'argument', index: params.push(bound.name) - 1, bound };
      });
      route = { ...inner, path: [...inner.path, ...layers] };
    }
    return { name: action.name, params, stateDependentParams: picked, routes: [route] };
  }
}
