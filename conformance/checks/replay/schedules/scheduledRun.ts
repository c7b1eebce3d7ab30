/**
 * Runs one schedule on a new instance of the code. A scheduler picks each step, the run performs it,
 * and whenever the code is idle again, the model judges the calls since the last time.
 */
import { nextTurn, realTimers } from '../../../base/runtime/realTimers.ts';
import { InjectedFault } from '../../../base/runtime/controller.ts';
import { noCost, type Choice, type Scheduler } from '../../../base/runtime/scheduler.ts';
import type { Rejection } from '../compare.ts';
import { defaultStepMs, isPromise, RunEnded } from '../running/callTimeLimit.ts';
import { choiceKey } from '../running/instance.ts';
import type { RunningDriver } from '../running/runningDriver.ts';
import { rejectionOf, type Session } from '../running/session.ts';
import type { ScheduledCall } from './callControl.ts';
import { CallRunner, type RunEvent } from './callRunner.ts';
import { Episode } from './episode.ts';
import type { Excuses } from './excuses.ts';
import type { Position } from './linearize.ts';
import { pairName, type SchedulePolicy } from './policy.ts';
import { backoffMsOf, checkpointOf, type Move, type StepLister } from './steps.ts';

/** What all runs of a search share. */
export interface SearchContext<S> {
  readonly driver: RunningDriver<S>;
  readonly policy: SchedulePolicy<S>;
  readonly lister: StepLister<S>;
  /** The pairs of actions that have been open at once. */
  readonly overlapped: Set<string>;
  readonly excuses: Excuses;
}

export interface RunOptions {
  /** Records arguments, results and source lines, for a report. */
  readonly isDetailed?: boolean;
  /** Updates the policy's traits. The options of a run must not change during a systematic search. */
  readonly learnsTraits?: boolean;
  /** Learns which variables the calls of this action change outside their store calls. */
  readonly watchedAction?: string;
  /** Only these labels may begin, in this order. */
  readonly script?: readonly string[] | undefined;
  /** How long to wait in real time for a call that must return. Default: the binding's `stepMs`. */
  readonly patienceMs?: number | undefined;
}

/** Why an episode failed: an exception or a hang, or else a final state that no order explains. */
export type Mismatch = { readonly rejection: Rejection } | { readonly row: Int32Array | undefined };

/** `observe` may wait only for the latest call, so a mismatch is checked again after these delays. */
const lateEffectsMs = [25, 200];
/** A run with more steps than this is in a livelock. */
const movesMax = 50_000;
/** Shrinking a livelock repeats it hundreds of times. Only its last, detailed run needs certainty. */
const shrinkMovesMax = 500;

export class ScheduledRun<S> {
  /** The episodes so far. The last one is in progress, or has failed. */
  readonly episodes: Episode<S>[] = [];
  mismatch: Mismatch | undefined;
  /** Set if the state after the last episode could not be compared with the model. */
  unchecked: 'blocked' | 'time' | 'bound' | undefined;
  callCount = 0;
  /** No calls have overlapped, and there has been no preemption or fault. */
  isSequential = true;
  /** The state before the last episode. */
  readonly rowBefore: Int32Array;
  private readonly runner: CallRunner<S>;
  private preemptions = 0;
  faults = 0;
  /** The other legal results of the last episode, which a late effect may still bring about. */
  private lateResults: readonly Position[] = [];
  /** The state before the next move, if it could be observed and no store call was running. */
  private watchedRow: Int32Array | undefined;
  private watchedEvents = 0;

  constructor(
    private readonly context: SearchContext<S>,
    private readonly session: Session<S>,
    private readonly scheduler: Scheduler,
    private readonly options: RunOptions,
  ) {
    const { patienceMs = context.driver.binding.stepMs ?? defaultStepMs, isDetailed } = options;
    this.rowBefore = session.row;
    this.watchedRow = session.row.slice();
    this.runner = new CallRunner(session, context.policy, patienceMs, isDetailed === true);
    this.startEpisode(session.nodes.map((node) => ({ node })));
  }

  get episode(): Episode<S> {
    return this.episodes.at(-1)!;
  }

  get events(): readonly RunEvent[] {
    return this.runner.events;
  }

