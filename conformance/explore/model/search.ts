// A breadth-first search that runs in short time slices. It reports `exhausted` only if it skipped
// no state.

import { LimitReached, EvaluationError } from '../../engine/errors.ts';
import { StateTable } from '../../engine/stateTable.ts';
import { budgetOf, within } from '../../engine/value/budget.ts';
import { truth } from '../../engine/value/helpers.ts';
import type { Value } from '../../engine/value/value.ts';
import type { Entry, State, Model } from './model.ts';
import type { Expression } from './expressions.ts';
import { evaluationLimits, evaluationError } from './limits.ts';

export interface SearchEnd {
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
  readonly checksEntry: boolean;
  /** If undefined, the search looks for a violation, a deadlock or an evaluation error. */
  readonly goal: Expression | undefined;
  readonly statesMax: number;
}

const sliceMs = 40;
const noState = -1;

export class Search {
  readonly #table: StateTable;
  readonly #parents: number[] = [];
  /** Why some reachable states were not examined. */
  readonly #gaps = new Set<string>();
  readonly #work = this.#run();
  /** The state being expanded, and the successor being checked. */
  #current = noState;
  #successor: State | undefined;

  constructor(
    private readonly model: Model,
    private readonly options: SearchOptions,
  ) {
    this.#table = new StateTable(model.data.variables.length);
  }

  get states(): number {
    return this.#table.size;
  }

  /** Runs one time slice. Returns undefined if the search is not finished. */
  resume(): SearchEnd | undefined {
    const until = performance.now() + sliceMs;
    try {
      return within(budgetOf(evaluationLimits), () => {
        let result = this.#work.next();
        while (!result.done && performance.now() < until) result = this.#work.next();
        return result.value;
      });
    } catch (error) {
      const message = evaluationError(error);
      if (error instanceof EvaluationError && this.options.goal === undefined)
        return this.#found(`The spec cannot be evaluated here: ${message}.`);
      return { status: 'limit', note: `The search stopped: ${message}.` };
    }
  }

  *#run(): Generator<undefined, SearchEnd> {
    const { start, before, checksEntry, goal } = this.options;
    if (start !== undefined) {
      this.#add(start);
      this.#current = 0;
      const finding =
        this.#checkState(start) ?? (checksEntry ? this.#checkStep(before, start) : undefined);
      if (finding !== undefined) return this.#found(finding);
    }
    for (; this.#current < this.states; this.#current++) {
      const from = this.#current === noState ? undefined : this.#read(this.#current);
      const { successors, isComplete } = this.#expand(from);
      const isDeadlock = from !== undefined && isComplete && successors.length === 0;
      if (isDeadlock && goal === undefined && this.model.data.checksDeadlock)
        return this.#found('Deadlock: no action is enabled.');
      yield;
      for (this.#successor of successors) {
        const finding = this.#visit(from, this.#successor);
        if (finding !== undefined) return this.#found(finding);
        if (this.states > this.options.statesMax) {
          this.#gaps.add(`its limit of ${this.options.statesMax.toLocaleString('en')} states`);
          return this.#notFound();
        }
        yield;
      }
      this.#successor = undefined;
      if (!isComplete) {
        this.#gaps.add('a state whose successors are too many or too slow to list');
        break;
      }
    }
    return this.#notFound();
  }

  #expand(from: State | undefined): { successors: State[]; isComplete: boolean } {
    const successors: State[] = [];
    try {
      const isComplete = this.model.eachState(
        from,
        (state) => successors.push(state) <= this.options.statesMax,
      );
      return { successors, isComplete };
    } catch (error) {
      if (error instanceof LimitReached) return { successors, isComplete: false };
      throw error;
    }
  }

  /** As in TLC, a state that violates a constraint is checked but not expanded. */
  #visit(from: State | undefined, state: State): string | undefined {
    const { constraints, actionConstraints } = this.model.data;
    const violatedConstraint =
      this.#firstFalse(constraints, from, state) ??
      (from && this.#firstFalse(actionConstraints, from, state));
    if (violatedConstraint !== undefined) this.#gaps.add(`the constraint ${violatedConstraint}`);
    const isNew = violatedConstraint !== undefined || this.#add(state);
    return (isNew ? this.#checkState(state) : undefined) ?? this.#checkStep(from, state);
  }

  #checkState(state: State): string | undefined {
    const { goal } = this.options;
    if (goal !== undefined)
      return !goal.isAction && truth(goal.value(undefined, state)) ? 'The goal holds.' : undefined;
    const name = this.#firstFalse(this.model.data.invariants, undefined, state);
    return name && `${name} is violated.`;
  }

  #checkStep(from: State | undefined, state: State): string | undefined {
    const { goal } = this.options;
    if (goal !== undefined)
      return goal.isAction && from && truth(goal.value(from, state))
        ? 'The goal holds.'
        : undefined;
    const name = this.#firstFalse(this.model.propertiesAfter(from), from, state);
    return name && `${name} is violated.`;
  }

  #firstFalse(
    formulas: readonly Entry[],
    from: State | undefined,
    state: State,
  ): string | undefined {
    return formulas.find((formula) => !this.model.holds(formula, from, state))?.name;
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

  #found(finding: string): SearchEnd {
    const path = this.#successor === undefined ? [] : [this.#successor];
    for (let at = this.#current; at !== noState; at = this.#parents[at]!) path.push(this.#read(at));
    if (this.options.start !== undefined) path.pop();
    const { restriction } = this.model.data;
    const caveat = restriction
      ? ` The conjunct of the specification at ${restriction.module}.tla:${restriction.line} was not applied.`
      : '';
    return { status: 'found', note: finding + caveat, path: path.reverse() };
  }

  #notFound(): SearchEnd {
    const { temporalProperties, checksDeadlock, invariants } = this.model.data;
    const isBounded = this.#gaps.size > 0;
    const notes = isBounded ? [`The search was bounded by ${[...this.#gaps].join(' and ')}.`] : [];
    if (this.states === 0 && !isBounded) notes.push('The spec has no initial state.');
    if (this.options.goal === undefined) {
      if (invariants.length === 0) notes.push('The cfg has no invariant.');
      const unchecked = [...temporalProperties, ...(checksDeadlock ? [] : ['deadlock'])];
      if (unchecked.length > 0) notes.push(`Not checked: ${unchecked.join(', ')}.`);
    }
    return { status: isBounded ? 'limit' : 'exhausted', note: notes.join(' ') };
  }
}
