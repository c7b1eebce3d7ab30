/**
 * The vocabulary of schedule search. A subject (concurrent calls in one process, or the nodes of a
 * cluster) runs until several things can happen next, and presents them as a `Point`. A `Scheduler`
 * picks one. The picks of a run are its schedule, which can be saved, followed again and shrunk.
 */

/** What a choice consumes of the bound of a systematic search. */
export interface Cost {
  readonly calls: number;
  /** Switches away from a call that could have continued. */
  readonly preemptions: number;
  readonly faults: number;
}

export const noCost: Cost = { calls: 0, preemptions: 0, faults: 0 };

export const isWithin = (cost: Cost, bound: Cost): boolean =>
  cost.calls <= bound.calls && cost.preemptions <= bound.preemptions && cost.faults <= bound.faults;

export interface Choice {
  /** Names the choice in any run, by what it does and not by its position. */
  readonly id: string;
  /** Names it instead among runs with the same earlier picks, if `id` may differ between those. */
  readonly position?: string;
  /** The call, node or link that the choice advances. PCT assigns its priorities to actors. */
  readonly actor: string;
  /** Choices of one kind probably have similar effects, so a search tries each kind early. */
  readonly kind: string;
  /** Distinguishes choices of one kind by their surroundings, which matter less than the kind. */
  readonly variant?: string | undefined;
  readonly cost: Cost;
  /** The higher the rank, the less likely the choice is to expose a bug. The best rank is 0. */
  readonly rank: number;
  /** The checkpoint that the run is expected to reach next, if it only takes fallbacks from here. */
  readonly leadsTo?: string | undefined;
  /** The choice lies outside every bound, so only random schedulers make it. */
  readonly isSampledOnly?: boolean;
}

export interface Point<C extends Choice = Choice> {
  /** What happens unless the scheduler intervenes. Undefined if the run would end here. */
  readonly fallback: C | undefined;
  /**
   * The other choices. A function, because most points of a run never need them. A run that repeats an
   * earlier one names the choice that it wants, and the others may then be left out.
   */
  alternatives(wanted?: string): readonly C[];
  /**
   * Identifies the subject's state, if nothing is in progress and no earlier choice was a preemption
   * or a fault. A systematic search continues from each such state once, with a fresh bound.
   */
  readonly checkpoint?: string | undefined;
}

export interface Scheduler {
  /** Returns the choice to make, or undefined to end the run. */
  pick<C extends Choice>(point: Point<C>): C | undefined;
}

/** A pick that differs from the point's fallback. All other picks of a run are implied. */
export interface Decision {
  readonly take: string;
  /** The ID of the fallback. Absent if the run would have ended there. */
  readonly insteadOf?: string | undefined;
}

export function choicesOf<C extends Choice>(point: Point<C>): readonly C[] {
  const { fallback } = point;
  return fallback === undefined ? point.alternatives() : [fallback, ...point.alternatives()];
}

/** Records the decisions that another scheduler makes. */
export class RecordingScheduler implements Scheduler {
  readonly decisions: Decision[] = [];
  readonly #scheduler: Scheduler;

  constructor(scheduler: Scheduler) {
    this.#scheduler = scheduler;
  }

  pick<C extends Choice>(point: Point<C>): C | undefined {
    const { fallback } = point;
    const choice = this.#scheduler.pick(point);
    if (choice !== undefined && choice !== fallback)
      this.decisions.push({ take: choice.id, ...(fallback && { insteadOf: fallback.id }) });
    return choice;
  }
}

/**
 * Follows recorded decisions as far as they still apply, since shrinking removes some and a fix
 * changes the code. A decision whose point never occurs is made when the run would otherwise end,
 * or is skipped if it is not possible there.
 */
export class ReplayScheduler implements Scheduler {
  #next = 0;
  readonly #decisions: readonly Decision[];

  constructor(decisions: readonly Decision[]) {
    this.#decisions = decisions;
  }

  pick<C extends Choice>(point: Point<C>): C | undefined {
    const { fallback } = point;
    for (; this.#next < this.#decisions.length; this.#next += 1) {
      const { take, insteadOf } = this.#decisions[this.#next]!;
      if (fallback !== undefined && fallback.id !== insteadOf) break;
      const choice = point.alternatives().find(({ id }) => id === take);
      if (choice === undefined) continue;
      this.#next += 1;
      return choice;
    }
    return fallback;
  }
}
