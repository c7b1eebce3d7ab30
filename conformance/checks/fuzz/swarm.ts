/**
 * Random schedules for subjects with many small independent steps, such as the messages of a
 * cluster. PCT suits a few long calls; here the bugs need links of very different speeds, which
 * change during the run. Each run also draws its own weight for each kind of choice, and leaves
 * some rare kinds out altogether (swarm testing: Groce et al., ISSTA 2012).
 */
import { Random } from '../../base/runtime/random.ts';
import {
  choicesOf,
  type Choice,
  type Point,
  type Scheduler,
} from '../../base/runtime/scheduler.ts';

const unevenSpeeds = [0.03, 1, 4];
const stepsPerSpeed = [10, 20, 20, 50];
/** Choices of this rank or more are faults. */
export const faultRank = 4;
/** A run multiplies the weight of a kind by one of the factors of the first class that its rank reaches. */
const kindClasses = [
  // A run can do without a fault, and some bugs need the same fault several times.
  { rankMin: faultRank, factors: [0, 1, 3, 8] },
  // Timeouts are necessary, but each interrupts the work in which other bugs lie.
  { rankMin: 3.5, factors: [0.05, 0.2, 1] },
  { rankMin: 0, factors: [0.4, 1, 1, 2] },
];

export class SwarmScheduler implements Scheduler {
  readonly #weights = new Map<string, number>();
  readonly #speeds = new Map<string, number>();
  readonly #period: number;
  #steps = 0;
  readonly #random: Random;
  readonly #mixSeed: number;
  readonly #stepsMax: number;
  readonly #actorSpeeds: readonly number[];

  /** `mixSeed` determines the weights of the kinds, so that a fruitful mix can be used again. */
  constructor(
    random: Random,
    mixSeed: number,
    stepsMax: number,
    actorSpeeds: readonly number[] = unevenSpeeds,
  ) {
    this.#random = random;
    this.#mixSeed = mixSeed;
    this.#stepsMax = stepsMax;
    this.#actorSpeeds = actorSpeeds;
    this.#period = new Random(mixSeed).pick(stepsPerSpeed);
  }

  pick<C extends Choice>(point: Point<C>): C | undefined {
    if (this.#steps % this.#period === 0) this.#speeds.clear();
    this.#steps += 1;
    const choices = choicesOf(point);
    if (this.#steps > this.#stepsMax || choices.length === 0) return undefined;
    return this.#random.weighted(
      choices,
      (choice) => this.#weightOf(choice) * this.#speedOf(choice),
    );
  }

  #weightOf({ kind, rank }: Choice): number {
    return this.#weights.getOrInsertComputed(kind, () => {
      const stream = kind
        .split('')
        .reduce((hash, letter) => (hash * 31 + letter.charCodeAt(0)) | 0, 0);
      const { factors } = kindClasses.find(({ rankMin }) => rank >= rankMin)!;
      const factor = new Random(this.#mixSeed, stream).pick(factors);
      return factor / 2 ** rank;
    });
  }

  /** A choice without an actor has no speed of its own. */
  #speedOf({ actor }: Choice): number {
    if (actor === '') return 1;
    if (!this.#speeds.has(actor)) this.#speeds.set(actor, this.#random.pick(this.#actorSpeeds));
    return this.#speeds.get(actor)!;
  }
}
