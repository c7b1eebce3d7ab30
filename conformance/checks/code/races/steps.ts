/**
 * Lists what can happen next in a run: the choices that a scheduler picks from.
 *
 * The fallback continues the current call, so that a run without decisions is sequential. The ranks
 * steer the search to the likeliest races: a call that stalls between two of its store calls, while
 * enabled calls with the same arguments run.
 */
import { canFailAt } from '../../../base/runtime/controller.ts';
import type { StoreChoice } from '../../../base/runtime/storeHost.ts';
import type { SubjectRuntime } from '../../../base/runtime/subjectRuntime.ts';
import { clientActor } from './pct.ts';
import { noCost, type Choice, type Cost, type Point } from '../../../base/runtime/scheduler.ts';
import { labelText } from '../../../tla/graph/labelText.ts';
import type { RunningDriver } from '../drivers/running/runningDriver.ts';
import type { HeldPause, ScheduledCall } from './callControl.ts';
import type { Episode } from './episode.ts';
import type { SchedulePolicy } from './policy.ts';

export type Move =
  | { readonly type: 'begin'; readonly label: number }
  | Readonly<{ type: 'resume'; call: ScheduledCall; held: HeldPause; choice?: StoreChoice }>
  | { readonly type: 'fail'; readonly call: ScheduledCall; readonly held: HeldPause }
  /** Time passes for a sleeping call, until something happens or the clock reaches `limitMs`. */
  | { readonly type: 'sleep'; readonly call: ScheduledCall; readonly limitMs: number }
  /** The next timer fires while `call` is paused. A `timeout` is a timer of the call itself. */
  | { readonly type: 'timer' | 'timeout'; readonly call: ScheduledCall }
  | { readonly type: 'crash'; readonly call: ScheduledCall }
  /** The event loop runs until every call has returned, paused or blocked. */
  | { readonly type: 'run' }
  | { readonly type: 'delay'; readonly unit: DelayUnit; readonly count: number };

export type DelayUnit = 'microtask' | 'event-loop turn';
/** Unless `settled`, the current call has begun and the event loop has not run to its end since. */
export type Phase = 'settled' | 'begun' | 'delayed';
export type ScheduleStep = Choice & { readonly move: Move };

/** The state of a run, as far as it determines the next steps. */
export interface RunState<S> {
  readonly runtime: SubjectRuntime | undefined;
  readonly episode: Episode<S>;
  /** The calls that may still do something. */
  readonly open: readonly ScheduledCall[];
  readonly current: ScheduledCall | undefined;
  readonly phase: Phase;
  readonly preemptions: number;
  readonly faults: number;
  readonly isSequential: boolean;
  readonly mayBegin: boolean;
  /** Present if the calls are prescribed: the label that must begin next. */
  readonly nextLabel?: string | null | undefined;
  readonly checkpoint: string | undefined;
}

const openCallsMax = 3;
const episodeCallsMax = 8;
/** Without a spec, each order of an episode may take a run of its own. */
const specFreeEpisodeCallsMax = 4;
/** A call that repeats a store call more often than this is polling, and lets the others go first. */
const yieldAfterRepeats = 3;
/** A polling call that the model disables counts as blocked after this many attempts. */
const blockedAfterEqualRepeats = 13;
/** The same if its arguments change, as they also do in a long call that does not poll. */
const blockedAfterRepeats = 64;
/**
 * A call may sleep this much longer than it does alone, to back off. More could expire a lease
 * without the model's action for that.
 */
const backoffMsMax = 200;
const backoffsMax = 4;
const timersPerCallMax = 3;
/** Correct code may stop retrying at some point, and seldom before its third attempt. */
const storeChoicesPerCallMax = 2;

const delays = [
  ...[1, 2, 3, 4, 6, 9, 14].map((count) => ({ unit: 'microtask', count }) as const),
  ...[1, 2, 3, 5].map((count) => ({ unit: 'event-loop turn', count }) as const),
];

export const delayText = ({ unit, count }: { unit: DelayUnit; count: number }): string =>
  `${count} ${unit}${count > 1 ? 's' : ''}`;

/** How much longer than alone a call may sleep, in total. */
export const backoffMsOf = <S>({ observed }: SchedulePolicy<S>): number =>
  Math.min(backoffMsMax, observed.tickMs - 1);

