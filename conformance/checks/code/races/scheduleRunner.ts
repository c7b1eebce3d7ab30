/** Runs schedules on new instances of the code, one at a time, and shrinks those that fail. */
import { createHook } from 'node:async_hooks';
import { pathTree } from '../../../tla/graph/tour.ts';
import type { SavedSchedule } from '../../../results/schemas/schedule.ts';
import {
  noCost,
  RecordingScheduler,
  ReplayScheduler,
  type Choice,
  type Decision,
  type Scheduler,
} from '../../../base/runtime/scheduler.ts';
import { SystematicSearch } from './systematic.ts';
import { gap } from '../../../base/verdict/findings.ts';
import {
  withHint,
  type ReplayFailure,
  withNotReproducedHint,
} from '../../../results/replay/failure.ts';
import { runAsOrigin, setUncaughtErrorDescriber } from '../drivers/running/origins.ts';
import type { RunningDriver } from '../drivers/running/runningDriver.ts';
import type { Session } from '../drivers/running/session.ts';
import { Shrinker } from '../../../base/userCode/shrinker.ts';
import { RunEnded, type Awaitable } from '../../../base/userCode/callTimeLimit.ts';
import { SequentialModel } from './sequential/sequentialModel.ts';
import type { Transcript } from './sequential/transcript.ts';
import { Excuses } from './excuses.ts';
import { SchedulePolicy } from './policy.ts';
import { enclosingCall } from './intrusions.ts';
import {
  ScheduledRun,
  type RunOptions,
  type Mismatch,
  type SearchContext,
  type SequentialMismatch,
} from './scheduledRun.ts';
import { firstDisturbed, scheduleFailure } from './scheduleFailure.ts';
import { isSurvivedFault } from '../../saved/savedSchedule.ts';
import { StepLister } from './steps.ts';
import { StoreAssumptions } from './storeAssumptions.ts';

export interface RunResult<S> {
  readonly schedule: SavedSchedule;
  /** Absent if the instance did not reach its first step. */
  readonly run: ScheduledRun<S> | undefined;
  readonly failure: ReplayFailure | undefined;
  /** The calls of the sequential runs that were needed to establish the failure. */
  readonly judgingCalls?: number;
}

export interface ShrunkFailure<S> extends RunResult<S> {
  readonly failure: ReplayFailure;
  /** The number of steps before shrinking. Absent if the failure did not reproduce. */
  readonly foundSteps?: number;
}

/** A run of the sequential model has failed by itself, which ends the search. */
export class SequentialFailure<S> extends Error {
  constructor(readonly result: RunResult<S>) {
    super(result.failure!.summary);
  }
}

const isolationHint =
  'if only the real store isolates its callbacks, pass `{ callbacks: false }` to `runtime.interleave`';
const shrinkRunsMax = 400;
/** The limit on the interleavings that are tried for each call that shrinking leaves out. */
const interleavingsMax = 20;
/** Code that waits for nothing real is certainly stuck once its event loop is idle. */
export const shrinkPatienceMs = 10;
/** Once `stop` has hung after a fault, waiting `stepMs` after every fault would take minutes. */
const stopPatienceMs = 50;
const inOrder: Scheduler = { pick: (point) => point.fallback ?? point.alternatives()[0] };
const socketResource = /^(TCP|UDP|HTTPCLIENT|HTTP2)/;

export const isFault = ({ take }: Decision): boolean => /: (fail|crash|timeout)$/.test(take);

export const stepCountOf = ({ schedule, path = [] }: ReplayFailure): number =>
  schedule?.events.at(-1)?.step ?? path.length;

