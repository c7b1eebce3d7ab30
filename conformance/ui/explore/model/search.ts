// The explorer's breadth-first search for a goal or a violation. It runs in short time slices, so
// that it does not block the page or the server. It reports `exhausted` only if it skipped no
// state.

import {
  budgetOf,
  EvaluationError,
  LimitReached,
  StateTable,
  truth,
  withinBudget,
  type Value,
} from '../../../tla/engine/entry/values.ts';
import type { State, Model } from './model.ts';
import type { CompiledFormula } from '../../../tla/expression/unit.ts';
import type { Expression } from '../../../tla/expression/unit.ts';
import { evaluationLimits, evaluationError } from '../../../tla/expression/limits.ts';
import { lineText } from '../../../tla/modules/origin.ts';

export interface SearchOutcome {
  readonly status: 'found' | 'exhausted' | 'limit';
  readonly note: string;
  /** The states after the start. */
  readonly path?: readonly State[];
}

export interface SearchOptions {
  /** If undefined, the search starts from the initial states. */
  readonly start: State | undefined;
  /** The state before `start`, or undefined if `start` is a first state. */
  readonly before: State | undefined;
  /** Whether the cfg's properties apply to the step into `start`. */
  readonly checksStartStep: boolean;
  /** If undefined, the search looks for a violation, a deadlock or an evaluation error. */
  readonly goal: Expression | undefined;
  readonly statesMax: number;
}

const sliceMs = 40;
const noState = -1;

export class ExplorerSearch {
  readonly #table: StateTable;
  readonly #parents: number[] = [];
  /** Why some reachable states were not examined. */
  readonly #incompleteReasons = new Set<string>();
  /** The constraints that are false at the start. Applying them would leave nothing to search. */
  #liftedConstraints: readonly CompiledFormula[] = [];
  readonly #generator = this.#run();
  /** The state being expanded, and the successor being checked. */
  #current = noState;
  #successor: State | undefined;
  readonly #model: Model;
  readonly #options: SearchOptions;

  constructor(model: Model, options: SearchOptions) {
    this.#model = model;
    this.#options = options;
    this.#table = new StateTable(model.data.variables.length);
  }

  get stateCount(): number {
    return this.#table.size;
  }

  /** Runs one time slice. Returns undefined if the search is not finished. */
  resume(): SearchOutcome | undefined {
    const deadlineMs = performance.now() + sliceMs;
    try {
      return withinBudget(budgetOf(evaluationLimits), () => {
        let result = this.#generator.next();
        while (!result.done && performance.now() < deadlineMs) result = this.#generator.next();
        return result.value;
      });
    } catch (error) {
      const message = evaluationError(error);
      if (error instanceof EvaluationError && this.#options.goal === undefined)
        return this.#foundOutcome(`The spec cannot be evaluated here: ${message}.`);
      return { status: 'limit', note: `The search stopped: ${message}.` };
    }
  }

  *#run(): Generator<undefined, SearchOutcome> {
    const { start, before, checksStartStep, goal } = this.#options;
    if (start !== undefined) {
      this.#add(start);
      this.#current = 0;
      this.#liftedConstraints = this.#model.falseConstraints(undefined, start);
      const finding =
        this.#checkState(start) ?? (checksStartStep ? this.#checkStep(before, start) : undefined);
      if (finding !== undefined) return this.#foundOutcome(finding);
    }
    for (; this.#current < this.stateCount; this.#current++) {
      const from = this.#current === noState ? undefined : this.#read(this.#current);
      const { successors, isComplete } = this.#expand(from);
      const isDeadlock = from !== undefined && isComplete && successors.length === 0;
      if (isDeadlock && goal === undefined && this.#model.data.checksDeadlock)
        return this.#foundOutcome('Deadlock: no action is enabled.');
      yield;
      for (this.#successor of successors) {
        const finding = this.#visit(from, this.#successor);
        if (finding !== undefined) return this.#foundOutcome(finding);
        if (this.stateCount > this.#options.statesMax) {
          this.#incompleteReasons.add(
            `its limit of ${this.#options.statesMax.toLocaleString('en')} states`,
          );
          return this.#notFoundOutcome();
        }
        yield;
      }
      this.#successor = undefined;
      if (!isComplete) {
        this.#incompleteReasons.add('a state whose successors are too many or too slow to list');
        break;
      }
    }
    return this.#notFoundOutcome();
  }