/** Names a checkpoint by the model's nodes and, if the calls are prescribed, how many have begun. */
export const checkpointOf = (nodes: readonly number[], scriptedCalls?: number): string =>
  `${scriptedCalls ?? ''} ${nodes.toSorted((a, b) => a - b).join()}`;

/** Whether the move sends one of a call's parallel requests, after another has taken effect. */
export const isBetweenParallelRequests = (move: Move | undefined): boolean =>
  move?.type === 'resume' &&
  move.held.pause.kind === 'before' &&
  move.call.held.some(({ pause }) => pause.kind === 'after');

export class StepLister<S> {
  readonly #labelTexts: readonly string[];
  readonly #argumentIds: readonly (readonly number[])[];
  readonly #driver: RunningDriver<S>;
  readonly #policy: SchedulePolicy<S>;

  constructor(driver: RunningDriver<S>, policy: SchedulePolicy<S>) {
    this.#driver = driver;
    this.#policy = policy;
    const { graph } = driver;
    this.#labelTexts = graph.labels.map((_, label) => labelText(graph, label));
    this.#argumentIds = graph.labels.map(({ args }) => args.map((arg) => graph.values.intern(arg)));
  }

  textOf(label: number): string {
    return this.#labelTexts[label]!;
  }

  /** For each argument of `b`, its position among those of `a`, or -1. */
  sharedArguments(a: number, b: number): number[] {
    return this.#argumentIds[b]!.map((id) => this.#argumentIds[a]!.indexOf(id));
  }