export class ScheduleRunner<S> {
  readonly context: SearchContext<S>;
  readonly sequential: SequentialModel<S>;
  runs = 0;
  /** The runs in which calls overlapped, or a pause was reordered or a fault injected. */
  disturbedRuns = 0;
  /** The budget counts calls, which depend on nothing but the schedules. */
  calls = 0;
  hasPauses = false;
  hasInjectedFault = false;
  /** Whether a store call was seen that could have been made to fail. */
  hasFallibleCall = false;
  /** How many runs ended in a state that could not be compared with the model, by reason. */
  readonly unchecked = new Map<string, number>();
  #hasStopHung = false;
  readonly #assumptions: StoreAssumptions<S>;
  readonly #startChoices: readonly (Choice & { readonly node: number })[];

  constructor(readonly driver: RunningDriver<S>) {
    const policy = new SchedulePolicy(driver);
    const lister = new StepLister(driver, policy);
    const isReader = (label: number): boolean =>
      policy.traitsOf(label).usesStore === true &&
      policy.isReadOnly(label) &&
      policy.mayOverlap(label) &&
      !policy.passesTime(label) &&
      driver.call(label).choices === undefined;
    this.context = {
      driver,
      policy,
      lister,
      overlapped: new Set(),
      excuses: new Excuses(),
      readers: () => (policy.hasSpec ? policy.labels.filter(isReader) : this.sequential.readers),
      checkpoints: new Set(),
      hasPlainStore: false,
    };
    this.sequential = new SequentialModel(this.context, (...request) =>
      this.#runSequence(...request),
    );
    this.#assumptions = new StoreAssumptions(this.context, this.sequential);
    this.#startChoices = policy.rules.starts.map((node) => {
      const state = Object.entries(driver.locator.state(node));
      const id = `start with ${state.map(([name, value]) => `${name} = ${value}`).join(', ')}`;
      return { id, actor: '', kind: 'start', cost: noCost, rank: 0, node };
    });
  }

  /** Sets `hasUndeclaredSocket` if the code opens a socket during `work`. */
  async watchingSockets<T>(work: () => Promise<T>): Promise<T> {
    const { observed } = this.context.policy;
    const init = (_id: number, type: string): void => {
      observed.hasUndeclaredSocket ||= socketResource.test(type);
    };
    const hook = createHook({ init }).enable();
    return work().finally(() => hook.disable());
  }

  async run(scheduler: Scheduler, seed: number, options: RunOptions = {}): Promise<RunResult<S>> {
    const runWith = (each: Scheduler): Promise<RunResult<S>> =>
      this.#runAndProbe(each, seed, options);
    const result = await runWith(scheduler);
    const { calls, runs, disturbedRuns } = this;
    const reviewed = await this.#assumptions.review(result, runWith, options.isDetailed === true);
    // Neither the review nor the diagnosis of a failure that it excuses may shorten the search.
    Object.assign(this, { calls, runs, disturbedRuns });
    if (reviewed.failure === undefined && result.failure !== undefined)
      this.calls -= result.judgingCalls ?? 0;
    return reviewed;
  }

  /** A fake store may lack a rollback, or keep only other callbacks out of a callback. */
  async #runAndProbe(
    scheduler: Scheduler,
    seed: number,
    options: RunOptions,
  ): Promise<RunResult<S>> {
    const result = await this.#judge(scheduler, seed, options);
    const { run, failure } = result;
    if (!failure || !run?.events.some(({ held }) => held && enclosingCall(held))) return result;
    const again = new ReplayScheduler(result.schedule.decisions);
    const probed = run.intrudedMethod ? await this.#runOnce(again, seed, { probes: true }) : result;
    const name = probed.run?.intrudedMethod;
    if (name === undefined) return { ...result, failure: withHint(failure, isolationHint) };
    const text = `a bug, unless ${name} is atomic in the real store: ${failure.summary}`;
    this.context.excuses.count(gap('weak-fake', text, { name }));
    return { ...result, failure: undefined };
  }

  async #judge(scheduler: Scheduler, seed: number, options: RunOptions) {
    const result = await this.#runOnce(scheduler, seed, options);
    const { run, failure, schedule } = result;
    const { policy } = this.context;
    if (run?.transcript !== undefined && (failure === undefined || !policy.hasSpec))
      return this.#judgeSequentially(result, run, options);
    const faulty = run?.episode.calls.find(({ fault }) => fault !== undefined);
    if (failure?.kind !== 'forbidden' || faulty === undefined || policy.expectsFaults)
      return result;
    // A fault rightly leaves a variable behind if the call updates it in memory, after the store.
    const known = policy.observed.memoryColumns.size;
    const watchedAction = policy.actionOf(faulty.label);
    const faultless = schedule.decisions.filter((each) => !isFault(each));
    for (const decisions of [faultless, schedule.decisions])
      await this.#runOnce(new ReplayScheduler(decisions), seed, { watchedAction });
    if (policy.observed.memoryColumns.size === known) return result;
    return this.#runOnce(new ReplayScheduler(schedule.decisions), seed, options);
  }

  /** Whether the sequential runs still teach the policy how each action behaves. */
  isCalibrating = false;

  async #runSequence(
    labels: readonly number[],
    seed: number,
    observedAfter: ReadonlySet<number>,
    startTimesMs: ReadonlyMap<number, number>,
  ): Promise<Transcript> {
    const script = labels.map((label) => this.context.lister.textOf(label));
    const options = { script, observedAfter, startTimesMs, learnsTraits: this.isCalibrating };
    const result = await this.#runOnce(inOrder, seed, options);
    this.runs -= 1;
    if (result.failure !== undefined) throw new SequentialFailure(result);
    if (result.run?.transcript?.segments.length !== labels.length)
      throw new RunEnded('the sequential run has ended early');
    return result.run.transcript;
  }

  async #judgeSequentially(
    result: RunResult<S>,
    run: ScheduledRun<S>,
    { isDetailed }: RunOptions,
  ): Promise<RunResult<S>> {
    const { context, sequential, driver, calls: callsBefore } = this;
    const { schedule, failure } = result;
    const { policy } = context;
    const { waitingRetry } = run.judge;
    const transcript = run.transcript!;
    const isJudged =
      failure === undefined && !run.isSequential && (run.faults === 0 || !policy.hasSpec);
    let mismatch: Mismatch | SequentialMismatch | undefined = run.judge.mismatch;
    try {
      const report = isJudged ? await sequential.judge(transcript, schedule.seed) : undefined;
      const retries = transcript.segments.flatMap((segment) => segment.retries);
      const isLockedOut = report !== undefined && sequential.isLockedOut(retries);
      const struck =
        transcript.calls.find(({ fault }) => fault !== undefined) ?? retries[0] ?? waitingRetry;
      if (report === 'bound') this.#countUnchecked('bound');
      else if (isLockedOut || (waitingRetry !== undefined && report !== undefined))
        context.excuses.addHalfDone(policy.actionOf(struck!.label));
      else if (run.judge.isLockedByCrash) this.#countUnchecked('retry');
      else if (report !== undefined && !(await sequential.excusesStop(transcript, schedule.seed)))
        mismatch = { report };
      if (mismatch === undefined) return result;
      const before = run.episodes.slice(0, run.episodes.indexOf(firstDisturbed(run)));
      const labels = before.map(({ calls }) => calls[0]!.label);
      const hasPath = !policy.hasSpec && isDetailed === true;
      const path = hasPath ? await sequential.describePath(labels, schedule.seed) : {};
      return {
        ...result,
        failure: scheduleFailure(context, run, mismatch, schedule, path),
        judgingCalls: this.calls - callsBefore,
      };
    } catch (error) {
      if (error instanceof SequentialFailure) return (error as SequentialFailure<S>).result;
      if (!(error instanceof RunEnded)) throw error;
      if (!driver.isStopped) this.#countUnchecked('bound');
      return result;
    }
  }

  #countUnchecked(reason: string): void {
    this.unchecked.set(reason, (this.unchecked.get(reason) ?? 0) + 1);
  }

  async #runOnce(chooser: Scheduler, seed: number, options: RunOptions): Promise<RunResult<S>> {
    const { context, driver } = this;
    const scheduler = new RecordingScheduler(chooser);
    const schedule: SavedSchedule = { seed, decisions: scheduler.decisions };
    if (context.policy.hasSpec) schedule.setOrder = 'sorted';
    const [fallback, ...others] = this.#startChoices;
    const { node } = scheduler.pick({ fallback, alternatives: () => others }) ?? fallback!;
    let run: ScheduledRun<S> | undefined;
    const noteConditions = (): void => {
      if (run?.assumesRequestTime && context.policy.timesRequests) schedule.timesRequests = true;
      if (schedule.decisions.some(isSurvivedFault)) schedule.mayStop = !context.policy.mustRecover;
    };
    const steer = async (session: Session<S>): Promise<void> => {
      await session.checkInitial();
      const started = (run = new ScheduledRun(context, session, scheduler, options));
      setUncaughtErrorDescriber((rejection) => {
        noteConditions();
        return scheduleFailure(context, started, { rejection }, schedule);
      });
      await started.run();
      if (this.#hasStopHung && !started.isOrderly) session.instance.stopPatienceMs = stopPatienceMs;
    };
    const executed = await runAsOrigin(() => driver.execute(node, steer, seed));
    noteConditions();
    this.runs += 1;
    if (run?.isSequential === false) this.disturbedRuns += 1;
    this.calls += Math.max(1, run?.callCount ?? 0);
    this.hasInjectedFault ||= (run?.faults ?? 0) > 0;
    this.hasFallibleCall ||= run?.hasFallibleCall === true;
    this.hasPauses ||= run?.events.some(({ held }) => held !== undefined) === true;
    const { mismatch, unchecked } = run?.judge ?? {};
    if (mismatch !== undefined)
      return { schedule, run, failure: scheduleFailure(context, run!, mismatch, schedule) };
    if (unchecked !== undefined) this.#countUnchecked(unchecked);
    const { failure } = executed;
    if (failure === undefined) return { schedule, run, failure };
    if (run !== undefined && !run.isOrderly) {
      this.#hasStopHung ||= failure.kind === 'no-answer' && !context.policy.usesRealIo;
      return { schedule, run, failure: undefined };
    }
    const { failing: _, ...outsideSchedule } = failure;
    return { schedule, run, failure: outsideSchedule };
  }

  /** Looks for fewer calls, a shorter way to the failing calls, and fewer preemptions. */
  async shrink(
    found: RunResult<S>,
    failure: ReplayFailure,
    isSameBug: (result: RunResult<S>) => Awaitable<boolean> = () => true,
  ): Promise<ShrunkFailure<S>> {
    const { driver, policy } = this.context;
    const { seed } = found.schedule;
    const isHang = failure.kind === 'no-answer';
    if (failure.schedule === undefined || (isHang && policy.usesRealIo))
      return { ...found, failure };
    const patienceMs = isHang ? shrinkPatienceMs : undefined;
    const follow = (decisions: readonly Decision[], isDetailed = false): Promise<RunResult<S>> =>
      this.run(new ReplayScheduler(decisions), seed, { patienceMs, isDetailed });
    const sizeOf = ({ run, schedule }: RunResult<S>): number =>
      run!.callCount * 100 + schedule.decisions.filter(({ insteadOf }) => insteadOf).length;
    let best = found;
    const limits = { runsMax: shrinkRunsMax, signal: driver.options.signal };
    const shrinker = new Shrinker<readonly Decision[]>(
      found.schedule.decisions,
      limits,
      async (decisions) => {
        const result = await follow(decisions);
        const isSame =
          result.failure?.kind === failure.kind && result.failure.schedule !== undefined;
        const isSmaller =
          isSame && (decisions === found.schedule.decisions || sizeOf(result) < sizeOf(best));
        const addsDoubt = result.run?.doubt !== undefined && found.run?.doubt === undefined;
        if (!isSmaller || addsDoubt || !(await isSameBug(result))) return undefined;
        best = result;
        return result.schedule.decisions;
      },
    );
    if (!(await shrinker.adoptIfFailing(shrinker.best)))
      return { ...found, failure: driver.isStopped ? failure : withNotReproducedHint(failure) };
    for (let size = Infinity; sizeOf(best) < size;) {
      size = sizeOf(best);
      await shrinker.adoptFirstFailing(this.#onShortestPaths(best));
      await shrinker.dropSteps(
        (decisions) => decisions.length,
        (decisions, from, count) => decisions.toSpliced(from, count),
      );
      const { best: decisions } = shrinker;
      await shrinker.adoptFirstFailing(
        decisions.flatMap(({ take, insteadOf }, i) =>
          insteadOf ? [decisions.with(i, { take })] : [],
        ),
      );
      if (sizeOf(best) < size) continue;
      for await (const result of this.#withoutOneCall(best, patienceMs))
        if (result.failure && (await shrinker.adoptIfFailing(result.schedule.decisions))) break;
    }
    const detailed = await follow(shrinker.best, true);
    const final = detailed.failure?.kind === failure.kind ? detailed : isHang ? found : best;
    return { ...final, failure: final.failure!, foundSteps: stepCountOf(failure) };
  }

  /**
   * Runs the last episode without each of its calls in turn, with one preemption at any point.
   * Fewer calls may fail only if they stall elsewhere, which dropping decisions cannot bring about.
   */
  async *#withoutOneCall(
    { run, schedule }: RunResult<S>,
    patienceMs: number | undefined,
  ): AsyncGenerator<RunResult<S>> {
    const { lister } = this.context;
    const labels = run!.calls.map(({ label }) => lister.textOf(label));
    const earlierCalls = labels.length - run!.episode.calls.length;
    if (run!.episode.calls.length < 3 || run!.transcript !== undefined) return;
    for (let dropped = earlierCalls; dropped < labels.length; dropped += 1) {
      const options = { patienceMs, script: labels.toSpliced(dropped, 1) };
      const search = new SystematicSearch({ bounds: [{ ...noCost, preemptions: 1 }] });
      for (let i = 0; i < interleavingsMax && !this.driver.isStopped; i += 1) {
        const scheduler = search.next('bound');
        if (scheduler === undefined) break;
        yield await this.run(afterSequentialCalls(earlierCalls, scheduler), schedule.seed, options);
        search.endRun(true);
      }
    }
  }

  /** For each episode, the schedule with the model's shortest path in place of all earlier calls. */
  *#onShortestPaths({ run, schedule }: RunResult<S>): Generator<Decision[]> {
    const { driver, lister } = this.context;
    const beginnings = schedule.decisions.flatMap(({ insteadOf }, i) => (insteadOf ? [] : [i]));
    const episodes = run!.episodes.filter(({ calls }) => calls.length > 0);
    for (let back = 1; back < episodes.length && this.context.policy.hasSpec; back += 1) {
      const { edges } = pathTree(driver.graph).pathTo(episodes.at(-back)!.starts[0]!.node);
      const path = Array.from(edges, (edge) => ({
        take: lister.textOf(driver.graph.edgeLabel[edge]!),
      }));
      yield [...path, ...schedule.decisions.slice(beginnings.at(-back))];
    }
  }
}

/** Runs the first `count` calls of a script one after another, and leaves the rest to `scheduler`. */
function afterSequentialCalls(count: number, scheduler: Scheduler): Scheduler {
  let idlePoints = 0;
  return {
    pick(point) {
      if (point.fallback === undefined) idlePoints += 1;
      return (idlePoints > count ? scheduler : inOrder).pick(point);
    },
  };
}
