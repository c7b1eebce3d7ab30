/**
 * Runs one schedule on a new instance of the code. A scheduler picks each step, the run performs it,
 * and whenever the code is idle again, `EpisodeJudge` judges the calls since the last time.
 */
import { nextTurn } from '../../../base/runtime/realTimers.ts';
import { traceOrigins } from '../../../base/runtime/callSites.ts';
import { canFailAt, type StoreCall } from '../../../base/runtime/controller.ts';
import type { RecordingScheduler } from '../../../base/runtime/scheduler.ts';
import type { StoreChoice } from '../../../base/runtime/storeHost.ts';
import type { RejectedStep } from '../drivers/compare.ts';
import type { ReplayFailure } from '../../../results/replay/failure.ts';
import { defaultStepMs, isPromise, RunEnded } from '../../../base/userCode/callTimeLimit.ts';
import type { RunningDriver } from '../drivers/running/runningDriver.ts';
import { rejectionOf, type Session } from '../drivers/running/session.ts';
import type { Transcript } from './sequential/transcript.ts';
import {
  countAsyncResources,
  isInCall,
  type ScheduledCall,
  type HeldPause,
} from './callControl.ts';
import { CallRunner, isOutsideSql, requestsIn, type RunEvent } from './callRunner.ts';
import type { Doubt } from './doubts.ts';
import type { Episode } from './episode.ts';
import { EpisodeJudge } from './episodeJudge.ts';
import type { Excuses } from './excuses.ts';
import {
  learnFromEnd,
  noteInterleaving,
  noteStoreCalls,
  watchMemory,
  watchReplacements,
  type MemoryWatch,
} from './learnTraits.ts';
import { enclosingCall, intrudedBy, isInCallback } from './intrusions.ts';
import { pickChoice, type Picked } from './pickChoice.ts';
import { pairName, type SchedulePolicy } from './policy.ts';
import {
  checkpointOf,
  type Move,
  type RunState,
  type StepLister,
  type ScheduleStep,
} from './steps.ts';
import { noteUnsettled, settleAfterRace } from './settleAfterRace.ts';

/** What all runs of a search share. */
export interface SearchContext<S> {
  readonly driver: RunningDriver<S>;
  readonly policy: SchedulePolicy<S>;
  readonly lister: StepLister<S>;
  /** The pairs of actions that have been open at once. */
  readonly overlapped: Set<string>;
  readonly excuses: Excuses;
  /** The calls that only read. They are made again after a race. */
  readers(): readonly number[];
  /** Without a spec: the sequences of calls after which the systematic search starts afresh. */
  readonly checkpoints: Set<string>;
  /** The binding has wrapped a store that has no adapter. */
  hasPlainStore: boolean;
}

export interface RunOptions {
  /** Records arguments, results and source lines, for a report. */
  readonly isDetailed?: boolean;
  /** Updates the policy's traits. The options of a run must not change during a systematic search. */
  readonly learnsTraits?: boolean;
  /** Learns which variables the calls of this action change outside their store calls. */
  readonly watchedAction?: string;
  /** Tests whether the store would begin a second callback at an intrusion. That spoils the run. */
  readonly probes?: boolean;
  /** Only these labels may begin, in this order. */
  readonly script?: readonly string[] | undefined;
  /** Selects among the readers that are called after a race. */
  readonly mayReadAgain?: (label: number) => boolean;
  /** Makes it a run of the sequential model, which reads the state after these numbers of calls. */
  readonly observedAfter?: ReadonlySet<number>;
  /** In such a run: by the number of earlier calls, the virtual time for which a call waits. */
  readonly startTimesMs?: ReadonlyMap<number, number>;
  /** How long to wait in real time for a call that must return. Default: the binding's `stepMs`. */
  readonly patienceMs?: number | undefined;
}

/** A step that a schedule took where `call` would have continued, from the pause `held` if it had one. */
export interface Disturbance {
  readonly call: ScheduledCall;
  readonly held: HeldPause | undefined;
  readonly step: ScheduleStep;
  readonly insteadOf: string;
}

/** Why an episode failed: an exception or a hang, or else a final state that no order explains. */
export type Mismatch =
  | { readonly rejection: RejectedStep }
  | { readonly row: Int32Array | undefined };
/** The whole run matches none of the code's sequential runs. */
export type SequentialMismatch = { readonly report: ReplayFailure };

/** A run with more steps than this is in a livelock. */
const movesMax = 50_000;
/** Shrinking a livelock repeats it hundreds of times. Only its last, detailed run needs certainty. */
const shrinkMovesMax = 500;
const readsAfterRaceMax = 8;

