// Explains why a recorded trace is not a behaviour of the spec. It evaluates the spec from the
// states in which the search for a matching step got stuck. The trace is not run again, and a
// diagnosis that runs out of time returns what it has found so far.
//
// An event may consist of several steps. A position is a state within an event, and its `base` is
// the state before the event's first step.

import {
  budgetOf,
  elements,
  formatState,
  ifEvaluable,
  isStackOverflow,
  shouldFallBackToTlc,
  string,
  textOf,
  toTla,
  withinBudget,
  type Value,
} from '../../tla/engine/entry/values.ts';
import { patternOf, type Pattern } from '../../project/recording/pattern.ts';
import type { RecordedStart } from '../../project/recording/recording.ts';
import type {
  Call,
  Explanation,
  FailedAssertion,
  State,
  Transition,
} from '../../tla/transitions/transitionSystem.ts';
import type { StateText } from '../../tla/value/stepText.ts';
import { minBy, differenceOf, distance, nearestOf, matcherOf, updaterOf } from './matching.ts';
import { distinct, matchesChanges, Stepper, type Position, type TraceEvent } from './matchTrace.ts';
import {
  bareRejection,
  propertyOf,
  type FalseGuard,
  type NamedCall,
  type Rejection,
  type VariableDiff,
} from './rejection.ts';
import { observedStartValues, recordedStarts, type RunModel } from './runModel.ts';
import type { ResolvedEvent } from './tracePlan.ts';

export interface StuckSearch {
  readonly event: ResolvedEvent;
  readonly lastMatched: ResolvedEvent | undefined;
  /** Every state that the spec can be in before the event. */
  readonly states: readonly State[];
  readonly assertion?: FailedAssertion | undefined;
}

type Findings = Generator<Partial<Rejection>, void>;

const diagnosisLimits = { timeoutMs: 5000, memoryMb: 256 };
/** The maximum number of equally close candidates that are compared in detail. */
const comparedMax = 50;
const enabledPerAction = 12;
const matchingStepsMax = 5;
const positionsMax = 5;
/** Silent steps that continue past a violated invariant may never reach a fixpoint. */
const violatingPositionsMax = 5_000;

function collectFindings(baseRejection: Rejection, findings: Findings): Rejection {
  let rejection = baseRejection;
  try {
    withinBudget(budgetOf(diagnosisLimits), () => {
      for (const each of findings) rejection = { ...rejection, ...each };
    });
    return rejection;
  } catch (error) {
    if (!shouldFallBackToTlc(error) && !isStackOverflow(error)) throw error;
    return { ...rejection, incomplete: (error as Error).message };
  }
}

const formatRunState = ({ plan }: RunModel, state: State): StateText =>
  formatState(plan.spec.declarations.variables, state);

/**
 * Returns the candidate that differs in the fewest variables, and among those in the fewest nested
 * values.
 */
function nearest<T>(
  candidates: readonly T[],
  countOf: (candidate: T) => number,
  differencesOf: (candidate: T) => readonly VariableDiff[],
): T | undefined {
  const counts = candidates.map(countOf);
  const least = minBy(counts, (count) => count);
  const tied = candidates.filter((_, i) => counts[i] === least).slice(0, comparedMax);
  return minBy(tied, (each) => differencesOf(each).flatMap(({ parts }) => parts).length);
}

export function explainStart(runModel: RunModel, starts: readonly RecordedStart[]): Rejection {
  return collectFindings(bareRejection(), startFindings(runModel, starts));
}

