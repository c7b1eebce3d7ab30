// Decides whether a site of the memo is worth consulting. Hits earn credit and misses spend it. A
// site that runs out of credit is switched off, and tried again after ever longer pauses, because
// the later levels of a search may differ from the first.
//
// Invariant: these decisions affect only the speed, never a result.

export interface PayoffPolicy {
  /** The number of misses that a site may have before its first hit. */
  readonly missesMax: number;
  /** The number of hits that pay for one miss. */
  readonly hitsPerMiss: number;
  /** The number of evaluations that bypass the site after it first runs out of credit. */
  readonly firstPause: number;
}

const pauseGrowth = 4;
/** Credit is capped at this multiple of the initial credit, so that a site reacts to a change. */
const savingsFactor = 4;
const pauseMax = 1 << 29;

export class Payoff {
  readonly #initialCredit: number;
  readonly #missCost: number;
  #credit: number;
  #pause = 0;
  #nextPause: number;

  constructor({ missesMax, hitsPerMiss, firstPause }: PayoffPolicy) {
    this.#credit = this.#initialCredit = missesMax * hitsPerMiss;
    this.#missCost = hitsPerMiss;
    this.#nextPause = firstPause;
  }

  /** Call this once per evaluation: it also counts down the pause. */
  isOn(): boolean {
    if (this.#pause === 0) return true;
    this.#pause--;
    return false;
  }

  hit(): void {
    if (this.#credit < savingsFactor * this.#initialCredit) this.#credit++;
  }

  miss(): void {
    this.#credit -= this.#missCost;
    if (this.#credit < 0) this.switchOff();
  }

  switchOff(): void {
    this.#credit = this.#initialCredit;
    this.#pause = this.#nextPause;
    this.#nextPause = Math.min(pauseMax, this.#nextPause * pauseGrowth);
  }
}