  point(state: RunState<S>): Point<ScheduleStep> {
    if (state.phase !== 'settled') return this.#pointAfterBegin(state);
    const { open, current, checkpoint } = state;
    const isPolling = ({ repeats }: ScheduledCall): boolean => repeats > yieldAfterRepeats;
    // The latest call comes first, and polling calls last, where they take turns.
    const order = (call: ScheduledCall): number => (isPolling(call) ? 1 : -1) * call.lastRanAt;
    const continuations = open
      .toSorted((a, b) => order(a) - order(b))
      .flatMap((call) => this.#continuationsOf(call, state));
    // With a second waiter, the server would decide which of them goes first.
    const awaited = continuations.find((each) => commitOf(each)?.isAwaited);
    if (awaited !== undefined) return { fallback: awaited, alternatives: () => [] };
    // Unless a decision intervenes, a commit directly follows its statement.
    const commitAt = continuations.findLastIndex(
      (each) => commitOf(each) && callOf(each) === current,
    );
    if (commitAt > 0) continuations.unshift(...continuations.splice(commitAt, 1));
    const [fallback, ...others] = continuations;
    const alternatives = (wanted?: string): ScheduleStep[] => {
      const call = fallback && callOf(fallback);
      const isSwitchFree =
        call === undefined || call !== current || (isPolling(call) && commitAt < 0);
      const switchTo = (next: ScheduleStep): Switch =>
        isSwitchFree ? freeSwitch(state) : this.#preemptionAt(fallback!, next, state);
      const isOldest = (step: ScheduleStep): boolean =>
        continuations.find((each) => each.actor === step.actor) === step;
      const switchToOther = (step: ScheduleStep): Switch => ({
        ...switchTo(step),
        ...(!isOldest(step) && { preemptions: 1 }),
      });
      // A timer or a crash is the same whichever call is next. The others belong to one store call.
      const failuresOf = (step: ScheduleStep): ScheduleStep[] =>
        this.#disturbances(step, state).filter(({ move }) => 'held' in move);
      // Every attempt of a polling call is a new kind of step, which would use up the search for novelty.
      const penalty = Math.max(0, ...open.map(({ equalRepeats }) => 2 * equalRepeats));
      return [
        ...others.map((step) => afterSwitch(step, switchToOther(step))),
        ...this.#begins(state, wanted).map((step) => afterSwitch(step, switchTo(step))),
        ...(fallback === undefined ? [] : this.#disturbances(fallback, state)),
        ...others.flatMap((step) =>
          failuresOf(step).map((each) => afterSwitch(each, switchToOther(step))),
        ),
      ].map((each) => (penalty === 0 ? each : { ...each, rank: each.rank + penalty }));
    };
    return { fallback, alternatives, checkpoint };
  }

  /** Code without pauses can be interrupted only here, before its promise callbacks have run. */
  #pointAfterBegin(state: RunState<S>): Point<ScheduleStep> {
    const { phase, current } = state;
    const { name, label } = current!;
    const id = `${name}: runs${phase === 'delayed' ? ' on' : ''}`;
    const fallback = step(id, actorOf(current!), 'run', { type: 'run' });
    const switching = {
      place: `${this.#policy.actionOf(label)} begun`,
      preemptions: 1,
      rank: (this.#policy.observed.usesStore ? 4 : 0) + 2 * state.preemptions,
    };
    const alternatives = (wanted?: string): ScheduleStep[] => {
      // Even a call that leaves nothing to run must be overlapped. Only this schedule shows the next call
      // what the first has changed outside the model's variables, since a checkpoint forgets that.
      const begins = this.#begins(state, wanted).map((each) => afterSwitch(each, switching));
      if (phase === 'delayed' || begins.length === 0) return begins;
      const delayed = delays.map((delay) => ({
        ...step(`wait ${delayText(delay)}`, clientActor, delay.unit, { type: 'delay', ...delay }),
        rank: switching.rank + 2,
        isSampledOnly: true,
      }));
      return [...begins, ...delayed];
    };
    return { fallback, alternatives };
  }

  #continuationsOf(call: ScheduledCall, state: RunState<S>): ScheduleStep[] {
    const action = this.#policy.actionOf(call.label);
    if (call.fault === 'crash' || (!call.isBeforeCommit && !mayOvertake(state, call))) return [];
    if (call.held.length === 0) {
      const limitMs = call.isRunning ? this.#sleepLimitOf(call, state) : undefined;
      if (limitMs === undefined) return [];
      const id = `${call.name}: sleep#${call.countOf('sleep') + 1}`;
      return [step(id, actorOf(call), `${action} sleeps`, { type: 'sleep', call, limitMs })];
    }
    const mayBeBlocked =
      call.isRunning &&
      !call.isBeforeCommit &&
      // Other calls may wait behind a reply on their connection.
      !call.held.some((held) => held.pause.kind === 'after' && connectionOf(held) !== undefined) &&
      (call.equalRepeats > blockedAfterEqualRepeats || call.repeats > blockedAfterRepeats);
    const { episode } = state;
    // A fault may have left a lock behind.
    if (mayBeBlocked && (episode.hasFault || episode.isContested(call)) && !episode.owesProgress())
      return [];
    const resumable = call.held.filter((held) => !isQueued(held, call, state.open));
    return resumable.map((held) => {
      this.#policy.observed.hasStoreChoices ||=
        'storeCall' in held.pause && !!held.pause.storeCall.choices;
      const kind = `${action} ${held.place} ${held.statement}`;
      const move = { type: 'resume', call, held } as const;
      return step(`${call.name}: ${held.place}`, actorOf(call), kind, move);
    });
  }

  /** The time up to which the clock may move for a waiting call, or undefined if that is no use. */
  #sleepLimitOf(call: ScheduledCall, state: RunState<S>): number | undefined {
    const { runtime, open, episode } = state;
    if (runtime?.autoAdvance !== true || runtime.isAdvancing || runtime.awaitsExternalStore)
      return undefined;
    if (isTimeStopped(state)) return undefined;
    const { next, now } = runtime.clock;
    if (next === undefined && !runtime.isBusy) return undefined;
    const isAnyHeld = open.some(({ held }) => held.length > 0);
    if (!isAnyHeld && episode.owesProgress()) return Infinity;
    const mayBackOff = next?.owner === call && call.countOf('sleep') < backoffsMax;
    const allowedMs = this.#policy.traitsOf(call.label).sleepsMs - call.sleptMs;
    const limitMs = now + allowedMs + (mayBackOff ? backoffMsOf(this.#policy) : 0);
    const dueMs = runtime.isBusy ? now + 1 : Math.max(next!.dueMs, now + 1);
    return dueMs <= limitMs ? limitMs : undefined;
  }

  #preemptionAt(
    { move, kind }: ScheduleStep,
    next: ScheduleStep,
    { preemptions }: RunState<S>,
  ): Switch {
    // Reading the clock is like reading the store: the value can be stale by the first store call.
    const passesTime = next.move.type === 'begin' && this.#movesClock(next.move.label);
    const isPromising =
      move.type !== 'resume' ||
      isBetweenStoreCalls(move.held) ||
      (passesTime && move.held.pause.kind === 'before');
    // Letting a stalled call land here completes a race, whereas a new call only begins another.
    const repeatRank = next.move.type === 'begin' ? 2 * preemptions : Math.max(0, preemptions - 1);
    return { place: kind, preemptions: 1, rank: (isPromising ? 0 : 2) + repeatRank };
  }

  #movesClock(label: number): boolean {
    return this.#policy.passesTime(label) || this.#policy.traitsOf(label).advancesTime === true;
  }

