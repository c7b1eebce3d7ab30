/**
 * Judges an episode: the calls between two moments at which the code is idle. Their results and the
 * final state must match an order of them in the model.
 *
 * A call that threw, crashed or never returned took effect wholly or not at all. The other
 * concessions below hold only while calls overlap, and not in strict mode. They allow for optimistic
 * code, which gives up under contention, and for a guard in the binding that has become outdated.
 * A read-only call has nothing to give up, so its answer gets none of them. Each concession that an
 * episode needs becomes a gap of the result.
 */
import { InjectedFault } from '../../../base/runtime/controller.ts';
import type { RunningDriver } from '../drivers/running/runningDriver.ts';
import type { ScheduledCall } from './callControl.ts';
import { thrownBy } from './expectedOutcomes.ts';
import type { Linearization, Obligation, Position } from './callRules.ts';
import type { SchedulePolicy } from './policy.ts';

export class Episode<S> {
  readonly calls: ScheduledCall[] = [];
  /** The schedule has changed the order of events, if only within one call. */
  hasPreemption = false;
  readonly #driver: RunningDriver<S>;
  readonly #policy: SchedulePolicy<S>;
  readonly #followsFault: boolean;

  /** `followsFault`: an earlier episode of the run had a fault, which may have left a lock behind. */
  constructor(
    driver: RunningDriver<S>,
    policy: SchedulePolicy<S>,
    public starts: readonly Position[],
    followsFault: boolean,
  ) {
    this.#driver = driver;
    this.#policy = policy;
    this.#followsFault = followsFault;
  }

  get hasFault(): boolean {
    return this.#followsFault || this.calls.some(({ fault }) => fault !== undefined);
  }

  /** One call that nothing disturbed, which must behave exactly as in a tour. */
  get isPlain(): boolean {
    return this.calls.length === 1 && !this.hasFault && this.calls[0]!.storeChoices.length === 0;
  }

  get isDisturbed(): boolean {
    return this.calls.length > 1 || this.hasPreemption || this.calls[0]?.fault !== undefined;
  }

