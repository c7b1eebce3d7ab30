// A bounded breadth-first search. Like a proof, it ignores constraints, symmetry and views.

import { StateTable } from '../../engine/stateTable.ts';
import { spend } from '../../engine/value/budget.ts';
import { attempt, type Evaluator, type Row } from './evaluator.ts';

export interface Reachable {
  readonly states: readonly Row[];
  readonly isComplete: boolean;
  /** A shortest path to a state that `isTarget` accepted, which ended the search. */
  readonly path?: readonly Row[];
}

export function reachableStates(
  evaluator: Evaluator,
  statesMax: number,
  isTarget: (state: Row) => boolean,
): Reachable {
  const table = new StateTable(evaluator.variables.length);
  const states: Row[] = [];
  const parents: number[] = [];
  const path: Row[] = [];
  let from = -1;
  const visit = (state: Row): boolean => {
    spend(state.length);
    if (table.add(state) < 0) return false;
    states.push(state);
    parents.push(from);
    if (!isTarget(state)) return states.length >= statesMax;
    for (let at = states.length - 1; at >= 0; at = parents[at]!) path.unshift(states[at]!);
    return true;
  };
  const isComplete = attempt(() => {
    if (evaluator.search(evaluator.init, 'init')([], visit) !== undefined) return false;
    const step = evaluator.search(evaluator.next, 'step');
    for (from = 0; from < states.length; from++)
      if (step(states[from]!, visit) !== undefined) return false;
    return true;
  });
  return { states, isComplete: isComplete === true, ...(path.length > 0 && { path }) };
}
