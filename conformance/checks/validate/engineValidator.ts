// Accepts or rejects recorded runs with the engine, which needs no JVM. Runs that it cannot decide
// go to TLC.
//
// Terms:
// - A run is one execution of the system under test.
// - A recording has the events of one process of a run, in the order in which they happened.
// - A trace (`PlannedTrace`) has the recordings of one run, merged in clock order: by timestamp, as
//   far as causality permits. Clocks can disagree, so that need not be the real order.

import {
  isStackOverflow,
  LimitReached,
  shouldFallBackToTlc,
} from '../../tla/engine/entry/values.ts';
import { runYielding, type Limits } from '../../tla/engine/entry/programs.ts';
import { HeapLimit } from '../../base/limits/heapLimit.ts';
import { citation, type RecordedEvent } from '../../project/recording/recording.ts';
import type { MergedTrace } from '../../project/recording/mergeRecordings.ts';
import type { Requirement } from '../../tla/spec/requirements.ts';
import { SpecError } from '../../tla/spec/specError.ts';
import { ValueError } from '../../tla/value/valueError.ts';
import type { Gap } from '../../base/verdict/findings.ts';
import { corruptedCopies, corruptedStepsMax, type TlcLimits } from './batch.ts';
import { explainEvent, explainStart } from './explainRejection.ts';
import {
  interleavingOf,
  splitRecordings,
  withMatchingOrder,
  withFurthestOrder,
} from './orderByTlc.ts';
import { OrderSearch, type OrderResult } from './orders/searchOrders.ts';
import {
  matchTrace,
  type Interleaving,
  type MatchOptions,
  type MatchResult,
} from './matchTrace.ts';
import type { Rejection } from './rejection.ts';
import { RunModel } from './runModel.ts';
import { stricterReadings } from './stricterReadings.ts';
import {
  hasUnboundedSilentSteps,
  type PlannedEvent,
  type PlannedTrace,
  type TracePlan,
} from './tracePlan.ts';
import {
  silentLimitText,
  stepLimitText,
  TooManyOrders,
  unmatchedText,
  type TraceResult,
} from './verdict.ts';
import { matchedPrefix } from './rejectedRun.ts';

interface EngineValidatorOptions {
  readonly plan: TracePlan;
  readonly limits: TlcLimits;
  /** A search gives up after this many steps. */
  readonly stepsMax: number;
  /** Makes the search for an order brief: it ends after this many steps without progress. */
  readonly stallMax?: number | undefined;
  /** Set to false to skip the diagnosis of a rejected trace. */
  readonly explain?: boolean | undefined;
  /** Whether a rejection includes the steps that led to it (`prefix`), for a report to show. */
  readonly keepRuns?: boolean | undefined;
}

interface EngineResults {
  /** The results of the traces that the engine decided, keyed by the original trace. */
  readonly decided: ReadonlyMap<PlannedTrace, TraceResult>;
  /** Why the engine left a trace undecided. */
  readonly errors: ReadonlyMap<PlannedTrace, Error>;
  /** Corrupted copies of traces, which must all be rejected. */
  readonly negativeControls: { readonly rejected: number; readonly total: number };
}

/** The engine is not tried with less memory than this. */
const memoryMbMin = 16;

export const isUndecided = (error: unknown): error is Error =>
  shouldFallBackToTlc(error) ||
  error instanceof SpecError ||
  error instanceof ValueError ||
  isStackOverflow(error);

async function catchUndecided<T>(work: Promise<T>): Promise<T | Error> {
  try {
    return await work;
  } catch (error) {
    if (isUndecided(error)) return error;
    throw error;
  }
}

/** `matched` counts the matched events, and is -1 if no state of the spec fits the recorded start. */
const hasStartState = ({ matched }: MatchResult): boolean => matched >= 0;

/** The values that the recordings give for the variables before their first events. */
const recordedStartsOf = ({ trace: merged }: PlannedTrace): MergedTrace['starts'] => merged.starts;

const unmatchableNote = (event: RecordedEvent): string =>
  `${citation(event)} matches in no order of the events; the report shows one of those orders`;

export class EngineValidator {
  readonly #options: EngineValidatorOptions;
  readonly #totalMs: number;
  #deadline = 0;
  /** Caches a model for each distinct set of run constants. */
  readonly #runModels = new Map<string, Promise<RunModel>>();
  readonly #decided = new Map<PlannedTrace, TraceResult>();
  readonly #errors = new Map<PlannedTrace, Error>();

  constructor(options: EngineValidatorOptions) {
    this.#options = options;
    // The engine gets half of the time limit for all runs together, because TLC may have to start
    // over.
    this.#totalMs = (options.limits.timeoutMs ?? Infinity) / 2;
  }

