// A spec under the constants of one recorded run. It converts the run's events for matching, and
// checks the requirements: the invariants and safety properties that the run must satisfy.
//
// A run starts in an initial state, or from a snapshot, a recorded state that need not satisfy
// Init.

import { falseAssumption, runYielding, type Limits } from '../../tla/engine/entry/programs.ts';
import { fromTla, valueIfAny, variableBit, type Value } from '../../tla/engine/entry/values.ts';
import { patternOf, type Pattern } from '../../project/recording/pattern.ts';
import type { RecordedStart, Values } from '../../project/recording/recording.ts';
import { noteRetained } from '../../base/limits/heapLimit.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { formatCfg } from '../../tla/spec/cfg.ts';
import type { Requirement } from '../../tla/spec/requirements.ts';
import { EngineSystem, recordableTable } from '../../tla/transitions/engineSystem.ts';
import type {
  PartialState,
  State,
  TransitionSystem,
} from '../../tla/transitions/transitionSystem.ts';
import { modelValue } from '../../tla/value/value.ts';
import type { TlcLimits } from './batch.ts';
import { cfgWithConstants } from './loadModel.ts';
import { comparisonOf, filterOf, matcherOf } from './matching.ts';
import type { Events, EventStep, MatchRules, TraceEvent } from './matchTrace.ts';
import { noneName } from './tools.ts';
import {
  anyActionNumber,
  stutterNumber,
  type ResolvedCall,
  type ResolvedEvent,
  type TracePlan,
} from './tracePlan.ts';
import { lineText } from '../../tla/modules/origin.ts';

const unmatchableChange = { kind: 'is', value: modelValue(noneName) } as const;
const cachedResultsMax = 256;

/** Caches recent results only: a search revisits nearby events, but a run may have millions. */
function memoized<K, V>(compute: (key: K) => V): (key: K) => V {
  let recentResults = new Map<K, V>();
  return (key) => {
    let value = recentResults.get(key);
    if (value === undefined) {
      if (recentResults.size >= cachedResultsMax) recentResults = new Map();
      recentResults.set(key, (value = compute(key)));
    }
    return value;
  };
}

export const observedStartValues = (
  { variables }: TransitionSystem,
  starts: readonly RecordedStart[],
): readonly { readonly column: number; readonly pattern: Pattern }[] =>
  starts.flatMap(({ values }) =>
    [...values].map(([name, value]) => ({
      column: variables.indexOf(name),
      pattern: patternOf(value),
    })),
  );

/** The states that match the recorded start, whether or not they satisfy the requirements. */
export function recordedStarts(
  system: TransitionSystem,
  starts: readonly RecordedStart[],
): readonly State[] {
  const knownValues = (subset: readonly RecordedStart[]): PartialState => {
    const known: (Value | undefined)[] = system.variables.map(() => undefined);
    for (const { column, pattern } of observedStartValues(system, subset))
      if (pattern.kind === 'is') known[column] = fromTla(pattern.value);
    return known;
  };
  const snapshot = knownValues(starts.filter(({ isSnapshot }) => isSnapshot));
  const known = knownValues(starts.filter(({ isSnapshot }) => !isSnapshot));
  // Evaluating Init may fail if a recorded value has the wrong type. In that case, all initial
  // states are enumerated.
  const states = snapshot.includes(undefined)
    ? (valueIfAny(() => system.initial(known)) ?? system.initial())
    : [snapshot as State];
  return observedStartValues(system, starts).reduce(
    (remaining, { column, pattern }) => {
      const matches = matcherOf(pattern);
      return remaining.filter((state) => matches(state[column]!));
    },
    states.map((state) => state.map((value, i) => snapshot[i] ?? value)),
  );
}

export class RunModel {
  readonly rules: MatchRules;

