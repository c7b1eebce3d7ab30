// A lasso is an infinite behaviour given as a finite prefix and a loop. This file evaluates
// temporal formulas on one, by moving through its steps.

import { spend } from './value/budget.ts';
import type { Value } from './value/value.ts';

type State = readonly Value[];

export class Lasso {
  #position = 0;

  constructor(
    private readonly states: readonly State[],
    /** The index of the state that follows the last one. */
    private readonly loopStart: number,
    /** Tells the compiled formulas on which step they are evaluated. */
    private readonly setStep: (now: State, next: State) => unknown,
  ) {
    this.#moveTo(0);
  }

  #moveTo(position: number): void {
    const { states, loopStart } = this;
    this.#position = position;
    this.setStep(states[position]!, states[position + 1] ?? states[loopStart]!);
  }

  /** Whether the formula holds at the current position and at every later one. */
  always(holds: () => boolean): boolean {
    const originalPosition = this.#position;
    // Counts the work against the time and memory limits.
    spend(this.states.length);
    try {
      for (
        let position = Math.min(originalPosition, this.loopStart);
        position < this.states.length;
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
