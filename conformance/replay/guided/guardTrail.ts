/** Follows the guards that the engine evaluates for one action, in order to describe the steps that it finds. */
import { mix } from '../../engine/value/hash.ts';

export class GuardTrail {
  /** Each outcome so far: twice the guard's number, plus 1 if it held. */
  readonly outcomes = new Set<number>();
  /** The outcomes that lead to the current point of the evaluation. */
  readonly #trail: number[] = [];
  /** By guard: its last position in the trail. */
  readonly #positions: number[] = [];
  /** The position of the false guard that was waived, or -1. */
  #waived = -1;

  /** With `waives`, one false guard per step counts as true. The steps then include those that are nearly enabled. */
  constructor(private readonly waives: boolean) {}

  /** Identifies the way through the action to the step just found. */
  get branch(): number {
    let hash = 0;
    for (const outcome of this.#trail) hash = mix(outcome, hash);
    return hash;
  }

  /** The guard without which the step just found is not enabled, if any. */
  get waivedGuard(): number | undefined {
    return this.#waived < 0 ? undefined : this.#trail[this.#waived]! >> 1;
  }

  beginAction(): void {
    this.#trail.length = 0;
    this.#waived = -1;
  }

  /** Returns the value that the evaluation continues with. */
  evaluated(guard: number, holds: boolean, isBranch: boolean): boolean {
    const trail = this.#trail;
    const position = this.#positions[guard] ?? Infinity;
    // The same guard again: the search has backtracked to it, for the next element of a set.
    if (position < trail.length && trail[position]! >> 1 === guard) {
      trail.length = position;
      if (this.#waived >= position) this.#waived = -1;
    }
    const outcome = 2 * guard + Number(holds);
    this.#positions[guard] = trail.push(outcome) - 1;
    if (this.#waived >= 0) return holds;
    this.outcomes.add(outcome);
    if (holds || isBranch || !this.waives) return holds;
    this.#waived = trail.length - 1;
    return true;
  }
}