  /** The calls that their callers would repeat, because a fault kept them from reporting success. */
  get incomplete(): ScheduledCall[] {
    const hasOwnFault = this.calls.some(({ fault }) => fault !== undefined);
    return this.calls.filter(
      (call) =>
        call.fault === 'crash' ||
        (hasOwnFault && call.hasThrown) ||
        this.#policy.isInterrupted(call, this.calls) ||
        (call.fault !== undefined && (!call.isTaken || this.#policy.isExpected(call))),
    );
  }

  /** Time has passed outside the model's waits, so the calls may start wherever those lead. */
  allowForTime(): void {
    const nodes = this.#policy.nodesAfterWaiting(this.starts.map(({ node }) => node));
    this.starts = nodes.map((node) => ({ node }));
  }

  /** The orders that explain the results so far. */
  linearize(): Linearization {
    const obligations = this.calls.map((call) => this.#obligationOf(call));
    return this.#policy.rules.linearize(this.starts, obligations);
  }

  /** The orders that the model allows for these calls, whatever they returned. */
  linearizeFreely(): Linearization {
    const obligations = this.calls.map((call) => this.#unknownEffect(call));
    return this.#policy.rules.linearize(this.starts, obligations);
  }

  /** Whether the model may disable one of the `open` calls, or a call of `label` that begins now. */
  wouldContest(open: readonly ScheduledCall[], label: number): boolean {
    const candidate = { label, choice: undefined, beganAt: Infinity };
    const obligations = [
      ...this.calls.map((c) => this.#obligationOf(c)),
      this.#unknownEffect(candidate),
    ];
    const mask = this.#maskOf((call) => open.includes(call)) | (1 << this.calls.length);
    return (this.#policy.rules.linearize(this.starts, obligations).contested & mask) !== 0;
  }

  isContested(call: ScheduledCall): boolean {
    return (this.linearize().contested & this.#maskOf((each) => each === call)) !== 0;
  }

  /** Whether the model enables all running calls, so that at least one of them must return. */
  owesProgress(): boolean {
    const running = this.calls.filter(({ isRunning }) => isRunning);
    if (this.isPlain) return true;
    if (this.hasFault || running.every((call) => this.#mayRefuseByWaiting(call))) return false;
    return this.#enabledWaiters().length === running.length;
  }

  /** A running call that neither the model nor a lost race keeps waiting, if there is one. */
  hungCall(): ScheduledCall | undefined {
    return this.#enabledWaiters().find((call) => !this.#mayRefuseByWaiting(call));
  }

  /** Waiting is one way to refuse, and in real time it is too slow to find out whether it ends. */
  #mayRefuseByWaiting(call: ScheduledCall): boolean {
    if (this.#driver.binding.refines !== true && !this.#policy.usesRealIo) return false;
    return this.#rivalsOf(call).some(({ isTaken }) => isTaken) && this.isContested(call);
  }

  /** The running calls that the model enables after every order of the others. */
  #enabledWaiters(): ScheduledCall[] {
    const { calls } = this;
    const obligations = calls.map((call) => ({
      ...this.#obligationOf(call),
      ...(call.isRunning && { mayStep: false }),
    }));
    const { ends, crossesBound } = this.#policy.rules.linearize(this.starts, obligations);
    if (crossesBound || ends.length === 0) return [];
    return calls.filter((call) => call.isRunning && this.enables(call.label, ends));
  }

  enables(label: number, positions: readonly Position[] = this.starts): boolean {
    const outcomes = this.#policy.outcomesOf(label);
    return positions.every(({ node }) => this.#policy.rules.enables(outcomes, node));
  }

  /** Returns a call whose exception is a failure in itself, if there is one. */
  unexcusedException(): ScheduledCall | undefined {
    return this.calls.find((call) => call.hasThrown && !this.#mayThrow(call));
  }

  /** The calls whose results need a concession, if the code is now at one of the `matching` ends. */
  excusedCalls(matching: readonly Position[]): ScheduledCall[] {
    if (this.isPlain) return [];
    const { calls } = this;
    const lenient = calls.map((call) => this.#obligationOf(call));
    const exact = calls.map((call, i) => this.#withoutConcession(call, lenient[i]!));
    const isExplained = (obligations: readonly Obligation[]): boolean =>
      this.#policy.rules
        .linearize(this.starts, obligations)
        .ends.some((end) => matching.some(({ node }) => node === end.node));
    const suspects = [...calls.keys()].filter((i) => exact[i] !== lenient[i]);
    if (suspects.length === 0 || isExplained(exact)) return [];
    const needed = suspects.filter((i) => !isExplained(lenient.with(i, exact[i]!)));
    return (needed.length > 0 ? needed : suspects).map((i) => calls[i]!);
  }

  /** The calls that threw something other than the consequence of their own injected fault. */
  excusedThrowers(): ScheduledCall[] {
    return this.calls.filter(
      (call) => call.hasThrown && !call.fault && !(thrownBy(call) instanceof InjectedFault),
    );
  }

  /** What the call's answer says, taken literally. Returns `lenient` if that is the same. */
  #withoutConcession(call: ScheduledCall, lenient: Obligation): Obligation {
    const { result, fault } = call;
    if (result === undefined || 'error' in result || fault === 'crash') return lenient;
    const mayStep = result.answer !== false;
    const mayRefuse = fault !== undefined || this.#mayAlwaysRefuse(call);
    const mayDoNothing = mayStep ? 'never' : mayRefuse ? 'anywhere' : 'if-disabled';
    const isSame = mayStep === lenient.mayStep && mayDoNothing === lenient.mayDoNothing;
    return isSame ? lenient : { ...lenient, mayStep, mayDoNothing };
  }

  /** An enabled label does not imply that one particular choice is enabled. */
  #mayAlwaysRefuse({ label }: ScheduledCall): boolean {
    return this.#driver.binding.refines === true || this.#driver.call(label).choices !== undefined;
  }

  isExcusedByStore(call: ScheduledCall): boolean {
    return this.#policy.isInterrupted(call, this.calls) || this.#policy.mayBeStale(call);
  }

  #mayThrow(call: ScheduledCall): boolean {
    if (this.hasFault || this.isExcusedByStore(call)) return true;
    const rivals = this.#rivalsOf(call);
    if (rivals.length + call.storeChoices.length > 0 && this.#policy.isExpected(call)) return true;
    if (this.#policy.strict || rivals.length === 0 || this.#policy.mustDeclare(call)) return false;
    const hasWinner = this.#driver.binding.refines === true || rivals.some(mayHaveWon);
    return hasWinner && (call.hasStoreError || call.sawAdvance || this.isContested(call));
  }

  #obligationOf(call: ScheduledCall): Obligation {
    const driver = this.#driver;
    const policy = this.#policy;
    const { result, open, fault } = call;
    const unknown = this.#unknownEffect(call);
    if (result === undefined || 'error' in result || fault === 'crash') return unknown;
    const { answer } = result;
    if (!policy.hasSpec || this.isExcusedByStore(call)) return unknown;
    // Code that catches a failure of its store can only be held to an explicit claim of success.
    if (fault !== undefined && (answer === false || open!.isVoid === true)) return unknown;
    if (this.hasFault && answer !== false && policy.isExpected(call)) return unknown;
    const isQuery = open!.isVoid !== true && policy.isReadOnly(call.label);
    const rivals = policy.strict || isQuery ? [] : this.#rivalsOf(call);
    // The binding decided before the other calls could take effect.
    const isUnconfirmed =
      rivals.length > 0 && (open!.immediate || (call.sawAdvance && call.storeCalls === 0));
    if (answer === false) {
      // A rejected write after a stale read looks to the code like a lost race.
      const wasMisled = !policy.strict && call.storeChoices.length > 0 && call.hasStoreError;
      const hasLost = wasMisled || rivals.some(mayHaveWon);
      const mayRefuse = this.#mayAlwaysRefuse(call) || this.hasFault || isUnconfirmed || hasLost;
      return { ...unknown, mayStep: false, mayDoNothing: mayRefuse ? 'anywhere' : 'if-disabled' };
    }
    // Two calls of one action get no such excuse: if both succeed, that is the classic race.
    const mayHaveBeenPreempted =
      open!.isVoid === true &&
      !policy.traitsOf(call.label).checksItself &&
      rivals.some(({ label }) => policy.actionOf(label) !== policy.actionOf(call.label));
    const mayDoNothing = isUnconfirmed || mayHaveBeenPreempted ? 'if-disabled' : 'never';
    if (answer === true) return { ...unknown, mayDoNothing };
    const { label } = driver.outcome(driver.call(call.label), answer);
    return { ...unknown, labels: [driver.graph.labels.indexOf(label)], mayDoNothing };
  }

  #unknownEffect(call: Pick<ScheduledCall, 'label' | 'choice' | 'beganAt'>): Obligation {
    return {
      labels: this.#policy.outcomesOf(call.label),
      choice: call.choice,
      predecessors: this.#maskOf(({ closedAt }) => closedAt < call.beganAt),
      mayStep: true,
      mayDoNothing: 'anywhere',
    };
  }

  /** The other calls that were open at some time while `call` was. */
  #rivalsOf(call: ScheduledCall): ScheduledCall[] {
    return this.calls.filter(
      (other) => other !== call && other.beganAt <= call.closedAt && call.beganAt <= other.closedAt,
    );
  }

  #maskOf(includes: (call: ScheduledCall) => boolean): number {
    return this.calls.reduce((mask, call, i) => (includes(call) ? mask | (1 << i) : mask), 0);
  }
}

const mayHaveWon = ({ isTaken, isRunning }: ScheduledCall): boolean => isTaken || isRunning;
