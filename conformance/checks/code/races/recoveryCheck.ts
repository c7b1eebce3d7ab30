/**
 * Tests whether the code serves again after a fault that its process outlives.
 *
 * Code that stays stuck may have leaked a lock, or may have stopped on purpose, as a log does after a
 * failed fsync. Only the user can tell (`SchedulePolicy.mustRecover`). A false claim of success is
 * wrong in either case.
 */
import { InjectedFault } from '../../../base/runtime/controller.ts';
import { RejectionError } from '../drivers/compare.ts';
import type { ScheduledCall } from './callControl.ts';
import type { CallRunner } from './callRunner.ts';
import type { Episode } from './episode.ts';
import { thrownBy } from './expectedOutcomes.ts';
import type { SearchContext } from './scheduledRun.ts';

/** What the check needs of the run that met the fault. */
export interface FaultyRun<S> {
  /** Makes one call outside the schedule, and runs it as far as it gets. */
  callAlone(label: number): Promise<ScheduledCall>;
  /** The episode in progress. */
  episode(): Episode<S>;
  /** Judges a call as if no fault had preceded it. */
  worksAsUsual(call: ScheduledCall): Promise<boolean>;
  /** Whether the code has visibly left the model's state before the latest calls. */
  hasChangedState(): Promise<boolean>;
  /** Continues from the model's state before the latest calls. */
  forgetCalls(): void;
  /** Without a spec: keeps a call that has succeeded a day after `first` began, to compare it later. */
  recordLate(call: ScheduledCall, first: ScheduledCall): Promise<void>;
}

const callsAfterFaultMax = 4;
/** A lease or a circuit breaker may refuse calls for this long after a fault. */
const recoveryMs = 25 * 3_600_000;
/** The steps that waiting calls get once that time has passed. */
const lateMovesMax = 100;

/** Whether a call followed the fault of another, and threw or refused before it reached a store. */
export function isUnserved(call: ScheduledCall): boolean {
  const followsFault = call.episode.hasFault && call.fault === undefined;
  return followsFault && call.storeCalls === 0 && !call.isRunning && !call.isTaken;
}

/** Whether a call had no rival, fault or choice of its store that could make it give up. */
export const isUndisturbed = ({ episode, fault, storeChoices }: ScheduledCall): boolean =>
  episode.calls.length === 1 && fault === undefined && storeChoices.length === 0;

export class RecoveryCheck<S> {
  /** Whether it has thrown a rejection only because the code must recover. */
  hasRejectedStop = false;
  /** The repetition by which `isStuck` has found that a call reaches the store again. */
  #unstuckCall: ScheduledCall | undefined;
  readonly #context: SearchContext<S>;
  readonly #runner: CallRunner<S>;
  readonly #run: FaultyRun<S>;

  constructor(context: SearchContext<S>, runner: CallRunner<S>, run: FaultyRun<S>) {
    this.#context = context;
    this.#runner = runner;
    this.#run = run;
  }

  /** The label of the first call that met a fault. */
  get struckLabel(): number | undefined {
    return this.#runner.events.find(({ call }) => call.fault !== undefined)?.call.label;
  }