  async run(): Promise<void> {
    const { runner } = this;
    try {
      await this.makeMoves();
    } catch (error) {
      this.mismatch = { rejection: rejectionOf(error) };
    } finally {
      await runner.release(this.episodes.flatMap(({ calls }) => calls));
    }
    if (this.options.learnsTraits === true) this.context.policy.usesRealIo ||= runner.hasSeenRealIo;
  }

  /** Any `await` between two beginnings would let the callbacks of the first call run. */
  private async makeMoves(): Promise<void> {
    const { runner } = this;
    for (let move = this.pickMove(); move !== undefined; move = this.pickMove()) {
      if (move.type === 'delay') {
        runner.noteDelay(move);
        for (let i = 0; i < move.count; i += 1)
          await (move.unit === 'microtask' ? undefined : nextTurn());
        continue;
      }
      if (move.type === 'begin') {
        const picked = this.pickChoice(move.label);
        const call = this.begin(move.label, isPromise(picked) ? await picked : picked);
        if (call === undefined || call.held.length === 0) continue;
      }
      await ('call' in move ? runner.perform(move) : runner.settle());
      if (!this.context.policy.hasInterleaved) this.noteInterleaving();
      if (this.options.watchedAction !== undefined) await this.watchMemory();
      if (runner.open.length === 0 && !(await this.judge())) return;
    }
    if (this.episode.calls.length > 0) await this.judge();
  }

  private noteInterleaving(): void {
    const { policy } = this.context;
    const { open } = this.runner;
    const pausedCount = open.filter(({ held }) => held.length > 0).length;
    const isQueued = (call: ScheduledCall): boolean =>
      call.isWaiting && !call.hasPaused && policy.traitsOf(call.label).usesStore;
    policy.hasInterleaved = pausedCount > 1;
    policy.hasQueued ||= pausedCount === 1 && open.some(isQueued);
  }

  /** Whether further calls may begin. In real time, a blocked call could wake at any moment. */
  private get mayBegin(): boolean {
    if (this.faults > 0 && !this.context.policy.expectsFaults) return false;
    return this.runner.runtime !== undefined || !this.episode.calls.some((call) => call.isBlocked);
  }

  private pickMove(): Move | undefined {
    const { context, runner, episode, preemptions, faults, mayBegin, callCount } = this;
    const { runtime, open, current, phase } = runner;
    if (context.driver.isStopped) throw new RunEnded('the run has ended');
    const { script, patienceMs, isDetailed } = this.options;
    const isShrinkingHang = patienceMs !== undefined && isDetailed !== true;
    if (runner.moves > (isShrinkingHang ? shrinkMovesMax : movesMax)) throw runner.hangError();
    const nextLabel = script && (script[callCount] ?? null);
    const nodes = (): number[] => episode.starts.map(({ node }) => node);
    const isCheckpoint = episode.calls.length === 0 && this.isSequential;
    const checkpoint = isCheckpoint ? checkpointOf(nodes(), script && callCount) : undefined;
    const state = { runtime, episode, open, current, phase, preemptions, faults };
    const point = context.lister.point({ ...state, mayBegin, nextLabel, checkpoint });
    // A search cannot branch from a point that the same picks may not reach again.
    const step = runtime?.hasStoreRace === true ? point.fallback : this.scheduler.pick(point);
    this.preemptions += step?.cost.preemptions ?? 0;
    this.faults += step?.cost.faults ?? 0;
    episode.hasPreemption ||= this.preemptions > preemptions;
    this.isSequential &&= this.preemptions + this.faults === 0;
    return step?.move;
  }

  private begin(label: number, picked: Picked): ScheduledCall | undefined {
    const { policy, lister, overlapped } = this.context;
    this.callCount += 1;
    if (picked === undefined) return undefined;
    for (const other of this.runner.open) {
      overlapped.add(pairName(policy.actionOf(other.label), policy.actionOf(label)));
      this.isSequential = false;
    }
    const call = this.runner.begin(label, lister.textOf(label), picked.choice);
    call.availableChoices = picked.available;
    return call;
  }