export class ScheduledRun<S> {
  readonly disturbances: Disturbance[] = [];
  /** Set if the run has an overlap that the binding may not intend. */
  doubt: Doubt | undefined;
  callCount = 0;
  /** No calls have overlapped, and there has been no preemption or fault. */
  isSequential = true;
  readonly judge: EpisodeJudge<S>;
  readonly #runner: CallRunner<S>;
  readonly #watchMemory: MemoryWatch | undefined;
  #preemptions = 0;
  faults = 0;
  hasCrashed = false;
  /** The call that got a fault which the binding does not promise to survive. */
  undeclaredFault: ScheduledCall | undefined;
  /** The same for a choice of the store. The run then ends without any further decision. */
  undeclaredChoice: (StoreChoice & { readonly call: ScheduledCall }) | undefined;
  /** That call has left a timer behind, which may yet complete its work. */
  hasDeferredWork = false;
  /** The store method whose callback met a fault, or a plain store call of another call. */
  intrudedMethod: string | undefined;
  readonly #context: SearchContext<S>;
  readonly #session: Session<S>;

  constructor(
    context: SearchContext<S>,
    session: Session<S>,
    readonly scheduler: RecordingScheduler,
    readonly options: RunOptions,
  ) {
    this.#context = context;
    this.#session = session;
    const { patienceMs = context.driver.binding.stepMs ?? defaultStepMs, isDetailed } = options;
    const wantsCallSites = isDetailed === true || this.#findsRestarts;
    this.#runner = new CallRunner(session, context.policy, patienceMs, wantsCallSites);
    if (options.observedAfter !== undefined) this.#runner.endPreemptions();
    if (this.#findsRestarts) watchReplacements(context.policy, this.#runner);
    const { runtime } = this.#runner;
    runtime?.requestTime.beginSchedule(context.policy.timesRequests);
    this.judge = new EpisodeJudge(context, this.#runner, this);
    if (options.watchedAction !== undefined)
      this.#watchMemory = watchMemory(context.policy, this.#runner, options.watchedAction);
  }

  get #findsRestarts(): boolean {
    return this.options.learnsTraits === true && this.#context.policy.declared.except === undefined;
  }

  get episodes(): readonly Episode<S>[] {
    return this.judge.episodes;
  }

  get episode(): Episode<S> {
    return this.judge.episode;
  }

  get transcript(): Transcript | undefined {
    return this.judge.recorder?.transcript;
  }

  get events(): readonly RunEvent[] {
    return this.#runner.events;
  }

  get calls(): ScheduledCall[] {
    return this.episodes.flatMap(({ calls }) => calls);
  }

  /** Whether a fault could have struck one of its store calls, before the caller had returned. */
  get hasFallibleCall(): boolean {
    const returned = new Set<ScheduledCall>();
    for (const { type, call, held } of this.events) {
      if (type === 'return') returned.add(call);
      if (held === undefined || returned.has(call)) continue;
      if (canFailAt(held.pause) && this.#context.policy.mayOverlap(call.label)) return true;
    }
    return false;
  }

  get assumesRequestTime(): boolean {
    return this.#runner.runtime?.requestTime.isUndeclared === true;
  }

  /** Otherwise a call has blocked, thrown or crashed, and the instance may well fail to stop. */
  get isOrderly(): boolean {
    const { calls } = this.mayBegin ? this.episode : this;
    const haveAnswered = calls.every(({ result, hasThrown }) => result && !hasThrown);
    return haveAnswered && this.transcript?.calls.some(({ fault }) => fault !== undefined) !== true;
  }

  async run(): Promise<void> {
    const { judge } = this;
    const runner = this.#runner;
    const { policy } = this.#context;
    const isInDoubt = [...policy.observed.traitsByAction.values()].some(
      ({ awaitsUnpaused, pauses }) => awaitsUnpaused === 'in binding' && !pauses,
    );
    const counting = isInDoubt || this.options.learnsTraits ? countAsyncResources() : undefined;
    const tracing = this.options.isDetailed === true ? traceOrigins(isInCall) : undefined;
    try {
      if (this.options.observedAfter?.has(0) === true)
        this.transcript!.initial = await judge.recorder!.readState();
      const mayGoOn = (await this.#makeMoves()) && !this.isSequential && (await this.#readAgain());
      if (mayGoOn) await settleAfterRace(this.#context, runner, this);
      else if (this.faults > 0 && !policy.expectsFaults) noteUnsettled(this.#context);
      if (this.faults > 0 && !this.hasCrashed) await this.#callAfterFault();
      if (!this.isSequential && !policy.hasSpec) await judge.recovery.repeatGivenUp(this.calls);
    } catch (error) {
      judge.mismatch = { rejection: rejectionOf(error) };
    } finally {
      const { call } = this.undeclaredChoice ?? {};
      this.hasDeferredWork = call !== undefined && runner.runtime!.clock.hasTimerOf(call);
      tracing?.disable();
      counting?.disable();
      await runner.release(this.calls);
    }
    if (this.options.learnsTraits !== true) return;
    if (this.#findsRestarts) noteStoreCalls(policy, runner);
    learnFromEnd(policy, runner, policy.hasSpec ? [] : this.transcript!.calls);
  }

  /**
   * Returns whether further calls may follow. Any `await` between two beginnings would let the
   * callbacks of the first call run.
   */
  async #makeMoves(): Promise<boolean> {
    const { judge } = this;
    const runner = this.#runner;
    const { policy } = this.#context;
    for (let move = this.#pickMove(); move !== undefined; move = this.#pickMove()) {
      if (move.type === 'delay') {
        runner.noteDelay(move);
        for (let i = 0; i < move.count; i += 1)
          await (move.unit === 'microtask' ? undefined : nextTurn());
        continue;
      }
      if (move.type === 'begin') {
        const startMs = this.options.startTimesMs?.get(this.callCount);
        if (startMs !== undefined) await judge.recovery.skipTo(startMs);
        const picked = pickChoice(this.#context, this.#session, runner, this.scheduler, move.label);
        const call = this.#begin(move.label, isPromise(picked) ? await picked : picked);
        if (call === undefined || call.held.length === 0) continue;
      }
      await ('call' in move ? runner.perform(move) : runner.settle());
      const intruded = 'call' in move && intrudedBy(move.call, runner.open);
      if (intruded) await this.#noteIntrusion(intruded);
      if (!policy.observed.hasInterleaved) noteInterleaving(policy, runner);
      if (this.#watchMemory !== undefined) await this.#watchMemory(this.episode.calls);
      if (runner.open.length === 0 && !(await judge.judgeEpisode())) return false;
    }
    return this.episode.calls.length === 0 || judge.judgeEpisode();
  }

  /** Makes one call outside the schedule, and runs it as far as it gets. */
  async callAlone(label: number, choice?: unknown): Promise<ScheduledCall> {
    const runner = this.#runner;
    const { lister } = this.#context;
    const call = runner.begin(label, lister.textOf(label), choice);
    await runner.settle();
    for (let step; (step = lister.point(this.#runState()).fallback) && 'call' in step.move;)
      await runner.perform(step.move);
    return call;
  }

  /** The stores may be right after a race, and yet a cache in front of them stale. Returns whether further calls may follow. */
  async #readAgain(): Promise<boolean> {
    const { policy } = this.#context;
    const raced = this.episodes.findLast(({ isPlain, calls }) => !isPlain && calls.length > 0);
    const labels = [...new Set(raced?.calls.map(({ label }) => label))].sort((a, b) => a - b);
    const readers = this.#context.readers();
    const isOnlyWitness = readers.length === policy.labels.length && !policy.hasSpec;
    const readsMax = isOnlyWitness ? Infinity : readsAfterRaceMax;
    const related = readers.filter((label) => this.options.mayReadAgain?.(label) ?? true);
    const reads = this.#relatedFirst(related, labels).slice(0, readsMax);
    // A call that writes may also have filled a cache, which only it reads.
    const usesCache = (label: number): boolean =>
      requestsIn(this.events.filter(({ call }) => call.label === label)).some(isOutsideSql);
    const repeats = policy.hasSpec ? [] : labels.filter((l) => !reads.includes(l) && usesCache(l));
    for (const label of [...reads, ...repeats]) {
      if (!this.episode.enables(label)) continue;
      await this.callAlone(label);
      if (!(await this.judge.judgeEpisode(label === repeats.at(-1)))) return false;
    }
    return true;
  }

  #relatedFirst(labels: readonly number[], earlier: readonly number[]): number[] {
    const { lister } = this.#context;
    const isRelated = (label: number): number =>
      Number(earlier.some((each) => lister.sharedArguments(each, label).every((at) => at >= 0)));
    return labels.toSorted((a, b) => isRelated(b) - isRelated(a));
  }

  async #callAfterFault(): Promise<void> {
    const struck = this.judge.recovery.struckLabel;
    if (struck === undefined || this.episode.calls.length > 0 || this.judge.unchecked) return;
    const { labels } = this.#context.policy;
    const others = this.#preemptions > 0 ? [] : this.#relatedFirst(labels, [struck]);
    await this.judge.recovery.tryCalls([struck, ...others]);
  }

  async #noteIntrusion({ method, probe }: StoreCall): Promise<void> {
    let hasBegun = false;
    if (this.options.probes === true) {
      const body = async (): Promise<void> => void (hasBegun = true);
      this.#runner.runtime!.enter(() => probe!(body), false).catch(() => undefined);
      await this.#runner.settle();
    }
    if (!hasBegun) this.intrudedMethod = method;
  }

  /** Whether further calls may begin. In real time, a blocked call could wake at any moment. */
  get mayBegin(): boolean {
    if (this.faults > 0 && !this.#context.policy.expectsFaults) return false;
    return this.#runner.runtime !== undefined || !this.episode.calls.some((call) => call.isBlocked);
  }

  #runState(): RunState<S> {
    const { episode, faults, mayBegin, callCount } = this;
    const context = this.#context;
    const runner = this.#runner;
    const preemptions = this.#preemptions;
    const { runtime, open, current, phase } = runner;
    if (context.driver.isStopped) throw new RunEnded('the run has ended');
    const { script, patienceMs, isDetailed } = this.options;
    const isShrinkingHang = patienceMs !== undefined && isDetailed !== true;
    if (runner.moves > (isShrinkingHang ? shrinkMovesMax : movesMax)) throw runner.hangError();
    const nextLabel = script && (script[callCount] ?? null);
    const nodes = (): number[] => episode.starts.map(({ node }) => node);
    const nameOfState = (): string => {
      if (context.policy.hasSpec || script) return checkpointOf(nodes(), script && callCount);
      // The search has been at the start, and so goes no further from any other sequence.
      const path = this.transcript!.calls.map(({ label }) => label).join();
      return context.checkpoints.has(path) ? path : '';
    };
    const checkpoint = episode.calls.length === 0 && this.isSequential ? nameOfState() : undefined;
    const state = { runtime, episode, open, current, phase, preemptions, faults };
    return { ...state, isSequential: this.isSequential, mayBegin, nextLabel, checkpoint };
  }

  #pickMove(): Move | undefined {
    const state = this.#runState();
    const { runtime, episode, preemptions } = state;
    const point = this.#context.lister.point(state);
    // A search cannot branch from a point that the same picks may not reach again.
    const isDecided = runtime?.hasStoreRace === true || this.undeclaredChoice !== undefined;
    const step = isDecided ? point.fallback : this.scheduler.pick(point);
    if (step && point.fallback && step !== point.fallback)
      this.#noteDisturbance(step, point.fallback);
    this.#preemptions += step?.cost.preemptions ?? 0;
    this.faults += step?.cost.faults ?? 0;
    episode.hasPreemption ||= this.#preemptions > preemptions;
    this.isSequential &&= this.#preemptions + this.faults === 0;
    this.#context.policy.observed.hasAdapter ||= runtime?.hasAdapter === true;
    if (step !== undefined && step.cost.faults > 0) this.#noteFault(step.move);
    return step?.move;
  }

  #noteDisturbance(step: ScheduleStep, { id, move }: ScheduleStep): void {
    const call = 'call' in move ? move.call : this.#runner.current!;
    const held = 'held' in move ? move.held : undefined;
    this.disturbances.push({ call, held, step, insteadOf: id });
    if (step.move.type !== 'resume' || step.move.choice === undefined) return;
    const { call: chooser, choice } = step.move;
    if (choice.undeclared !== undefined) this.undeclaredChoice = { ...choice, call: chooser };
  }

  #noteFault(move: Move): void {
    const { policy } = this.#context;
    this.hasCrashed ||= move.type === 'crash';
    const struck = 'held' in move ? [move.held] : this.#runner.open.flatMap(({ held }) => held);
    const isUndeclared = struck.some(
      ({ pause }) => 'storeCall' in pause && !policy.promisesToSurvive(pause.storeCall),
    );
    if ('held' in move) this.intrudedMethod ??= enclosingCall(move.held)?.method;
    if ('call' in move) move.call.hasFaultInCallback ||= move.call.held.some(isInCallback);
    if (isUndeclared && 'call' in move) this.undeclaredFault = move.call;
    if ('call' in move) this.doubt ??= policy.restartDoubt([move.call.label]);
  }

  #begin(label: number, picked: Picked): ScheduledCall | undefined {
    const { policy, lister, overlapped } = this.#context;
    this.callCount += 1;
    if (picked === undefined) return undefined;
    if (this.#runner.open.length > 0) this.doubt ??= this.#doubtAbout(label, picked.isShared);
    for (const other of this.#runner.open) {
      overlapped.add(pairName(policy.actionOf(other.label), policy.actionOf(label)));
      this.isSequential = false;
    }
    const call = this.#runner.begin(label, lister.textOf(label), picked.choice);
    call.availableChoices = picked.available;
    return call;
  }

  #doubtAbout(label: number, sharesChoice: boolean): Doubt | undefined {
    const { policy } = this.#context;
    const { open } = this.#runner;
    if (sharesChoice) return { kind: 'choice' };
    const labels = [...open.map((call) => call.label), label];
    const doubt = policy.doubtAbout(labels, () => this.episode.wouldContest(open, label));
    return doubt ?? (policy.observed.hasUndeclaredSocket ? { kind: 'socket' } : undefined);
  }
}