  get #struckAction(): string {
    return this.#context.policy.actionOf(this.struckLabel!);
  }

  /** Makes one call for each of the first few actions, until one of them goes wrong. */
  async tryCalls(labels: readonly number[]): Promise<void> {
    const { driver, policy } = this.#context;
    const actions = new Set<string>();
    for (const label of labels.filter((each) => !driver.call(each).choices)) {
      const name = policy.actionOf(label);
      if (!policy.mayOverlap(label) || policy.passesTime(label)) continue;
      if (actions.has(name) || !this.#run.episode().enables(label)) continue;
      if (actions.size === callsAfterFaultMax) return;
      actions.add(name);
      const call = await this.#run.callAlone(label);
      call.isAfterFault = true;
      if (!call.isRunning && (await this.#run.worksAsUsual(call))) continue;
      const isDirty = await this.#reportsDirtyFailure(call);
      if ((await this.isStuck(call)) || isDirty) return;
      if (policy.declared.recovers === false && !this.#claimsSuccess(call))
        return this.noteStop(call);
      if (this.#claimsSuccess(call)) return this.noteLastingDamage(call);
      return this.#judgeLater(call);
    }
  }

  /** Reports a call that has thrown or refused, and yet changed the state. No recovery excuses that. */
  async #reportsDirtyFailure(call: ScheduledCall): Promise<boolean> {
    const { policy, excuses } = this.#context;
    if (!policy.hasSpec || call.isRunning || this.#claimsSuccess(call)) return false;
    if (call.sleptMs > 0) this.#run.episode().allowForTime();
    if (!(await this.#run.hasChangedState())) return false;
    excuses.addDirtyFailure(policy.actionOf(call.label), this.#struckAction);
    return true;
  }

  /** Finds out whether time helps a call that has hung, thrown or refused. */
  async #judgeLater(call: ScheduledCall): Promise<void> {
    const { policy, excuses } = this.#context;
    const name = policy.actionOf(call.label);
    if (call.isRunning) {
      if (!(await this.returnsInTime(call))) return this.noteLastingDamage(call);
      await this.#recordIfServed(call, call);
      if (await this.#worksLate(call)) return excuses.addLateRecovery(name, this.#struckAction);
      if (this.#claimsSuccess(call)) return this.noteLastingDamage(call);
      if (await this.#reportsDirtyFailure(call)) return;
    }
    const repeated = this.#unstuckCall ?? (await this.#repeatLater(call));
    const isServed = this.#claimsSuccess(repeated) && (await this.#worksLate(repeated));
    if (isServed) excuses.addLateRecovery(name, this.#struckAction);
    else this.noteLastingDamage(call);
  }

  /** Judges a call that has ended a day after the fault. Without a spec, its result is compared later. */
  async #worksLate(call: ScheduledCall): Promise<boolean> {
    if (!this.#context.policy.hasSpec) return !call.hasThrown;
    this.#run.episode().allowForTime();
    return this.#run.worksAsUsual(call);
  }

  async #recordIfServed(call: ScheduledCall, first: ScheduledCall): Promise<void> {
    const isServed = !call.isRunning && this.#claimsSuccess(call);
    if (isServed && !this.#context.policy.hasSpec) await this.#run.recordLate(call, first);
  }

  async skipTo(ms: number): Promise<void> {
    this.#runner.runtime!.clock.skipTo(ms);
    await this.#runner.settle();
  }

  /** Without a spec: makes each lone call that gave up again, once every lease has expired. */
  async repeatGivenUp(calls: readonly ScheduledCall[]): Promise<void> {
    const { policy } = this.#context;
    const givenUp = calls.filter((call) => isUndisturbed(call) && policy.isExpected(call));
    for (const call of givenUp.toReversed()) {
      const twin = givenUp.find(({ label, lateRepeat }) => label === call.label && lateRepeat);
      if (twin !== undefined) call.lateRepeat = twin.lateRepeat;
      else if (this.#runner.open.length === 0) call.lateRepeat = await this.#repeatLater(call);
    }
  }

  /** Whether a waiting call returns once every lease has expired. */
  async returnsInTime(call: ScheduledCall): Promise<boolean> {
    const runner = this.#runner;
    const { runtime } = runner;
    if (runtime === undefined) return false;
    await this.skipTo(runtime.clock.now + recoveryMs);
    for (let i = 0; i < lateMovesMax && call.isRunning; i += 1) {
      const [next] = runner.open
        .filter(({ held }) => held.length > 0)
        .toSorted((a, b) => a.lastRanAt - b.lastRanAt);
      if (next !== undefined)
        await runner.perform({ type: 'resume', call: next, held: next.held[0]! });
      else if (runtime.clock.next !== undefined) await runner.perform({ type: 'timer', call });
      else break;
    }
    return !call.isRunning;
  }

  /** Makes a call again once every lease has expired. The run's episodes keep no record of that. */
  async #repeatLater(call: ScheduledCall): Promise<ScheduledCall> {
    const runner = this.#runner;
    const { calls } = this.#run.episode();
    const callCount = calls.length;
    const eventCount = runner.events.length;
    await this.returnsInTime(call);
    const repeated = await this.#run.callAlone(call.label);
    await this.#recordIfServed(repeated, call);
    await runner.release([repeated]);
    calls.length = callCount;
    runner.events.length = eventCount;
    return repeated;
  }

  /**
   * Correct code may be left with a lock in its store, an open circuit breaker, or an outdated guard
   * in its binding. It is stuck only if none of these explains why a call does not reach the store.
   * Stuck code has then been reported, by a gap or by throwing a rejection.
   */
  async isStuck(call: ScheduledCall): Promise<boolean> {
    const { driver, policy } = this.#context;
    const runner = this.#runner;
    const { usesStore, skipsStore } = policy.traitsOf(call.label);
    if (policy.usesRealIo || !usesStore || call.storeCalls > 0) return false;
    const isOwnAnswer = !call.isRunning && !(thrownBy(call) instanceof InjectedFault);
    if (isOwnAnswer && (skipsStore || !driver.offers)) return false;
    await this.skipTo(runner.runtime!.clock.now + recoveryMs);
    if (call.hasPaused) return false;
    if (call.isRunning) {
      this.hasRejectedStop = policy.mustRecover;
      if (this.hasRejectedStop) throw runner.hangError();
      this.noteStop(call, `${call.name} waits and never returns`);
      return true;
    }
    this.#run.forgetCalls();
    const repeated = await this.#run.callAlone(call.label);
    if (repeated.storeCalls > 0) {
      this.#unstuckCall = repeated;
      await this.#recordIfServed(repeated, call);
      return false;
    }
    const summary = `${call.name} no longer reaches the store, even a day later`;
    const claimsSuccess = [call, repeated].some((each) => this.#claimsSuccess(each));
    this.hasRejectedStop = policy.mustRecover && !claimsSuccess;
    if (policy.mustRecover || claimsSuccess)
      throw new RejectionError({ kind: 'forbidden', summary });
    this.noteStop(call, summary);
    return true;
  }

  noteStop(call: ScheduledCall, summary = `${call.name} was not served`): void {
    const { policy, excuses } = this.#context;
    excuses.addStop(this.#struckAction, summary, policy.declared.recovers === false);
  }

  noteLastingDamage(call: ScheduledCall): void {
    const { policy, excuses } = this.#context;
    if (policy.declared.recovers === false && !this.#claimsSuccess(call)) this.noteStop(call);
    else excuses.addLastingDamage(policy.actionOf(call.label), this.#struckAction);
  }

  #claimsSuccess(call: ScheduledCall): boolean {
    return call.isTaken && !this.#context.policy.isExpected(call);
  }
}
