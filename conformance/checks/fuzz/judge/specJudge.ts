/** Evaluates a compiled property spec along runs. It retains only the latest state of the current run. */
import {
  emptySet,
  evaluationErrorMessage,
  Fcn,
  fromTla,
  isEvaluationFailure,
  LimitReached,
  setOf,
  string,
  UnsupportedError,
  withinLazyBudget,
  type SetValue,
  type Value,
} from '../../../tla/engine/entry/values.ts';
import { integerMax } from '../../../project/recording/decodeValue.ts';
import { UsageError } from '../../../base/errors/usageError.ts';
import { SpecError } from '../../../tla/spec/specError.ts';
import { spanLocation } from '../../../tla/spec/syntax.ts';
import type { TlaValue } from '../../../tla/value/value.ts';
import type { Gap } from '../../../base/verdict/findings.ts';
import type { Observation, Rules, RuleViolation, View } from '../rules.ts';
import type { Compiled, CompiledRules, Phase } from './compileRules.ts';
import { allowance, type RuleExplainer } from './ruleExplainer.ts';
import type { RuleLints } from './ruleLints.ts';
import { none, type ViewReader } from './views.ts';

type State = (Value | undefined)[];

export class SpecJudge implements Rules {
  readonly names: readonly string[];
  readonly skipped: Rules['skipped'];
  readonly initialOnly: readonly string[];
  readonly skippedGoals: readonly string[];
  readonly fields: readonly string[];
  readonly readsAcknowledged: boolean;
  readonly unused: readonly string[];
  readonly goals: Map<string, boolean>;
  readonly #at: Readonly<Record<'node' | 'now' | 'event' | 'acknowledged', number>>;
  #state: State = [];
  /** The formula under evaluation, for error messages. */
  #evaluating: Compiled<unknown> | undefined;
  readonly #spec: CompiledRules;
  readonly #views: ViewReader;
  readonly #nodes: readonly string[];
  readonly #explainer: RuleExplainer;
  readonly #lints: RuleLints | undefined;

  constructor(
    readonly name: string,
    spec: CompiledRules,
    views: ViewReader,
    nodes: readonly string[],
    explainer: RuleExplainer,
    lints: RuleLints | undefined,
  ) {
    this.#spec = spec;
    this.#views = views;
    this.#nodes = nodes;
    this.#explainer = explainer;
    this.#lints = lints;
    const { start, step, variables } = spec;
    this.names = [...new Set([...start.rules, ...step.rules].map(({ name }) => name))];
    this.initialOnly = this.names.filter((rule) => !step.rules.some(({ name }) => name === rule));
    this.skipped = spec.skipped;
    this.skippedGoals = spec.skippedGoals;
    this.fields = spec.fields;
    this.readsAcknowledged = spec.readsAcknowledged;
    this.unused = spec.unused;
    this.goals = new Map(step.goals.map(({ name }) => [name, false]));
    this.#at = {
      node: variables.indexOf('node'),
      now: variables.indexOf('now'),
      event: variables.indexOf('event'),
      acknowledged: variables.indexOf('acknowledged'),
    };
  }

  start(views: ReadonlyMap<string, View>): readonly RuleViolation[] {
    const at = this.#at;
    const records = this.#nodes.map(
      (node) => [node, this.#read(node, views.get(node) ?? {})] as const,
    );
    const first: State = this.#spec.variables.map(() => undefined);
    first[at.node] = fromTla(new Map(records));
    first[at.now] = 0;
    first[at.event] = fromTla({ kind: 'start', node: none });
    first[at.acknowledged] = emptySet;
    this.#state = [];
    return this.#judge(this.#spec.start, first);
  }

  step({ kind, node, view, nowMs, acknowledged }: Observation): readonly RuleViolation[] {
    const at = this.#at;
    const state = this.#state;
    const cluster = state[at.node] as Fcn | undefined;
    const position = cluster?.domain.at(string(node)) ?? -1;
    if (cluster === undefined || position < 0)
      throw new Error(`no run with a node ${node} has started`);
    if (nowMs > integerMax)
      throw new UsageError(
        'bad-view',
        `the virtual time is ${nowMs} ms, but the integers of a spec end at ${integerMax}`,
        'Use shorter timers, and start the clock at 0.',
      );
    const next: State = state.map(() => undefined);
    const record = fromTla(this.#read(node, view), cluster.values[position]);
    next[at.node] =
      record === cluster.values[position]
        ? cluster
        : new Fcn(cluster.domain, cluster.values.with(position, record));
    next[at.now] = Math.floor(nowMs);
    next[at.event] = fromTla({ kind, node }, state[at.event]);
    const earlier = state[at.acknowledged] as SetValue;
    next[at.acknowledged] =
      acknowledged.length === 0 ? earlier : setOf([...earlier.items, ...acknowledged]);
    return this.#judge(this.#spec.step, next);
  }

  mistakes(isComplete: boolean): readonly Gap[] {
    return this.#lints?.gaps(isComplete) ?? [];
  }

  #read(node: string, view: View): TlaValue {
    const record = this.#views.read(node, view);
    this.#lints?.see(record);
    return record;
  }

  #judge(phase: Phase, next: State): readonly RuleViolation[] {
    try {
      const violations = withinLazyBudget(allowance, () => this.#evaluate(phase, next));
      this.#state = next;
      return violations;
    } catch (error) {
      const isLimit = error instanceof LimitReached || error instanceof UnsupportedError;
      if (!isLimit && !isEvaluationFailure(error)) throw error;
      const { name, span } = this.#evaluating!;
      throw new SpecError(
        'evaluation',
        `${name} cannot be evaluated: ${evaluationErrorMessage(error)}`,
        'Correct the spec or the view. A field that is null or absent has the value None.',
        spanLocation(span),
        error,
      );
    }
  }

  #evaluate({ history, rules, goals }: Phase, next: State): readonly RuleViolation[] {
    const { setCurrent, setNext } = this.#spec;
    setCurrent(this.#state);
    setNext(next);
    for (const variable of history) {
      this.#evaluating = variable;
      next[variable.index] = variable.evaluate();
      setNext(next);
    }
    const violations: RuleViolation[] = [];
    for (const each of rules) {
      this.#evaluating = each;
      if (each.evaluate() || violations.some(({ rule }) => rule === each.name)) continue;
      violations.push(this.#explainer.violation(each.name, this.#state, next));
    }
    for (const goal of goals) {
      this.#evaluating = goal;
      if (this.goals.get(goal.name) === false && goal.evaluate()) this.goals.set(goal.name, true);
    }
    return violations;
  }
}
