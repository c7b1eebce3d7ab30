// Runs a compiled model. A visitor must not call back into the model, which holds one step at a time.

import { spend } from '../../engine/value/budget.ts';
import { truth } from '../../engine/value/given.ts';
import { before, type Value } from '../../engine/value/value.ts';
import {
  instantiate,
  setStates,
  type Compiled,
  type Entry,
  type Functions,
  type ModelData,
  type PartialState,
  type State,
} from './compiled.ts';
import { Trail, type NamedValue } from './trail.ts';

export interface Step {
  /** Undefined for a first state. */
  readonly action: string | undefined;
  readonly args: readonly NamedValue[];
  readonly picked: readonly NamedValue[];
  readonly state: State;
}

/** Returns whether to continue. */
type Visitor<T> = (found: T) => boolean;

export interface StepFilter {
  /** Default: all. */
  readonly actions?: readonly string[] | undefined;
  /** Initial states are tested for these values instead of enumerated. */
  readonly known?: PartialState;
  readonly trail?: Trail;
}

const stopped = new Error('the visitor stopped the enumeration');
/** In the budget's units: a visitor does much more than one iteration of a quantifier. */
const visitCost = 20;

/** Unlike `=`, this accepts values of different types. */
export const isSameValue = (a: Value, b: Value): boolean => a === b || before(a, b) === 0;

export class Model {
  readonly data: ModelData;
  /** The first disjunct of each name. */
  readonly actions: readonly Entry[];
  readonly #functions: Functions;
  readonly #next: Value[] = [];

  constructor(compiled: Compiled<ModelData>) {
    this.data = compiled.data;
    this.#functions = instantiate(compiled, this.#next);
    this.actions = this.data.disjuncts.filter(
      (disjunct, _, all) => all.find(({ name }) => name === disjunct.name) === disjunct,
    );
  }

  hasAction(action: string | undefined): boolean {
    return this.actions.some(({ name }) => name === action);
  }

  value({ entry }: Entry, previous: State | undefined, state: State): Value {
    setStates(this.#functions, previous ?? state, state);
    return this.#functions[entry]!() as Value;
  }

  holds(formula: Entry, previous: State | undefined, state: State): boolean {
    return truth(this.value(formula, previous, state));
  }

  /** The properties that apply to a state after `previous`, or to an initial state. */
  propertiesAfter(previous: State | undefined): readonly Entry[] {
    return previous === undefined ? this.data.initialProperties : this.data.actionProperties;
  }

  /** Visits the successors of `from`, or the initial states. Returns false if it was stopped. */
  eachState(from: State | undefined, visit: Visitor<State>): boolean {
    return this.#run(from === undefined ? 'init' : 'step', from ?? [], [], visit);
  }

  /** Like `eachState`, but slower, and with the action of each step. A step may repeat. */
  eachStep(
    from: State | undefined,
    { actions, known = [], trail = new Trail() }: StepFilter,
    visit: Visitor<Step>,
  ): boolean {
    if (from === undefined)
      return this.#run('init', [], known, (state) =>
        visit({ action: undefined, args: [], picked: [], state }),
      );
    this.#functions['setListener']!(trail);
    return this.data.disjuncts
      .filter(({ name }) => actions?.includes(name) ?? true)
      .every(({ name: action, entry }) =>
        this.#run(entry, from, [], (state) =>
          visit({ action, args: trail.args, picked: [...trail.picked], state }),
        ),
      );
  }

  #run(entry: string, from: State, known: PartialState, visit: Visitor<State>): boolean {
    setStates(this.#functions, from, known);
    this.#functions['listen']!(() => {
      spend(visitCost);
      if (!visit([...this.#next])) throw stopped;
    });
    try {
      this.#functions[entry]!();
      return true;
    } catch (error) {
      if (error === stopped) return false;
      throw error;
    }
  }
}
