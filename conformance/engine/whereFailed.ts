// The place in a spec where an expression has no value: the state is gone through again by a program that notes where it
// is. What must hold: a search pays nothing for it before something fails.

import type { Span } from '../spec/syntax.ts';
import type { Program } from './program.ts';
import { isEndless, LimitReached, NoValue } from './refused.ts';
import { within } from './value/budget.ts';
import type { Value } from './value/value.ts';

/** Whatever never ends is left where it is by then. */
const againMs = 300;

/** The same error with its place, for the kinds that are the spec's doing. */
export function withPlace(error: unknown, program: Program, now: readonly Value[]): unknown {
  // More than an array or a map can hold.
  if (error instanceof RangeError && !isEndless(error))
    return new LimitReached(`the search has no more room: ${error.message}`, { cause: error });
  const isOfSpec = error instanceof NoValue || error instanceof LimitReached;
  if (!isOfSpec && !isEndless(error)) return error;
  const span = placeIn(program.noting(), now);
  const what = isOfSpec ? error.message : 'an operator that calls itself without an end';
  const place = span === undefined || span.line === 0 ? '' : ` (${span.module}.tla:${span.line})`;
  return error instanceof LimitReached
    ? new LimitReached(`${what}${place}`, { cause: error })
    : new NoValue(what, place, { cause: error });
}

export function placeIn(noting: Program, now: readonly Value[]): Span | undefined {
  const { assumptions, beginnings, constraints, stepConstraints, invariants, steps } = noting;
  const isFirst = now.length === 0;
  const claims = isFirst
    ? [...constraints, ...invariants, ...beginnings]
    : [...constraints, ...stepConstraints, ...invariants, ...steps];
  const ask = (): void => claims.forEach(({ holds }) => holds());
  const again = (): void => {
    if (isFirst) assumptions.forEach(({ holds }) => holds());
    if (isFirst) noting.init(ask);
    else noting.step(now, ask);
  };
  try {
    within({ until: performance.now() + againMs, heapMax: Infinity }, again);
    return undefined;
  } catch {
    return noting.place();
  }
}
