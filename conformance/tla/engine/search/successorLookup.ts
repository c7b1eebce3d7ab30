// Finds the stored states that stand for the successors of a stored state. It runs the plain program,
// and neither uses the memo nor stores a state.

import { Int32List } from '../../../base/collections/int32List.ts';
import { symmetryGroup } from '../equivalenceClasses.ts';
import { FlatStep } from '../flat/flatStep.ts';
import type { Layout } from '../flat/layout.ts';
import { Misfit } from '../flat/shape.ts';
import type { Program, State } from '../program.ts';
import type { StoredStep } from './searchTypes.ts';
import { StateStore } from './stateStore.ts';
import type { Tables } from './tables.ts';

export class SuccessorLookup {
  readonly #program: Program;
  readonly #tables: Tables;
  readonly #step: FlatStep;
  readonly #store: StateStore;
  readonly #writes = new Int32List();

  constructor(program: Program, tables: Tables, layout: Layout) {
    const step = new FlatStep(layout);
    this.#program = program;
    this.#tables = tables;
    this.#step = step;
    this.#store = new StateStore(program, symmetryGroup(program), {
      step,
      tables,
      view: () => program.view!(),
    });
  }

  stepsFrom(index: number): StoredStep[] {
    const program = this.#program;
    const constraints = [...program.constraints, ...program.stepConstraints];
    this.#step.load(this.#tables.states, index);
    const current = this.#step.readState(0, []);
    const steps: StoredStep[] = [];
    program.step(current, (action) => {
      const isWithinConstraints = constraints.every(({ holds }) => holds());
      steps.push({ action, target: isWithinConstraints ? this.#findSuccessor(current) : -1 });
    });
    return steps;
  }

  #findSuccessor(current: State): number {
    const step = this.#step;
    const writes = this.#writes;
    writes.length = 0;
    try {
      for (const [variable, value] of this.#program.next.entries())
        if (value !== current[variable]) step.layout.appendWrites(variable, value, writes);
      step.apply(writes.items, 0, writes.length);
      return this.#store.find();
    } catch (error) {
      if (error instanceof Misfit) return -1;
      throw error;
    } finally {
      step.undo();
    }
  }
}
