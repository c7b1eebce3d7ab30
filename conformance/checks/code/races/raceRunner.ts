/** Runs a race at each of its steps, or at one step with further interruptions. */
import type { Scheduler } from '../../../base/runtime/scheduler.ts';
import { branchOf } from './sequential/sequentialModel.ts';
import type { ScheduledCall } from './callControl.ts';
import type { Dependencies } from './dependencies.ts';
import type { SchedulePolicy } from './policy.ts';
import type { RunOptions } from './scheduledRun.ts';
import type { RunResult } from './scheduleRunner.ts';
import type { SearchRuns } from './searchRuns.ts';
import type { Race } from './shortRaces.ts';
import { isBetweenParallelRequests, type Move, type ScheduleStep } from './steps.ts';

/** At the opening numbered `at`, a further call begins, or another open call continues. */
export interface Interruption {
  readonly at: number;
  readonly by: number | 'switch';
}

/** A moment after the second call has begun, at which a reply of the store is on its way. */
export interface Opening {
  /** The reply is the one for which the first call has waited since the second began. */
  readonly isInStall: boolean;
  /** The call makes no further store call. */
  readonly isLast: boolean;
  readonly maySwitch: boolean;
}

/** What one schedule of a race has shown. */
export interface RaceOutcome {
  readonly position: number;
  readonly interruptions: readonly Interruption[];
  readonly openings: readonly Opening[];
  /** The branch that each call took. Empty if the run has no transcript. */
  readonly branches: readonly string[];
  /** A call has waited for another. */
  readonly hasWaited: boolean;
}

/** A call that polls has a step for each attempt, so later steps wait for the other races. */
export const racePositionsMax = 64;

export const raceKey = ({ path, first, second }: Race): string =>
  `${path.join()} ${first} ${second}`;

export class RaceRunner<S> {
  readonly #policy: SchedulePolicy<S>;
  /** The number of steps at which a call can be disturbed, which saves the run that finds no more. */
  readonly #endByCall = new Map<string, number>();
  readonly #positionsByLabel = new Map<number, number>();
  readonly #outcomesByRace = new Map<string, readonly RaceOutcome[]>();
  readonly #dependencies: Dependencies<S>;
  readonly #runs: SearchRuns<S>;

  constructor(dependencies: Dependencies<S>, runs: SearchRuns<S>) {
    this.#dependencies = dependencies;
    this.#runs = runs;
    this.#policy = runs.runner.context.policy;
  }