  /** Lets the scheduler pick one of the action's choices. Undefined if there is none. */
  private pickChoice(label: number): Picked | Promise<Picked> {
    const { driver, policy, lister } = this.context;
    if (driver.call(label).choices === undefined) return { choice: undefined, available: [] };
    const pick = (available: readonly unknown[] = []): Picked => {
      const candidates = new Map<string, Choice & { choice: unknown }>();
      for (const [i, choice] of available.entries()) {
        const key = choiceKey(driver.graph.values, choice, i);
        const isValue = !key.startsWith('#');
        const users = this.runner.open.filter((call) => this.mayUse(call, choice, isValue));
        if (candidates.has(key) || !users.every((call) => policy.sharesChoice(call.label, label)))
          continue;
        // A value may hold a counter that `start` does not reset, such as a request ID.
        const position = `${lister.textOf(label)}: with choice ${i + 1}`;
        const id = isValue
          ? `${lister.textOf(label)}: with ${driver.locator.choice(choice)}`
          : position;
        candidates.set(key, {
          id,
          position,
          actor: '',
          kind: 'choice',
          cost: noCost,
          rank: 0,
          choice,
        });
      }
      const [fallback, ...others] = candidates.values();
      const picked = fallback && this.scheduler.pick({ fallback, alternatives: () => others });
      return picked && { choice: picked.choice, available: [...available] };
    };
    const available = this.runner.ask(() => this.session.instance.choices(driver.call(label)));
    return isPromise(available) ? Promise.resolve(available).then(pick) : pick(available);
  }

  /** Whether `choice` may be that of `call`. Callbacks and class instances can differ but print alike. */
  private mayUse(call: ScheduledCall, choice: unknown, isValue: boolean): boolean {
    const { locator } = this.context.driver;
    if (!isValue && call.availableChoices.includes(choice)) return call.choice === choice;
    return locator.choice(call.choice) === locator.choice(choice);
  }

  /** Judges the current episode. Returns whether the run can continue. */
  private async judge(): Promise<boolean> {
    const { episode, context } = this;
    const { calls } = episode;
    const thrower = episode.unexcusedException();
    if (thrower !== undefined) throw (thrower.result as { error: unknown }).error;
    this.recordExcuses(episode.excusedThrowers());
    const isBlocked = calls.some(({ isRunning }) => isRunning);
    const { ends, crossesBound } = episode.linearize();
    if (isBlocked && ends.length > 0) return this.giveUp('blocked');
    const { row, matching } = isBlocked ? { matching: [] } : await this.observeEnd(ends);
    if (row === undefined && !isBlocked) return this.giveUp('blocked');
    if (matching.length === 0) {
      if (crossesBound) return this.giveUp('bound');
      if (this.hasOverslept() && calls.some((call) => episode.isContested(call)))
        return this.giveUp('time');
      if (row === undefined || !this.isLateEffect(row)) this.mismatch = { row };
      return false;
    }
    if (episode.isPlain) this.recordPlainCall(calls[0]!, matching);
    this.recordExcuses(episode.excusedCalls(matching));
    // Otherwise the binding's own bookkeeping, or the clock, may be out of step with the model.
    const isClean =
      matching.some(({ hasEmptySuccess }) => hasEmptySuccess !== true) &&
      (context.policy.expectsFaults || calls.every(({ result }) => result && 'answer' in result)) &&
      (episode.isPlain || !this.hasOverslept());
    if (!isClean || !this.mayBegin) return false;
    this.lateResults = this.runner.runtime === undefined && calls.length > 1 ? ends : [];
    this.rowBefore.set(row!);
    this.startEpisode(matching);
    return true;
  }

  private recordExcuses(calls: readonly ScheduledCall[]): void {
    const { excuses, policy } = this.context;
    for (const call of calls) excuses.add(policy.actionOf(call.label), call);
  }

  private giveUp(reason: NonNullable<typeof this.unchecked>): false {
    this.unchecked = reason;
    return false;
  }

  /** Whether a call slept longer than it does alone, which no action of the model accounts for. */
  private hasOverslept(): boolean {
    const { policy } = this.context;
    const { calls, isPlain } = this.episode;
    const allowedMs = ({ label }: ScheduledCall): number =>
      policy.traitsOf(label).sleepsMs + backoffMsOf(policy);
    return !isPlain && calls.some((call) => call.sleptMs > allowedMs(call));
  }

