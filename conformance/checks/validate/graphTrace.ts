// Matches traces against a stored state graph. This needs no Java, and follows the same rules as
// matching by evaluating the spec. A silent action is one that may happen without being recorded.

import { isSame } from '../../tla/engine/entry/values.ts';
import type { Trace } from '../../tla/graph/traces/simulation.ts';
import type { NamedTrace } from '../../tla/graph/traces/traceFile.ts';
import { patternOf } from '../../project/recording/pattern.ts';
import type { RecordedEvent, RecordedStart } from '../../project/recording/recording.ts';
import type { ParameterNames } from '../../tla/spec/parameterNames.ts';
import type { GraphSystem } from '../../tla/transitions/graphSystem.ts';
import type { Call } from '../../tla/transitions/transitionSystem.ts';
import type { TlaValue } from '../../tla/value/value.ts';
import { comparisonOf, filterOf } from './matching.ts';
import {
  matchTrace,
  runSync,
  type EventStep,
  type MatchResult,
  type TraceEvent,
} from './matchTrace.ts';
import { recordedStarts } from './runModel.ts';
import { namedSteps, type TraceRules } from './tracePlan.ts';

/** One step of a trace, which may be only partly observed. */
export interface ObservedStep {
  readonly action?: string;
  readonly args?: Readonly<Record<string, TlaValue>>;
  /** The values of the observed variables after the step. */
  readonly state?: Readonly<Record<string, TlaValue>>;
}

export interface Run {
  readonly starts: readonly RecordedStart[];
  readonly events: readonly RecordedEvent[];
}

export function observedSteps(
  trace: Trace | NamedTrace,
  parameterNames: ParameterNames,
  hidden: readonly string[] = [],
): ObservedStep[] {
  const { variables, values, states, labels, length } = trace;
  return Array.from({ length }, (_, stateIndex): ObservedStep => {
    const state = Object.fromEntries(
      variables
        .map((name, i) => [name, values.value(states[stateIndex * variables.length + i]!)] as const)
        .filter(([name]) => !hidden.includes(name)),
    );
    const named = 'named' in trace ? trace.named[stateIndex - 1] : undefined;
    if (named !== undefined)
      return { action: named.action, args: Object.fromEntries(named.args), state };
    const label = labels[stateIndex - 1];
    if (label === undefined) return { state };
    const names = parameterNames[label.action] ?? [];
    const args = Object.fromEntries(label.args.map((value, i) => [names[i] ?? String(i), value]));
    return { action: label.action, args, state };
  });
}

/**
 * Converts steps to a run. A first step without an action is the initial state. Each event's `line`
 * is its step number.
 */
export function stepsToRun(steps: readonly ObservedStep[]): Run {
  const file = 'the trace';
  const events = steps.map(({ action, args = {}, state = {} }, i): RecordedEvent => ({
    file,
    line: i + 1,
    clock: i + 1,
    process: file,
    partial: true,
    actions: action === undefined ? [] : [action],
    args: [new Map(Object.entries(args))],
    changed: new Map(Object.entries(state).map(([name, value]) => [name, { kind: 'is', value }])),
  }));
  if (steps[0]?.action !== undefined) return { starts: [], events };
  const values = new Map(Object.entries(steps[0]?.state ?? {}));
  return { starts: [{ file, line: 1, values }], events: events.slice(1) };
}

export class GraphMatch {
  readonly result: MatchResult;
  readonly #events: readonly TraceEvent[];
  readonly #silentCalls: readonly Call[];
  readonly #system: GraphSystem;
  readonly #rules: TraceRules;

  constructor(system: GraphSystem, run: Run, rules: TraceRules) {
    this.#system = system;
    this.#rules = rules;
    this.#events = run.events.map((event) => this.#eventOf(event));
    const silent = (this.#silentCalls = rules.silent.map((action) => ({
      action,
      args: new Map(),
    })));
    const starts = recordedStarts(system, run.starts);
    const options = { starts, silent, silentMax: rules.silentMax, keepsPath: true };
    this.result = runSync(matchTrace(system, this.#events, options));
  }

  #eventOf(event: RecordedEvent): TraceEvent {
    const rules = this.#rules;
    const system = this.#system;
    const isAction = (name: string): boolean => Object.hasOwn(system.parameterNames, name);
    const steps = namedSteps(event, rules, isAction).map(({ name, args }): EventStep => {
      if (name === 'stutter' && !isAction(name)) return name;
      const filters = [...args].map(
        ([param, value]) => [param, filterOf(patternOf(value))] as const,
      );
      const call = { action: name, args: new Map(filters) };
      return { call, isOptional: rules.optional.includes(name) };
    });
    const changes = system.variables.map((name) => {
      const change = event.changed?.get(name);
      const isUnconstrained = !event.changed || event.partial || rules.hidden.includes(name);
      return change === undefined && isUnconstrained ? undefined : comparisonOf(change);
    });
    return { steps: steps.length === 0 ? ['any'] : steps, changes };
  }

  /**
   * Picks one path through the graph that fits the matched events, and returns the candidate edges
   * for each of its steps.
   */
  edges(): number[][] {
    const path = [...this.result.pathBack()].reverse();
    return path.slice(1).map((to, i) => {
      const from = path[i]!;
      const step = this.#events[from.matched]!.steps[from.stepIndex]!;
      const eventCalls = step === 'stutter' ? [] : [step === 'any' ? undefined : step.call];
      return (to.silentSteps > from.silentSteps ? this.#silentCalls : eventCalls)
        .flatMap((call) => this.#system.transitions(from.state, call))
        .filter(({ state }) => state.every((value, column) => isSame(value, to.state[column]!)))
        .map(({ edge }) => edge);
    });
  }
}
