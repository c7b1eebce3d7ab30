/**
 * Probabilistic concurrency testing (Burckhardt et al., ASPLOS 2010, doi:10.1145/1736020.1736040).
 * Each actor gets a random priority, and the highest that can act always does. At a few random
 * steps the running actor drops below all others, which stalls it for long: a uniform choice at each
 * step almost never does that.
 *
 * Each run also draws its own weights for the kinds of choice, and its own rates (swarm testing),
 * because no single mix finds every bug.
 */
import { cached } from '../../../base/collections/cached.ts';
import type { Random } from '../../../base/runtime/random.ts';
import {
  choicesOf,
  type Choice,
  type Point,
  type Scheduler,
} from '../../../base/runtime/scheduler.ts';

/** The actor of the choices that begin new work. */
export const clientActor = 'client';

/** Most new calls outrank the client, so that they finish before the next one begins. */
const clientPriority = 0.15;
const priorityChangeRates = [0.05, 0.1, 0.2, 0.3];
const faultRates = [0, 0, 0.02, 0.1];
const kindWeights = [0.2, 1, 1, 5];

export class PctScheduler implements Scheduler {
  readonly #priorities = new Map([[clientActor, clientPriority]]);
  readonly #weightOf = cached<string, number>(() => this.#random.pick(kindWeights));
  readonly #changeRate: number;
  readonly #faultRate: number;
  #lowestPriority = 0;
  readonly #random: Random;
  #callsLeft: number;

  /** The run ends at the first opportunity after `callsLeft` calls. */
  constructor(random: Random, callsLeft: number) {
    this.#random = random;
    this.#callsLeft = callsLeft;
    this.#changeRate = random.pick(priorityChangeRates);
    this.#faultRate = random.pick(faultRates);
  }

  pick<C extends Choice>(point: Point<C>): C | undefined {
    const random = this.#random;
    const all = choicesOf(point).filter(({ cost }) => cost.calls <= this.#callsLeft);
    const faults = all.filter(({ cost }) => cost.faults > 0);
    if (faults.length > 0 && random.fraction() < this.#faultRate) return random.pick(faults);
    const choices = all.filter(({ cost }) => cost.faults === 0);
    if (choices.length === 0) return undefined;
    let actor = this.#highestActor(choices);
    if (choices.some((each) => each.actor !== actor) && random.fraction() < this.#changeRate) {
      this.#priorities.set(actor, (this.#lowestPriority -= 1));
      actor = this.#highestActor(choices);
    }
    const choice = random.weighted(
      choices.filter((each) => each.actor === actor),
      ({ kind, rank }) => this.#weightOf(kind) / 2 ** rank,
    );
    this.#callsLeft -= choice.cost.calls;
    return choice;
  }

  #highestActor(choices: readonly Choice[]): string {
    return choices.reduce((a, b) => (this.#priorityOf(b) > this.#priorityOf(a) ? b : a)).actor;
  }

  #priorityOf({ actor }: Choice): number {
    if (!this.#priorities.has(actor)) this.#priorities.set(actor, this.#random.fraction());
    return this.#priorities.get(actor)!;
  }
}
