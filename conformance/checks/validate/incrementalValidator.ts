// Validates one recorded run against a spec, event by event, in the order given. It keeps only the
// states that the spec can be in now (the candidates), so its memory does not grow with the length
// of the run.

import { isSame, LimitReached, withinLazyBudget } from '../../tla/engine/entry/values.ts';
import type { Limits } from '../../tla/engine/entry/programs.ts';
import type { MergedTrace } from '../../project/recording/mergeRecordings.ts';
import type { RecordedEvent } from '../../project/recording/recording.ts';
import { joinRemarks, type Remarks } from '../../project/recording/remarks.ts';
import {
  ActionError,
  FailedAssertion,
  type State,
} from '../../tla/transitions/transitionSystem.ts';
import { gap, type Gap } from '../../base/verdict/findings.ts';
import { corruptedStepsMax, type TlcLimits } from './batch.ts';
import { RunDecoder } from './decodeRun.ts';
import { explainEvent, explainStart, type StuckSearch } from './explainRejection.ts';
import { isUndecided } from './engineValidator.ts';
import { distinct, Stepper } from './matchTrace.ts';
import { RunModel } from './runModel.ts';
import { withSilentMax, type Rejection } from './rejection.ts';
import { constrainsSpec, CoverageCounter } from './traceCoverage.ts';
import { TracePlan, type ResolvedEvent } from './tracePlan.ts';
import {
  limitsOf,
  modelInconclusiveReasons,
  describeFindings,
  namedAfter,
  loadTargetModel,
  targetRules,
  snapshotGaps,
  specNamesOf,
  traceVerdict,
  type ValidationTarget,
  type ValidatedTrace,
  type SpecNames,
  type ValidateOptions,
  type ValidateOutcome,
} from './validateTraces.ts';
import {
  concludeValidation,
  describeSpecError,
  doubtGaps,
  engineReason,
  silentLimitText,
  specUsageError,
  unmatchedText,
  vacuityOf,
} from './verdict.ts';
import { rejectedRun } from './rejectedRun.ts';

/**
 * A step of the spec that changed a variable which no event had named so far, although its event
 * claimed to list all changes. This is allowed only if the program does not record that variable at
 * all. If a later event names the variable, the step turns out not to have matched.
 */
interface UnrecordedChange extends StuckSearch {
  readonly column: number;
  readonly matched: number;
}

interface Candidate {
  readonly state: State;
  /** The first unrecorded change of each variable on the path to this state. */
  readonly unrecorded: readonly UnrecordedChange[];
}

/** The default limit on the candidates, and on the states that silent steps add for one event. */
const statesMaxDefault = 100_000;
/** The number of candidates that are retained if silent steps reach no fixpoint. */
const beamMax = 1_000;

const statesOf = (candidates: readonly Candidate[]): State[] =>
  candidates.map(({ state }) => state);

const unrecordedColumns = ({ unrecorded }: Candidate): number[] =>
  unrecorded.map(({ column }) => column).sort((a, b) => a - b);

const candidateKey = (each: Candidate): State => [...each.state, ...unrecordedColumns(each)];

/** Groups the candidates that are interchangeable once they reach the same state. */
function groupByUnrecorded(candidates: readonly Candidate[]): (readonly Candidate[])[] {
  if (candidates.length === 1) return [candidates];
  return [...Map.groupBy(candidates, (candidate) => unrecordedColumns(candidate).join()).values()];
}

/** What the reader of a log knows about the run. */
interface RunEnding extends Partial<Remarks>, Pick<MergedTrace, 'doubts'> {
  /** Why the events so far do not decide the run, even if one of them was rejected. */
  readonly unfinished?: string | undefined;
  readonly isInterrupted?: boolean;
}

export class IncrementalValidator {
  readonly specNames: SpecNames;
  readonly #limits: TlcLimits & Limits;
  readonly #stepsMax: number;
  readonly #coverage: CoverageCounter;
  readonly #negativeControls = { rejected: 0, total: 0 };
  #runModel!: RunModel;
  #decoder: RunDecoder | undefined;
  #name = '';
  #gaps: readonly Gap[] = [];
  #candidates: readonly Candidate[] = [];
  /** Whether the candidates are all the states that the spec can be in. A rejection requires it. */
  #isComplete = true;
  #lastMatched: ResolvedEvent | undefined;
  #eventCount = 0;
  #matchedCount = 0;
  #hasConstrainedSpec = false;
  #rejection: Rejection | undefined;
  #constants: MergedTrace['constants'] = new Map();
  #undecidedReason: string | undefined;
  readonly #target: ValidationTarget;
  readonly #plan: TracePlan;
  readonly #options: ValidateOptions;

  constructor(target: ValidationTarget, plan: TracePlan, options: ValidateOptions) {
    this.#target = target;
    this.#plan = plan;
    this.#options = options;
    this.specNames = specNamesOf(target, plan.model);
    this.#limits = { signal: new AbortController().signal, ...limitsOf(target, options) };
    this.#stepsMax = options.stepsMax ?? statesMaxDefault;
    this.#coverage = new CoverageCounter(plan);
  }

