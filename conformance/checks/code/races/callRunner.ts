/**
 * Performs the moves of a schedule on one instance of the code, and after each waits until every
 * call has returned, paused, fallen asleep or blocked.
 */
import { performance } from 'node:perf_hooks';
import { InjectedFault, type StoreCall } from '../../../base/runtime/controller.ts';
import { nextTurn, realTimers } from '../../../base/runtime/realTimers.ts';
import type { SubjectRuntime } from '../../../base/runtime/subjectRuntime.ts';
import { RejectionError } from '../drivers/compare.ts';
import { isPromise, NoAnswer, RunEnded } from '../../../base/userCode/callTimeLimit.ts';
import type { Session } from '../drivers/running/session.ts';
import { snapshot } from '../drivers/running/snapshot.ts';
import { CallControl, ScheduledCall, type HeldPause } from './callControl.ts';
import type { Episode } from './episode.ts';
import type { SchedulePolicy } from './policy.ts';
import { delayText, type Move, type Phase } from './steps.ts';

export interface RunEvent {
  readonly call: ScheduledCall;
  readonly type: Exclude<Move['type'], 'run'> | 'return' | 'callbacks';
  readonly held?: HeldPause;
  /** A duration. */
  text?: string;
}

export const requestsIn = (events: readonly RunEvent[]): StoreCall[] =>
  events.flatMap(({ held }) => (held?.pause.kind === 'before' ? held.pause.storeCall : []));

export const isOutsideSql = ({ method, choices }: StoreCall): boolean =>
  method !== 'query' && !choices;

type MoveOfCall = Extract<Move, { call: unknown }>;

/** How long a contested call may outlast the others in real time before it counts as blocked. */
const blockedAfterMs = 250;
const blockedAfterFactor = 4;
const cleanupMovesMax = 200;

export class CallRunner<S> {
  readonly events: RunEvent[] = [];
  readonly runtime: SubjectRuntime | undefined;
  phase: Phase = 'settled';
  /** The number of moves so far, which is the logical clock of the run. */
  moves = 0;
  /** A call returned although virtual time could not help it, so it waited for something real. */
  hasSeenRealIo = false;
  #episode!: Episode<S>;
  readonly #control: CallControl;
  /** The calls that have begun since the event loop last ran to its end. */
  #unsettled: ScheduledCall[] = [];
  /** Those of them that had already returned when the latest began, and overlap it all the same. */
  #returnedEarly: ScheduledCall[] = [];
  #episodeStartedAt = 0;
  readonly #policy: SchedulePolicy<S>;
  readonly #patienceMs: number;