  /** Returns an outcome for each step of the first call, or undefined if the budget ended first. */
  async run(
    race: Race,
    from = 0,
    to: number = racePositionsMax,
  ): Promise<readonly RaceOutcome[] | undefined> {
    const known = this.#outcomesByRace.get(`${raceKey(race)} ${race.splitsRetry}`);
    if (known !== undefined && from === 0) return known;
    const key = [race.path, race.first, this.#hasUsualRival(race) ? '' : race.second].join();
    const options = this.#optionsFor([race.first, race.second]);
    const outcomes: RaceOutcome[] = [];
    for (let position = from; position < to; position += 1) {
      if (position > 0 && position === this.#endByCall.get(key)) break;
      const scheduler = new InterruptingScheduler(race, position, []);
      const result = await this.#runs.tryRun(scheduler, options);
      if (result === undefined || !this.#runs.isWhole(result)) return undefined;
      for (let offer = 0; offer < scheduler.pair.offers; offer += 1)
        if (!(await this.#runs.tryRun(new RaceScheduler(race, position, offer), options)))
          return undefined;
      if (!scheduler.pair.hasStruck) {
        this.#endByCall.set(key, position);
        break;
      }
      outcomes.push(scheduler.outcomeOf(result));
      if (typeof race.second === 'number' && position >= this.positionsOf([race.first]))
        this.#positionsByLabel.set(race.first, position + 1);
    }
    if (outcomes.length < to && from === 0)
      this.#outcomesByRace.set(`${raceKey(race)} ${race.splitsRetry}`, outcomes);
    return outcomes;
  }

  async runInterrupted(
    race: Race,
    position: number,
    interruptions: readonly Interruption[],
  ): Promise<RaceOutcome | undefined> {
    const scheduler = new InterruptingScheduler(race, position, interruptions);
    const calls = [race.first, race.second, ...interruptions.map(({ by }) => by)];
    const result = await this.#runs.tryRun(scheduler, this.#optionsFor(calls));
    return result && scheduler.outcomeOf(result);
  }

  /** The most steps at which one of these calls has been interrupted. */
  positionsOf(labels: readonly number[]): number {
    return Math.max(0, ...labels.map((label) => this.#positionsByLabel.get(label) ?? 0));
  }

  /** Without a spec, all rivals can begin at the same steps, except that none waits before a commit. */
  #hasUsualRival({ second }: Race): boolean {
    const policy = this.#policy;
    if (typeof second !== 'number' || policy.hasSpec) return false;
    return !policy.passesTime(second) && policy.traitsOf(second).advancesTime !== true;
  }

  #optionsFor(parts: readonly (number | string)[]): RunOptions {
    const calls = parts.filter((each) => typeof each === 'number');
    const mayReadAgain = (label: number): boolean =>
      this.#policy.hasSpec || calls.some((each) => this.#dependencies.areRelated(each, label));
    return { mayReadAgain };
  }
}

/** Undefined for the choice of an initial state, or of one of an action's `choices`. */
const moveOf = (choice: unknown): Move | undefined =>
  (choice as Partial<ScheduleStep> | undefined)?.move;

/** Runs a race with its preemption or fault at the `position`th step at which one is possible. */
class RaceScheduler implements Scheduler {
  hasStruck = false;
  /** How many choices of a store the race has met. It takes the one numbered `offer`, if any. */
  offers = 0;
  #opportunities = 0;
  #begun = 0;
  readonly #race: Race;
  readonly #position: number;
  readonly #offer: number;

  constructor(race: Race, position: number, offer = -1) {
    this.#race = race;
    this.#position = position;
    this.#offer = offer;
  }

  pick: Scheduler['pick'] = (point) => {
    const { path, first, second, splitsRetry } = this.#race;
    const find = (test: (move: Move | undefined) => boolean): typeof fallback =>
      point.alternatives().find((choice) => test(moveOf(choice)));
    const begin = (label: number): typeof fallback =>
      find((move) => move?.type === 'begin' && move.label === label);
    const { fallback } = point;
    if (fallback?.kind === 'start')
      return (
        point.alternatives().find((each) => 'node' in each && each.node === path[0]) ?? fallback
      );
    if (fallback === undefined) {
      const label = [...path, first][(this.#begun += 1)];
      const choice = label === undefined ? undefined : begin(label);
      if (choice === undefined) this.#begun = Infinity;
      return choice;
    }
    const move = moveOf(fallback);
    if (this.#begun < path.length || move?.type !== 'resume') return fallback;
    if (!this.hasStruck && typeof second === 'number' && isBetweenParallelRequests(move)) {
      const rival = begin(second);
      if (this.#strikesWith(rival)) return rival;
    }
    const { pause } = move.held;
    const mayRepeat =
      splitsRetry && pause.kind === 'before' && this.#opportunities === this.#position;
    if (this.hasStruck || second === 'choice' || mayRepeat) {
      if (pause.kind !== 'before' || !pause.storeCall.choices) return fallback;
      const wanted = this.hasStruck ? 'conflict' : 'repeat';
      const isOffer = (kind?: string): boolean =>
        (second === 'choice' ? !!kind : kind === wanted) && this.offers++ === this.#offer;
      return find((each) => each?.type === 'resume' && isOffer(each.choice?.kind)) ?? fallback;
    }
    // Between the end of one store call and the next, other calls see the same store.
    if (second !== 'fail' && pause.kind === 'before') return fallback;
    const choice =
      typeof second === 'number' ? begin(second) : find((each) => each?.type === second);
    return this.#strikesWith(choice) ? choice : fallback;
  };

  /** Counts an opportunity if there is a choice, and returns whether it is the one to take. */
  #strikesWith(choice: object | undefined): boolean {
    this.hasStruck = choice !== undefined && (this.#opportunities += 1) > this.#position;
    return this.hasStruck;
  }
}

class InterruptingScheduler implements Scheduler {
  readonly pair: RaceScheduler;
  readonly #seen: { move: Extract<Move, { type: 'resume' }>; maySwitch: boolean }[] = [];
  #stall: Extract<Move, { type: 'resume' }> | undefined;
  #hasWaited = false;
  readonly #position: number;
  readonly #interruptions: readonly Interruption[];

  constructor(race: Race, position: number, interruptions: readonly Interruption[]) {
    this.#position = position;
    this.#interruptions = interruptions;
    this.pair = new RaceScheduler(race, position);
  }

  get #calls(): readonly ScheduledCall[] {
    return this.#stall?.call.episode.calls ?? [];
  }

  pick: Scheduler['pick'] = (point) => {
    const move = moveOf(point.fallback);
    if (move?.type !== 'resume') return this.pair.pick(point);
    if (!this.pair.hasStruck) this.#stall = move;
    if (!this.pair.hasStruck || move.held.pause.kind === 'before') return this.pair.pick(point);
    const others = this.#calls.filter((call) => call !== move.call);
    const by = this.#interruptions.find(({ at }) => at === this.#seen.length)?.by;
    this.#hasWaited ||= others.some(({ isWaiting }) => isWaiting);
    this.#seen.push({ move, maySwitch: others.some(({ held }) => held.length > 0) });
    if (by === undefined) return this.pair.pick(point);
    const isWanted = (other: Move | undefined): boolean =>
      by === 'switch'
        ? other?.type === 'resume' && other.call !== move.call && other.choice === undefined
        : other?.type === 'begin' && other.label === by;
    return point.alternatives().find((choice) => isWanted(moveOf(choice))) ?? point.fallback;
  };

  outcomeOf<S>({ run }: RunResult<S>): RaceOutcome {
    const position = this.#position;
    const interruptions = this.#interruptions;
    const hasWaited = this.#hasWaited;
    const openings = this.#seen.map(({ move: { call, held }, maySwitch }) => ({
      isInStall: held === this.#stall?.held,
      isLast: held.pause.kind === 'after' && held.ordinal === call.storeCalls,
      maySwitch,
    }));
    const replies = this.#calls.flatMap((call) => run?.transcript?.replyOf(call) ?? []);
    return { position, interruptions, openings, branches: replies.map(branchOf), hasWaited };
  }
}
