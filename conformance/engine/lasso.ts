// An infinite behaviour given as a finite prefix and a loop, on which temporal formulas are evaluated.

import { spend } from './value/budget.ts';
import type { Value } from './value/value.ts';

type State = readonly Value[];

export class Lasso {
  #position = 0;

  constructor(
    private readonly states: readonly State[],
    /** The index of the state that follows the last one. */
    private readonly loopStart: number,
    private readonly setStep: (now: State, next: State) => unknown,
  ) {
    this.#moveTo(0);
  }

  #moveTo(position: number): void {
    const { states, loopStart } = this;
    this.#position = position;
    this.setStep(states[position]!, states[position + 1] ?? states[loopStart]!);
  }

  always(holds: () => boolean): boolean {
    const from = this.#position;
    spend(this.states.length);
    try {
      for (let at = Math.min(from, this.loopStart); at < this.states.length; at++) {
        this.#moveTo(at);
        if (!holds()) return false;
      }
      return true;
    } finally {
      this.#moveTo(from);
    }
  }

  eventually(holds: () => boolean): boolean {
    return !this.always(() => !holds());
  }
}