  #expand(from: State | undefined): { successors: State[]; isComplete: boolean } {
    const successors: State[] = [];
    try {
      const isComplete = this.#model.eachState(
        from,
        (state) => successors.push(state) <= this.#options.statesMax,
      );
      return { successors, isComplete };
    } catch (error) {
      if (error instanceof LimitReached) return { successors, isComplete: false };
      throw error;
    }
  }

  /** As in TLC, a state that violates a constraint is checked but not expanded. */
  #visit(from: State | undefined, state: State): string | undefined {
    const violatedConstraint = this.#model
      .falseConstraints(from, state)
      .find((each) => !this.#liftedConstraints.includes(each))?.name;
    if (violatedConstraint !== undefined)
      this.#incompleteReasons.add(`the constraint ${violatedConstraint}`);
    const isNew = violatedConstraint !== undefined || this.#add(state);
    return (isNew ? this.#checkState(state) : undefined) ?? this.#checkStep(from, state);
  }

  #checkState(state: State): string | undefined {
    const { goal } = this.#options;
    if (goal !== undefined)
      return !goal.isAction && truth(goal.value(undefined, state)) ? 'The goal holds.' : undefined;
    const name = this.#firstFalse(this.#model.data.invariants, undefined, state);
    return name && `${name} is violated.`;
  }

  #checkStep(from: State | undefined, state: State): string | undefined {
    const { goal } = this.#options;
    if (goal !== undefined)
      return goal.isAction && from && truth(goal.value(from, state))
        ? 'The goal holds.'
        : undefined;
    const name = this.#firstFalse(this.#model.propertiesAfter(from), from, state);
    return name && `${name} is violated.`;
  }

  #firstFalse(
    formulas: readonly CompiledFormula[],
    from: State | undefined,
    state: State,
  ): string | undefined {
    return formulas.find((formula) => !this.#model.holds(formula, from, state))?.name;
  }

  #add(state: State): boolean {
    if (this.#table.add(state) < 0) return false;
    this.#parents.push(this.#current);
    return true;
  }

  #read(index: number): State {
    const state: Value[] = [];
    this.#table.read(index, state);
    return state;
  }

  #foundOutcome(finding: string): SearchOutcome {
    const path = this.#successor === undefined ? [] : [this.#successor];
    for (let at = this.#current; at !== noState; at = this.#parents[at]!) path.push(this.#read(at));
    if (this.#options.start !== undefined) path.pop();
    const { restriction } = this.#model.data;
    const caveat = restriction
      ? ` The conjunct of the specification at ${lineText(restriction)} was not applied.`
      : '';
    return {
      status: 'found',
      note: [finding + caveat, ...this.#liftedNotes()].join(' '),
      path: path.reverse(),
    };
  }

  #liftedNotes(): string[] {
    const names = new Set(this.#liftedConstraints.map(({ name }) => name));
    return [...names].map(
      (name) => `The constraint ${name} was not applied: it is false at the start.`,
    );
  }

  #notFoundOutcome(): SearchOutcome {
    const { temporalProperties, checksDeadlock, invariants } = this.#model.data;
    const isBounded = this.#incompleteReasons.size > 0;
    const notes = isBounded
      ? [`The search was bounded by ${[...this.#incompleteReasons].join(' and ')}.`]
      : [];
    notes.push(...this.#liftedNotes());
    if (this.stateCount === 0 && !isBounded) notes.push('The spec has no initial state.');
    if (this.#options.goal === undefined) {
      if (invariants.length === 0) notes.push('The cfg has no invariant.');
      const unchecked = [...temporalProperties, ...(checksDeadlock ? [] : ['deadlock'])];
      if (unchecked.length > 0) notes.push(`Not checked: ${unchecked.join(', ')}.`);
    }
    return { status: isBounded ? 'limit' : 'exhausted', note: notes.join(' ') };
  }
}