  /** `patienceMs` is the real time to wait for a call that must return. */
  constructor(
    readonly session: Session<S>,
    policy: SchedulePolicy<S>,
    patienceMs: number,
    isDetailed: boolean,
  ) {
    this.#policy = policy;
    this.#patienceMs = patienceMs;
    this.runtime = session.instance.runtime;
    this.#control = new CallControl(
      isDetailed,
      (call) => {
        this.events.push({ call, type: 'return' });
        this.#copyResult(call);
      },
      (call, held) => this.events.push({ call, type: 'resume', held }),
    );
    if (this.runtime !== undefined) this.runtime.controller = this.#control;
  }

  /** The call that the latest move advanced. */
  get current(): ScheduledCall | undefined {
    return this.#control.current;
  }

  /** The calls that may still do something. */
  get open(): ScheduledCall[] {
    return this.#episode.calls.filter(
      (call) =>
        call.fault !== 'crash' &&
        (call.isRunning || call.held.length > 0 || this.#unsettled.includes(call)),
    );
  }

  /** Spares the stores the steps that matter only if calls overlap. */
  endPreemptions(): void {
    this.#control.isSequential = true;
  }

  startEpisode(episode: Episode<S>): void {
    for (const call of this.#control.calls) call.closedAt = Math.min(call.closedAt, this.moves);
    [this.#episode, this.#control.calls, this.#control.current] = [
      episode,
      episode.calls,
      undefined,
    ];
  }

  /** Runs the synchronous part of an action, and nothing else. */
  begin(label: number, text: string, choice: unknown): ScheduledCall {
    const { session, open } = this;
    let name = text;
    for (let n = 2; open.some((call) => call.name === name); n += 1) name = `${text} #${n}`;
    const call = new ScheduledCall(name, label, choice, (this.moves += 1), this.#episode);
    if (open.length === 0) this.#episodeStartedAt = performance.now();
    call.beganAtMs = this.runtime?.clock.now ?? 0;
    this.#episode.calls.push(call);
    this.#returnedEarly = this.#unsettled.filter(({ isRunning }) => !isRunning);
    this.#unsettled.push(call);
    this.events.push({ call, type: 'begin' });
    this.phase = 'begun';
    const bound = session.driver.call(label);
    this.#control.begin(call, (onEnded) => session.instance.begin(bound, choice, onEnded));
    this.#copyResult(call);
    return call;
  }

  /** The code may return an object that later calls change. */
  #copyResult({ open }: ScheduledCall): void {
    if (open?.result !== undefined && this.#policy.comparesResults(this.runtime))
      open.snapshot = snapshot(open.value);
  }

  /** Records a delay. The caller awaits it, because an async function would add microtasks. */
  noteDelay(delay: Extract<Move, { type: 'delay' }>): void {
    this.phase = 'delayed';
    this.events.push({ call: this.current!, type: 'delay', text: delayText(delay) });
  }

  async perform(move: MoveOfCall): Promise<void> {
    const { call, type } = move;
    const { clock } = this.runtime!;
    const event: RunEvent = { call, type, ...('held' in move && { held: move.held }) };
    const startMs = clock.now;
    [this.#control.current, call.lastRanAt] = [call, (this.moves += 1)];
    this.events.push(event);
    this.#apply(move);
    await this.settle();
    if (type === 'sleep') call.sleptMs += clock.now - startMs;
    event.text = `${clock.now - startMs} ms`;
  }

  #apply(move: MoveOfCall): void {
    const { call } = move;
    switch (move.type) {
      case 'resume':
        if (move.choice && 'storeCall' in move.held.pause)
          call.storeChoices.push((move.held.pause.storeCall.chosen = move.choice));
        return move.held.resume();
      case 'fail':
        call.fault = 'failure';
        return move.held.resume(new InjectedFault('the store call failed (injected by Bisim)'));
      case 'crash':
        for (const each of this.open) each.fault = 'crash';
        return this.runtime!.crash();
      case 'sleep':
        call.count('sleep');
        this.#control.timeLimitMs = move.limitMs;
        return;
      case 'timeout':
      case 'timer':
        if (move.type === 'timeout') call.fault = 'timeout';
        call.count('timer');
        for (const each of this.open) each.sawAdvance = true;
        return this.runtime!.fireNextTimer();
    }
  }

  /** Runs the event loop until every call has returned, paused, fallen asleep or blocked. */
  async settle(): Promise<void> {
    [this.phase, this.#unsettled] = ['settled', []];
    try {
      do await this.session.instance.settle();
      while (await this.#awaitRealIo());
    } catch (error) {
      throw error instanceof NoAnswer ? this.hangError() : error;
    }
    for (const call of this.#returnedEarly.splice(0))
      if (call.held.length === 0) this.events.push({ call, type: 'callbacks' });
    this.#control.timeLimitMs = -Infinity;
    this.#control.advancing = undefined;
    this.#closeEndedCalls();
  }

  /**
   * By default an action may return before its effect. A call therefore stays open until the end of
   * the episode if it awaited nothing, if time is real, or while work outlives any call, since that
   * may be a batch with its effect.
   */
  #closeEndedCalls(): void {
    const { calls } = this.#episode;
    const hasDetachedWork = calls.some(({ result, held }) => result && held.length > 0);
    for (const call of calls) {
      if (call.closedAt < Infinity || call.isRunning) continue;
      const hasEnded = this.#policy.strict
        ? call.held.length === 0
        : this.runtime !== undefined && !hasDetachedWork && !call.open!.immediate;
      if (hasEnded || call.fault === 'crash') call.closedAt = this.moves;
    }
  }

  /** Waits in real time for calls that virtual time cannot help. Returns whether one progressed. */
  async #awaitRealIo(): Promise<boolean> {
    const { runtime } = this;
    const episode = this.#episode;
    const waiting = episode.calls.filter((call) => call.isWaiting);
    if (waiting.length === 0) return false;
    const isExternal = runtime?.awaitsExternalStore === true;
    const hasVirtualTime = runtime?.autoAdvance === true && !isExternal;
    const next = hasVirtualTime ? runtime.clock.next : undefined;
    const maySleep = hasVirtualTime && (next !== undefined || runtime.isBusy);
    if (!maySleep && this.open.every(({ held }) => held.length === 0) && episode.owesProgress()) {
      // The I/O of a callback that runs as one step has a gap of its own.
      const hasGap = runtime?.hasExternalStore && Boolean(runtime.storeUse?.unscheduled.size);
      const unwrapped = waiting.filter((call) => !hasGap || call.runningStoreCalls === 0);
      if (!(await this.#awaitProgress(this.#patienceMs))) throw this.hangError();
      this.hasSeenRealIo ||= !isExternal;
      for (const call of unwrapped) call.awaitedRealIo ||= !isExternal;
      return true;
    }
    const awaited = waiting.filter((call) => !call.isBlocked && call !== next?.owner);
    if (!this.#policy.usesRealIo || awaited.length === 0 || episode.isPlain) return false;
    const elapsedMs = performance.now() - this.#episodeStartedAt;
    if (await this.#awaitProgress(blockedAfterMs + blockedAfterFactor * elapsedMs)) return true;
    for (const call of awaited) call.isBlocked = true;
    return false;
  }

  async #awaitProgress(ms: number): Promise<boolean> {
    const { driver } = this.session;
    const hasProgressed = await this.#control.awaitProgress(ms, driver.options.signal);
    if (driver.isStopped) throw new RunEnded('the run has ended');
    return hasProgressed;
  }

  hangError(): Error {
    const names = this.open.filter(({ isRunning }) => isRunning).map(({ name }) => name);
    const list = new Intl.ListFormat('en-GB').format(names);
    const verbs = names.length > 1 ? 'wait and never return' : 'waits and never returns';
    const summary = names.length === 0 ? 'the code never becomes idle' : `${list} ${verbs}`;
    return new RejectionError({ kind: 'no-answer', summary });
  }

  /**
   * Calls a function of the binding other than an action. The result is undefined if it blocks,
   * which it may do on a lock that an unfinished call holds.
   */
  ask<T>(question: () => T | PromiseLike<T>): T | Promise<T | undefined> {
    const { runtime } = this;
    const control = this.#control;
    if (runtime === undefined) return question() as T | Promise<T>;
    // With no call in progress, time may pass for the question as it does in a tour.
    const isIdle = this.#episode.calls.every(({ result, held }) => result && held.length === 0);
    if (isIdle) runtime.controller = undefined;
    const restore = (): void => void (runtime.controller = control);
    const answer = control.runUnscheduled(question);
    if (!isPromise(answer)) {
      restore();
      return answer;
    }
    if (isIdle) return Promise.resolve(answer).finally(restore);
    let timer: NodeJS.Timeout | undefined;
    let isAnswered = false;
    const giveUp = async (): Promise<undefined> => {
      // `observe` itself first waits for the runtime to settle.
      for (let i = 0; i < 2; i += 1) await runtime.settle().then(nextTurn);
      if (this.#policy.usesRealIo && !isAnswered)
        await new Promise((resolve) => (timer = realTimers.setTimeout(resolve, blockedAfterMs)));
    };
    return Promise.race([answer, giveUp()]).finally(() => {
      isAnswered = true;
      realTimers.clearTimeout(timer);
    });
  }

  async observe(): Promise<Int32Array | undefined> {
    return (await this.ask(() => this.session.observe()))?.slice();
  }

  /**
   * Lets unfinished calls run to their end, crashed ones too, because the next instance may share
   * the store and must not find a lock or a transaction of this one. The record is left as it was.
   */
  async release(calls: readonly ScheduledCall[]): Promise<void> {
    const { runtime, session, events } = this;
    const [eventCount, records] = [events.length, calls.map(({ open }) => ({ ...open! }))];
    for (let i = 0; runtime && i < cleanupMovesMax && !session.driver.isStopped; i += 1) {
      const held = calls.find((call) => call.held.length > 0)?.held[0];
      const isInStore = calls.some((call) => call.runningStoreCalls > 0);
      if (held !== undefined) held.resume();
      else if (isInStore && runtime.clock.next !== undefined) runtime.fireNextTimer();
      else break;
      await session.instance.settle().catch(() => undefined);
    }
    events.length = eventCount;
    for (const [i, call] of calls.entries()) call.open = records[i];
    if (runtime !== undefined) runtime.controller = undefined;
  }
}