function* startFindings(runModel: RunModel, starts: readonly RecordedStart[]): Findings {
  const [matchingState] = recordedStarts(runModel.system, starts);
  if (matchingState !== undefined) {
    const property = propertyOf(runModel.violatedAtStart(matchingState, starts)!);
    return yield { property, states: 1, state: formatRunState(runModel, matchingState) };
  }
  const { variables } = runModel.system;
  const observed = observedStartValues(runModel.system, starts);
  const mismatches = (state: State): typeof observed =>
    observed.filter(({ column, pattern }) => !matcherOf(pattern)(state[column]!));
  const differencesOf = (state: State): VariableDiff[] =>
    mismatches(state).map(({ column, pattern }) =>
      differenceOf(variables[column]!, pattern, state[column]!),
    );
  const initialStates = runModel.system.initial();
  const best = nearest(initialStates, (state) => mismatches(state).length, differencesOf);
  if (best !== undefined)
    yield {
      states: initialStates.length,
      state: formatRunState(runModel, best),
      differences: differencesOf(best),
    };
}

/**
 * Explains why an event was rejected. If `isDetailed` is false, this finds only the violated
 * property, if there is one.
 */
export function explainEvent(
  runModel: RunModel,
  stuckSearch: StuckSearch,
  isDetailed = true,
): Rejection {
  const { event, lastMatched, states, assertion } = stuckSearch;
  const baseRejection = { ...bareRejection(event, lastMatched), states: states.length };
  if (assertion !== undefined) {
    const incomplete = `evaluation stopped at ${assertion.message}`;
    return {
      ...baseRejection,
      falseGuard: assertion.guard,
      state: formatRunState(runModel, assertion.state),
      incomplete,
    };
  }
  return collectFindings(
    baseRejection,
    new Diagnosis(runModel, event).findings(states, isDetailed),
  );
}

class Diagnosis {
  readonly #observed: TraceEvent;
  readonly #runModel: RunModel;
  readonly #event: ResolvedEvent;

  constructor(runModel: RunModel, event: ResolvedEvent) {
    this.#runModel = runModel;
    this.#event = event;
    this.#observed = runModel.eventOf(event);
  }

  *findings(states: readonly State[], isDetailed: boolean): Findings {
    const run = this.#runModel;
    const { system, rules } = run;
    const observed = this.#observed;
    const permissiveStepper = new Stepper(
      system,
      { ...rules, keepsViolatingStates: true },
      violatingPositionsMax,
    );
    const violatingPosition =
      rules.violatedBy && ifEvaluable(() => permissiveStepper.matchEvent(observed, states)[0]);
    if (violatingPosition?.violated !== undefined)
      return yield {
        property: propertyOf(violatingPosition.violated),
        state: formatRunState(run, violatingPosition.base!),
      };
    if (!isDetailed) return;
    const stepper = new Stepper(system, rules);
    const positions = stepper.advanceToLastStep(observed, states);
    const { stepIndex } = positions[0]!;
    const step = observed.steps[stepIndex]!;
    const call = typeof step === 'string' ? undefined : step.call;
    const patterns = this.#patterns(stepIndex);
    const result = nearest(
      positions.flatMap((position) =>
        stepper.successorsOf(step, position.state).map((next) => ({ at: position, next })),
      ),
      ({ at: position, next }) => this.#mismatchedColumns(position, next).length,
      ({ at: position, next }) => this.#differences(position, next),
    );
    let position = result?.at ?? positions[0]!;
    if (result !== undefined) {
      const assignments = call && system.assignments(position.state, call, result.next);
      yield { differences: this.#differences(position, result.next, assignments) };
    } else if (call !== undefined) {
      const explanation = system.explain(
        positions.map(({ state }) => state),
        call,
      );
      position = positions.find(({ state }) => state === explanation?.state) ?? position;
      if (explanation !== undefined)
        yield { falseGuard: falseGuardOf(call, explanation, patterns) };
    }
    yield { state: formatRunState(run, position.state) };
    yield* this.#alternatives(
      [position, ...positions.filter((each) => each !== position)],
      call,
      patterns,
    );
  }

