/**
 * What Apalache adds to the states of a counterexample to a temporal property: it checks such a
 * property as an invariant of a spec with more variables (`LoopEncoder` and `TableauEncoder` there).
 * `__InLoop` becomes true with the step after the state that the behaviour comes back to, which is
 * also its last one; `__saved_x` keeps what x was there; the others judge parts of the formula.
 */
import type { Json } from '../../value/exactJson.ts';

type State = { readonly [name: string]: Json };

const inLoop = '__InLoop';
const saved = '__saved_';
const judging = '__temporal_';

const isEncoded = (state: State): boolean => typeof state[inLoop] === 'boolean';

/** Is it one of the variables added to the spec's own? */
export function isAddedVariable(name: string, state: State): boolean {
  if (!isEncoded(state) || !name.startsWith('__')) return false;
  const isOfSpec = Object.hasOwn(state, saved + name) && !name.startsWith(judging);
  return !isOfSpec;
}

/** The state that follows the last one, if that is the one the loop began after. */
export function encodedLoop(
  states: readonly State[],
  isSame: (one: number, other: number) => boolean,
): number | undefined {
  const first = states.findIndex((state) => state[inLoop] === true);
  return first > 0 && isSame(first - 1, states.length - 1) ? first : undefined;
}