  /** The faults, timers and choices of the store that can strike where `next` would continue. */
  #disturbances(next: ScheduleStep, state: RunState<S>): ScheduleStep[] {
    const { move, id, actor } = next;
    const { runtime, open, faults, episode } = state;
    if (move.type !== 'resume' || !this.#policy.mayOverlap(move.call.label)) return [];
    const { call, held } = move;
    // The server commits without its client, so a fault here is the same as one before the reply.
    if (held.pause.kind === 'commit') return [];
    const timer = runtime!.isAdvancing || isTimeStopped(state) ? undefined : runtime!.clock.next;
    const steps: ScheduleStep[] = [];
    const rank = (isBetweenStoreCalls(held) ? 1 : 2) + (episode.calls.length > 1 ? 3 : 0);
    const add = (move: Move, cost: Partial<Cost>, name: string = move.type): void => {
      const choice = step(`${id}: ${name}`, actor, `${next.kind} ${name}`, move);
      steps.push({ ...choice, cost: { ...noCost, ...cost }, rank });
    };
    if (held.pause.kind === 'before' && call.storeChoices.length < storeChoicesPerCallMax)
      for (const choice of held.pause.storeCall.choices?.() ?? [])
        if (mayOffer(choice, state)) add({ ...move, choice }, { preemptions: 1 }, choice.id);
    const mayFire = timer !== undefined && call.countOf('timer') < timersPerCallMax;
    if (mayFire && this.#policy.declared.timers === true)
      add({ type: 'timer', call }, { preemptions: 1 });
    if (faults >= this.#policy.faultsMax || !call.isRunning || !('storeCall' in held.pause))
      return steps;
    if (canFailAt(held.pause)) add({ type: 'fail', call, held }, { faults: 1 });
    // A database rolls back the transaction of a dead client, but would not notice this crash.
    if (open.every(({ runningStoreCalls }) => runningStoreCalls === 0))
      add({ type: 'crash', call }, { faults: 1 });
    if (mayFire && timer.owner === call && open.length === 1)
      add({ type: 'timeout', call }, { faults: 1 });
    return steps;
  }

  #begins(state: RunState<S>, wanted: string | undefined): ScheduleStep[] {
    const driver = this.#driver;
    const policy = this.#policy;
    const { episode, open, nextLabel } = state;
    const callsMax = policy.hasSpec ? episodeCallsMax : specFreeEpisodeCallsMax;
    const isFull = open.length >= openCallsMax || episode.calls.length >= callsMax;
    if (!state.mayBegin || isFull || open.some((c) => c.storeChoices.some(isPartial))) return [];
    if (!mayOvertake(state)) return [];
    const nodes = episode.linearize().ends.map(({ node }) => node);
    const forecastOf = nodes.length === 0 ? undefined : policy.rules.forecaster(nodes);
    if (forecastOf === undefined) return [];
    const openLabels = open.map(({ label }) => label);
    const cost = { ...noCost, calls: nextLabel === undefined ? 1 : 0 };
    return policy.labels.flatMap((label): ScheduleStep[] => {
      if (nextLabel !== undefined && nextLabel !== this.textOf(label)) return [];
      if (wanted !== undefined && wanted !== this.textOf(label)) return [];
      if (isTimeStopped(state) && this.#movesClock(label)) return [];
      const isContested = (): boolean => episode.wouldContest(open, label);
      if (
        open.length > 0
          ? !policy.allows([...openLabels, label], isContested)
          : !driver.offers && isContested()
      )
        return [];
      const forecast = forecastOf(policy.outcomesOf(label));
      const { variant, target } = forecast ?? {};
      const { sharing, isUnrelated } = this.#relationOf(label, episode.calls);
      const kind = `${policy.actionOf(label)}${forecast === undefined ? ' disabled' : ''} ${sharing}`;
      const rank = 1 + (forecast === undefined ? 2 : 0) + (isUnrelated ? 1 : 0);
      const isPredictable = target !== undefined && state.checkpoint !== undefined;
      const leadsTo = isPredictable ? checkpointOf([target]) : undefined;
      const [id, move] = [this.textOf(label), { type: 'begin', label } as const];
      return [{ id, actor: clientActor, kind, move, variant, cost, rank, leadsTo }];
    });
  }

  /** For each argument of a label, the first call of the episode that has the same argument. */
  #relationOf(
    label: number,
    calls: readonly ScheduledCall[],
  ): { sharing: string; isUnrelated: boolean } {
    const sharers = this.#argumentIds[label]!.map((id) =>
      calls.findIndex((call) => this.#argumentIds[call.label]!.includes(id)),
    );
    // Arguments of different parameters, such as a worker and a token, differ even in a race.
    const isComparable = this.#parametersOf(label).some((name) =>
      calls.some((call) => this.#parametersOf(call.label).includes(name)),
    );
    const isUnrelated = isComparable && sharers.every((at) => at < 0);
    return { sharing: sharers.join(), isUnrelated };
  }

  #parametersOf(label: number): readonly string[] {
    return this.#driver.options.parameterNames[this.#policy.actionOf(label)] ?? [];
  }
}

