// Decides whether any order of a run's lanes matches the spec. Five logs of 200 lines without times
// have 10^11 combinations of prefixes, so a run that a short search cannot decide is analysed: for a
// proof that some event never matches, and for the orders that need not be tried.
//
// Invariants:
// - The analysis never accepts a run. An order that it finds is matched again in full.
// - It never loses a verdict. If it decides nothing, the plain search runs to its limit.
//
// The limit is likely to be reached with silent steps, with over 10,000 events or events without an
// action, with ENABLED or a parameterized INSTANCE, or if a fault shows only in an invariant or in
// the combined effect of several nodes.

import { isEvaluationFailure, UnsupportedError } from '../../../tla/engine/entry/values.ts';
import type { State } from '../../../tla/transitions/transitionSystem.ts';
import {
  matchTrace,
  type Interleaving,
  type MatchOptions,
  type MatchResult,
} from '../matchTrace.ts';
import type { RunModel } from '../runModel.ts';
import { hasSilentSteps, type PlannedEvent } from '../tracePlan.ts';
import { RunFootprints, type LanePosition } from './runFootprints.ts';
import { StubbornSets } from './stubbornSets.ts';
import { findContradiction, findImpossibleValue, findUnsupplied } from './unmatchable.ts';

export interface OrderProblem {
  readonly runModel: RunModel;
  readonly starts: readonly State[];
  readonly events: readonly PlannedEvent[];
  readonly interleaving: Interleaving;
  readonly stepsMax: number;
}

export interface OrderResult extends MatchResult {
  /** The index of an event that was proved to match in no order. */
  readonly unmatchable?: number;
}

/** How many steps without progress the search takes before it is analysed, and before the costly proof. */
const plainStallMax = 2_000;
const reducedStallMax = 20_000;
/** The share of the step limit that the last reduced search may spend without progress. */
const lastStallShare = 1 / 5;
/** The analysis compares each event with every other. */
const analysedEventsMax = 10_000;

/** Undefined if the analysis cannot handle the spec or the run. */
function* ifAnalysable<T>(work: Generator<void, T>): Generator<void, T | undefined> {
  try {
    return yield* work;
  } catch (error) {
    if (error instanceof UnsupportedError || isEvaluationFailure(error)) return undefined;
    throw error;
  }
}

export class OrderSearch {
  readonly #problem: OrderProblem;

  constructor(problem: OrderProblem) {
    this.#problem = problem;
  }

  *run(): Generator<void, OrderResult> {
    if (this.#problem.events.length > analysedEventsMax) return yield* this.search({});
    const first = yield* this.search({ stallMax: plainStallMax });
    if (first.verdict !== 'unknown') return first;
    const footprints = yield* this.analyse();
    const reduced = footprints && (yield* this.decide(footprints));
    if (reduced !== undefined && reduced.verdict !== 'unknown') return reduced;
    const plain = yield* this.search({});
    return plain.verdict === 'unknown' && reduced && reduced.matched > plain.matched
      ? reduced
      : plain;
  }

  analyse(): Generator<void, RunFootprints | undefined> {
    const { runModel, starts, events, interleaving } = this.#problem;
    const footprints = new RunFootprints(runModel.plan, runModel.system.footprints(), starts);
    return ifAnalysable(
      footprints.analyse(interleaving.lanes.map((lane) => lane.map((i) => events[i]!))),
    );
  }

  /** Undefined if the order that it found violates an invariant, which another order might not. */
  *decide(footprints: RunFootprints): Generator<void, OrderResult | undefined> {
    const reduction = this.reductionBy(footprints);
    let proof = findContradiction(footprints) ?? (yield* ifAnalysable(findUnsupplied(footprints)));
    if (proof !== undefined) return yield* this.#rejectAt(proof, reduction);
    let result = yield* this.search({ ...reduction, stallMax: reducedStallMax });
    if (result.verdict === 'unknown') {
      const suspect = this.#positionOf(result.order[result.matched]!);
      proof = yield* ifAnalysable(findImpossibleValue(footprints, suspect));
      if (proof !== undefined) return yield* this.#rejectAt(proof, reduction);
      const stallMax = this.#problem.stepsMax * lastStallShare;
      if (reduction.selectLanes !== undefined && stallMax > reducedStallMax)
        result = yield* this.search({ ...reduction, stallMax });
    }
    if (result.verdict === 'unknown' || reduction.selectLanes === undefined) return result;
    const confirmed = yield* this.#matchInOrder(result.order);
    if (confirmed.verdict === result.verdict) return confirmed;
    return result.verdict === 'rejected' && confirmed.verdict === 'unknown' ? result : undefined;
  }

  /** The reduced search ignores invariants, since it skips states that might violate them. */
  reductionBy(footprints: RunFootprints): Partial<MatchOptions> {
    if (hasSilentSteps(footprints.plan.rules)) return {};
    const sets = new StubbornSets(footprints, this.#problem.interleaving.causes);
    return { selectLanes: (...point) => sets.select(...point), violatedBy: undefined };
  }

  search(
    options: Partial<MatchOptions>,
    events = this.#problem.events,
  ): Generator<void, MatchResult> {
    const { runModel, starts, interleaving, stepsMax } = this.#problem;
    const rules = { ...runModel.rules, starts, interleaving, stepsMax, ...options };
    return matchTrace(runModel.system, runModel.eventsOf(events), rules);
  }

  /** Looks for an order that leads up to the event, in order to show why it fails there. */
  *#rejectAt(
    proof: LanePosition,
    reduction: Partial<MatchOptions>,
  ): Generator<void, OrderResult | undefined> {
    const unmatchable = this.#problem.interleaving.lanes[proof.lane]![proof.position]!;
    const found = yield* this.search({
      ...reduction,
      stopsAt: unmatchable,
      stallMax: reducedStallMax,
    });
    const confirmed = yield* this.#matchInOrder(found.order, reducedStallMax);
    // A match of the event would refute the proof.
    if (confirmed.order.indexOf(unmatchable) < confirmed.matched) return undefined;
    return {
      ...(confirmed.verdict === 'rejected' ? confirmed : found),
      verdict: 'rejected',
      unmatchable,
    };
  }

  *#matchInOrder(order: readonly number[], stallMax = Infinity): Generator<void, MatchResult> {
    const { events, stepsMax } = this.#problem;
    const options = { interleaving: undefined, stepsMax: stepsMax + events.length, stallMax };
    return {
      ...(yield* this.search(
        options,
        order.map((i) => events[i]!),
      )),
      order,
    };
  }

  #positionOf(index: number): LanePosition {
    const { lanes } = this.#problem.interleaving;
    const lane = lanes.findIndex((each) => each.includes(index));
    return { lane, position: lanes[lane]!.indexOf(index) };
  }
}
