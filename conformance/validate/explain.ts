// Explains a rejection with the engine, from the states in which the search got stuck. The trace is
// not run again, and a diagnosis that runs out of time returns what it has found so far.

import type { ActionProgram, State } from '../engine/actionProgram.ts';
import { isEndless, isForTlc, Refused } from '../engine/refused.ts';
import type { ArgumentFilter } from '../engine/routeSteps.ts';
import { textOf, toTla } from '../engine/tlaValues.ts';
import { budgetOf, within } from '../engine/value/budget.ts';
import type { Value } from '../engine/value/value.ts';
import { patternOf } from '../recording/pattern.ts';
import type { RecordedStart } from '../recording/recording.ts';
import type { RecordableAction } from '../spec/recordableActions.ts';
import { cheapest, differenceOf, distance } from './differences.ts';
import { distinct, EventSearch, type Position } from './eventSearch.ts';
import { filterOf, matcherOf, updaterOf, valueIfAny } from './matching.ts';
import { ifEvaluable, ProbedAction } from './probedAction.ts';
import type { FailedAssertion, RecordedSteps } from './recordedSteps.ts';
import {
  bareRejection,
  propertyOf,
  type NamedCall,
  type Rejection,
  type VariableDiff,
} from './rejection.ts';
import type { ResolvedCall, ResolvedEvent } from './tracePlan.ts';

export interface Stuck {
  readonly event: ResolvedEvent;
  readonly lastMatched: ResolvedEvent | undefined;
  /** Every state that the spec can be in before the event. */
  readonly states: readonly State[];
  readonly assertion?: FailedAssertion | undefined;
}

type Findings = Generator<Partial<Rejection>, void>;

const allowance = { timeoutMs: 5000, memoryMb: 256 };
/** The number of equally near results that are compared in detail. */
const comparedMax = 50;
const enabledPerAction = 12;
const fitsMax = 5;
const positionsMax = 5;
/** Per action, in the search for alternatives. */
const stepsMax = 10_000;

function collected(known: Rejection, findings: Findings): Rejection {
  let rejection = known;
  try {
    within(budgetOf(allowance), () => {
      for (const each of findings) rejection = { ...rejection, ...each };
    });
    return rejection;
  } catch (error) {
    if (!isForTlc(error) && !isEndless(error)) throw error;
    return { ...rejection, incomplete: (error as Error).message };
  }
}

function shown({ plan }: RecordedSteps, state: State): Record<string, string> {
  const { variables } = plan.spec.declarations;
  return Object.fromEntries(variables.map((name, i) => [name, textOf(state[i]!)]));
}

/** The candidate that differs in the fewest variables, then in the fewest parts of them. */
function nearest<T>(
  candidates: readonly T[],
  countOf: (candidate: T) => number,
  differencesOf: (candidate: T) => readonly VariableDiff[],
): T | undefined {
  const counts = candidates.map(countOf);
  const least = cheapest(counts, (count) => count);
  const tied = candidates.filter((_, i) => counts[i] === least).slice(0, comparedMax);
  return cheapest(tied, (each) => differencesOf(each).flatMap(({ parts }) => parts).length);
}

export function explainStart(steps: RecordedSteps, starts: readonly RecordedStart[]): Rejection {
  return collected(bareRejection(), startFindings(steps, starts));
}

function* startFindings(steps: RecordedSteps, starts: readonly RecordedStart[]): Findings {
  const [matching] = steps.initialStates(starts);
  if (matching !== undefined) {
    const property = propertyOf(steps.violatedAtStart(matching, starts)!);
    return yield { property, states: 1, state: shown(steps, matching) };
  }
  const { variables } = steps.plan.spec.declarations;
  const observed = steps.observedIn(starts);
  const misfits = (state: State): typeof observed =>
    observed.filter(({ column, pattern }) => !matcherOf(pattern)(state[column]!));
  const differencesOf = (state: State): VariableDiff[] =>
    misfits(state).map(({ column, pattern }) =>
      differenceOf(variables[column]!, pattern, state[column]!),
    );
  const all = steps.initialStates([]);
  const best = nearest(all, (state) => misfits(state).length, differencesOf);
  if (best !== undefined)
    yield { states: all.length, state: shown(steps, best), differences: differencesOf(best) };
}

/** Without `isDetailed`, finds only the violated property, if there is one. */
export function explainEvent(steps: RecordedSteps, stuck: Stuck, isDetailed = true): Rejection {
  const { event, lastMatched, states, assertion } = stuck;
  const known = { ...bareRejection(event, lastMatched), states: states.length };
  if (assertion !== undefined) {
    const incomplete = `evaluation stopped at ${assertion.message}`;
    return {
      ...known,
      falseGuard: assertion.guard,
      state: shown(steps, assertion.state),
      incomplete,
    };
  }
  return collected(known, new Diagnosis(steps, event).findings(states, isDetailed));
}

class Diagnosis {
  constructor(
    private readonly steps: RecordedSteps,
    private readonly event: ResolvedEvent,
  ) {}