  /** Returns the recorded arguments of one of the event's steps, keyed by parameter name. */
  #patterns(stepIndex: number): ReadonlyMap<string, Pattern> {
    const { action, args } = this.#event.steps[stepIndex]!;
    const params = this.#runModel.plan.model.actions.at(action)?.params ?? [];
    return new Map(args.flatMap((each, i) => (each ? [[params[i]!, each] as const] : [])));
  }

  /** Returns the indexes of the variables that did not change as recorded. */
  #mismatchedColumns({ state, base = state }: Position, next: State): number[] {
    return this.#observed.changes.flatMap((isAsRecorded, i) =>
      isAsRecorded?.(base[i]!, next[i]!) === false ? i : [],
    );
  }

  #differences(
    position: Position,
    next: State,
    assignments: readonly VariableDiff['assignedBy'][] = [],
  ): VariableDiff[] {
    const base = position.base ?? position.state;
    return this.#mismatchedColumns(position, next).map((column) => {
      const assignedBy = assignments[column];
      return {
        ...this.#difference(this.#runModel.system.variables[column]!, base[column]!, next[column]!),
        ...(assignedBy && { assignedBy }),
      };
    });
  }

  #difference(variable: string, old: Value, next: Value): VariableDiff {
    const change = this.#event.event.changed?.get(variable);
    if (change?.kind === 'is') return differenceOf(variable, patternOf(change.value), next);
    const value = updaterOf(change?.parts ?? [])(old);
    if (value !== undefined)
      return differenceOf(variable, { kind: 'is', value: toTla(value) }, next);
    const recorded = `a #change that does not apply to ${textOf(old)}`;
    return { variable, recorded, expected: textOf(next), parts: [] };
  }

  /**
   * Yields the steps that are enabled at the first position, and then, as `fits`, the steps that
   * have the recorded effect and are most similar to the recorded call.
   */
  *#alternatives(
    positions: readonly Position[],
    call: Call | undefined,
    patterns: ReadonlyMap<string, Pattern>,
  ): Findings {
    // Counts the recorded arguments and fields that a step does not match. A different action adds
    // one.
    const mismatchCount = ({ action, args }: Transition): number =>
      [...patterns].reduce(
        (sum, [param, pattern]) => sum + distance(pattern, args.get(param)),
        Number(action !== call?.action),
      );
    let closestSteps: Transition[] = [];
    for (const [i, { state, base = state }] of positions.slice(0, positionsMax).entries()) {
      const unlisted: string[] = [];
      const transitions = this.#runModel.system.transitions(state, call, (name) =>
        unlisted.push(name),
      );
      if (i === 0) {
        const enabled = [...new Set(transitions.map(({ action }) => action))].flatMap((name) =>
          callsOf(
            transitions.filter(({ action }) => action === name),
            enabledPerAction,
          ),
        );
        yield { enabled, ...(unlisted.length > 0 && { unlisted }) };
      }
      const candidateSteps = [
        ...closestSteps,
        ...transitions.filter((each) => matchesChanges(this.#observed, base, each.state)),
      ];
      const best = minBy(candidateSteps, mismatchCount);
      closestSteps = candidateSteps.filter((step) => mismatchCount(step) === mismatchCount(best!));
      yield { fits: callsOf(closestSteps, matchingStepsMax) };
    }
  }
}

function falseGuardOf(
  { action }: Call,
  { conjuncts, argument }: Explanation,
  patterns: ReadonlyMap<string, Pattern>,
): FalseGuard {
  const guard = { action, ...conjuncts[0]! };
  const { param = '', domain } = argument ?? {};
  const pattern = patterns.get(param);
  if (pattern?.kind !== 'entries' || domain === undefined) return guard;
  const nearestElement = ifEvaluable(() => nearestOf(pattern, elements(domain)));
  return nearestElement === undefined
    ? guard
    : { ...guard, nearest: differenceOf(param, pattern, nearestElement) };
}

function callsOf(steps: readonly Transition[], max: number): NamedCall[] {
  const calls = distinct(steps, ({ action, args }) => [string(action), ...args.values()])
    .slice(0, comparedMax)
    .map(({ action, args }) => ({
      action,
      args: Object.fromEntries([...args].map(([param, value]) => [param, textOf(value)])),
    }));
  // Sort for stable output, because the engine enumerates sets in hash order.
  return calls.sort((a, b) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1)).slice(0, max);
}
