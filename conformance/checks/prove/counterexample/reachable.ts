// A bounded breadth-first search of a spec's reachable states. Like a proof, it ignores the cfg's
// constraints, symmetry and views.

import type { Term } from '../../../tla/engine/entry/terms.ts';
import { spend, StateTable } from '../../../tla/engine/entry/values.ts';
import { isEngineError, type Evaluator, type StateVector } from './evaluator.ts';

export interface Reachable {
  readonly states: readonly StateVector[];
  readonly isComplete: boolean;
  /** A shortest path that ends with the step that `isTarget` accepted, which ended the search. */
  readonly path?: readonly StateVector[];
}

export interface Step {
  /** Undefined if `state` is an initial state. */
  readonly from?: { readonly state: StateVector; readonly action: number } | undefined;
  readonly state: StateVector;
  readonly isNew: boolean;
}

export interface ReachableSearch {
  /** The disjuncts of the next-state relation, to which `Step` refers by position. */
  readonly actions: readonly Term[];
  readonly statesMax: number;
  readonly stepsMax?: number;
  readonly isTarget: (step: Step) => boolean;
}

/** Yields after each state. An error of the engine ends the search, which is then incomplete. */
export function* searchReachable(
  evaluator: Evaluator,
  { actions, statesMax, stepsMax = Infinity, isTarget }: ReachableSearch,
): Generator<void, Reachable> {
  const table = new StateTable(evaluator.variables.length);
  const states: StateVector[] = [];
  const parents: number[] = [];
  const path: StateVector[] = [];
  let parentIndex = -1;
  let stepCount = 0;
  const visit = (state: StateVector, from?: Step['from']): boolean => {
    spend(state.length);
    const isNew = table.add(state) >= 0;
    if (isNew) {
      states.push(state);
      parents.push(parentIndex);
    }
    if (!isTarget({ from, state, isNew }))
      return states.length >= statesMax || ++stepCount >= stepsMax;
    path.push(state);
    for (let at = parentIndex; at >= 0; at = parents[at]!) path.unshift(states[at]!);
    return true;
  };
  const stopped = (): Reachable => ({
    states,
    isComplete: false,
    ...(path.length > 0 && { path }),
  });
  try {
    if (evaluator.search(evaluator.init, 'init')([], visit) !== undefined) return stopped();
    const searches = actions.map((each) => evaluator.search(each, 'step'));
    for (parentIndex = 0; parentIndex < states.length; parentIndex++) {
      const state = states[parentIndex]!;
      for (const [action, search] of searches.entries())
        if (search(state, (next) => visit(next, { state, action })) !== undefined) return stopped();
      yield;
    }
    return { states, isComplete: true };
  } catch (error) {
    if (isEngineError(error)) return stopped();
    throw error;
  }
}

export function reachableStates(
  evaluator: Evaluator,
  statesMax: number,
  isTarget: (state: StateVector) => boolean,
): Reachable {
  const search = searchReachable(evaluator, {
    actions: [evaluator.next],
    statesMax,
    isTarget: ({ state, isNew }) => isNew && isTarget(state),
  });
  for (;;) {
    const { done, value } = search.next();
    if (done === true) return value;
  }
}