  get #isChecking(): boolean {
    return this.#rejection === undefined && this.#undecidedReason === undefined;
  }

  /** Returns false if the verdict is already final. */
  async start(run: Pick<MergedTrace, 'name' | 'constants' | 'starts'>): Promise<boolean> {
    const decoder = (this.#decoder = new RunDecoder(
      this.#plan.model,
      this.#plan.rules.composed,
      run,
    ));
    const [name, constants] = [run.name, decoder.constants];
    const starts = run.starts.map((start) => decoder.start(start));
    this.#name = name;
    this.#gaps = snapshotGaps(starts);
    this.#constants = constants;
    this.#coverage.startRun(starts);
    this.#plan.plan([{ name, constants, starts, events: [], notes: [] }]);
    for (const { values } of starts) this.#observe(values.keys());
    try {
      const runModel = (this.#runModel = await RunModel.load(this.#plan, constants, this.#limits));
      const states = withinLazyBudget(this.#limits, () => runModel.starts(starts));
      this.#candidates = states.map((state) => ({ state, unrecorded: [] }));
      if (states.length === 0) this.#rejection = explainStart(runModel, starts);
    } catch (error) {
      this.#giveUp(error);
    }
    return this.#isChecking;
  }

  /**
   * Checks the next event. Returns false once the verdict is final. The time and memory limits
   * apply to each event separately.
   */
  push(event: RecordedEvent): boolean {
    if (!this.#isChecking) return false;
    const recorded = this.#decoder!.event(event);
    this.#eventCount += 1;
    try {
      this.#observe(recorded.changed?.keys() ?? []);
      if (this.#isChecking)
        withinLazyBudget(this.#limits, () => this.#advance(this.#plan.resolve(recorded)));
    } catch (error) {
      if (error instanceof FailedAssertion)
        this.#reject(this.#plan.resolve(recorded), [error.state], error);
      else this.#giveUp(error, recorded);
    }
    return this.#isChecking;
  }

  #advance(event: ResolvedEvent): void {
    if (this.#negativeControls.total === 0) this.#runNegativeControl(event);
    const stepsMax = this.#stepsMax;
    const beamSize = Math.min(beamMax, stepsMax);
    // Once states have been dropped, no rejection is possible, so a few matches are enough.
    let match = this.#match(event, this.#isComplete ? stepsMax : beamSize);
    if (match.candidates.length === 0 && match.stepper.isTruncated && !this.#isComplete)
      match = this.#match(event, stepsMax);
    const { candidates, stepper } = match;
    this.#isComplete &&= !stepper.isTruncated;
    if (candidates.length === 0) {
      if (!this.#isComplete) return this.#stopAtSilentLimit(event.event);
      return this.#reject(event, statesOf(this.#candidates), stepper.assertion);
    }
    this.#candidates = this.#isComplete ? candidates : candidates.slice(0, beamSize);
    if (this.#candidates.length > stepsMax)
      throw new LimitReached(
        `more than ${stepsMax} states match; record more arguments or variables, or raise --max-steps`,
      );
    this.#lastMatched = event;
    this.#matchedCount += 1;
    this.#coverage.add(event);
    this.#hasConstrainedSpec ||= constrainsSpec(this.#plan, event);
  }

  #match(
    event: ResolvedEvent,
    positionsMax: number,
  ): { readonly candidates: readonly Candidate[]; readonly stepper: Stepper } {
    const { system, rules, eventOf } = this.#runModel;
    const stepper = new Stepper(system, rules, positionsMax);
    const candidates = groupByUnrecorded(this.#candidates).flatMap((group) =>
      stepper
        .matchEvent(eventOf(event), statesOf(group))
        .map(({ origin, base, state }) => this.#successor(group[origin!]!, event, base!, state)),
    );
    return { candidates: distinct(candidates, candidateKey), stepper };
  }

  #runNegativeControl(event: ResolvedEvent): void {
    const { system, rules, eventOf } = this.#runModel;
    const stepper = new Stepper(system, rules, Math.min(this.#stepsMax, corruptedStepsMax));
    const matches = stepper.matchEvent(
      eventOf(this.#plan.corrupt(event)),
      statesOf(this.#candidates),
    );
    this.#negativeControls.rejected = Number(matches.length === 0);
    this.#negativeControls.total = 1;
  }

  #stopAtSilentLimit(event: RecordedEvent): void {
    this.#undecidedReason = unmatchedText(event, silentLimitText(this.#stepsMax));
  }

  #reject(event: ResolvedEvent, states: readonly State[], assertion?: FailedAssertion): void {
    const lastMatched = this.#lastMatched;
    this.#rejection = explainEvent(this.#runModel, { event, lastMatched, states, assertion });
  }

  #successor(
    candidate: Candidate,
    event: ResolvedEvent,
    stateBeforeEvent: State,
    state: State,
  ): Candidate {
    let { unrecorded } = candidate;
    const { changed, partial } = event.event;
    if (this.#target.binding !== undefined || changed === undefined || partial)
      return { state, unrecorded };
    for (const [column, kind] of event.columns.entries()) {
      if (kind !== 'unconstrained' || unrecorded.some((each) => each.column === column)) continue;
      if (isSame(state[column]!, stateBeforeEvent[column]!)) continue;
      const stuckSearch = { event, lastMatched: this.#lastMatched, states: [candidate.state] };
      unrecorded = [...unrecorded, { ...stuckSearch, column, matched: this.#matchedCount }];
    }
    return { state, unrecorded };
  }

  /**
   * Marks variables as observed, and drops the candidates that changed one of them in a step whose
   * event did not list the change. Without a binding, a variable is observed if any event of the
   * run names it.
   */
  #observe(names: Iterable<string>): void {
    if (this.#target.binding !== undefined) return;
    const columns = this.#plan.observe(names);
    if (columns.length === 0 || this.#candidates.length === 0) return;
    const conflictingChanges = this.#candidates.map(({ unrecorded }) =>
      unrecorded.find(({ column }) => columns.includes(column)),
    );
    this.#candidates = this.#candidates.filter((_, i) => conflictingChanges[i] === undefined);
    if (this.#candidates.length > 0) return;
    const latest = conflictingChanges.reduce((a, b) => (b!.matched > a!.matched ? b : a))!;
    this.#matchedCount = latest.matched;
    if (!this.#isComplete) return this.#stopAtSilentLimit(latest.event.event);
    this.#rejection = explainEvent(this.#runModel, {
      ...latest,
      event: this.#plan.resolve(latest.event.event),
    });
  }

  #giveUp(error: unknown, event?: RecordedEvent): void {
    if (error instanceof ActionError)
      throw specUsageError([describeSpecError(this.#name, event, error)]);
    if (!isUndecided(error)) throw error;
    const location = event === undefined ? this.#name : `${event.file}:${event.line}`;
    this.#undecidedReason = `${location}: ${engineReason(error)} Validate the finished file instead, which can also use TLC.`;
  }

  /** Returns the outcome as if the run ended here. */
  outcome({ unfinished, isInterrupted, doubts = [], ...read }: RunEnding = {}): ValidateOutcome {
    const target = this.#target;
    const plan = this.#plan;
    const options = this.#options;
    const [name, events] = [this.#name, this.#eventCount];
    const rejection = this.#rejection && withSilentMax(this.#rejection, plan.rules);
    const rejectionNotes = rejection ? this.#decoder!.rejectionNotes : [];
    // Events are not kept, so the run cannot be checked again with other constants.
    const conflict = rejection ? undefined : this.#decoder?.conflict;
    const remarks = joinRemarks([
      { notes: [], ...read },
      ...(this.#decoder?.notes ?? []),
      ...rejectionNotes,
      ...this.#gaps,
      ...(conflict ? [conflict.gap] : []),
    ]);
    const hasEnded = this.#isChecking && unfinished === undefined;
    const next = 'For a verdict, validate the complete log without --follow.';
    const gaps = [
      ...(unfinished === undefined ? [] : [gap('unfinished', unfinished, { name, next })]),
      ...doubtGaps(name, {
        unfinished: [this.#undecidedReason],
        undecided: [...doubts, ...modelInconclusiveReasons(plan.model)],
        vacuous: hasEnded ? vacuityOf(name, events, this.#hasConstrainedSpec) : undefined,
      }),
      ...namedAfter(name, [...remarks.gaps, ...(this.#decoder?.gaps ?? [])]),
    ];
    const violation = unfinished === undefined ? rejection : undefined;
    const counts = { name, events, matched: this.#matchedCount };
    const trace: ValidatedTrace = {
      ...counts,
      verdict: traceVerdict(violation, gaps),
      notes: remarks.notes,
      ...(remarks.gapNotes.length > 0 && { gapNotes: remarks.gapNotes }),
      ...(rejection && { rejection }),
      ...(rejection && options.keepRuns && { run: rejectedRun(this.#constants) }),
      judgedBy: 'engine',
    };
    const negativeControls = { ...this.#negativeControls };
    const findings = describeFindings(
      { target, plan, options, counter: this.#coverage, constants: [this.#constants] },
      {
        traces: [{ ...counts, ...(violation && { rejection: violation }) }],
        negativeControls,
        gaps,
      },
    );
    const rest = {
      traces: [trace],
      knownBad: negativeControls,
      matchedSteps: [],
      cached: false,
      seconds: 0,
      tlc: '',
    };
    return concludeValidation({ ...findings, ...rest, isInterrupted }, options.gaps);
  }
}

export async function createIncrementalValidator(
  target: ValidationTarget,
  options: ValidateOptions = {},
): Promise<IncrementalValidator> {
  const model = await loadTargetModel(target, options);
  return new IncrementalValidator(
    target,
    new TracePlan(model, targetRules(target, model, [])),
    options,
  );
}