  *findings(states: readonly State[], isDetailed: boolean): Findings {
    const { steps, event } = this;
    const hasRequirements = steps.plan.model.required.length > 0;
    const unsafe = hasRequirements
      ? ifEvaluable(() => new EventSearch(steps, true).through(event, states)[0])
      : undefined;
    if (unsafe?.violated !== undefined)
      return yield { property: propertyOf(unsafe.violated), state: shown(steps, unsafe.base!) };
    if (!isDetailed) return;
    const { part, positions } = new EventSearch(steps).approach(event, states);
    const call = event.steps[part]!;
    const action = steps.plan.model.actions.at(call.action);
    const probed = action && new ProbedAction(steps, action, call);
    const result = this.#nearestResult(call, positions);
    let at = result?.at ?? positions[0]!;
    if (result !== undefined) {
      const assignments = probed?.assignments(at.state, result.next);
      yield { differences: this.#differences(at, result.next, assignments) };
    } else {
      const found = probed?.falseGuard(positions.map(({ state }) => state));
      at = positions.find(({ state }) => state === found?.state) ?? at;
      if (found !== undefined) yield { falseGuard: found.guard };
    }
    yield { state: shown(steps, at.state) };
    yield* this.#alternatives([at, ...positions.filter((each) => each !== at)], call);
  }

  #nearestResult(
    call: ResolvedCall,
    positions: readonly Position[],
  ): { at: Position; next: State } | undefined {
    const { steps, event } = this;
    return nearest(
      positions.flatMap((at) => steps.after(call, at.state).map((next) => ({ at, next }))),
      ({ at, next }) => steps.misfits(event, at.base ?? at.state, next).length,
      ({ at, next }) => this.#differences(at, next),
    );
  }

  #differences(
    { state, base = state }: Position,
    next: State,
    assignments: readonly VariableDiff['assignedBy'][] = [],
  ): VariableDiff[] {
    return this.steps.misfits(this.event, base, next).map((column) => {
      const variable = this.steps.plan.spec.declarations.variables[column]!;
      const assignedBy = assignments[column];
      return {
        ...this.#difference(variable, base[column]!, next[column]!),
        ...(assignedBy && { assignedBy }),
      };
    });
  }

  #difference(variable: string, old: Value, next: Value): VariableDiff {
    const change = this.event.event.changed?.get(variable);
    if (change?.kind === 'is') return differenceOf(variable, patternOf(change.value), next);
    const value = updaterOf(change?.parts ?? [])(old);
    if (value !== undefined)
      return differenceOf(variable, { kind: 'is', value: toTla(value) }, next);
    const recorded = `a #change that does not apply to ${textOf(old)}`;
    return { variable, recorded, expected: textOf(next), parts: [] };
  }

  /** The steps enabled at the first position, and those with the recorded effect that are most like the recorded call. */
  *#alternatives(positions: readonly Position[], call: ResolvedCall): Findings {
    const { steps, event } = this;
    const { plan } = steps;
    const own = plan.model.actions.at(call.action);
    const actions = plan.listed().map((each) => (each.name === own?.name ? own : each));
    const program = steps.compile({ actions });
    const costOf = distanceFrom(own, call);
    let fitting: Step[] = [];
    for (const [i, { state, base = state }] of positions.slice(0, positionsMax).entries()) {
      const found = actions.map((action) => stepsOf(program, action, state));
      if (i === 0) yield { enabled: found.flatMap((each) => callsOf(each, enabledPerAction)) };
      const fits = [
        ...fitting,
        ...found.flat().filter(({ next }) => steps.fits(event, base, next)),
      ];
      const best = cheapest(fits, costOf);
      fitting = fits.filter((step) => costOf(step) === costOf(best!));
      yield { fits: callsOf(fitting, fitsMax) };
    }
  }
}

interface Step {
  readonly action: RecordableAction;
  readonly args: readonly (Value | undefined)[];
  readonly next: State;
}

/** Counts the recorded arguments and fields that a step lacks. Another action counts as one more. */
function distanceFrom(
  own: RecordableAction | undefined,
  call: ResolvedCall,
): (step: Step) => number {
  return ({ action, args }) =>
    call.args.reduce(
      (sum, pattern, i) => {
        const value = args[action.params.indexOf(own!.params[i]!)];
        return sum + (pattern === undefined ? 0 : distance(pattern, value));
      },
      Number(action !== own),
    );
}

function stepsOf(program: ActionProgram, action: RecordableAction, state: State): Step[] {
  const args: (Value | undefined)[] = [];
  const filters = action.params.map((_, i): ArgumentFilter => ({
    ...filterOf(undefined),
    accepts: (operand) => {
      args[i] = valueIfAny(operand);
      return true;
    },
  }));
  const found: Step[] = [];
  const take = (next: State): void => {
    if (found.push({ action, args: [...args], next }) === stepsMax) throw new Refused('more steps');
  };
  ifEvaluable(() => program.act(action, state, filters, take));
  return found;
}

function callsOf(steps: readonly Step[], max: number): NamedCall[] {
  const calls = distinct(steps, ({ action, args }) => [
    action.number,
    ...args.map((each) => each ?? false),
  ])
    .slice(0, comparedMax)
    .map(({ action: { name, params }, args }) => {
      const texts = args.flatMap((value, i) =>
        value === undefined ? [] : [[params[i]!, textOf(value)] as const],
      );
      return { action: name, args: Object.fromEntries(texts) };
    });
  // The engine enumerates sets in hash order.
  return calls.sort((a, b) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1)).slice(0, max);
}