  private async observeEnd(
    ends: readonly Position[],
  ): Promise<{ row?: Int32Array; matching: Position[] }> {
    const { driver, policy } = this.context;
    const { graph, reader, width } = driver;
    const isLenient = this.episode.hasFault && !policy.expectsFaults;
    const columns = reader.columns.filter((i) => !isLenient || !policy.memoryColumns.has(i));
    const mayBeLate =
      this.runner.runtime?.autoAdvance !== true && !this.episode.isPlain && ends.length > 0;
    for (let attempt = 0; ; attempt += 1) {
      const row = await this.observe().catch((error: unknown) => {
        // `observe` may await the promises of calls, and so receive their exception.
        if (!isLenient || !((error as Error).cause instanceof InjectedFault)) throw error;
      });
      if (row === undefined) return { matching: [] };
      const matching = ends.filter(({ node }) =>
        columns.every((i) => row[i] === graph.states[node * width + i]),
      );
      const delayMs = lateEffectsMs[attempt];
      if (matching.length > 0 || !mayBeLate || delayMs === undefined) return { row, matching };
      await new Promise((resolve) => realTimers.setTimeout(resolve, delayMs));
    }
  }

  private async observe(): Promise<Int32Array | undefined> {
    return (await this.runner.ask(() => this.session.observe()))?.slice();
  }

  /** Whether a late effect has turned the result of one legal order into that of another. */
  private isLateEffect(row: Int32Array): boolean {
    const { driver, policy } = this.context;
    const episode = new Episode(driver, policy, this.lateResults, false);
    episode.calls.push(...this.episode.calls);
    const candidates = [...episode.linearize().ends, ...(episode.isPlain ? [] : this.lateResults)];
    return candidates.some(({ node }) => driver.matchesNode(row, node));
  }

  private recordPlainCall(call: ScheduledCall, matching: readonly Position[]): void {
    const { driver, policy } = this.context;
    const step = matching[0]!.last?.step;
    if (call.isTaken && matching.length === 1 && step) driver.coverage.cover(step.edge);
    const traits = policy.traitsOf(call.label);
    // No decision of the policy depends on these, so every run may add to them.
    const waitsForTime = call.advancesTime || call.sleptMs > 0 || policy.passesTime(call.label);
    traits.pauses ||= call.hasPaused;
    traits.unpausedMethod ??= call.unpausedMethod;
    if (!waitsForTime) {
      traits.awaitsUnpaused ||= !call.open!.immediate && !call.hasPaused;
      traits.awaitsRealIo ||= call.awaitedRealIo;
    }
    if (!call.advancesTime) traits.unawaitedMethod ??= call.unawaitedMethod;
    if (this.options.learnsTraits !== true) return;
    const advancedMs = (this.runner.runtime?.clock.now ?? 0) - call.beganAtMs;
    if (advancedMs > 0 && (call.advancesTime || policy.passesTime(call.label)))
      policy.tickMs = Math.min(policy.tickMs, advancedMs);
    traits.awaits ||= !call.open!.immediate;
    traits.checksItself ||= !call.open!.immediate && !call.isTaken;
    traits.usesStore ||= call.storeCalls > 0;
    traits.sleepsMs = Math.max(traits.sleepsMs, call.sleptMs);
  }

  /** Attributes a change of the state to memory if the watched action made it outside the store. */
  private async watchMemory(): Promise<void> {
    const { policy } = this.context;
    const before = this.watchedRow;
    // The state in the middle of a call need not be a TLA+ value.
    const row = await this.observe().catch(() => undefined);
    const isStoreBusy = this.episode.calls.some(({ runningStoreCalls }) => runningStoreCalls > 0);
    this.watchedRow = isStoreBusy ? undefined : row;
    const isInStore = this.events
      .slice(this.watchedEvents)
      .some(({ type, held }) => type === 'resume' && held!.pause.kind === 'before');
    this.watchedEvents = this.events.length;
    const call = this.runner.current;
    if (row === undefined || before === undefined || isInStore || call === undefined) return;
    if (policy.actionOf(call.label) !== this.options.watchedAction) return;
    for (const [i, id] of row.entries()) if (id !== before[i]) policy.memoryColumns.add(i);
  }

  private startEpisode(starts: readonly Position[]): void {
    const { driver, policy } = this.context;
    const episode = new Episode(driver, policy, starts, this.faults > 0);
    this.episodes.push(episode);
    this.runner.startEpisode(episode);
  }
}

type Picked = { readonly choice: unknown; readonly available: readonly unknown[] } | undefined;