  readonly #stepOf = memoized(({ action: actionNumber, args }: ResolvedCall): EventStep => {
    if (actionNumber === stutterNumber) return 'stutter';
    if (actionNumber === anyActionNumber) return 'any';
    // No action has an empty name, so such a call has no steps.
    const { name = '', params = [] } = this.plan.model.actions.at(actionNumber) ?? {};
    const filters = args.flatMap((each, i) =>
      each ? [[params[i]!, filterOf(each)] as const] : [],
    );
    const isOptional = this.plan.rules.optional.includes(name);
    return { call: { action: name, args: new Map(filters) }, isOptional };
  });

  readonly eventOf = memoized(
    ({ event, steps, columns, isCorrupted }: ResolvedEvent): TraceEvent => ({
      steps: steps.map(this.#stepOf),
      changes: this.system.variables.map((name, i) => {
        if (columns[i] === 'unconstrained') return undefined;
        return comparisonOf(isCorrupted ? unmatchableChange : event.changed!.get(name));
      }),
    }),
  );
  readonly #required: readonly Requirement[];

  private constructor(
    readonly system: EngineSystem,
    readonly plan: TracePlan,
    required: readonly Requirement[],
  ) {
    this.#required = required;
    const { silent, silentMax } = plan.rules;
    this.rules = {
      silent: silent.map((action) => ({ action, args: new Map() })),
      silentMax,
      ...(required.length > 0 && {
        violatedBy: (current, next) => this.#violatedBy(current, next),
      }),
    };
  }

  /** Throws `UnsupportedError` if the spec uses a construct that the engine does not support. */
  static async load(
    plan: TracePlan,
    constants: Values,
    limits: TlcLimits & Limits,
    requirements: readonly Requirement[] = plan.model.required,
  ): Promise<RunModel> {
    const { cfg, actions } = plan.model;
    const cfgText = formatCfg(cfgWithConstants(cfg, constants));
    const source = {
      ...limits,
      cfgText,
      stringOrder: plan.strings.orderWith(constants),
      requirements,
    };
    const system = await EngineSystem.load(source, recordableTable(actions, plan.usedActions));
    const violatedAssumption = await runYielding(falseAssumption(system.program), limits);
    if (violatedAssumption === undefined) return new RunModel(system, plan, requirements);
    throw new UsageError(
      'spec',
      `Assumption ${lineText(violatedAssumption)} is false`,
      'Correct the constants in the cfg or in the header of the recording.',
    );
  }

  /** Converts events on demand. */
  eventsOf(events: readonly ResolvedEvent[]): Events {
    const at = (i: number): TraceEvent => {
      noteRetained(1024);
      return this.eventOf(events[i]!);
    };
    return { length: events.length, at };
  }

  starts(recorded: readonly RecordedStart[]): readonly State[] {
    return recordedStarts(this.system, recorded).filter(
      (state) => !this.violatedAtStart(state, recorded),
    );
  }

  violatedAtStart(state: State, recorded: readonly RecordedStart[]): Requirement | undefined {
    const isInitial = !recorded.some(({ isSnapshot }) => isSnapshot);
    const initial = isInitial ? this.#findViolation('initial', state, state) : undefined;
    return initial ?? this.#findViolation('state', state, state);
  }

  #violatedBy(current: State, next: State): Requirement | undefined {
    // An invariant held before the step, so it is evaluated only if one of its variables changed.
    const changedBits = next.reduce<number>(
      (bits, value, i) => (value === current[i] ? bits : bits | variableBit(i)),
      0,
    );
    return (
      this.#findViolation('step', current, next) ??
      this.#findViolation('state', next, next, changedBits)
    );
  }

  #findViolation(
    kind: Requirement['kind'],
    current: State,
    next: State,
    changedBits?: number,
  ): Requirement | undefined {
    const required = this.#required;
    if (required.length === 0) return undefined;
    this.system.program.setStep(current, next);
    return required.find((each, i) => {
      const { reads: readVariableBits, holds } = this.system.program.steps[i]!;
      return (
        each.kind === kind &&
        (changedBits === undefined || (readVariableBits & changedBits) !== 0) &&
        !holds()
      );
    });
  }
}
