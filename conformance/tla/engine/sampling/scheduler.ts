// Chooses the next step of a walk, as in swarm testing: for a phase of some steps, some moves are
// switched off and some processes and values are paused. A move that is seldom enabled, such as the
// receipt of a vote, is favoured over a crash or a timeout, which would use up the model's bounds.

import type { Random } from '../../../base/runtime/random.ts';
import { mix } from '../value/hash.ts';
import { hashOf, type Value } from '../value/value.ts';
import type { Restriction, Stepper } from './stepper.ts';
import type { Label, Step } from './types.ts';

interface Phase extends Restriction {
  /** Integers, by move. */
  readonly weights: number[];
}

class MoveProfile {
  tried = 2;
  taken = 1;
  /** The number of its steps in trimmed paths. */
  needed = 1;
  /** Enabled from the start. If such a move is often disabled, a bound was probably used up. */
  isSpontaneous = false;
  choosesActorFirst = true;

  get enabledShare(): number {
    return Math.max(this.isSpontaneous ? 0.6 : 0, this.taken / this.tried);
  }
}

export class Scheduler {
  readonly #moves: readonly MoveProfile[];
  #needed = 1;
  readonly #stepper: Stepper;
  readonly #random: Random;

  constructor(stepper: Stepper, random: Random) {
    this.#stepper = stepper;
    this.#random = random;
    this.#moves = stepper.compiled.moves.map(() => new MoveProfile());
  }

  markSpontaneous(steps: readonly Label[]): void {
    for (const { move } of steps) this.#moves[move]!.isSpontaneous = true;
  }

  learn(trimmedPath: readonly Label[]): void {
    for (const { move } of trimmedPath) this.#moves[move]!.needed++;
    this.#needed += trimmedPath.length;
  }

  /** Estimates how often a trimmed path takes the move when it is enabled. */
  #urgencyOf({ needed, enabledShare }: MoveProfile): number {
    return Math.min(1, (1.5 * needed) / this.#needed / enabledShare);
  }

  /** Lets the protocol finish what it has begun. */
  urgentPhase(): Phase {
    return { weights: this.#moves.map((move) => Math.floor(50 * this.#urgencyOf(move) ** 2)) };
  }

  /** Allows every step. */
  openPhase(): Phase {
    return { weights: this.#moves.map(() => 1) };
  }

  /** Holds back the spontaneous moves, and a few others in case they are faults, until all else is done. */
  calmPhase(): Phase {
    const random = this.#random;
    const weightOf = ({ isSpontaneous }: MoveProfile): number =>
      Math.ceil((isSpontaneous || random.below(10) === 0 ? 1 : 2_000) * 30 ** random.fraction());
    return { weights: this.#moves.map(weightOf) };
  }

  swarmPhase(): Phase {
    const random = this.#random;
    const hasLearnt = this.#needed > 1;
    const isByUrgency = hasLearnt && random.below(2) === 0;
    const bias = random.fraction();
    const weights = this.#moves.map((move) => {
      const share = Math.max(0.1, move.enabledShare);
      const urgency = Math.max(0.02, this.#urgencyOf(move));
      if (random.fraction() < 0.04 + 0.75 * (isByUrgency ? 1 - urgency : share)) return 0;
      const weight = isByUrgency ? urgency ** bias : share ** (-2 * bias);
      return Math.ceil(100 * weight * 8 ** random.fraction());
    });
    const pausedShare = random.fraction() / 2;
    let paused = 0;
    for (let bit = 0; bit < 32; bit++) if (random.fraction() < pausedShare) paused |= 1 << bit;
    // Single moves of single processes are delayed too, such as the fsync of one replica.
    const [salt, delayedOf256] = [random.below(2 ** 29), random.below(50)];
    const accepts = ({ actor, move }: Step): boolean =>
      actor === undefined ||
      (!this.#stepper.chooser.skips(actor) &&
        mix(salt + move, hashOf(actor)) >>> 24 >= delayedOf256);
    return { weights, paused, accepts };
  }

  /** Draws moves until one has a step, so that most of Next is not evaluated. */
  step(from: Step, phase: Phase): Step | undefined {
    const weights = phase.weights.slice();
    for (let total = weights.reduce((a, b) => a + b); total > 0;) {
      let move = 0;
      let left = this.#random.below(total);
      while (left >= weights[move]!) left -= weights[move++]!;
      total -= weights[move]!;
      weights[move] = 0;
      const profile = this.#moves[move]!;
      const step = this.#stepper.take(from, move, phase);
      profile.tried++;
      if (step === undefined) continue;
      profile.taken++;
      profile.choosesActorFirst &&= step.actor === undefined || step.actor === step.choices[0];
      if (profile.isSpontaneous && this.#random.below(2) === 0) phase.weights[move] = 0;
      return step;
    }
    return undefined;
  }

  /** Takes any step of the move by this process. */
  stepOf(from: Step, move: number, actor: Value | undefined): Step | undefined {
    const wanted = this.#moves[move]!.choosesActorFirst ? [actor] : [];
    return this.#stepper.take(from, move, { wanted, accepts: (step) => step.actor === actor });
  }
}