  get #limits(): Limits {
    const { memoryMb, signal = new AbortController().signal } = this.#options.limits;
    return { timeoutMs: this.#deadline - performance.now(), memoryMb, signal };
  }

  async judge(allTraces: readonly PlannedTrace[]): Promise<EngineResults> {
    const endMs = performance.now() + this.#totalMs;
    const hasMemory = this.#limits.memoryMb >= memoryMbMin;
    const traces = allTraces.filter(({ events }) => hasMemory && events.length > 0);
    const results = { decided: this.#decided, errors: this.#errors };
    try {
      // In a second round, traces that exceeded their time share get the time that the others did
      // not use.
      await this.#validateWithTimeShares(await this.#validateWithTimeShares(traces, endMs), endMs);
      const negativeControls = await this.#runNegativeControls();
      for (const [original, result] of this.#decided) {
        if (result.matched < original.events.length) continue;
        const gaps = await this.#tryStricterReadings(result.trace);
        if (gaps.length > 0) this.#decided.set(original, { ...result, gaps });
      }
      return { ...results, negativeControls };
    } catch (error) {
      // An interruption or a full heap must not hide the traces that were already rejected.
      const hasRejection = [...this.#decided.values()].some(({ rejection }) => rejection);
      if (!hasRejection || !(this.#limits.signal.aborted || error instanceof HeapLimit))
        throw error;
      return { ...results, negativeControls: { rejected: 0, total: 0 } };
    }
  }

  /** Gives each trace an equal share of the remaining time, and returns those that ran out of it. */
  async #validateWithTimeShares(
    traces: readonly PlannedTrace[],
    endMs: number,
  ): Promise<PlannedTrace[]> {
    const timedOut: PlannedTrace[] = [];
    for (const [i, trace] of traces.entries()) {
      const now = performance.now();
      this.#deadline = now + (endMs - now) / (traces.length - i);
      const result = await catchUndecided(this.#validateTrace(trace));
      if (result instanceof Error) this.#errors.set(trace, result);
      else this.#decided.set(trace, result);
      if (result instanceof LimitReached && performance.now() > this.#deadline)
        timedOut.push(trace);
    }
    return timedOut;
  }

  /**
   * Tries clock order first, because it is cheap and usually right. If that fails, the clocks may be
   * at fault and not the system, so the trace is rejected only if no other causal order matches.
   */
  async #validateTrace(original: PlannedTrace): Promise<TraceResult> {
    const { length } = original.events;
    const { plan, stepsMax } = this.#options;
    let best = await this.#match(original, original.events, { stepsMax: stepsMax + length });
    // No other order helps if there is no state to start in, or if there is only one recording.
    const isStuckAtEvent = hasStartState(best) && best.matched < length;
    const recordings = isStuckAtEvent ? splitRecordings(original) : undefined;
    const interleaving = recordings && interleavingOf(recordings);
    const reordered = interleaving && (await this.#matchAnyOrder(original, interleaving));
    const { verdict } = reordered ?? best;
    const { unmatchable } = reordered ?? {};
    // If both fail, the order that got further gives the better diagnosis.
    if (
      reordered &&
      (reordered.matched > best.matched || best.verdict === 'unknown' || unmatchable !== undefined)
    )
      best = reordered;
    const { matched } = best;
    const order = best.order.map((i) => original.events[i]!);
    if (matched === length)
      return { ...withMatchingOrder(original, order), matched, judgedBy: 'engine' };
    if (verdict === 'unknown') {
      const { event } = order[matched]!;
      // TLC tries the orders near clock order first, and may find one that this search missed. But it
      // searches breadth-first, so it would not get further through unbounded silent steps.
      if (!hasUnboundedSilentSteps(plan.rules))
        throw interleaving
          ? new TooManyOrders(stepLimitText(stepsMax), event)
          : new LimitReached(stepLimitText(stepsMax));
      const undecidedReason = unmatchedText(event, silentLimitText(stepsMax));
      const { trace } = withMatchingOrder(original, order);
      return { trace, matched, undecidedReason, judgedBy: 'engine' };
    }
    const rejection = await this.#explainRejection(original, best, order);
    const orderedTrace =
      recordings === undefined ? { trace: original } : withFurthestOrder(original, order);
    const note = unmatchable !== undefined && {
      note: unmatchableNote(original.events[unmatchable]!.event),
    };
    const { variables } = plan.spec.declarations;
    const prefix = this.#options.keepRuns ? matchedPrefix(best, order, rejection, variables) : [];
    return { ...orderedTrace, ...note, matched, rejection, prefix, judgedBy: 'engine' };
  }

  /** Searches the orders that preserve each recording's own order, and put causes before effects. */
  async #matchAnyOrder(trace: PlannedTrace, interleaving: Interleaving): Promise<OrderResult> {
    const runModel = await this.#runModelFor(trace);
    const problem = {
      runModel,
      interleaving,
      events: trace.events,
      stepsMax: this.#options.stepsMax,
    };
    const { stallMax } = this.#options;
    function* search(): Generator<void, OrderResult> {
      const starts = runModel.starts(recordedStartsOf(trace));
      const orders = new OrderSearch({ ...problem, starts });
      return yield* stallMax === undefined ? orders.run() : orders.search({ stallMax });
    }
    return runYielding(search(), this.#limits);
  }

  /** `order` has the matched events first, and then the event that the spec does not allow. */
  async #explainRejection(
    trace: PlannedTrace,
    result: MatchResult,
    order: readonly PlannedEvent[],
  ): Promise<Rejection> {
    const runModel = await this.#runModelFor(trace);
    if (!hasStartState(result)) return explainStart(runModel, recordedStartsOf(trace));
    // `states` are all the states in which the spec can be just before the rejected event.
    const { matched, states, assertion } = result;
    const [lastMatched, event] = [order[matched - 1], order[matched]!];
    return explainEvent(runModel, { event, lastMatched, states, assertion }, this.#options.explain);
  }

  /** Matches the start of an accepted trace again, under each stricter reading that it has. */
  async #tryStricterReadings(trace: PlannedTrace): Promise<Gap[]> {
    const gaps: Gap[] = [];
    for (const { events, requirements, gapAt } of stricterReadings(this.#options.plan, trace)) {
      const options = { stepsMax: corruptedStepsMax + events.length };
      const result = await catchUndecided(this.#match(trace, events, options, requirements));
      if (!(result instanceof Error) && result.verdict === 'rejected')
        gaps.push(gapAt(Math.max(0, result.matched), hasStartState(result)));
    }
    return gaps;
  }

  /** Runs corrupted copies of some traces. If none of them can be decided, all traces are left to TLC. */
  async #runNegativeControls(): Promise<EngineResults['negativeControls']> {
    const decided = [...this.#decided];
    const batch = decided.map(([, { trace }]) => trace);
    const negativeControls = { rejected: 0, total: 0 };
    this.#deadline = performance.now() + this.#totalMs;
    for (const { originalIndex, trace } of corruptedCopies(batch, this.#options.plan)) {
      const [, result] = decided[originalIndex]!;
      const corrupted = await catchUndecided(this.#matchCorrupted(result.trace, trace.events));
      if (corrupted instanceof Error || corrupted.verdict === 'unknown') continue;
      negativeControls.total += 1;
      negativeControls.rejected += Number(corrupted.verdict === 'rejected');
    }
    if (negativeControls.total === 0) this.#decided.clear();
    return negativeControls;
  }

  /**
   * A copy whose search does not end is replaced by one with a single event and, as a last resort,
   * a single silent step.
   */
  async #matchCorrupted(
    trace: PlannedTrace,
    events: readonly PlannedEvent[],
  ): Promise<MatchResult> {
    const { plan, stepsMax } = this.#options;
    const short = { stepsMax: Math.min(stepsMax, corruptedStepsMax) };
    const whole = await catchUndecided(this.#match(trace, events, short));
    if (!(whole instanceof Error) && whole.verdict !== 'unknown') return whole;
    if (whole instanceof Error && !(whole instanceof LimitReached)) throw whole;
    const single = [plan.corrupt(trace.events[0]!)];
    if (!hasUnboundedSilentSteps(plan.rules)) return this.#match(trace, single, { stepsMax });
    const unbounded = await this.#match(trace, single, short);
    if (unbounded.verdict !== 'unknown') return unbounded;
    return this.#match(trace, single, { silentMax: 1 });
  }

  #runModelFor(
    { constants, trace }: PlannedTrace,
    requirements?: readonly Requirement[],
  ): Promise<RunModel> {
    const key = JSON.stringify([constants, requirements?.map(({ name }) => name)]);
    return this.#runModels.getOrInsertComputed(key, () => {
      const limits = { ...this.#options.limits, ...this.#limits, timeoutMs: this.#totalMs };
      return RunModel.load(this.#options.plan, trace.constants, limits, requirements);
    });
  }

  /** Matches `events` against the spec from the start of `trace`, in the given order. */
  async #match(
    trace: PlannedTrace,
    events: readonly PlannedEvent[],
    options: Pick<MatchOptions, 'stepsMax' | 'silentMax'>,
    requirements?: readonly Requirement[],
  ): Promise<MatchResult> {
    const runModel = await this.#runModelFor(trace, requirements);
    function* search(): Generator<void, MatchResult> {
      const starts = runModel.starts(recordedStartsOf(trace));
      return yield* matchTrace(runModel.system, runModel.eventsOf(events), {
        ...runModel.rules,
        starts,
        ...options,
      });
    }
    return runYielding(search(), this.#limits);
  }
}
