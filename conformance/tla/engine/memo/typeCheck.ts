// Checks a type invariant such as `pc \in [Procs -> {"idle", "waiting"}]` without building pc. The
// state stores pc[a] and pc[b] in separate slots, each of which must be in {"idle", "waiting"}. Each
// pair of a slot and a value (a "cell") is tested once, when the search first meets it. While all
// cells pass, so does every state. Otherwise the whole formula is evaluated in the states that have
// a failed cell. A state holds a value as its number within the slot (its "code").

import { EvaluationError, UnsupportedError } from '../errors.ts';
import type { Location } from '../flat/layout.ts';
import { partSetsOf } from '../value/sets.ts';
import type { SetLike, Value } from '../value/value.ts';
import type { Place, Projections } from './projections.ts';

/** Finds the set to which each stored part of a variable must belong. False if `set` has another shape. */
function addRanges(place: Place, set: SetLike, ranges: Map<Location, SetLike>): boolean {
  const { location, isDomain } = place;
  if (location.kind === 'leaf') {
    ranges.set(location, set);
    return true;
  }
  const parts = partSetsOf(set);
  if (parts === undefined) return false;
  if (parts.domain === undefined) {
    ranges.set(location, parts.ranges[0]!);
    return location.kind === 'set' || isDomain;
  }
  return (
    location.domain?.same(parts.domain) === true &&
    place.parts.every((part, i) => addRanges(part, parts.ranges[i]!, ranges))
  );
}

function isSurelyIn(value: Value, set: SetLike): boolean {
  try {
    return set.has(value);
  } catch (error) {
    if (error instanceof EvaluationError || error instanceof UnsupportedError) return false;
    throw error;
  }
}

/** Returns a test of `place \in set` that gives 1 or 0, or undefined if slots cannot be tested alone. */
export function createTypeCheck(
  { step, layout }: Projections,
  place: Place,
  set: SetLike,
): (() => number) | undefined {
  const ranges = new Map<Location, SetLike>();
  if (!addRanges(place, set, ranges)) return undefined;
  const { location, time, isDomain } = place;
  /** By slot. A failed cell is no violation yet: the state under test may not have it. */
  const failedCodes = new Map<number, Set<number>>();
  let testedCells = 0;
  const testCell = (cell: number): void => {
    const slot = layout.slotOfCell(cell);
    const range = ranges.get(layout.slotLocations[slot]!);
    if (range === undefined) return;
    const value = slot < layout.leafCount ? layout.valueOfCell(cell) : layout.slotKeys[slot]!;
    if (isSurelyIn(value, range)) return;
    failedCodes.set(slot, (failedCodes.get(slot) ?? new Set()).add(layout.codeOfCell(cell)));
  };
  return () => {
    for (; testedCells < layout.cellCount; testedCells++) testCell(testedCells);
    if (failedCodes.size === 0) return 1;
    for (const [slot, codes] of failedCodes)
      if (codes.has(step.codes[2 * slot + time]!))
        return Number(
          set.has(isDomain ? step.keysOf(location, time) : step.valueOf(location, time)),
        );
    return 1;
  };
}
