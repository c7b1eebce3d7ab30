/**
 * Decides what the search of schedules runs next. `sources.ts` lists the tasks, and `budget.ts` says
 * how many calls they may make. Every call of an action counts, also one that only leads to a state.
 *
 * The search has two aims. A *claim* is a statement such as "every pair of calls was raced in the
 * initial state", which holds once none of its tasks is pending. A *hunt* runs whatever is likeliest
 * to fail. A hunt's task serves a claim too if that claim needs it, as the short races and the lowest
 * bound often do. Novel and random schedules serve none.
 *
 * 1. Most bugs need few calls, so the hunts begin. The first runs alone for a few hundred calls. Then
 *    they take turns by their weights, until their tasks that serve no claim have used a quarter of
 *    the budget, or all their tasks half of it.
 * 2. Then the claims are completed in their listed order, which begins with the smallest. If the first
 *    open one is out of reach, the claims get only as many calls in all as the other tasks have had.
 *    With those, it covers the states near the start.
 * 3. The hunts get the rest.
 * 4. The hunts may go on beyond the budget, until a first race has run. So does a required claim,
 *    until it is complete.
 *
 * Every choice here depends on counts alone, so a busy machine runs the same tasks as an idle one.
 */
import type { Claim, Sources, Task } from './sources.ts';

export interface Plan {
  /** In the order in which they are completed. */
  readonly claims: readonly Claim[];
  /** The first one that has a task begins. */
  readonly hunts: readonly Hunt[];
}

interface Hunt {
  readonly next: () => Task | undefined;
  readonly weight: number;
}

/**
 * With a store, the first bound is that of one fault, and the pairs follow. The short races find most
 * bugs, and the novel schedules the others.
 */
export const planWithSpec = <S>(sources: Sources<S>): Plan => ({
  claims: [sources.firstBound, sources.pairBound],
  hunts: [
    { next: sources.shortRaces.next, weight: 8 },
    { next: sources.novelSchedule, weight: 12 },
    { next: sources.likeliestDeeperRace, weight: 1 },
    { next: sources.lowestBound, weight: 1 },
    { next: sources.randomSchedule, weight: 2 },
  ],
});

/** No graph lists the states, so the races that know which calls share data matter most. */
export const planWithoutSpec = <S>(sources: Sources<S>): Plan => ({
  claims: [sources.initialRaces, sources.shortRaces, sources.groups],
  hunts: [
    { next: sources.shortRaces.next, weight: 18 },
    { next: sources.likeliestDeeperRace, weight: 6 },
    { next: sources.novelSchedule, weight: 3 },
    { next: sources.lowestBound, weight: 2 },
    { next: sources.randomSchedule, weight: 1 },
  ],
});

/** The part of the budget that the hunts get before the claims. */
export const huntShare = 0.25;
/** The hunt that begins finds most bugs within this many calls. */
const leadCallsMax = 400;
/** An estimate may be too high, so a claim is out of reach only at this many times the calls that are left. */
const reachMargin = 1.5;
/** A result without any race would check nothing, so even a smaller budget may go on to here for one. */
const firstRaceCallsMax = 2_000;

export class Planner {
  readonly #callsByHunt = new Map<Hunt, number>();
  /** The hunts and claims with a task that cannot end, because a sequential run of it failed or was cut off. */
  readonly #abandoned = new Set<Hunt | Claim>();
  #claimedCalls = 0;
  #unclaimedCalls = 0;
  readonly #huntCalls: number;
  readonly #plan: Plan;
  readonly #callsMax: number;
  readonly #meter: { readonly calls: number; readonly disturbedRuns: number };
  /** The budget grows until this claim is complete, if it is the plan's first open one. */
  readonly #required: Claim | undefined;

  constructor(
    plan: Plan,
    callsMax: number,
    meter: { readonly calls: number; readonly disturbedRuns: number },
    required?: Claim,
  ) {
    this.#plan = plan;
    this.#callsMax = callsMax;
    this.#meter = meter;
    this.#required = required;
    this.#huntCalls = huntShare * (callsMax - meter.calls);
  }

  get openClaim(): Claim | undefined {
    return this.#plan.claims.find((claim) => !this.#abandoned.has(claim) && claim.pendingTasks > 0);
  }

  get isSpent(): boolean {
    if (this.#meter.calls < this.#callsMax || this.#needsFirstRace) return false;
    return this.#required === undefined || this.openClaim !== this.#required;
  }

  /** If the claims were completed without a race, the code has none to run. */
  get #needsFirstRace(): boolean {
    const { calls, disturbedRuns } = this.#meter;
    return disturbedRuns === 0 && calls < firstRaceCallsMax && this.openClaim !== undefined;
  }

  /** Runs the next task. Returns false if none is due. `run` returns false if a task cannot end. */
  async runNext(run: (task: Task) => Promise<boolean>): Promise<boolean> {
    for (const source of this.#dueSources()) {
      const task = source.next();
      if (task === undefined) continue;
      const callsBefore = this.#meter.calls;
      if (!(await run(task))) this.#abandoned.add(source);
      this.#charge(source, task, this.#meter.calls - callsBefore);
      return true;
    }
    return false;
  }

  #dueSources(): readonly (Hunt | Claim)[] {
    if (this.isSpent) return [];
    const { openClaim: claim } = this;
    const callsMax = this.#callsMax;
    const callsLeft = callsMax - this.#meter.calls;
    const hunts = this.#huntsInTurn();
    if (claim === undefined || this.#needsFirstRace) return hunts;
    if (callsLeft <= 0) return [claim];
    const isOutOfReach = claim.callsNeeded > reachMargin * callsLeft;
    const isHuntDue =
      (this.#unclaimedCalls < this.#huntCalls && callsLeft > callsMax / 2) ||
      (isOutOfReach && this.#unclaimedCalls < this.#claimedCalls);
    return isHuntDue ? [...hunts, claim] : [claim, ...hunts];
  }

  /** The hunt that has had the fewest calls for its weight comes first. */
  #huntsInTurn(): Hunt[] {
    const hunts = this.#plan.hunts.filter((hunt) => !this.#abandoned.has(hunt));
    const leadCalls = Math.min(leadCallsMax, this.#huntCalls / 2);
    const callsOf = (hunt: Hunt): number => this.#callsByHunt.get(hunt) ?? 0;
    const [leader] = this.#callsByHunt.keys();
    if (leader === undefined) return hunts;
    const turnOf = (hunt: Hunt): number =>
      (callsOf(hunt) - (hunt === leader ? leadCalls : 0)) / hunt.weight;
    return hunts.sort((a, b) => turnOf(a) - turnOf(b));
  }

  #charge(source: Hunt | Claim, { claim }: Task, calls: number): void {
    const isPlanned = this.#plan.claims.some(({ name }) => name === claim);
    if (isPlanned) this.#claimedCalls += calls;
    else this.#unclaimedCalls += calls;
    if ('weight' in source)
      this.#callsByHunt.set(source, (this.#callsByHunt.get(source) ?? 0) + calls);
  }
}
