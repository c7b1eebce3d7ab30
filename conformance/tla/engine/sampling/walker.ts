// Walks at random from initial states.

import type { Random } from '../../../base/runtime/random.ts';
import { Archive } from './archive.ts';
import type { Stepper } from './stepper.ts';
import type { Step } from './types.ts';

export class Walker {
  readonly archive = new Archive();

  constructor(
    private readonly stepper: Stepper,
    private readonly random: Random,
    private readonly checkDeadlock: boolean,
  ) {}

  *run(): Generator<Step | undefined, void> {
    for (;;) {
      let at = this.stepper.take();
      if (at === undefined && !this.stepper.chooser.hasDrawn) return;
      yield at;
      while (at && at.depth < 200 && (at = this.#step(at))) {
        this.archive.add(at);
        yield at;
      }
    }
  }

  #step(from: Step): Step | undefined {
    for (const move of this.random.permutation(this.stepper.compiled.moves.length)) {
      const step = this.stepper.take(from, move);
      if (step) return step;
    }
    this.stepper.expand(from, this.checkDeadlock);
    return undefined;
  }
}