/** The price of not continuing with the fallback. */
interface Switch {
  readonly place: string;
  readonly preemptions: number;
  readonly rank: number;
}

/** Calls after an episode can reveal only hidden damage, which is rare. */
function freeSwitch<S>({ open, checkpoint }: RunState<S>): Switch {
  const isFollowUp = open.length === 0 && checkpoint === undefined;
  return { place: isFollowUp ? 'afterwards' : '', preemptions: 0, rank: isFollowUp ? 2 : 0 };
}

function afterSwitch(next: ScheduleStep, { place, preemptions, rank }: Switch): ScheduleStep {
  const cost = { ...next.cost, preemptions: next.cost.preemptions + preemptions };
  return { ...next, kind: `${place} > ${next.kind}`, cost, rank: next.rank + rank };
}

const commitOf = ({ move }: ScheduleStep): HeldPause | undefined =>
  move.type === 'resume' && move.held.pause.kind === 'commit' ? move.held : undefined;

/** A client may stall for any time, but a server commits at once, so no lease or timeout ends meanwhile. */
const isTimeStopped = <S>({ open }: RunState<S>): boolean =>
  open.some((call) => call.isBeforeCommit);

/**
 * Whether `call`, or else a new call, may run before the pending commits. Each admits one rival. A
 * third call would see serial ids, and rows taken with SKIP LOCKED, commit out of order, as they may.
 */
function mayOvertake<S>({ open, episode }: RunState<S>, call?: ScheduledCall): boolean {
  const hasOtherRival = (owner: ScheduledCall): boolean =>
    episode.calls.some((each) => each !== call && each.lastRanAt > owner.lastRanAt);
  return !open.some((owner) => owner.isBeforeCommit && hasOtherRival(owner));
}

const connectionOf = ({ pause }: HeldPause): object | undefined =>
  'storeCall' in pause ? pause.storeCall.connection : undefined;

/**
 * On one connection, all replies arrive in order, and so do the requests of one call. Those of
 * different calls may overtake each other, which stands for a call that is slow to make its request.
 */
function isQueued(held: HeldPause, call: ScheduledCall, open: readonly ScheduledCall[]): boolean {
  const connection = connectionOf(held);
  if (connection === undefined) return false;
  const { kind } = held.pause;
  const isAhead = (other: HeldPause): boolean =>
    other.sequence < held.sequence &&
    other.pause.kind === kind &&
    connectionOf(other) === connection;
  return (kind === 'after' ? open : [call]).some((each) => each.held.some(isAhead));
}

/** Before its first store call or after its last, a stall differs little from a sequential run. */
function isBetweenStoreCalls({ pause, ordinal }: HeldPause): boolean {
  return pause.kind === 'before' ? ordinal > 1 : pause.kind !== 'after';
}

function step(id: string, actor: string, kind: string, move: Move): ScheduleStep {
  return { id, actor, kind, cost: noCost, rank: 0, move };
}

function mayOffer<S>(choice: StoreChoice, state: RunState<S>): boolean {
  // The failure after an undeclared choice is excused, so it must have no other possible cause.
  if (choice.isTriedSingly === true || choice.undeclared !== undefined) return state.isSequential;
  return !isPartial(choice) || state.open.length === 1;
}

const isPartial = ({ kind }: StoreChoice): boolean => kind === 'partial';
const actorOf = ({ name, beganAt }: ScheduledCall): string => `${name} ${beganAt}`;
const callOf = ({ move }: ScheduleStep): ScheduledCall | undefined =>
  'call' in move ? move.call : undefined;
