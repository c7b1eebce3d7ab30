// A bounded breadth-first search of a spec's reachable states. Like a proof, it ignores the cfg's
// constraints, symmetry and views.

import { spend, StateTable } from '../../../tla/engine/entry/values.ts';
import { tryWithEngine, type Evaluator, type StateVector } from './evaluator.ts';

export interface Reachable {
  readonly states: readonly StateVector[];
  readonly isComplete: boolean;
  /** A shortest path to a state that `isTarget` accepted, which ended the search. */
  readonly path?: readonly StateVector[];
}

export function reachableStates(
  evaluator: Evaluator,
  statesMax: number,
  isTarget: (state: StateVector) => boolean,
): Reachable {
  const table = new StateTable(evaluator.variables.length);
  const states: StateVector[] = [];
  const parents: number[] = [];
  const path: StateVector[] = [];
  let parentIndex = -1;
  const visit = (state: StateVector): boolean => {
    spend(state.length);
    if (table.add(state) < 0) return false;
    states.push(state);
    parents.push(parentIndex);
    if (!isTarget(state)) return states.length >= statesMax;
    for (let at = states.length - 1; at >= 0; at = parents[at]!) path.unshift(states[at]!);
    return true;
  };
  const isComplete = tryWithEngine(() => {
    if (evaluator.search(evaluator.init, 'init')([], visit) !== undefined) return false;
    const searchSuccessors = evaluator.search(evaluator.next, 'step');
    for (parentIndex = 0; parentIndex < states.length; parentIndex++)
      if (searchSuccessors(states[parentIndex]!, visit) !== undefined) return false;
    return true;
  });
  return { states, isComplete: isComplete === true, ...(path.length > 0 && { path }) };
}
