// A lasso is an infinite behaviour given as a finite prefix and a loop. This file evaluates
// temporal formulas on one, by moving through its steps.

import { spend } from './value/budget.ts';
import type { Value } from './value/value.ts';

type State = readonly Value[];

export class Lasso {
  #position = 0;
  readonly #states: readonly State[];
  /** The index of the state that follows the last one. */
  readonly #loopStart: number;
  /** Tells the compiled formulas on which step they are evaluated. */
  readonly #setStep: (now: State, next: State) => unknown;

  constructor(
    states: readonly State[],
    loopStart: number,
    setStep: (now: State, next: State) => unknown,
  ) {
    this.#states = states;
    this.#loopStart = loopStart;
    this.#setStep = setStep;
    this.#moveTo(0);
  }

  #moveTo(position: number): void {
    const states = this.#states;
    this.#position = position;
    this.#setStep(states[position]!, states[position + 1] ?? states[this.#loopStart]!);
  }

  /** Whether the formula holds at the current position and at every later one. */
  always(holds: () => boolean): boolean {
    const originalPosition = this.#position;
    // Counts the work against the time and memory limits.
    spend(this.#states.length);
    try {
      for (
        let position = Math.min(originalPosition, this.#loopStart);
        position < this.#states.length;
        position++
      ) {
        this.#moveTo(position);
        if (!holds()) return false;
      }
      return true;
    } finally {
      this.#moveTo(originalPosition);
    }
  }

  eventually(holds: () => boolean): boolean {
    return !this.always(() => !holds());
  }
}
